//! What happens shortly before an outage, so that it finds users in every situation.

use std::collections::BTreeSet;

use anyhow::Result;
use watchword_api::{self as api, OutagePlanSpec, OutageTrigger};
use watchword_base::clock;

use crate::years::actor::{
    bypass, change_groups, change_password, change_policy, exempt_user, pass, turnover,
};
use crate::years::calendar::midnight_in;
use crate::years::company::Company;
use crate::years::front::{Input, LDAP_DIRECTORY};
use crate::years::model::{App, GROUPS, Person, Plan, Reason, Source, User, Verdict};

/// Shorter than a user takes to become inactive.
const PASSWORD_DAYS: [u32; 2] = [4, 7];
const REMEMBER_SECONDS: u64 = 8 * 3_600;

/// An administrator writes the first plan, or sometimes another.
pub(super) async fn revise_plan(company: &mut Company) -> Result<()> {
    let earlier_days = company.model.plan.as_ref().map(|plan| plan.password_days);
    if earlier_days.is_some() && company.random.bool() {
        return Ok(());
    }
    let groups = BTreeSet::from([company.choose(&GROUPS), company.choose(&GROUPS)]);
    let plan = Plan {
        groups: groups.into_iter().collect(),
        is_automatic: company.random.bool(),
        hours: company.random.u32(1..=3),
        password_days: earlier_days.unwrap_or_else(|| company.choose(&PASSWORD_DAYS)),
    };
    let body = OutagePlanSpec {
        groups: plan.groups.iter().map(|&group| group.to_owned()).collect(),
        applications: vec![App::Vpn.name().to_owned()],
        start: if plan.is_automatic { OutageTrigger::Automatic } else { OutageTrigger::Manual },
        hours: plan.hours,
        password_days: plan.password_days,
    };
    company.at.perform(api::SetOutagePlan { name: LDAP_DIRECTORY.to_owned(), body }).await?;
    company.file.update(&company.at, "outage_plans", LDAP_DIRECTORY).await?;
    company.story.add(None, &format!("the directory gets {plan:?}"));
    company.model.plan = Some(plan);
    company.model.follow_plan();
    Ok(())
}

/// Some users sign in or change their passwords. Returns the contractor, if one comes for today.
pub(super) async fn work(company: &mut Company) -> Result<Option<User>> {
    for user in company.users(|it| it.source == Source::Ldap && it.is_present()) {
        if !company.one_in(3) {
            let visit = company.visit(user, App::Vpn);
            company.sign_in(visit).await?;
        }
        if company.one_in(3) {
            change_password::change_and_try(company, user).await?;
        }
    }
    if company.random.bool() {
        return Ok(None);
    }
    let name = format!("contractor{:03}", company.model.people.len());
    let user = company.add_user(Person::new(&name, "hired for a day", Source::Ldap)).await?;
    change_groups::set(company, user, GROUPS.into()).await?;
    company.add_token(user).await?;
    let visit = company.visit(user, App::Vpn);
    company.sign_in(visit).await?;
    if company.random.bool() {
        turnover::leave(company, user).await?;
    }
    Ok(Some(user))
}

/// A user with a stored password gets a way round MFA.
pub(super) async fn allow_password_only(company: &mut Company) -> Result<()> {
    let Some(user) = company.pick(|it| it.verified.is_some() && it.is_in_good_standing()) else {
        return Ok(());
    };
    match company.random.u8(..5) {
        0 => exempt_user::exempt(company, user, App::Vpn).await,
        1 => bypass::issue(company, user).await,
        2 => pass::issue(company, user).await,
        3 => {
            let mut policy = company.model.policies[&App::Vpn].clone();
            policy.trusts_office_until = Some(midnight_in(1));
            change_policy::save(company, App::Vpn, policy).await
        }
        _ => remember_sign_in(company, user).await,
    }
}

/// The model knows no remembered sign-ins, so the VPN remembers only until [`forget_sign_ins`].
async fn remember_sign_in(company: &mut Company, user: User) -> Result<()> {
    let visit = company.visit(user, App::Vpn);
    if !matches!(company.model.verdict(visit), Verdict::Allowed(Reason::Passcode(_))) {
        return Ok(());
    }
    set_remember_seconds(company, REMEMBER_SECONDS).await?;
    company.sign_in(visit).await?;
    let alone = Input::new(company.model.people[user].password.clone(), None, false);
    if company.submit(visit, &alone).await?.is_none() {
        return Err(company.failure(user, "the VPN has not remembered the sign-in"));
    }
    company.model.people[user].last_active = clock::now();
    Ok(())
}

pub(super) async fn forget_sign_ins(company: &Company) -> Result<()> {
    set_remember_seconds(company, 0).await
}

async fn set_remember_seconds(company: &Company, seconds: u64) -> Result<()> {
    company.at.edit_client(App::Vpn.name(), |it| it.remember_seconds = Some(seconds)).await?;
    Ok(())
}
