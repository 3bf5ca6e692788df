//! The help desk issues, replaces or revokes a temporary access pass.

use anyhow::Result;
use watchword_api::{self as api, AccessPassSpec};
use watchword_base::clock;

use crate::years::calendar::is_ahead;
use crate::years::company::Company;
use crate::years::model::{Exception, Person, User};

/// About ten minutes, eight hours and six days. None ends on a time step.
const SECONDS: [u64; 3] = [617, 8 * 3_600, 150 * 3_600];

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(Person::is_in_good_standing) else { return Ok(()) };
    issue(company, user).await?;
    let has_pass = is_ahead(company.model.people[user].pass.map(|pass| pass.until));
    match company.random.u8(..4) {
        0 => issue(company, user).await,
        1 if has_pass => {
            company.at.perform(api::RevokeAccessPass { user: company.name(user) }).await?;
            company.model.people[user].pass = None;
            company.revoke(|grant| grant.visit.user == user);
            company.note_change(user, "the pass is revoked");
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Issues a pass, which the user then tries.
pub(super) async fn issue(company: &mut Company, user: User) -> Result<()> {
    let seconds = company.choose(&SECONDS);
    let uses = company.choose(&[1, 5]);
    let body =
        AccessPassSpec { reason: "lost".to_owned(), seconds: Some(seconds), uses: Some(uses) };
    let issued =
        company.at.perform(api::IssueAccessPass { user: company.name(user), body }).await?;
    company.model.people[user].pass = Some(Exception::new(seconds, uses));
    company.model.people[user].pass_code = issued.pass;
    company.model.ledger.passes.push((clock::now(), company.name(user)));
    company.note_change(user, &format!("gets a pass for {seconds} s and {uses} sign-ins"));
    company.obtain_grant(user).await
}
