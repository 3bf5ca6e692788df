//! Chooses the period of a report.

use watchword_base::clock::{self, rfc3339};

use crate::console::component::{Field, Mistake};
use crate::console::shared::form_data::FormData;

/// The parameters of these fields.
pub(super) const PARAMETERS: [&str; 3] = ["period", "first", "last"];

/// The entry of the list that stands for the two dates.
const CUSTOM: &str = "custom";

const RECENT: [(&str, &str); 8] = [
    ("7d", "Last 7 days"),
    ("30d", "Last 30 days"),
    ("this-month", "This month"),
    ("last-month", "Last month"),
    ("this-quarter", "This quarter"),
    ("last-quarter", "Last quarter"),
    ("this-year", "This year"),
    ("last-year", "Last year"),
];
const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];

/// The period that `query` asks for, as the API reads it. A form always sends the dates, so they count
/// only if the list says so.
pub(super) fn chosen(query: &FormData, usual: &str) -> Result<String, Mistake> {
    match (entry(query, usual), query.given("first"), query.given("last")) {
        (CUSTOM, Some(first), Some(last)) => Ok(format!("{first}..{last}")),
        (CUSTOM, Some(day), None) | (CUSTOM, None, Some(day)) => Ok(day.to_owned()),
        (CUSTOM, None, None) => Err(Mistake { field: "first", text: "select a date" }),
        (period, ..) => Ok(period.to_owned()),
    }
}

/// A list of periods, and two dates for any other.
pub(super) fn fields(query: &FormData, usual: &str) -> [Field; 3] {
    let chosen = entry(query, usual);
    let mut options: Vec<_> =
        RECENT.map(|(value, label)| (value.to_owned(), label.to_owned())).into();
    options.push((CUSTOM.to_owned(), "Custom range".to_owned()));
    options.extend(earlier(&rfc3339(clock::now())));
    if options.iter().all(|(value, _)| value != chosen) {
        options.push((chosen.to_owned(), chosen.replace("..", " to ")));
    }
    let options = options.iter().map(|(value, label)| (value.as_str(), label.as_str()));
    [
        Field::choice("period", "Period", options).value(chosen),
        Field::date("first", "Start date").only_if("period", CUSTOM),
        Field::date("last", "End date").only_if("period", CUSTOM),
    ]
}

/// What is selected in the list. A link may have only dates.
fn entry<'a>(query: &'a FormData, usual: &'a str) -> &'a str {
    let has_date = query.given("first").or(query.given("last")).is_some();
    query.given("period").unwrap_or(if has_date { CUSTOM } else { usual })
}

/// The quarters and months of the year before the last ones.
fn earlier(now: &str) -> Vec<(String, String)> {
    let number = |digits| now.get(digits).and_then(|it: &str| it.parse::<usize>().ok());
    let Some((year, month)) = number(0..4).zip(number(5..7)) else { return Vec::new() };
    let months = year * 12 + month - 1;
    let quarter = |back| {
        let year = (months / 3 - back) / 4;
        let quarter = (months / 3 - back) % 4 + 1;
        (format!("{year}-Q{quarter}"), format!("Q{quarter} {year}"))
    };
    let month = |back| {
        let year = (months - back) / 12;
        let month = (months - back) % 12;
        Some((format!("{year}-{:02}", month + 1), format!("{} {year}", MONTHS.get(month)?)))
    };
    (2..=5).map(quarter).chain((2..=13).filter_map(month)).collect()
}
