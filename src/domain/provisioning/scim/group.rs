//! The groups of a SCIM source. Each member's record names its groups, so a change of members is a
//! report about those users.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Page, ScimGroupQuery, ScimGroupView, ScimReference};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::command::{PutScimGroup, RemoveScimGroup};
use watchword_core::id::ObjectId;
use watchword_core::limits::BATCH_PEOPLE_MAX;
use watchword_core::sync::{ScimGroup, ScimRecord, Standing, SyncRule, Turnover, Turnovers};

use super::skipped::{list_skipped, unlist_group};
use super::{ScimSource, ScimUser, page, report_each, scim_source};
use crate::Scim;
use crate::sync::batch::ToCome;

/// A user's SCIM id, and whether the user will be a member.
type Membership = (ObjectId, bool);

#[compiled_here]
impl Handler<api::ListScimGroups> for Scim {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListScimGroups,
    ) -> Result<Page<ScimGroupView>> {
        let state = caller.state_for(api::ListScimGroups::NEEDS).await?;
        let source = scim_source(caller, &state)?;
        let ScimGroupQuery { id, name, external_id, members, skip, limit } = op.query;
        let id = id.map(|id| id.parse::<ObjectId>().ok());
        let named = name.map(|name| state.scim_group_by_name(source.id, &name).map(|(id, _)| id));
        let found = state.scim_groups(source.id).filter(|(own, group)| {
            [id, named].into_iter().flatten().all(|wanted| wanted == Some(*own))
                && external_id.as_deref().is_none_or(|wanted| wanted == &*group.external_id)
        });
        Ok(page(found, skip, limit, |(id, group)| source.group_view(id, group, members)))
    }
}

#[compiled_here]
impl Handler<api::AddScimGroup> for Scim {
    async fn handle(&self, caller: &Caller, op: api::AddScimGroup) -> Result<ScimGroupView> {
        let api::ScimGroupSpec { name, external_id, members } = op.body;
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        source.check_not_paused()?;
        let id = ObjectId(caller.draw()?);
        let mut skipped = Vec::new();
        let members = source.joining(&members, &mut skipped);
        let (name, external_id) = (name.trim().into(), external_id.into());
        caller.propose(PutScimGroup { source: source.id, id, name, external_id }.into()).await?;
        let refused = set_memberships(self, caller, id, &members, ToCome::default()).await?;
        skipped.extend(refused.iter().map(AdminError::to_string));
        list_skipped(self, caller, id, &skipped).await?;
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        Ok(source.group_view(id, source.find_group(&id.to_string())?.1, false))
    }

