//! The node is lost and restored from a backup. Later changes are undone, and all grants end.

use anyhow::Result;
use watchword_api as api;

use super::{change_groups, change_policy};
use crate::harness::minutes;
use crate::years::company::Company;
use crate::years::front::Credential;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // This backup has no logs, so it has only the sign-ins that were counted.
    company.at.count_totals().await;
    let backup = company.at.backup().await;
    let model = company.model.clone();
    let file = company.file.clone();
    company.story.add(None, "a backup is taken");
    change_groups::act(company).await?;
    change_policy::act(company).await?;

    company.at.restore(backup).await;
    // The provider has lost nobody since the backup, so the sync that the alert asks for is enough.
    let sources = company.at.perform(api::ListSources {}).await?;
    for name in sources.into_iter().map(|source| source.name).filter(|name| name == "entra") {
        company.at.perform(api::RunSource { name, body: Default::default() }).await?;
    }
    company.model = model;
    company.file = file;
    company.restored = Some(company.day);
    for person in &mut company.model.people {
        person.bypass = None;
        person.pass = None;
        if let Some(token) = &mut person.token {
            token.catch_up_with_restore();
        }
    }
    // A restore sends no logouts, and this backup has no logs.
    company.grants.retain(|it| !matches!(it.credential, Credential::ApplicationSession { .. }));
    company.sign_in_log.clear();
    company.model.ledger.bypasses.clear();
    company.model.ledger.passes.clear();
    company.revoke(|_| true);
    company.note_start("the backup is restored");
    company.changed = company.users(|_| true).into_iter().collect();
    // Time-based passcodes are denied for about six minutes, or longer if the token is slow.
    company.wait(minutes(15)).await;
    Ok(())
}
