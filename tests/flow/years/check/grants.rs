//! A grant works exactly as long as its reason holds.
//!
//! It is tried when its user or application changes, on the day on which it ends, and again if its reason
//! returns. On some days one more is tried, as devices do by themselves.

use std::mem::take;

use anyhow::Result;
use watchword_base::clock;

use crate::years::calendar::DAY_MS;
use crate::years::company::Company;
use crate::years::front::Credential;
use crate::years::grant::{Cause, Ending, Grant};

/// How long an ended grant is kept, in case its reason returns.
const KEPT_DAYS: u32 = 90;
/// A device that is online uses its grant at least this often.
const OVERDUE_MS: u64 = 25 * DAY_MS;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    let sampled = company.random.choice(0..2 * company.grants.len());
    for (number, mut grant) in take(&mut company.grants).into_iter().enumerate() {
        let person = &company.model.people[grant.visit.user];
        let is_left_alone = person.may_be_inactive()
            || matches!(grant.credential, Credential::ApplicationSession { .. });
        // During a leave, only this keeps a user active.
        let is_overdue = person.idle_ms() > OVERDUE_MS;
        let is_used = person.is_online() && (grant.is_due || is_overdue || sampled == Some(number));
        let is_kept = match grant.ending {
            _ if is_left_alone => true,
            Some(ending) => check_ended(company, &mut grant, ending).await?,
            None if is_used => {
                expect(company, &mut grant).await?;
                true
            }
            None => true,
        };
        if is_kept {
            company.grants.push(grant);
        }
    }
    Ok(())
}

/// Returns whether `grant` is worth trying again.
async fn check_ended(company: &mut Company, grant: &mut Grant, ending: Ending) -> Result<bool> {
    let has_reason = company.model.upholds(grant.visit, grant.reason);
    if let Credential::Bind(_) = grant.credential {
        // The node has no record of a bind, so a lapse ends it only if it is used meanwhile.
        if ending.cause == Cause::Revocation || !has_reason {
            expect(company, grant).await?;
        }
        return Ok(false);
    }
    if grant.is_due || has_reason {
        expect(company, grant).await?;
    }
    Ok(!has_reason && !grant.has_expired() && company.day - ending.day < KEPT_DAYS)
}

/// Uses `grant`, which must work unless it has ended.
async fn expect(company: &mut Company, grant: &mut Grant) -> Result<()> {
    let user = grant.visit.user;
    let what = grant.describe();
    grant.is_due = false;
    let works = company.fronts.works(&mut grant.credential).await;
    let problem = match (works, grant.ending) {
        (Ok(true), None) => {
            company.model.people[user].last_active = clock::now();
            company.totals.working_grants += 1;
            company.note(user, &format!("uses {what}"));
            return Ok(());
        }
        (Ok(false), Some(_)) => {
            company.totals.ended_grants += 1;
            return Ok(());
        }
        (Ok(true), Some(Ending { day, cause })) => {
            format!("{what} ended on day {day} by {cause:?}, but still works")
        }
        (Ok(false), None) => format!("{what} must work, but does not"),
        (Err(error), _) => format!("{what}: {error:#}"),
    };
    Err(company.failure(user, &problem))
}