    fn repetition(_: &api::AddScimGroup) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::EditScimGroup> for Scim {
    async fn handle(&self, caller: &Caller, op: api::EditScimGroup) -> Result<()> {
        let edit = op.body;
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        source.check_not_paused()?;
        let (id, old) = source.find_group(&op.id)?;
        let mut skipped = edit.skipped;
        let mut joining = source.joining(&edit.join, &mut skipped);
        let mut seen: BTreeSet<ObjectId> = joining.iter().map(|(user, _)| *user).collect();
        let leaving = edit.leave.iter().filter_map(|user| user.parse::<ObjectId>().ok());
        let leaving: Vec<Membership> =
            leaving.filter(|user| seen.insert(*user)).map(|user| (user, false)).collect();
        // Members leave first, so that nothing else in the request can keep them in the group.
        let later = Turnover { joins: edit.later_joins, departures: edit.later_leaves };
        let kept =
            take_out(self, caller, source, id, &leaving, source.counted(id, &joining, later))
                .await?;

        let name: Arc<str> = edit.name.as_deref().map_or(&*old.name, str::trim).into();
        let external_id: Arc<str> = edit.external_id.as_deref().unwrap_or(&old.external_id).into();
        if name != old.name || external_id != old.external_id {
            let put = PutScimGroup { source: source.id, id, name, external_id };
            match caller.propose(put.into()).await {
                Err(AdminError::Refused(
                    refusal @ (Refusal::GroupExists(_) | Refusal::TextMalformed(_)),
                )) if !edit.leave.is_empty() => {
                    skipped.push(format!("the new name or externalId ({refusal})"));
                }
                proposed => proposed?,
            }
        }
        if edit.name.is_some() {
            let state = caller.state().await?;
            let stale = scim_source(caller, &state)?.stale_members(id).into_iter();
            joining.extend(stale.filter(|user| seen.insert(*user)).map(|user| (user, true)));
        }
        let refused = set_memberships(self, caller, id, &joining, ToCome::default()).await?;
        skipped.extend(refused.iter().map(AdminError::to_string));

        // The client has sent the whole group again, or has withdrawn a member that was skipped.
        let is_corrected =
            edit.name.is_some() || edit.leave.iter().any(|user| source.find_user(user).is_err());
        if skipped.is_empty() && is_corrected {
            unlist_group(self, caller, id).await?;
        }
        list_skipped(self, caller, id, &skipped).await?;
        // The client must not believe that somebody has left who has not.
        kept.into_iter().next().map_or(Ok(()), Err)
    }

    fn repetition(_: &api::EditScimGroup) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveScimGroup> for Scim {
    async fn handle(&self, caller: &Caller, op: api::RemoveScimGroup) -> Result<()> {
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        source.check_not_paused()?;
        let (id, sent) = source.find_group(&op.id)?;
        // Providers re-create a group by deleting it, so even a single member keeps a stricter policy.
        let fed = sent.feeds.and_then(|fed| state.group(fed));
        let is_strict = fed.is_some_and(|group| state.group_tightens_policy(&group.name));
        let later = if is_strict { Turnover::OVER_ANY_LIMIT } else { Turnover::default() };
        // The members go first: if this is cut off, the client still finds the group, and tries again.
        let members: Vec<_> = source.members(id).map(|one| (one.link.object, false)).collect();
        if let Some(kept) = take_out(self, caller, source, id, &members, later).await?.pop() {
            return Err(kept);
        }
        unlist_group(self, caller, id).await?;
        caller.propose(RemoveScimGroup { source: source.id, id }.into()).await
    }

    fn repetition(_: &api::RemoveScimGroup) -> Repetition {
        Repetition::Anew
    }
}

/// Takes users out of a group, in steps that the brake judges together, and with the `later` turnover
/// of the request. Returns the error for each user who is refused.
async fn take_out(
    scim: &Scim,
    caller: &Caller,
    source: ScimSource<'_>,
    group: ObjectId,
    leaving: &[Membership],
    later: Turnover,
) -> Result<Vec<AdminError>> {
    let sent = source.state.scim_group(source.id, group);
    let fed = sent.and_then(|sent| source.state.group_fed_by(source.source, sent));
    let (mut rest, mut refused) = (source.counted(group, leaving, later), Vec::new());
    for batch in leaving.chunks(BATCH_PEOPLE_MAX) {
        rest.departures -= source.counted(group, batch, Turnover::default()).departures;
        let turnovers = fed.map(|fed| Turnovers::single(fed, rest)).unwrap_or_default();
        let to_come = ToCome { turnovers, ..ToCome::default() };
        refused.extend(set_memberships(scim, caller, group, batch, to_come).await?);
    }
    Ok(refused)
}

/// Puts users into a group, or takes them out. Returns the error for each user who is refused, and who
/// stops no other.
async fn set_memberships(
    scim: &Scim,
    caller: &Caller,
    group: ObjectId,
    all: &[Membership],
    to_come: ToCome,
) -> Result<Vec<AdminError>> {
    let mut refused = Vec::new();
    for batch in all.chunks(BATCH_PEOPLE_MAX) {
        let set = |source: ScimSource<'_>| {
            let people = batch.iter().filter_map(|&(user, is_member)| {
                let user = source.user(user)?;
                let others = user.record.groups.iter().copied().filter(|other| *other != group);
                let groups: BTreeSet<_> = others.chain(is_member.then_some(group)).collect();
                let groups = groups.into_iter().collect();
                Some(source.changed(user, ScimRecord { groups, ..user.record.clone() }))
            });
            Ok((people.collect::<Result<_, _>>()?, ()))
        };
        let reported = report_each(scim, caller, set, to_come.clone()).await?;
        refused.extend(reported.refused);
    }
    Ok(refused)
}

impl<'a> ScimSource<'a> {
    fn find_group(self, id: &str) -> Result<(ObjectId, &'a ScimGroup)> {
        let group = |id| Some((id, &**self.state.scim_group(self.id, id)?));
        let found = id.parse().ok().and_then(group);
        found.ok_or_else(|| AdminError::NotFound { what: "group", name: id.to_owned() })
    }

