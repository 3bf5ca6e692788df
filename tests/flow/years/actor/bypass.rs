//! A user has left the token at home, and gets a one-time bypass.

use anyhow::Result;
use watchword_base::clock;

use crate::years::company::Company;
use crate::years::model::{Exception, Person, User};

/// About five minutes, and four hours. Neither ends on a time step.
const SECONDS: [u64; 2] = [317, 4 * 3_600];

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(Person::is_in_good_standing) else { return Ok(()) };
    issue(company, user).await?;
    company.obtain_grant(user).await
}

pub(super) async fn issue(company: &mut Company, user: User) -> Result<()> {
    let seconds = company.choose(&SECONDS);
    company.at.bypass(&company.name(user), Some(seconds)).await?;
    company.model.people[user].bypass = Some(Exception::new(seconds, 1));
    company.model.ledger.bypasses.push((clock::now(), company.name(user)));
    company.note_change(user, &format!("gets a bypass for {seconds} s"));
    Ok(())
}
