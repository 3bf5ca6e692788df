//! The state stops growing once its record of recent sign-ins is full.

use anyhow::{Result, ensure};
use watchword_core::State;

use crate::years::company::Company;

const EVERY_DAYS: u32 = 28;
/// By then, the logs and the longest grants have begun to expire.
const SETTLED_DAY: u32 = 365;
/// If the record is not full by then, too little of the run would be checked.
const SETTLED_DAY_MAX: u32 = 800;
/// Users, grants and blocks of sign-ins come and go.
const VARIATION_PERCENT: usize = 15;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    if !company.day.is_multiple_of(EVERY_DAYS) {
        return Ok(());
    }
    let size = company.at.look(State::encode)?.len();
    company.totals.state_bytes = size;
    company.story.add(None, &format!("the state has {size} bytes"));
    // A restore drops grants and recent requests, so the state is smaller than usual for a while.
    let is_refilled = company.restored.is_none_or(|day| company.day - day >= EVERY_DAYS);
    let is_full = is_refilled && company.at.look(|state| state.attempts().first() > 0);
    if let Some(settled) = company.settled_size {
        let limit = settled + settled * VARIATION_PERCENT / 100;
        ensure!(size <= limit, "the state has grown from {settled} to {size} bytes");
    } else if company.day >= SETTLED_DAY && is_full {
        company.settled_size = Some(size);
    } else {
        ensure!(company.day < SETTLED_DAY_MAX, "too few sign-ins to check the state's size");
    }
    Ok(())
}
