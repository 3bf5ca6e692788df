//! The columns that say when an account ends. If one were ignored, the account would never end.

use watchword_api::NO_END_DATE;
use watchword_base::date::{Date, DateError, WrittenDate};

use super::cell::{has_word, is_null};
use super::{Row, RowError};

/// Our name for each such column.
pub(super) const END_DATE: &str = "valid_until";

const LAST_DAY: &str = "validuntil validto validthrough enddate accountenddate lastday contractend \
    contractenddate terminationdate leavedate employeeleavedatetime gültigbis enddatum austrittsdatum \
    datedefin fechadefin";
const EXPIRY: &str = "expires expireson expiresat expiry expirydate expiration expirationdate \
    ablaufdatum datedexpiration";
const FIRST_MOMENT_AFTER: &str = "accountexpirationdate accountexpires";

/// What the dates in a column mean.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EndDate {
    /// The account's last day.
    LastDay,
    /// The same, or that of a token.
    Expiry,
    /// The moment from which the account no longer works, as Active Directory has it.
    FirstMomentAfter,
}

impl EndDate {
    /// `name` has only letters and digits, in lower case.
    pub(super) fn of(name: &str) -> Option<Self> {
        let kinds = [
            (LAST_DAY, Self::LastDay),
            (EXPIRY, Self::Expiry),
            (FIRST_MOMENT_AFTER, Self::FirstMomentAfter),
        ];
        kinds.into_iter().find(|(names, _)| has_word(names, name)).map(|(_, kind)| kind)
    }
}

const NEVER: [&str; 5] = [NO_END_DATE, "<never>", "nie", "jamais", "nunca"];
/// What `accountExpires` has for an account without an end (MS-ADA1 section 2.1).
const NEVER_EXPIRES: [&str; 2] = ["0", "9223372036854775807"];
/// A day in the unit of `accountExpires`, and the days from its start in 1601 to 1970.
const TICKS_A_DAY: u64 = 864_000_000_000;
const DAYS_TO_1970: u64 = 134_774;
/// UTC+13:45. Zones a whole day apart have the same midnights, and more people live at UTC+13 than at UTC-11.
const ZONE_AHEAD_TICKS_MAX: u64 = TICKS_A_DAY / 96 * 55;
/// 10:00 and 11:00 in UTC.
const AMBIGUOUS_TICKS: [u64; 2] = [TICKS_A_DAY / 24 * 10, TICKS_A_DAY / 24 * 11];
pub(super) const AMBIGUITY: &str = "accountExpires was read as midnight at UTC-10 or UTC+13; at UTC+14 or \
    UTC-11, that is wrong by a day, so export AccountExpirationDate instead";

/// The last day as the API writes it. Of several columns, the earliest date counts.
pub(super) fn read_end_date(row: &Row<'_>) -> Result<Option<String>, RowError> {
    let mut ends = Vec::new();
    for (kind, place, column) in &row.heading.end_dates {
        let Some(text) = row.number_at(*place).filter(|text| !is_null(text)) else { continue };
        if *kind == EndDate::Expiry && row.heading.has_keys() {
            return Err(RowError::WhoseExpiry(column.clone()));
        }
        ends.push(
            last_day(*kind, text)
                .map_err(|reason| RowError::Date { column: column.clone(), reason })?,
        );
    }
    let earliest = ends.iter().flatten().min().map(ToString::to_string);
    Ok(earliest.or_else(|| (!ends.is_empty()).then(|| NO_END_DATE.to_owned())))
}

/// Whether the row has an `accountExpires` that is midnight in two time zones, a day apart.
pub(super) fn is_ambiguous(row: &Row<'_>) -> bool {
    let ends = row.heading.end_dates.iter().filter(|(kind, ..)| *kind == EndDate::FirstMomentAfter);
    let mut numbers = ends.filter_map(|(_, place, _)| row.number_at(*place)?.parse::<u64>().ok());
    numbers.any(|ticks| AMBIGUOUS_TICKS.contains(&(ticks % TICKS_A_DAY)))
}

/// `None`: the account never ends.
fn last_day(kind: EndDate, text: &str) -> Result<Option<Date>, DateError> {
    let is_exclusive = kind == EndDate::FirstMomentAfter;
    if NEVER.contains(&text.to_lowercase().as_str())
        || (is_exclusive && NEVER_EXPIRES.contains(&text))
    {
        return Ok(None);
    }
    let number = text.parse::<u64>().ok();
    // That is a local midnight in UTC, in a zone from Hawaii's to that of the Chatham Islands.
    let of_ticks = |ticks: u64| {
        let days = ticks.saturating_add(ZONE_AHEAD_TICKS_MAX) / TICKS_A_DAY;
        Date::of_unix_day(days.checked_sub(DAYS_TO_1970)?)
    };
    let stored = number.and_then(|it| if is_exclusive { of_ticks(it) } else { None });
    let written = match stored.or_else(|| Date::of_serial_number(number?)) {
        Some(date) => WrittenDate { date, has_time: false },
        None => WrittenDate::parse(text)?,
    };
    Ok(Some(if is_exclusive && !written.has_time { written.date.previous() } else { written.date }))
}

#[cfg(test)]
mod tests {
    use super::super::user::tests::rows;
    use crate::{Reading, read_rows};

    fn end_date(columns: &str, cells: &str) -> Result<Option<String>, String> {
        let (_, row) = rows(&format!("username,{columns}\njo,{cells}\n")).remove(0);
        row.map(|row| row.user.valid_until)
    }

    #[test]
    fn midnight_of_two_time_zones_is_reported() {
        // Auckland's summer and Pago Pago, Honolulu and Kiritimati, Berlin.
        for (ticks, count) in
            [("134459532000000000", 1), ("134458632000000000", 1), ("134459100000000000", 0)]
        {
            let file = format!("username,accountExpires\njo,{ticks}\n");
            let mut rows = read_rows(file.as_bytes(), &Reading::default()).expect("a heading");
            assert_eq!(rows.by_ref().count(), 1);
            assert_eq!(rows.doubts().len(), count, "{ticks}");
        }
    }

    #[test]
    fn end_date_columns_of_other_programs_end_the_account() {
        for (columns, cells) in [
            ("End date", "31.01.2027"),
            ("Expires", "1/31/2027 5:00 PM"),
            ("valid_until", "46418"),
            ("AccountExpirationDate", "01.02.2027 00:00:00"),
            ("AccountExpirationDate", "1/31/2027 5:00:00 PM"),
            // Midnight in Berlin, and in New York.
            ("accountExpires", "134459100000000000"),
            ("accountExpires", "134459316000000000"),
            // The same in Auckland's summer, on the Chatham Islands, and in Honolulu.
            ("accountExpires", "134458668000000000"),
            ("accountExpires", "134458641000000000"),
            ("accountExpires", "134459496000000000"),
            ("End date,accountExpires", "2027-01-31,0"),
            ("End date,Termination date", ",2027-01-31"),
            ("End date,Termination date", "2099-12-31,2027-01-31"),
        ] {
            assert_eq!(end_date(columns, cells), Ok(Some("2027-01-31".into())), "{cells}");
        }
        assert_eq!(end_date("Expires", "Never"), Ok(Some("never".into())));
        assert_eq!(end_date("Expires", ""), Ok(None));
        let error = end_date("totp_key,Expires", "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ,2027-01-31");
        assert!(error.expect_err("unclear").contains("the token's or the account's"));
        let error = end_date("End date", "3/4/2027").expect_err("ambiguous");
        assert!(error.contains("could be 2027-03-04 or 2027-04-03"), "{error}");
    }
}
