//! The wiki gets a back-channel logout when a session's reason ends, and not before.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::harness::minutes;
use crate::years::company::Company;
use crate::years::front::{Credential, sid_in};
use crate::years::grant::{Cause, Ending, Grant};

const POLL: Duration = Duration::from_millis(50);
const POLLS_MAX: u32 = 100;

pub(in crate::years) async fn check(company: &mut Company) -> Result<()> {
    read_logouts(company).await?;
    // If the cause is a date, the logout follows within a minute.
    if due_logout(company).is_some_and(|(_, ending)| ending.cause == Cause::Time) {
        company.at.run_timers(minutes(1)).await;
        read_logouts(company).await?;
    }
    let Some((grant, Ending { cause, .. })) = due_logout(company) else { return Ok(()) };
    let problem = format!("{} has ended by {cause:?}, but got no logout", grant.describe());
    Err(company.failure(grant.visit.user, &problem))
}

/// A session that has ended, and has not been logged out. Those that need no sweep come first.
fn due_logout(company: &Company) -> Option<(&Grant, Ending)> {
    let sessions = company.grants.iter().filter(|grant| sid_of(grant).is_some());
    let ended = sessions.filter_map(|grant| Some((grant, grant.ending?)));
    ended.min_by_key(|(_, ending)| ending.cause == Cause::Time)
}

/// Waits for the queued logouts, and forgets their sessions.
async fn read_logouts(company: &mut Company) -> Result<()> {
    let mut polls = 0;
    while company.at.look(|state| state.logouts().pending_count()) > 0 {
        polls += 1;
        ensure!(polls < POLLS_MAX, "a back-channel logout is not delivered");
        company.at.wait(POLL).await;
    }
    while company.logouts_read < company.fronts.logouts.count() {
        let sid = sid_in(&company.fronts.logouts.token(company.logouts_read).await)?;
        company.logouts_read += 1;
        let Some(found) = company.grants.iter().position(|it| sid_of(it) == Some(&*sid)) else {
            continue;
        };
        let grant = company.grants.remove(found);
        let user = grant.visit.user;
        if grant.ending.is_none() && !company.model.people[user].may_be_inactive() {
            let problem = format!("{} is logged out without cause", grant.describe());
            return Err(company.failure(user, &problem));
        }
        company.totals.logouts += 1;
    }
    Ok(())
}

fn sid_of(grant: &Grant) -> Option<&str> {
    match &grant.credential {
        Credential::ApplicationSession { sid } => Some(sid),
        _ => None,
    }
}
