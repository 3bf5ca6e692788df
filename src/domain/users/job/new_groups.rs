//! The groups that an import creates by naming them. Its undo removes those that nobody has come to need.

use std::collections::BTreeSet;

use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_core::command::RemoveGroup;
use watchword_core::{Command, State};

use super::later_changes::LaterChanges;
use super::store::{Job, SharedJob};
use crate::user::import_row::is_about_row;

/// The groups that `command` would create in `state`.
pub(super) fn created_by(state: &State, command: &Command) -> Vec<String> {
    let names = match command {
        Command::IfUnchanged(guarded) => return created_by(state, &guarded.command),
        Command::AddUser(user) => Some(&user.profile.groups),
        Command::ChangeUser(edit) => edit.change.groups.as_ref(),
        _ => None,
    };
    let names = names.into_iter().flat_map(|names| names.iter());
    names.filter(|name| state.group_by_name(name).is_none()).map(ToString::to_string).collect()
}

impl Job {
    /// None, unless this is the undo of an import.
    pub(super) fn groups_to_remove(&self) -> BTreeSet<String> {
        let items = self.items.iter().filter(|_| self.is_undo);
        items.flat_map(|item| &item.new_groups).cloned().collect()
    }
}

/// Ends an undo whose rows are done, and notes what has become of each group.
pub(super) async fn remove_unused(
    worker: &Caller,
    job: &SharedJob,
    later: &LaterChanges,
) -> Result<()> {
    let names = job.lock().groups_to_remove();
    for (number, name) in names.iter().enumerate() {
        let worker = worker.with_context(worker.context.for_row(number));
        let note = match remove(&worker, name, later).await {
            Ok(true) => format!("removed group {name:?}, which the import created"),
            Ok(false) => continue,
            Err(error) if is_about_row(&error) => format!("kept group {name:?}: {error}"),
            Err(error) => return Err(error),
        };
        let mut job = job.lock();
        if !job.notes.contains(&note) {
            job.notes.push(note);
        }
    }
    Ok(())
}

/// Returns whether there was such a group.
async fn remove(worker: &Caller, name: &str, later: &LaterChanges) -> Result<bool> {
    let state = worker.state().await?;
    let Some((group, record)) = state.group_by_name(name) else { return Ok(false) };
    if later.former_groups.contains(name) || record.origin.is_some() {
        return Err(AdminError::Conflict("it was replaced or linked since the import".to_owned()));
    }
    if state.members_of(name).next().is_some() {
        return Err(AdminError::Conflict("it has members".to_owned()));
    }
    // `apply` refuses a group that something refers to.
    worker.propose(RemoveGroup::if_empty(&state, group).into()).await?;
    Ok(true)
}
