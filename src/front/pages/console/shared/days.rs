//! The days by which lists are filtered.
//!
//! A day is the reader's own, as the times on a page are: the script sends the reader's time zone with
//! each day. Without script, both are in UTC.

use std::time::UNIX_EPOCH;

use crate::console::component::Mistake;
use crate::console::shared::form_data::FormData;

pub(in crate::console) const MINUTE_MS: u64 = 60 * 1000;
pub(in crate::console) const DAY_MS: u64 = 24 * 60 * MINUTE_MS;

/// When the day in the parameter `field` begins, in milliseconds since 1970. `None`: there is none.
/// The parameter `FIELD-zone` has the reader's offset from UTC on that day, in minutes.
pub(in crate::console) fn beginning(
    query: &FormData,
    field: &'static str,
) -> Result<Option<u64>, Mistake> {
    let Some(day) = query.given(field) else { return Ok(None) };
    let midnight = humantime::parse_rfc3339(&format!("{day}T00:00:00Z")).ok();
    let midnight = midnight.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let text = "enter a date in 1970 or later, such as 2027-01-31";
    let midnight_ms = midnight.ok_or(Mistake { field, text })?.as_secs() * 1000;
    let offset_minutes = query.get(&format!("{field}-zone")).parse::<i16>().unwrap_or(0);
    Ok(Some(midnight_ms.saturating_add_signed(i64::from(offset_minutes) * -60_000)))
}

/// The time of day in the parameter `field`, in milliseconds since midnight. `None`: there is none.
pub(in crate::console) fn time_of_day(
    query: &FormData,
    field: &'static str,
) -> Result<Option<u64>, Mistake> {
    let Some(time) = query.given(field) else { return Ok(None) };
    let time = humantime::parse_rfc3339(&format!("1970-01-01T{time:0>5}:00Z")).ok();
    let time = time.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let time = time.ok_or(Mistake { field, text: "enter a time such as 09:15" })?;
    Ok(Some(time.as_secs() * 1000))
}
