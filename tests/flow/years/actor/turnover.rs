//! A user leaves, or one joins. Most newcomers have a grace period before they enrol.

use anyhow::Result;
use watchword_api::{self as api, Deletion};

use super::change_policy;
use crate::years::calendar::midnight_in;
use crate::years::company::{Company, FOUNDERS};
use crate::years::model::{App, Person, Source, User};

const NEWCOMERS_MAX: usize = 3;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let mut newcomers = company.users(|it| !it.is_deleted);
    newcomers.retain(|&user| user >= FOUNDERS.len());
    if newcomers.len() < NEWCOMERS_MAX {
        return join(company).await;
    }
    let user = company.choose(&newcomers);
    leave(company, user).await
}

async fn join(company: &mut Company) -> Result<()> {
    let name = format!("new{:03}", company.model.people.len());
    let password = company.choose(&["tin whistle", "Newcomer314159"]);
    let source = company.choose(&[Source::Local, Source::Local, Source::Radius, Source::Ldap]);
    let user = company.add_user(Person::new(&name, password, source)).await?;
    if company.one_in(4) {
        return company.add_token(user).await;
    }
    let app = company.choose(&[App::Wiki, App::Wiki, App::Mail, App::Intranet, App::Vpn]);
    let mut policy = company.model.policies[&app].clone();
    policy.grace_until = Some(midnight_in(company.random.u64(1..=8)));
    change_policy::save(company, app, policy).await?;
    let visit = company.visit(user, app);
    company.sign_in(visit).await
}

/// Disables the account, or deletes it.
pub(super) async fn leave(company: &mut Company, user: User) -> Result<()> {
    if company.model.people[user].is_disabled || company.random.bool() {
        return delete(company, user).await;
    }
    company.at.edit_user(&company.name(user), |edit| edit.enabled = Some(false)).await?;
    company.model.people[user].is_disabled = true;
    company.revoke_everything_of(user);
    company.note_change(user, "is disabled");
    Ok(())
}

pub(super) async fn delete(company: &mut Company, user: User) -> Result<()> {
    let query = Deletion::default();
    company.at.perform(api::DeleteUser { user: company.name(user), query }).await?;
    company.model.people[user].is_deleted = true;
    company.revoke_everything_of(user);
    company.note_change(user, "is deleted");
    Ok(())
}
