//! Effective access shows the verdict with which every sign-in is compared.

use anyhow::{Context, Result};
use watchword_api::{self as api, AccessVerdict, UserAccessQuery};

use crate::years::company::Company;
use crate::years::model::{App, Place, Source, User, Verdict, Visit};

pub(super) async fn check(company: &mut Company) -> Result<()> {
    let mut users = company.changed.clone();
    // Time changes verdicts too.
    if company.one_in(15) {
        users.extend(company.pick(|_| true));
    }
    for user in users {
        let person = &company.model.people[user];
        if !person.is_deleted && !person.may_be_inactive() {
            let place = company.choose(&Place::ALL);
            compare(company, user, place).await?;
        }
    }
    Ok(())
}

async fn compare(company: &Company, user: User, place: Place) -> Result<()> {
    let query = UserAccessQuery { application: None, from: Some(place.address().to_string()) };
    let rows = company.at.perform(api::ShowUserAccess { user: company.name(user), query }).await?;
    for app in App::ALL.into_iter().filter(|app| !app.is_built_in()) {
        let row = rows.iter().find(|row| row.application == app.name());
        let shown = &row.with_context(|| format!("effective access omits {app:?}"))?.access;
        let expected = company.model.verdict(Visit { user, app, place });
        let is_right = match expected {
            Verdict::Denied | Verdict::NoMethod => !shown.verdict.is_open(),
            // A RADIUS server cannot be asked whether it has the user.
            _ if shown.verdict == AccessVerdict::Unknown => {
                company.model.people[user].source == Source::Radius
            }
            _ if expected.is_password_only() => shown.verdict == AccessVerdict::PasswordOnly,
            Verdict::Allowed(_) => shown.verdict == AccessVerdict::SecondFactor,
        };
        if !is_right {
            let problem = format!(
                "effective access to {} from {place:?} must be {expected:?}, but is {:?} by {:?}",
                app.name(),
                shown.verdict,
                shown.rule
            );
            return Err(company.failure(user, &problem));
        }
    }
    Ok(())
}
