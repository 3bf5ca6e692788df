//! Invites the users who would lose access for lack of a method, so that they can enrol one first.

use std::collections::BTreeSet;

use watchword_api::{
    BulkAction, BulkOptions, BulkSpec, ImpactEffect, ImpactReport, JobStart, PrepareBulkAction,
    StartJob,
};
use watchword_sign_in::PageError;

use crate::console::component::{Text, Tone, figure, headcount, sentence};
use crate::console::shared::request::ConsoleRequest;

/// The most names that one request may have.
const JOB_USERS_MAX: usize = 5_000;

/// The label of the button, if there is somebody to invite and the administrator may.
pub(super) fn label(cx: &ConsoleRequest, report: &ImpactReport) -> Option<String> {
    match lacking(report).len() {
        _ if !cx.may::<PrepareBulkAction>() => None,
        0 => None,
        1 => Some("Invite this user".to_owned()),
        count => Some(format!("Invite these {} users", figure(count as u64))),
    }
}

/// Starts the bulk action, and says how that went. A refusal is no mistake in the form, so it is a notice.
pub(super) async fn send(
    cx: &ConsoleRequest,
    report: &ImpactReport,
) -> Result<Option<Text>, PageError> {
    let users = lacking(report);
    if users.is_empty() {
        return Ok(None);
    }
    Ok(Some(match start_jobs(cx, &users).await {
        Ok(()) => {
            let news = format!("Inviting {}.", headcount(users.len() as u64));
            Text::notice(Tone::Good, news, "To let them enrol first, save this change later.")
                .link("View jobs", "people/jobs")
        }
        Err(PageError::Refused { reason, .. }) => Text::notice(Tone::Bad, "", sentence(&reason)),
        Err(error) => return Err(error),
    }))
}

async fn start_jobs(cx: &ConsoleRequest, users: &[String]) -> Result<(), PageError> {
    for users in users.chunks(JOB_USERS_MAX) {
        let (action, users) = (BulkAction::Invite, users.to_vec());
        let body =
            BulkSpec { action, group: None, users, filter: None, options: BulkOptions::default() };
        let id = cx.call(PrepareBulkAction { body }).await?.id;
        cx.call(StartJob { id, body: JobStart::default() }).await?;
    }
    Ok(())
}

fn lacking(report: &ImpactReport) -> Vec<String> {
    let affected = report.effects.iter().filter(|group| group.effect != ImpactEffect::GainsAccess);
    let users = affected.flat_map(|group| &group.users);
    let lacking = users.filter(|user| user.reasons.iter().any(|reason| reason.lacks_method()));
    // A user can have several effects.
    let names: BTreeSet<_> = lacking.map(|user| user.username.clone()).collect();
    names.into_iter().collect()
}
