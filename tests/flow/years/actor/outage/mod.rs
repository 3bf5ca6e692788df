//! The LDAP directory is down for minutes or hours. The emergency ends with it, expires, or is stopped.

mod before;

use anyhow::{Context, Result};

use super::{change_groups, change_password, restart, restore, suspend, turnover};
use crate::harness::minutes;
use crate::years::check::outage_access;
use crate::years::company::Company;
use crate::years::emergency::Outage;
use crate::years::model::{App, Person, Source, User};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    before::revise_plan(company).await?;
    let contractor = before::work(company).await?;
    if company.one_in(8) {
        restore::act(company).await?;
    }
    before::allow_password_only(company).await?;

    let mut outage = Outage::begin(company).await?;
    if !company.model.directory.is_in_emergency() {
        outage_access::check(company, contractor).await?;
        outage.start_emergency(company).await?;
    }
    outage_access::check(company, contractor).await?;
    before::forget_sign_ins(company).await?;
    company.wait(minutes(17)).await;
    change_something(company, &mut outage, contractor).await?;
    outage_access::check(company, contractor).await?;
    sign_in(company, |it| it.source == Source::Local).await?;

    if company.random.bool() {
        outlast_emergency(company, &outage, contractor).await?;
    }
    outage.end(company).await?;
    // Only the present password counts again, and so do exemptions.
    for _ in 0..2 {
        sign_in(company, |it| it.source != Source::Local).await?;
    }
    match contractor {
        Some(user) if !company.model.people[user].is_deleted => {
            turnover::delete(company, user).await
        }
        _ => Ok(()),
    }
}

/// An outage before anybody has signed in again. A restore deletes all stored passwords, so nobody gets in.
pub(super) async fn follow_restore(company: &mut Company) -> Result<()> {
    let outage = Outage::begin(company).await?;
    if !company.model.directory.is_in_emergency() {
        outage.start_emergency(company).await?;
    }
    outage_access::check(company, None).await?;
    outage.end(company).await
}

/// What happens during an emergency.
async fn change_something(
    company: &mut Company,
    outage: &mut Outage,
    contractor: Option<User>,
) -> Result<()> {
    if let Some(user) = contractor {
        part_with(company, user).await?;
    }
    let Some(user) = company.pick(|it| it.source == Source::Ldap && it.is_in_good_standing())
    else {
        return Ok(());
    };
    match company.random.u8(..6) {
        0 | 1 => drop(change_password::change(company, user)),
        2 => suspend::block(company, user).await?,
        3 => change_groups::remove_and_undo(company, user).await?,
        4 => {
            restart::act(company).await?;
            outage.note_restart(company).await;
        }
        _ => {}
    }
    Ok(())
}

/// The contractor leaves, or is enabled again. That does not bring the stored password back.
async fn part_with(company: &mut Company, user: User) -> Result<()> {
    let person = &company.model.people[user];
    if person.is_deleted {
        return Ok(());
    }
    if !person.is_disabled {
        return turnover::leave(company, user).await;
    }
    company.at.edit_user(&person.name, |edit| edit.enabled = Some(true)).await?;
    company.model.people[user].is_disabled = false;
    company.note_change(user, "is enabled again");
    Ok(())
}

/// The emergency expires or is stopped, and the directory stays down. An administrator may start another.
async fn outlast_emergency(
    company: &mut Company,
    outage: &Outage,
    leaver: Option<User>,
) -> Result<()> {
    if company.one_in(3) {
        outage.stop_emergency(company).await?;
    } else {
        let hours = company.model.plan.as_ref().context("a plan")?.hours;
        company.wait(minutes(u64::from(hours) * 60 - 13)).await;
        company.story.add(None, "the hours of the emergency are over");
    }
    outage_access::check(company, leaver).await?;
    outage.expect_no_emergency(company).await?;
    if company.random.bool() {
        outage.start_emergency(company).await?;
        outage_access::check(company, leaver).await?;
    }
    Ok(())
}

async fn sign_in(company: &mut Company, fits: fn(&Person) -> bool) -> Result<()> {
    let Some(user) = company.pick(fits) else { return Ok(()) };
    let visit = company.visit(user, App::Vpn);
    company.sign_in(visit).await
}
