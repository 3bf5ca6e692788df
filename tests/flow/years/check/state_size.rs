//! The state stops growing once its record of recent sign-ins is full, except for the daily totals.

use anyhow::{Result, ensure};
use watchword_base::clock;
use watchword_core::State;

use crate::years::calendar::DAY_MS;
use crate::years::company::Company;

const EVERY_DAYS: u32 = 28;
/// By then, the logs and the longest grants have begun to expire.
const SETTLED_DAY: u32 = 420;
/// If the record is not full by then, too little of the run would be checked.
const SETTLED_DAY_MAX: u32 = 800;
/// Users, grants and blocks of sign-ins come and go.
const VARIATION_PERCENT: usize = 15;
const SEGMENT_BYTES: usize = 90;
/// What a recent sign-in takes for its user and addresses, until they are removed after 90 days.
const NAME_BYTES: usize = 42;
/// About three rows.
const TOTALS_BYTES_A_DAY: usize = 40;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    if !company.day.is_multiple_of(EVERY_DAYS) {
        return Ok(());
    }
    company.totals.state_bytes = company.at.look(State::encode)?.len();
    // The list of the logs' segments takes over a year to fill.
    let segments: Vec<_> = company.at.look(|state| state.history().segments().collect());
    let oldest_ms = segments.first().map_or(0, |(_, it)| clock::now().ms_since(it.since));
    ensure!(oldest_ms < u64::from(SETTLED_DAY) * DAY_MS, "the audit log does not expire");
    // A few late shifts fill the whole record with sign-ins that still have their names.
    let named = company.at.look(|state| {
        let attempts = state.attempts();
        attempts.iter_from(attempts.expired()).count()
    });
    let size = company.totals.state_bytes - segments.len() * SEGMENT_BYTES - named * NAME_BYTES;
    company.story.add(None, &format!("the state has {size} bytes"));
    // A restore drops grants and recent requests, so the state is smaller than usual for a while.
    let is_refilled = company.restored.is_none_or(|day| company.day - day >= EVERY_DAYS);
    let is_full = is_refilled && company.at.look(|state| state.attempts().first() > 0);
    if let Some((day, settled)) = company.settled_size {
        let totals = usize::try_from(company.day - day)? * TOTALS_BYTES_A_DAY;
        let limit = settled + settled * VARIATION_PERCENT / 100 + totals;
        ensure!(size <= limit, "the state has grown from {settled} to {size} bytes");
    } else if company.day >= SETTLED_DAY && is_full {
        company.settled_size = Some((company.day, size));
    } else {
        ensure!(company.day < SETTLED_DAY_MAX, "too few sign-ins to check the state's size");
    }
    Ok(())
}