    fn members(self, group: ObjectId) -> impl Iterator<Item = ScimUser<'a>> {
        self.state.scim_members(self.id, group).filter_map(move |(_, user)| self.own(user))
    }

    /// `turnover`, plus the enabled users whom `changes` put into `group` or take out of it.
    fn counted(self, group: ObjectId, changes: &[Membership], mut turnover: Turnover) -> Turnover {
        for &(user, is_member) in changes {
            let is_change = |one: ScimUser<'_>| {
                one.user.enabled && one.record.groups.contains(&group) != is_member
            };
            if self.user(user).is_some_and(is_change) {
                let count = if is_member { &mut turnover.joins } else { &mut turnover.departures };
                *count = count.saturating_add(1);
            }
        }
        turnover
    }

    /// The members of a group who must be reported again after a request has named it.
    /// A request that was cut off may have renamed it, but not reported them all.
    fn stale_members(self, id: ObjectId) -> Vec<ObjectId> {
        let Some(sent) = self.state.scim_group(self.id, id) else { return Vec::new() };
        let fed = self.state.group_fed_by(self.source, sent).and_then(|id| self.state.group(id));
        let names_group = |rule: &SyncRule| {
            rule.group.as_ref().is_some_and(|it| it.name.to_lowercase() == sent.name.to_lowercase())
        };
        let place = self.source.rules.iter().position(names_group);
        let is_stale = |one: &ScimUser<'_>| {
            // The state has renamed the group for its members. But the source's limits may allow the
            // new name, or a rule may match it.
            let rule = one.link.rule.filter(|_| one.link.standing == Standing::Present);
            fed.is_some_and(|fed| !one.user.is_in(&fed.name))
                || place.is_some_and(|place| rule.is_none_or(|own| usize::from(own) > place))
        };
        self.members(id).filter(is_stale).map(|one| one.link.object).collect()
    }

    /// The users among `ids`. Clients keep sending deleted users and nested groups, so these are `skipped`.
    fn joining(self, ids: &[String], skipped: &mut Vec<String>) -> Vec<Membership> {
        let mut joining = Vec::new();
        for id in ids {
            if let Ok(user) = self.find_user(id) {
                joining.push((user.link.object, true));
            } else if let Ok((_, group)) = self.find_group(id) {
                skipped.push(format!("member {:?} (nested groups are not supported)", group.name));
            } else {
                skipped.push(format!("member {id:?} (not a user in this sync source)"));
            }
        }
        joining
    }

    fn group_view(self, id: ObjectId, group: &ScimGroup, has_members: bool) -> ScimGroupView {
        let members = self.members(id).take_while(|_| has_members).map(|one| ScimReference {
            id: one.link.object.to_string(),
            name: one.user.name.to_string(),
        });
        ScimGroupView {
            id: id.to_string(),
            name: group.name.to_string(),
            external_id: group.external_id.to_string(),
            members: members.collect(),
            created: rfc3339(group.created),
            modified: rfc3339(group.modified),
        }
    }
}
