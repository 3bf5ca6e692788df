//! The changes at a domain controller: by DirSync if the account has the right "Replicating
//! Directory Changes", and otherwise by update sequence numbers (USN).
//!
//! Each change takes the controller's next USN. An ordinary account cannot see deleted entries, but
//! it can count: if every new USN belongs to an entry that it sees, nothing was deleted.

use std::collections::BTreeSet;

use ldap3::{Scope, SearchEntry};
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

use super::{CHANGES_MAX, ChangeSet};
use crate::ldap::entry_id;
use crate::ldap::person::{bytes, first};
use crate::ldap::read::control::{self, DirSyncEnd};
use crate::ldap::read::cursor::{ControllerPosition, ServerPosition};
use crate::ldap::read::session::{PagedSearch, REQUESTS_MAX, ReadSession};
use crate::ldap::read::{FullRead, ReadError};
use crate::ldap::result_code::code;

/// The entries whose changes matter. A deleted entry keeps its class, but not its category.
const WATCHED: &str = "(|(objectClass=user)(objectClass=group)(objectClass=organizationalUnit)\
                       (objectClass=container))";

/// The controller's present position.
pub(super) async fn position(session: &mut ReadSession<'_>) -> Result<ServerPosition, ReadError> {
    let mut position = present(session).await?;
    // DirSync starts with all entries that match, so a filter without matches yields only a cookie.
    let nothing = entry_id::filter(ObjectId([0; 16]), DirectoryPreset::ActiveDirectory);
    let mut unused = ChangeSet::none(ServerPosition::Controller(position.clone()));
    position.cookie = dir_sync(session, &nothing, Vec::new(), &mut unused).await?;
    Ok(ServerPosition::Controller(position))
}

/// The changes since `old`, or why everybody must be read.
pub(super) async fn since(
    session: &mut ReadSession<'_>,
    old: &ControllerPosition,
) -> Result<Result<ChangeSet, FullRead>, ReadError> {
    let new = present(session).await?;
    if new.invocation != old.invocation || new.usn < old.usn {
        return Ok(Err(FullRead::Restored));
    }
    if new.usn == old.usn {
        return Ok(Ok(ChangeSet::none(ServerPosition::Controller(old.clone()))));
    }
    let mut changes = ChangeSet::none(ServerPosition::Controller(new.clone()));
    let cookie = match old.cookie.clone() {
        Some(cookie) => dir_sync(session, WATCHED, cookie, &mut changes).await?,
        None => None,
    };
    if cookie.is_some() {
        changes.position = ServerPosition::Controller(ControllerPosition { cookie, ..new });
        // Unlike Windows, Samba hides deleted entries from DirSync too, unless the account may list them.
        if first(&session.root, "vendorName").is_some_and(|vendor| vendor.contains("Samba")) {
            by_usn(session, old.usn, new.usn, &mut changes).await?;
        }
    } else {
        changes.names_members = false;
        by_usn(session, old.usn, new.usn, &mut changes).await?;
    }
    Ok(if changes.ids.len() > CHANGES_MAX { Err(FullRead::ManyChanges) } else { Ok(changes) })
}

/// The position at the start of the session, without a cookie.
async fn present(session: &mut ReadSession<'_>) -> Result<ControllerPosition, ReadError> {
    const INVOCATION: &str = "invocationId";
    let usn = number(&session.root, "highestCommittedUSN");
    let settings = match first(&session.root, "dsServiceName").map(str::to_owned) {
        Some(dn) => session.entry(&dn, &[INVOCATION]).await?,
        None => None,
    };
    match (usn, settings.and_then(|settings| bytes(&settings, INVOCATION))) {
        (Some(usn), Some(invocation)) => Ok(ControllerPosition { invocation, usn, cookie: None }),
        _ => Err(ReadError::NoController(session.server.to_string())),
    }
}

/// Adds the changes since `cookie`, and returns the next cookie. `None`: the controller refuses
/// DirSync or this cookie, or has too many changes.
async fn dir_sync(
    session: &mut ReadSession<'_>,
    filter: &str,
    mut cookie: Vec<u8>,
    changes: &mut ChangeSet,
) -> Result<Option<Vec<u8>>, ReadError> {
    let context = session.context.clone();
    changes.names_members = true;
    for _ in 0..REQUESTS_MAX {
        let controls =
            vec![control::dir_sync(&cookie), control::extended_dn(), control::show_deleted()];
        // No list of attributes: the filter of a rule may depend on any of them.
        let (entries, result) =
            session.ask(&context, Scope::Subtree, filter, &[], controls).await?;
        if result.rc != code::SUCCESS || changes.ids.len() > CHANGES_MAX {
            return Ok(None);
        }
        for entry in &entries {
            changes.ids.extend(session.id(entry));
            add_members(entry, changes);
            // With its type, a group joins or leaves the security groups that it is in.
            if first(entry, "groupType").is_some() {
                changes.members.extend(session.id(entry));
            }
        }
        let end = control::value(&result.ctrls, control::DIR_SYNC).and_then(DirSyncEnd::decode);
        let Some(end) = end else { break };
        cookie = end.cookie.to_vec();
        if !end.has_more {
            return Ok(Some(cookie));
        }
    }
    Err(session.incomplete("changes"))
}

/// Adds those who have joined a group (`member;range=1-1`) or left it (`member;range=0-0`).
fn add_members(group: &SearchEntry, changes: &mut ChangeSet) {
    for (attribute, members) in &group.attrs {
        if attribute.starts_with("member;range=") {
            for member in members {
                let guid = member.strip_prefix("<GUID=").and_then(|rest| rest.split_once('>'));
                let id = guid.and_then(|(guid, _)| entry_id::parse(guid));
                changes.names_members &= id.is_some();
                changes.ids.extend(id);
                changes.members.extend(id);
            }
        }
        // Members from the time of Windows 2000 come as a whole list, without those who have left.
        changes.names_members &= attribute != "member";
    }
}

/// Adds the entries whose USN is above `old`.
async fn by_usn(
    session: &mut ReadSession<'_>,
    old: u64,
    new: u64,
    changes: &mut ChangeSet,
) -> Result<(), ReadError> {
    const ATTRIBUTES: &[&str] = &["objectGUID", "uSNChanged", "uSNCreated"];
    let filter = format!("(uSNChanged>={})", old + 1);
    let mut search = PagedSearch::new(&session.context, &filter, ATTRIBUTES);
    let mut seen = BTreeSet::new();
    while changes.ids.len() <= CHANGES_MAX
        && let Some(entries) = session.page(&mut search).await?
    {
        for entry in &entries {
            changes.ids.extend(session.id(entry));
            let usns = [number(entry, "uSNChanged"), number(entry, "uSNCreated")];
            seen.extend(usns.into_iter().flatten().filter(|usn| (old + 1..=new).contains(usn)));
        }
    }
    changes.may_hide_deletions = u64::try_from(seen.len()) != Ok(new - old);
    Ok(())
}

fn number(entry: &SearchEntry, attribute: &str) -> Option<u64> {
    first(entry, attribute)?.parse().ok()
}
