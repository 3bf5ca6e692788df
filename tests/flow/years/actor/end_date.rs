//! An administrator gives an account an end date. The help desk removes it some time after it has passed.

use anyhow::Result;

use crate::years::calendar::{last_day, midnight_in};
use crate::years::company::Company;
use crate::years::model::Person;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(Person::is_in_good_standing) else { return Ok(()) };
    let end = midnight_in(company.random.u64(1..=5));
    let name = company.name(user);
    company.at.edit_user(&name, |edit| edit.valid_until = Some(last_day(end))).await?;
    company.model.people[user].valid_until = Some(end);
    company.note_change(user, &format!("gets the end date {}", last_day(end)));
    company.obtain_grant(user).await
}
