//! The users of a SCIM source. Clients find users by name, so this tells a newcomer from a leaver who had the
//! same name.

use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Page, ScimReference, ScimUserQuery, ScimUserView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::id::{ObjectId, SourceId, UserId};
use watchword_core::sync::{ScimRecord, SourcePerson};
use watchword_core::user::name_index::FullName;

use super::person::UserAttributes;
use super::skipped::list_skipped;
use super::{ScimSource, ScimUser, page, report, scim_source};
use crate::Scim;
use crate::sync::Synchroniser;
use crate::sync::batch::ToCome;

#[compiled_here]
impl Handler<api::ListScimUsers> for Scim {
    async fn handle(&self, caller: &Caller, op: api::ListScimUsers) -> Result<Page<ScimUserView>> {
        let state = caller.state_for(api::ListScimUsers::NEEDS).await?;
        let source = scim_source(caller, &state)?;
        Ok(page(source.users(&op.query), op.query.skip, op.query.limit, |one| {
            source.user_view(one)
        }))
    }
}

#[compiled_here]
impl Handler<api::AddScimUser> for Scim {
    async fn handle(&self, caller: &Caller, op: api::AddScimUser) -> Result<ScimUserView> {
        let (attributes, new) = (op.body.attributes, ObjectId(caller.draw()?));
        let sent = UserAttributes::parse(&attributes)?;
        let add = |source: ScimSource<'_>| {
            let mut people = Vec::from_iter(source.make_room(&sent)?);
            let returning = source.returning(&sent);
            let record = record(&attributes, &sent, returning);
            let (id, revision) =
                returning.map_or((new, 0), |it| (it.link.object, it.link.revision));
            people.push(source.person(id, record.into(), revision)?);
            Ok((people, id))
        };
        let id = report(self, caller, add).await?;
        list_skipped(self, caller, id, &op.body.skipped).await?;
        scim_user_view(caller, &id.to_string()).await
    }

    fn repetition(_: &api::AddScimUser) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::EditScimUser> for Scim {
    async fn handle(&self, caller: &Caller, op: api::EditScimUser) -> Result<ScimUserView> {
        let api::ScimUserEdit { attributes, previous, skipped } = &op.body;
        let sent = UserAttributes::parse(attributes)?;
        let edit = |source: ScimSource<'_>| {
            let user = source.find_user(&op.id)?;
            if previous.as_deref().is_some_and(|previous| previous != &*user.record.attributes) {
                return Err(Refusal::ChangedMeanwhile.into());
            }
            let old = UserAttributes::parse(&user.record.attributes)?;
            let is_another = is_replaced(user, &old, &sent) || is_repointed(user, &old, &sent);
            if is_another && source.has_legacy(user) {
                return Ok((vec![source.deleted(user)?], true));
            }
            source.check_return(user, &old, &sent)?;
            let is_renamed = old.user_name.to_lowercase() != sent.user_name.to_lowercase();
            let mut people =
                if is_renamed { Vec::from_iter(source.make_room(&sent)?) } else { Vec::new() };
            people.push(source.changed(user, record(attributes, &sent, Some(user)))?);
            Ok((people, false))
        };
        if report(self, caller, edit).await? {
            // On a 404, clients create the user.
            let what =
                "this ID belongs to a deprovisioned user with a different externalId or name; user";
            return Err(AdminError::NotFound { what, name: sent.user_name });
        }
        let state = caller.state().await?;
        let source = scim_source(caller, &state)?;
        let user = source.find_user(&op.id)?;
        let mut skipped = skipped.clone();
        if !sent.is_active() {
            skipped.extend(source.ignored_of_leaver(user, &sent)?);
        }
        list_skipped(self, caller, user.link.object, &skipped).await?;
        Ok(source.user_view(user))
    }

    fn repetition(_: &api::EditScimUser) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveScimUser> for Scim {
    async fn handle(&self, caller: &Caller, op: api::RemoveScimUser) -> Result<()> {
        report(self, caller, |source| Ok((vec![source.deleted(source.find_user(&op.id)?)?], ())))
            .await
    }

    fn repetition(_: &api::RemoveScimUser) -> Repetition {
        Repetition::Anew
    }
}

