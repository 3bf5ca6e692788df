//! Gives groups their origin in a source: new ones that are picked from a directory, and existing ones.

use watchword_admin_kit::directory::{find_entry, uuid};
use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, DirectoryEntryKind, GroupLinkSpec, GroupSyncOutcome, GroupSyncReport,
    GroupSyncResult, GroupSyncSpec, GroupView,
};
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{AddGroup, LinkGroup};
use watchword_core::group::GroupOrigin;
use watchword_core::id::{GroupId, ObjectId, SourceId};
use watchword_core::state::State;

use super::group_to_change;
use super::list::group_by_id;
use super::view::GroupViews;
use crate::Groups;

/// The most groups in one request. Each costs a search in the directory, and an entry of the log.
const PICKED_MAX: usize = 1_000;

#[compiled_here]
impl Handler<api::SyncGroups> for Groups {
    async fn handle(&self, caller: &Caller, op: api::SyncGroups) -> Result<GroupSyncReport> {
        let GroupSyncSpec { source: name, groups } = op.body;
        let state = caller.state_for(api::SyncGroups::NEEDS).await?;
        let (id, source) = find_source(&state, &name)?;
        if source.directory().is_none() {
            let reason = format!(
                "{name:?} is a SCIM source, which sends its own groups; assign them in the \
                 identity provider"
            );
            return Err(AdminError::field("source", reason));
        }
        if !(1..=PICKED_MAX).contains(&groups.len()) {
            return Err(AdminError::field("groups", format!("select 1 to {PICKED_MAX} groups")));
        }
        // All are looked up first, so that a mistyped name changes nothing.
        let mut origins = Vec::new();
        for typed in &groups {
            let origin = find_origin(caller, &state, id, typed).await;
            origins.push(origin.map_err(|error| error.in_field("groups"))?);
        }
        let mut results = Vec::new();
        for (row, origin) in origins.into_iter().enumerate() {
            // A copy of an interrupted request then adds just the groups that are missing.
            let row_caller = caller.with_context(caller.context.for_row(row));
            results.push(sync_group(&row_caller, origin).await?);
        }
        Ok(GroupSyncReport { groups: results })
    }
}

#[compiled_here]
impl Handler<api::LinkGroup> for Groups {
    async fn handle(&self, caller: &Caller, op: api::LinkGroup) -> Result<GroupView> {
        let GroupLinkSpec { source: name, group: typed } = op.body;
        let state = caller.state().await?;
        let (group, _) = group_to_change(caller, &state, api::LinkGroup::NEEDS, &op.name)?;
        let (source, _) = find_source(&state, &name)?;
        let typed = typed.map_or_else(|| group_of_rule(caller, &state, &op.name, &name), Ok)?;
        let origin = find_origin(caller, &state, source, &typed).await;
        let origin = origin.map_err(|error| error.in_field("group"))?;
        caller.propose(LinkGroup { group, origin }.into()).await?;
        group_by_id(caller, group).await
    }

    async fn recall(&self, caller: &Caller, op: api::LinkGroup) -> Result<GroupView> {
        caller.call(self, api::ShowGroup { name: op.name }).await
    }
}

async fn sync_group(caller: &Caller, origin: GroupOrigin) -> Result<GroupSyncResult> {
    let (id, dn) = (uuid(origin.object), origin.dn.to_string());
    let result = |outcome: GroupSyncOutcome, name: &str, namesake: Option<String>| {
        GroupSyncResult { outcome, name: name.to_owned(), id, dn, namesake }
    };
    let state = caller.state().await?;
    if let Some((_, group)) = state.group_by_origin(origin.source, origin.object) {
        return Ok(result(GroupSyncOutcome::AlreadySynced, &group.name, None));
    }
    if is_given_by_rule(&state, &origin) {
        return Ok(result(GroupSyncOutcome::Convertible, &origin.name, None));
    }
    let name = state.free_group_name(origin.source, &origin.name);
    let namesake = (name != origin.name).then(|| origin.name.to_string());
    let add = AddGroup { id: GroupId(caller.draw()?), name: name.clone(), origin: Some(origin) };
    match caller.propose(add.into()).await {
        Ok(()) => Ok(result(GroupSyncOutcome::Added, &name, namesake)),
        // Another administrator was faster.
        Err(AdminError::Refused(Refusal::GroupMirrored(name))) => {
            Ok(result(GroupSyncOutcome::AlreadySynced, &name, None))
        }
        Err(error) => Err(error),
    }
}

/// The one group of a source that an administrator means by `typed`.
async fn find_origin(
    caller: &Caller,
    state: &State,
    source: SourceId,
    typed: &str,
) -> Result<GroupOrigin> {
    let record = state.source(source).ok_or(Refusal::SourceUnknown)?;
    let Some(directory) = record.directory() else {
        return find_scim_origin(state, source, typed.trim()).ok_or_else(|| {
            AdminError::invalid(format!(
                "SCIM source {:?} has not sent a group {typed:?}; assign it in the identity \
                 provider first",
                record.name
            ))
        });
    };
    let entry = find_entry(caller, state, directory.id, DirectoryEntryKind::Group, typed).await?;
    let object = parse_object(&entry.id).ok_or(AdminError::UnexpectedResult)?;
    let (name, dn) = (entry.name.into(), entry.dn.into());
    Ok(GroupOrigin { source, object, name, dn, is_missing: false })
}

/// The id or the name of the group from whose members the rules of `source` fill `group`.
fn group_of_rule(caller: &Caller, state: &State, group: &str, source: &str) -> Result<String> {
    let view = GroupViews::new(state, &caller.context.actor, None).of(group);
    let entry = view.convertible_to(source).ok_or_else(|| {
        let reason = format!(
            "the sync rules of {source:?} do not fill group {group:?} from a single group; \
             specify the group to link to"
        );
        AdminError::field("group", reason)
    })?;
    Ok(entry.id.as_ref().unwrap_or(&entry.name).clone())
}

/// Whether a rule of the origin's source gives a local group of the origin's name.
fn is_given_by_rule(state: &State, origin: &GroupOrigin) -> bool {
    let mut rules = state.source(origin.source).into_iter().flat_map(|source| source.rules.iter());
    state.group_by_name(&origin.name).is_some_and(|(_, group)| group.origin.is_none())
        && rules.any(|rule| rule.groups.contains(&origin.name))
}

pub fn find_scim_origin(state: &State, source: SourceId, typed: &str) -> Option<GroupOrigin> {
    let by_id = parse_object(typed).and_then(|id| Some((id, state.scim_group(source, id)?)));
    let (object, sent) = by_id.or_else(|| state.scim_group_by_name(source, typed))?;
    Some(sent.origin(source, object))
}

fn parse_object(id: &str) -> Option<ObjectId> {
    id.replace('-', "").parse().ok()
}
