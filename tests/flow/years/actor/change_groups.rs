//! An administrator changes a user's groups, and sometimes undoes that at once.

use std::collections::BTreeSet;

use anyhow::Result;

use crate::years::company::Company;
use crate::years::model::{GROUPS, User};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|_| true) else { return Ok(()) };
    company.obtain_grant(user).await?;
    if company.one_in(3) {
        return remove_and_undo(company, user).await;
    }
    let groups = GROUPS.into_iter().filter(|_| company.random.bool()).collect();
    set(company, user, groups).await
}

pub(super) async fn remove_and_undo(company: &mut Company, user: User) -> Result<()> {
    let before = company.model.people[user].groups.clone();
    set(company, user, BTreeSet::new()).await?;
    set(company, user, before).await
}

pub(super) async fn set(
    company: &mut Company,
    user: User,
    groups: BTreeSet<&'static str>,
) -> Result<()> {
    let names: Vec<_> = groups.iter().map(|&group| group.to_owned()).collect();
    let event = format!("is now in {names:?}");
    company.at.edit_user(&company.name(user), |edit| edit.groups = Some(names)).await?;
    company.model.people[user].groups = groups;
    company.model.follow_plan();
    company.note_change(user, &event);
    Ok(())
}
