//! While the directory is down, exactly the planned users get in, with their last verified password and a
//! passcode.

use std::collections::BTreeSet;

use anyhow::Result;
use watchword_api::{self as api, OutageUserQuery, OutageUserStatus};

use super::gateways::Watch;
use crate::years::company::Company;
use crate::years::front::{Input, LDAP_DIRECTORY};
use crate::years::model::{App, OutageVerdict, Place, Reason, Source, User, Visit};

/// Each directory user who is at work tries the VPN. So does `leaver`, even after being deleted.
pub(in crate::years) async fn check(company: &mut Company, leaver: Option<User>) -> Result<()> {
    let users = company.users(|it| it.source != Source::Local && it.is_present());
    for user in users.into_iter().chain(leaver).collect::<BTreeSet<_>>() {
        company.wait_for_unused_passcode(user, 0).await;
        let visit = company.visit(user, App::Vpn);
        match company.model.outage_verdict(visit) {
            OutageVerdict::Allowed { password, reason } => {
                expect_only_way_in(company, visit, password, reason).await?;
            }
            OutageVerdict::NoResponse => expect_no_way_in(company, visit, true).await?,
            OutageVerdict::Denied => expect_no_way_in(company, visit, false).await?,
            OutageVerdict::Open => {}
        }
    }
    if company.model.directory.is_in_emergency() {
        check_list(company).await?;
    }
    // Requests without a response are not the gateway's fault.
    Watch::new(&company.at).expect(None).await
}

async fn expect_only_way_in(
    company: &mut Company,
    visit: Visit,
    password: String,
    reason: Reason,
) -> Result<()> {
    let user = visit.user;
    // An exemption, a bypass, a trusted network or a remembered sign-in would accept this.
    for place in Place::ALL {
        let alone = Input::new(password.clone(), None, false);
        company.expect_denied(Visit { place, ..visit }, &alone).await?;
    }
    let person = &company.model.people[user];
    if person.pass.is_some_and(|pass| pass.is_usable()) {
        let with_pass = Input::new(password.clone(), Some(person.pass_code.clone()), false);
        company.expect_denied(visit, &with_pass).await?;
    }
    let passcode = company.token(user).peek();
    for other in passwords_of(company, user).into_iter().filter(|other| *other != password) {
        company.expect_denied(visit, &Input::new(other, Some(passcode.clone()), false)).await?;
    }
    let elsewhere = Input::new(password.clone(), Some(passcode), true);
    expect_shop_unavailable(company, user, &elsewhere).await?;

    let input = Input::new(password, Some(company.token(user).read(0)), company.random.bool());
    company.expect_accepted(visit, &input, reason).await?;
    company.totals.emergency_sign_ins += 1;
    Ok(())
}

/// The plan does not cover the shop.
async fn expect_shop_unavailable(company: &mut Company, user: User, input: &Input) -> Result<()> {
    let visit = company.visit(user, App::Shop);
    if !company.model.verdict(visit).is_allowed() {
        return Ok(());
    }
    match company.submit(visit, input).await {
        Err(error) if error.to_string().contains("directory_unavailable") => Ok(()),
        Err(error) => Err(error),
        Ok(_) => Err(company.failure(user, "the shop decides without the directory")),
    }
}

async fn expect_no_way_in(company: &mut Company, visit: Visit, is_silent: bool) -> Result<()> {
    let passcode = company.model.people[visit.user].token.as_ref().map(|token| token.peek());
    for password in passwords_of(company, visit.user) {
        let input = Input::new(password, passcode.clone(), company.random.bool());
        company.expect_denied(visit, &input).await?;
        if is_silent && !input.is_unanswered() {
            return Err(company.failure(visit.user, "is outside the plan, but gets a response"));
        }
        company.totals.kept_out += 1;
    }
    Ok(())
}

/// The present one, and the one before it.
fn passwords_of(company: &Company, user: User) -> Vec<String> {
    let person = &company.model.people[user];
    person.former_password.iter().chain([&person.password]).cloned().collect()
}

/// The plan's page lists as ready those who get in from the office, which no policy denies.
async fn check_list(company: &Company) -> Result<()> {
    let name = LDAP_DIRECTORY.to_owned();
    let query = OutageUserQuery { status: Some(OutageUserStatus::Ready), ..Default::default() };
    let listed = company.at.perform(api::ListOutageUsers { name, query }).await?.items;
    for user in company.users(|it| !it.is_deleted && !it.may_be_inactive()) {
        let is_listed = listed.iter().any(|it| it.username == company.name(user));
        let verdict =
            company.model.outage_verdict(Visit { user, app: App::Vpn, place: Place::Office });
        let is_allowed = matches!(verdict, OutageVerdict::Allowed { .. });
        if verdict != OutageVerdict::Open && is_listed != is_allowed {
            let problem = format!("has the verdict {verdict:?}; listed as ready: {is_listed}");
            return Err(company.failure(user, &problem));
        }
    }
    Ok(())
}
