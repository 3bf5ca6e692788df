//! Finds deleted users by the names in their records, so that their data can be handed out or erased.
//!
//! It looks at every copy: the archive, and the latest logins and events in the state. After a
//! restore there are only those.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use watchword_admin_kit::history::user_records::RecordOwner;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{self as api, FormerUser};
use watchword_base::clock::rfc3339;
use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::access::permission::Permission;
use watchword_core::command::ErasePerson;
use watchword_core::format::LoginPreview;
use watchword_core::history::record::Record;
use watchword_core::history::retention::Log;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// What the records say of a deleted user.
#[derive(Default)]
struct Traces {
    is_wanted: bool,
    /// The name in the latest record, and its time.
    latest: (Timestamp, String),
    /// When the user was deleted, and under which name, if the archive has that.
    deleted: Option<(Timestamp, String)>,
}

/// The deleted users who have the name of `wanted` in some record, or this `id`. Blocks.
pub(super) fn former_users(
    cluster: &Cluster,
    state: &State,
    wanted: &RecordOwner,
    id: Option<UserId>,
) -> Result<Vec<FormerUser>, HistoryError> {
    let mut all = BTreeMap::<UserId, Traces>::new();
    let since = state.shown_since(Log::Audit);
    let gone = |user: Option<UserId>| user.filter(|user| state.user(*user).is_none());
    let mut note = |user, time: Timestamp, name: &str, is_deletion: bool| {
        // The attempts of an erased person have no name.
        let Some(user) = gone(user).filter(|_| time >= since && !name.is_empty()) else { return };
        let traces = all.entry(user).or_default();
        traces.is_wanted |= Some(user) == id || wanted.is(state, Some(user), name);
        if time >= traces.latest.0 {
            traces.latest = (time, name.to_owned());
        }
        if is_deletion {
            traces.deleted = Some((time, name.to_owned()));
        }
    };
    for (user, entry) in state.deleted_users() {
        // It may outlast the logs, and must be found for an erasure.
        note(Some(user), entry.deleted.max(since), entry.user.name.as_str(), true);
    }
    for (_, attempt) in state.attempts().iter_from(0) {
        note(attempt.user, attempt.time, &attempt.username, false);
    }
    for event in state.events().iter() {
        note(Some(event.user), event.time, event.username.as_str(), false);
    }
    let may_be = |login: &LoginPreview<'_>| {
        (login.user == id || wanted.may_be(&login.username)) && gone(login.user).is_some()
    };
    let see = |_, record| {
        match record {
            Record::Attempt { attempt, .. } => {
                note(attempt.user, attempt.time, &attempt.username, false);
            }
            Record::Event(event) if event.is_export() => {}
            Record::Event(event) => {
                note(event.user, event.time, &event.about, event.action == "user.delete");
            }
            Record::WentOn { .. } | Record::Signed(_) | Record::Explained { .. } => {}
        }
        ControlFlow::Continue(())
    };
    let records = 0..state.history().next();
    cluster.visit_some_history(records, Order::OldestFirst, None, may_be, see)?;
    let mut found: Vec<_> = all.into_iter().filter(|(_, traces)| traces.is_wanted).collect();
    found.sort_by_key(|(_, traces)| traces.latest.0);
    let view = |(id, Traces { latest, deleted, .. }): (UserId, Traces)| {
        let (deleted, username) = match deleted {
            Some((time, name)) => (rfc3339(time), name),
            None => (String::new(), latest.1),
        };
        FormerUser { id: id.to_string(), username, deleted }
    };
    Ok(found.into_iter().map(view).collect())
}

/// The person whom a name or an id means. A present user comes first.
pub async fn person(caller: &Caller, state: &State, name: &str) -> Result<UserId> {
    let unknown = || AdminError::NotFound { what: "user", name: name.to_owned() };
    match caller.find_visible(state, Permission::EditUsers, name) {
        Ok((id, _)) => return Ok(id),
        Err(AdminError::NotFound { .. }) => {}
        Err(error) => return Err(error),
    }
    match find_former_users(caller, state.clone(), name).await?.as_slice() {
        [] => Err(unknown()),
        [one] => one.id.parse().map_err(|_| unknown()),
        several => {
            let listed = several.iter().map(|FormerUser { id, username, deleted }| {
                match deleted.is_empty() {
                    true => format!("{id} ({username})"),
                    false => format!("{id} ({username}, deleted {deleted})"),
                }
            });
            Err(AdminError::Conflict(format!(
                "multiple deleted users were named {name}; specify one by ID: {}",
                listed.collect::<Vec<_>>().join(", ")
            )))
        }
    }
}

/// Deletes a user, and has the nodes erase their records about the person. The same for somebody
/// who was deleted earlier.
pub(super) async fn erase_person(caller: &Caller, name: &str) -> Result<()> {
    let state = caller.state_for(api::DeleteUser::NEEDS).await?;
    let user = person(caller, &state, name).await?;
    caller.propose(ErasePerson { user }.into()).await
}

/// Former users who had this name, or this id.
pub async fn find_former_users(
    caller: &Caller,
    state: State,
    name: &str,
) -> Result<Vec<FormerUser>> {
    let (wanted, id) = (RecordOwner::formerly_called(name)?, name.parse().ok());
    let cluster = caller.cluster.clone();
    let read = watchword_cluster::off_thread(move || former_users(&cluster, &state, &wanted, id));
    Ok(read.await.map_err(|_| AdminError::UnexpectedResult)??)
}
