//! The control for the end of an exemption: a date, and a list of durations beside it.
//!
//! Handlers read one value under the field's name, which the nodes understand as it is.

use super::field::FieldOption;
use crate::console::shared::form_data::FormData;

/// Ends the name of the list.
pub(super) const SUFFIX: &str = "-duration";
const DURATIONS: [(&str, &str); 6] = [
    ("30m", "For 30 minutes"),
    ("1h", "For 1 hour"),
    ("2h", "For 2 hours"),
    ("4h", "For 4 hours"),
    ("8h", "For 8 hours"),
    ("24h", "For 24 hours"),
];

/// Gives each such field of a form the one value that counts: a duration that was chosen, or else the date,
/// or else the time that the end had before.
pub(in crate::console) fn merge(mut form: FormData) -> FormData {
    let lists = form.pairs().filter_map(|(name, value)| Some((name.strip_suffix(SUFFIX)?, value)));
    let chosen: Vec<_> = lists
        .filter(|(name, value)| is_duration(value) || (is_time(value) && !form.has(name)))
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    // Of several values with one name, the first counts.
    form.0.splice(..0, chosen);
    form
}

/// Whether `value` belongs into the box for the date.
pub(in crate::console) fn is_date(value: &str) -> bool {
    !is_duration(value) && !is_time(value)
}

/// The list for a field with this `value`.
pub(super) fn options(value: &str) -> Vec<FieldOption> {
    let mut options = vec![FieldOption::from(("", "Use the date"))];
    if is_time(value) {
        options.push(
            (value, format!("Until {}", value.replace('T', " ").replace('Z', " UTC"))).into(),
        );
    }
    options.extend(DURATIONS.map(FieldOption::from));
    options
}

fn is_duration(value: &str) -> bool {
    DURATIONS.iter().any(|(duration, _)| *duration == value)
}

fn is_time(value: &str) -> bool {
    value.ends_with('Z')
}
