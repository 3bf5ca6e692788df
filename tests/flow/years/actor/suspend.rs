//! An administrator blocks a user for some days.

use anyhow::Result;
use watchword_api::{self as api, BlockSpec};
use watchword_base::clock;

use crate::years::company::Company;
use crate::years::model::{Person, User};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(Person::is_in_good_standing) else { return Ok(()) };
    company.obtain_grant(user).await?;
    block(company, user).await
}

pub(super) async fn block(company: &mut Company, user: User) -> Result<()> {
    // The block ends outside working hours.
    let hours = company.random.u64(..10) * 24 + 5;
    let reason = "laptop stolen".to_owned();
    let body = BlockSpec { reason, seconds: Some(hours * 3_600), ..BlockSpec::default() };
    company.at.perform(api::BlockUser { user: company.name(user), body }).await?;
    company.model.people[user].blocked_until = Some(clock::now().plus_ms(hours * 3_600_000));
    company.revoke_everything_of(user);
    company.note_change(user, &format!("is blocked for {hours} hours"));
    Ok(())
}
