//! The company has no attacker, so no alert outlasts its cause.

use anyhow::{Result, anyhow};
use watchword_api::{self as api, AlertCode};

use crate::years::company::Company;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    // The alerts about guessing follow from several denials, and last for weeks.
    if company.denials_today < 4 && !company.one_in(10) {
        return Ok(());
    }
    let mut alerts = company.at.perform(api::ListAlerts {}).await?;
    // The program renews the node's certificate, and a simulated node has only its libraries.
    alerts.retain(|alert| alert.code != Some(AlertCode::CertificateExpiring));
    let Some(alert) = alerts.first() else { return Ok(()) };
    let problem = format!("false alert {:?}: {}", alert.code, alert.text);
    Err(match company.users(|person| alert.subject.contains(&person.name)).last() {
        Some(&user) => company.failure(user, &problem),
        None => anyhow!(problem),
    })
}