/// Gives a person whom the client has sent under the id of the leaver `user` an account of their own. The
/// client finds it by name, once the old id is gone.
pub(crate) async fn separate_from_leaver(
    sync: &Synchroniser,
    caller: &Caller,
    id: SourceId,
    user: UserId,
) -> Result<()> {
    let state = caller.state().await?;
    let source = state.source(id).ok_or(Refusal::SourceUnknown)?;
    let source = ScimSource { state: &state, id, source };
    let leaver = state.user(user).and_then(|user| source.own(user));
    let Some(leaver) = leaver.filter(|it| it.user.is_leaver() && !it.record.is_deleted) else {
        return Ok(());
    };
    let newcomer = source.person(ObjectId(caller.draw()?), leaver.record.clone().into(), 0)?;
    let people = vec![source.deleted(leaver)?, newcomer];
    let actor = Actor::Node(sync.node());
    sync.apply_people(&actor, &state, id, people, ToCome::default()).await?;
    Ok(())
}

async fn scim_user_view(caller: &Caller, id: &str) -> Result<ScimUserView> {
    let state = caller.state().await?;
    let source = scim_source(caller, &state)?;
    Ok(source.user_view(source.find_user(id)?))
}

impl<'a> ScimSource<'a> {
    /// The users that a query selects, in the order of their ids.
    fn users(self, query: &ScimUserQuery) -> impl Iterator<Item = ScimUser<'a>> {
        let Self { state, id, .. } = self;
        let by_id = query.id.as_ref().map(|wanted| {
            Vec::from_iter(wanted.parse().ok().and_then(|wanted| state.linked_user(id, wanted)))
        });
        let by_name = query.username.as_ref().map(|name| Vec::from_iter(state.named(name)));
        let by_external_id =
            query.external_id.as_ref().map(|it| state.users_by_external_id(id, it));
        let indexed =
            [by_id, by_name, by_external_id].into_iter().flatten().reduce(|mut all, more| {
                all.retain(|(one, _)| more.iter().any(|(other, _)| one == other));
                all
            });
        let scanned = indexed.is_none().then(|| state.linked_users(id));
        let found = indexed.into_iter().flatten().chain(scanned.into_iter().flatten());
        // As the attributes have it: in JSON.
        let mail =
            query.mail.as_ref().map(|it| serde_json::Value::from(it.to_lowercase()).to_string());
        found.filter_map(move |(_, user)| self.own(user)).filter(
            move |ScimUser { record, .. }| {
                !record.is_deleted
                    && mail
                        .as_ref()
                        .is_none_or(|mail| record.attributes.to_lowercase().contains(mail))
            },
        )
    }

    /// Checks that the client has no other user with this name. If it has a leaver who is known to be another
    /// person, this returns the report that deletes that one.
    fn make_room(self, sent: &UserAttributes) -> Result<Option<SourcePerson>> {
        FullName::canonical(&sent.user_name)?;
        let holder = self.state.named(&sent.user_name).and_then(|(_, user)| self.own(user));
        let Some(holder) = holder.filter(|holder| !holder.record.is_deleted) else {
            return Ok(None);
        };
        let old = UserAttributes::parse(&holder.record.attributes)?;
        if old.user_name.to_lowercase() != sent.user_name.to_lowercase() {
            // The state decides about names that are only alike.
            return Ok(None);
        }
        match is_replaced(holder, &old, sent) {
            true => self.deleted(holder).map(Some),
            false => {
                Err(AdminError::Conflict(format!("username {} is already in use", old.user_name)))
            }
        }
    }

    /// What the state has ignored in the attributes of an inactive user, for whom it lists no problem itself.
    fn ignored_of_leaver(self, user: ScimUser<'_>, sent: &UserAttributes) -> Result<Vec<String>> {
        let remark = self.changed(user, user.record.clone())?.remark;
        let mut ignored = Vec::from_iter((!remark.is_empty()).then(|| remark.to_string()));
        let holder = self.state.named(&sent.user_name);
        if holder.is_some_and(|(_, holder)| holder.name != user.user.name) {
            ignored.push(format!("username {} is already in use", sent.user_name));
        }
        Ok(ignored)
    }

    /// The leaver whom the client adds again.
    fn returning(self, sent: &UserAttributes) -> Option<ScimUser<'a>> {
        let same = self.state.users_by_external_id(self.id, &sent.external_id).into_iter();
        let is_leaver = |one: &ScimUser<'_>| {
            UserAttributes::parse(&one.record.attributes).is_ok_and(|old| {
                (one.record.is_deleted || !old.is_active()) && !is_namesake(*one, &old, sent)
            })
        };
        same.filter_map(|(_, user)| self.own(user))
            .filter(|one| one.record.has_permanent_id(one.user))
            .filter(is_leaver)
            .max_by_key(|it| it.link.revision)
    }

    /// Whether somebody who got this account would get more than an empty one.
    fn has_legacy(self, user: ScimUser<'_>) -> bool {
        let linked = self.state.linked_user(self.id, user.link.object);
        linked.is_some_and(|(id, _)| self.state.has_legacy(id))
    }

    /// Below feature level 6, `apply` would give a leaver's account to anybody who has the name.
    fn check_return(
        self,
        user: ScimUser<'_>,
        old: &UserAttributes,
        sent: &UserAttributes,
    ) -> Result<()> {
        let is_proven =
            user.record.has_permanent_id(user.user) && old.external_id == sent.external_id;
        let returns = !old.is_active() && sent.is_active();
        if self.state.rules().links_by_identity || !returns || is_proven || !self.has_legacy(user) {
            return Ok(());
        }
        Err(AdminError::Conflict(format!(
            "deprovisioned user {} has no permanent externalId; finish the upgrade, so that an \
             administrator can confirm the return",
            old.user_name
        )))
    }

    /// The report that hides a user from the client, and makes it a leaver.
    fn deleted(self, user: ScimUser<'_>) -> Result<SourcePerson> {
        self.changed(
            user,
            ScimRecord { is_deleted: true, groups: [].into(), ..user.record.clone() },
        )
    }

    fn user_view(self, ScimUser { user, link, record }: ScimUser<'_>) -> ScimUserView {
        let group = |id: &ObjectId| {
            let name = self.state.scim_group(self.id, *id)?.name.to_string();
            Some(ScimReference { id: id.to_string(), name })
        };
        ScimUserView {
            id: link.object.to_string(),
            attributes: record.attributes.to_string(),
            groups: record.groups.iter().filter_map(group).collect(),
            created: rfc3339(user.created),
            modified: rfc3339(link.modified),
        }
    }
}

