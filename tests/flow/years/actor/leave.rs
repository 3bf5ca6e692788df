//! A user goes on leave, often for long enough to become inactive. Some devices stay online.

use anyhow::Result;

use crate::years::calendar::midnight_in;
use crate::years::company::Company;
use crate::years::model::{App, Leave, Person};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(Person::is_in_good_standing) else { return Ok(()) };
    let visit = company.visit(user, App::Wiki);
    company.sign_in(visit).await?;
    let days = company.random.u64(14..=60);
    let stays_online = company.one_in(3);
    company.model.people[user].leave = Some(Leave { until: midnight_in(days), stays_online });
    company.note(user, &format!("goes on leave for {days} days; stays online: {stays_online}"));
    Ok(())
}
