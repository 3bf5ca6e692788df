//! No record is lost before its default retention is over.

use anyhow::{Result, ensure};
use watchword_api::{self as api, AttemptQuery, AuditQuery};
use watchword_base::clock;

use crate::years::calendar::{DAY_MS, date};
use crate::years::company::Company;

const SIGN_IN_DAYS: u64 = 90;
const AUDIT_DAYS: u64 = 400;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    if company.one_in(10) { check_now(company).await } else { Ok(()) }
}

/// Looks for the oldest sign-in and the oldest bypass that must be there.
pub(in crate::years) async fn check_now(company: &Company) -> Result<()> {
    let is_kept = |time, days| clock::now().ms_since(time) + 60_000 < days * DAY_MS;
    if let Some(&(time, _)) = company.sign_in_log.iter().find(|it| is_kept(it.0, SIGN_IN_DAYS)) {
        let query = AttemptQuery {
            since: Some(time.0 - 60_000),
            until: Some(time.0 + 1_000),
            ..AttemptQuery::default()
        };
        let found = company.at.perform(api::ListAttempts { query }).await?;
        ensure!(!found.items.is_empty(), "the sign-ins of {} are lost", date(time));
    }
    let bypasses = &company.model.ledger.bypasses;
    if let Some((time, _)) = bypasses.iter().find(|it| is_kept(it.0, AUDIT_DAYS)) {
        let query = AuditQuery {
            action: Some("user.bypass".to_owned()),
            since: Some(time.0 - 60_000),
            until: Some(time.0 + 1_000),
            ..AuditQuery::default()
        };
        let found = company.at.perform(api::ListChanges { query }).await?;
        ensure!(!found.items.is_empty(), "the audit log of {} is lost", date(*time));
    }
    Ok(())
}
