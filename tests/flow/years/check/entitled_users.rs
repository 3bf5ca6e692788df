//! An entitled user gets in without an administrator, and nobody else does.

use anyhow::Result;

use crate::years::calendar::DAY_MS;
use crate::years::company::Company;
use crate::years::model::{App, INACTIVE_DAYS, Verdict};

/// Most days are without a change, so their sign-ins decide how long a run takes.
const QUICK_APPS: [App; 4] = [App::Vpn, App::Vpn, App::Shop, App::Mail];

pub(super) async fn check(company: &mut Company) -> Result<()> {
    // Users who are at work never become inactive, unless every application denies them.
    let idle =
        company.pick(|it| it.idle_ms() > INACTIVE_DAYS * 2 / 3 * DAY_MS && !it.is_inactive());
    if let Some(visit) = idle.and_then(|user| company.find_visit(user, Verdict::is_allowed)) {
        return company.sign_in(visit).await;
    }
    let changed = company.changed.iter().filter(|&&user| company.model.people[user].is_present());
    let changed: Vec<_> = changed.copied().collect();
    let visit = match company.random.choice(changed) {
        Some(user) => company.usual_visit(user),
        None => {
            let Some(user) = company.pick(|_| true) else { return Ok(()) };
            let app = company.choose(&QUICK_APPS);
            company.visit(user, app)
        }
    };
    company.sign_in(visit).await
}