/// Whether `user`, who has the attributes `old`, is a leaver, and `new` is another person.
fn is_replaced(user: ScimUser<'_>, old: &UserAttributes, new: &UserAttributes) -> bool {
    !old.is_active() && (old.is_other_than(new) || new.is_active() && is_namesake(user, old, new))
}

/// Whether `new` has another full name than `user`, and no ID proves that it is the same person anyway.
fn is_namesake(user: ScimUser<'_>, old: &UserAttributes, new: &UserAttributes) -> bool {
    old.is_named_unlike(new)
        && !(user.record.has_permanent_id(user.user) && user.record.has_random_id())
}

/// Whether an edit gives `user` both the ID and the full name of another person. A client that matches by
/// username sends that if it has missed the departure of the name's former holder.
fn is_repointed(user: ScimUser<'_>, old: &UserAttributes, new: &UserAttributes) -> bool {
    user.record.has_permanent_id(user.user) && old.is_other_than(new) && old.is_named_unlike(new)
}

/// The record with these attributes. A user who exists stays in the groups.
fn record(attributes: &str, sent: &UserAttributes, user: Option<ScimUser<'_>>) -> ScimRecord {
    ScimRecord {
        external_id: sent.external_id.as_str().into(),
        attributes: attributes.into(),
        groups: user.map(|user| user.record.groups.clone()).unwrap_or_default(),
        is_deleted: false,
    }
}
