//! Refuses a change after which no owner could sign in, as far as `apply` cannot tell: only a node
//! can ask a directory whether it knows an owner.

use watchword_base::error_chain::chain;
use watchword_core::client::{CONSOLE, Source};
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Entry, Refusal};
use watchword_directory::EntryRef;

use crate::{AdminError, Caller, Result};

/// The states before and after a change.
pub struct Transition {
    pub before: State,
    pub after: State,
}

impl Caller {
    /// Tries a change on a copy of the state. `None`: `apply` would refuse it, or needs no help.
    pub(crate) fn preview(&self, command: &Command) -> Option<Transition> {
        let before = self.cluster.look(State::clone);
        let needs_help = before.directories().next().is_some();
        if !needs_help || !matches!(command, Command::Change(_)) {
            return None;
        }
        let (mut after, entry) =
            (before.clone(), Entry { time: before.time(), command: command.clone() });
        (after.apply(u64::MAX, &entry) == Applied::Done).then_some(Transition { before, after })
    }

    /// Refuses a change if an owner can sign in before it, and none could after it.
    pub async fn check_owner_remains(&self, command: &Command, change: &Transition) -> Result<()> {
        // A report of a fraud must always get through. It spares the last owner instead.
        if matches!(command, Command::Change(it) if matches!(*it.command, Command::DisownLogin(_)))
        {
            return Ok(());
        }
        let Transition { before, after } = change;
        let [were, are] = [before, after].map(|state| state.owners_who_can_sign_in(before));
        if first_factors(before, &were) == first_factors(after, &are) {
            return Ok(());
        }
        let Err(refusal) = self.confirm_any(after, &are).await else { return Ok(()) };
        // If nobody can sign in now, this change may be a step of the repair.
        self.confirm_any(before, &were).await.map_or(Ok(()), |()| Err(refusal))
    }

    /// Checks that the console would find the password of one of these owners.
    pub(crate) async fn confirm_any(&self, state: &State, owners: &[UserId]) -> Result<()> {
        let mut refusal = AdminError::from(Refusal::OwnersShutOut);
        for owner in owners {
            let Some(owner) = state.user(*owner) else { continue };
            let Err(reason) = self.confirm(state, owner).await else { return Ok(()) };
            refusal =
                AdminError::Conflict(format!("this change would lock out all owners: {reason}"));
        }
        Err(refusal)
    }

    /// Goes through the console's sources as a login does: the first that knows the user decides.
    pub(crate) async fn confirm(&self, state: &State, owner: &User) -> Result<(), String> {
        let user = owner.name.as_str();
        for source in sources(state, owner) {
            let id = match *source {
                Source::Local if owner.password.is_some() => return Ok(()),
                Source::Local => continue,
                Source::Directory(id) => id,
            };
            let Some(directory) = state.directory(id) else { continue };
            let entry = EntryRef::of(state, owner).filter(|(own, _)| *own == id).map(|(_, it)| it);
            let is_known = self.reach.directories.knows(id, directory, &owner.name, entry).await;
            match is_known.map_err(|error| chain(&error))? {
                Some(true) => return Ok(()),
                Some(false) => {}
                // Somebody without a local password was added as a user of a directory.
                None if owner.password.is_none() => return Ok(()),
                None => {
                    let name = &directory.name;
                    return Err(format!(
                        "{user} has a local password, and directory {name:?} cannot be \
                         searched; keep \"local\" as the first primary authentication source, \
                         or verify that the owner exists in the directory by running on this \
                         node: watchword directory test {name} {user}"
                    ));
                }
            }
        }
        Err(format!(
            "{user} was not found in any directory that the console uses; keep \"local\" as a \
             primary authentication source for the console, or first assign the owner role to a \
             directory user"
        ))
    }
}

/// Everything on which it depends whether the console finds the passwords of these owners.
fn first_factors(state: &State, owners: &[UserId]) -> (Vec<(UserName, bool, Vec<Source>)>, u64) {
    let owners = owners.iter().filter_map(|id| state.user(*id));
    let owners = owners.map(|owner| {
        (owner.name.clone(), owner.password.is_some(), sources(state, owner).to_vec())
    });
    (owners.collect(), state.directories_revision())
}

fn sources<'a>(state: &'a State, owner: &User) -> &'a [Source] {
    state
        .client(CONSOLE)
        .map_or(&[], |console| console.policy.first_factor.sources_for(state, owner))
}
