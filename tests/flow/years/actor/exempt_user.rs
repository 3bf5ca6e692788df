//! An administrator exempts a user from MFA at one application, renews that, or removes it.

use anyhow::Result;
use watchword_api::{self as api, ExemptionTarget, UserExemptionSpec};

use crate::years::calendar::{is_ahead, last_day, midnight_in};
use crate::years::company::Company;
use crate::years::model::{App, User};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let earlier = company.pick(|it| !it.exempt_until.is_empty());
    let renewed = if company.random.bool() { earlier } else { None };
    let Some(user) = renewed.or_else(|| company.pick(|_| true)) else { return Ok(()) };
    let app = match company.model.people[user].exempt_until.keys().next().copied() {
        Some(app) if renewed.is_some() => app,
        _ => company.choose(&[App::Wiki, App::Wiki, App::Mail, App::Intranet, App::Vpn, App::Shop]),
    };
    let is_exempt = is_ahead(company.model.people[user].exempt_until.get(&app).copied());
    if is_exempt && company.random.bool() {
        let query = ExemptionTarget { application: Some(app.name().to_owned()), policy: None };
        company.at.perform(api::UnexemptUser { user: company.name(user), query }).await?;
        company.model.people[user].exempt_until.remove(&app);
        company.note_change(user, &format!("is no longer exempt at {}", app.name()));
    } else {
        exempt(company, user, app).await?;
    }
    let visit = company.visit(user, app);
    company.sign_in(visit).await
}

pub(super) async fn exempt(company: &mut Company, user: User, app: App) -> Result<()> {
    let application = Some(app.name().to_owned());
    let end = midnight_in(company.random.u64(1..=60));
    let reason = "travel".to_owned();
    let body = UserExemptionSpec { application, policy: None, until: last_day(end), reason };
    company.at.perform(api::ExemptUser { user: company.name(user), body }).await?;
    company.model.people[user].exempt_until.insert(app, end);
    company.note_change(user, &format!("is exempt at {} until {}", app.name(), last_day(end)));
    Ok(())
}
