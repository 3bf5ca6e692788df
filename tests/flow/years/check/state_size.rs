//! The state stops growing once its record of recent sign-ins is full, except for the daily totals.

use anyhow::{Result, ensure};
use watchword_base::clock;
use watchword_core::State;
use watchword_core::format::Format;
use watchword_core::history::record::Record;
use watchword_core::login::attempt::Attempt;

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
    let names: usize = company
        .at
        .look(|state| state.attempts().iter_from(0).map(|(_, attempt)| name_bytes(attempt)).sum());
    let size = company.totals.state_bytes - segments.len() * SEGMENT_BYTES - names;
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

/// What a recent sign-in takes for its user, names and addresses, which are removed after 90 days.
fn name_bytes(attempt: &Attempt) -> usize {
    let anonymous = Attempt {
        user: None,
        username: Default::default(),
        remote: Default::default(),
        browser: Default::default(),
        gateway: None,
        ..attempt.clone()
    };
    encoded_bytes(attempt.clone()) - encoded_bytes(anonymous)
}

fn encoded_bytes(attempt: Attempt) -> usize {
    Record::Attempt { number: 0, attempt }.encode(Format::NEWEST).len()
}
