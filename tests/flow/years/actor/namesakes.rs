//! Names in the configuration file pass to others: a synced group is renamed, and an administrator is replaced.

use anyhow::Result;
use watchword_api::{self as api, Deletion};
use watchword_base::clock;

use crate::years::company::Company;
use crate::years::file::{AUDITOR, SCIM_TOKEN, SYNCED_GROUP};

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let Company { at, file, day, story, model, .. } = company;
    at.rename_scim_group(SCIM_TOKEN, &file.group, &format!("Lab {day}")).await;
    if let Some(namesake) = file.namesake.take() {
        at.remove_scim_group(SCIM_TOKEN, &namesake).await;
    }
    file.namesake = Some(at.add_scim_group(SCIM_TOKEN, SYNCED_GROUP).await);
    at.perform(api::DeleteUser { user: AUDITOR.to_owned(), query: Deletion::default() }).await?;
    model.ledger.auditor_left.get_or_insert_with(clock::now);
    at.user(AUDITOR).await;
    story.add(None, "a group and an administrator in the configuration file get namesakes");
    Ok(())
}
