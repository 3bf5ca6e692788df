//! Gives back what `restore --until` has withheld; see [`crate::rewind`].

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::access::{Access, Holder};
use crate::campaign::Campaign;
use crate::client::{Client, ClientKind, SharedPolicy, WebProtocol};
use crate::command::audit::{Audited, Subject, Target};
use crate::command::gateway::forget_gateway::gateway_subject;
use crate::command::{
    AddClient, Apply, ChangeNames, ChangeSettings, ChangeUser, Countable, EditClient, ExemptUser,
    GrantGroupRoles, GrantRoles, Moment, PutCampaign, PutClient, PutPolicy, PutRole, Refusal,
    RestoreUser, SetEntraLink, UserChange, check_count, delete_account,
};
use crate::id::{AccessId, ClientId, DeviceId, GroupId, UserId};
use crate::limits::{KEYS_MAX, USER_DEVICES_MAX};
use crate::rewind::{UserLoss, Withheld, WithheldId};
use crate::state::State;
use crate::sync::{SourceLink, Standing};
use crate::user::device::Device;

/// Gives one withheld item back. No passcode that was used works again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reinstate {
    /// The item.
    pub item: WithheldId,
}

impl Reinstate {
    /// The permission that it needs. Its holder could take any other.
    pub const PERMISSION: Permission = Permission::EditAdministrators;
}

impl Apply for Reinstate {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let item = state.withheld.items.get(&self.item).cloned().ok_or(Refusal::NoChange)?;
        let mut next = state.copy_without_records();
        give_back(&mut next, at, &item)?;
        next.forget_withheld(self.item);
        next.history.unarchived.splice(..0, state.take_records());
        *state = next;
        Ok(())
    }
}

fn give_back(state: &mut State, at: Moment, item: &Withheld) -> Result<(), Refusal> {
    match item.clone() {
        Withheld::Setting(key, value) => {
            let changes = vec![(key, value)];
            ChangeSettings { by: "restore".into(), if_revision: None, changes }.apply(state, at)
        }
        Withheld::Policy(id, rules) => {
            let name = state.policy(id).ok_or(Refusal::PolicyUnknown)?.name.clone();
            PutPolicy { id, policy: SharedPolicy { name, rules: rules.at(at.now) } }
                .apply(state, at)
        }
        Withheld::Application(id) => add_application(state, at, id),
        Withheld::ApplicationRules(id, client) => {
            let present = state.client(id).ok_or(Refusal::ClientUnknown)?;
            let client = with_secrets_of(*client, present)?;
            EditClient(PutClient::of(id, &client)).apply(state, at)
        }
        Withheld::Source(id) => {
            let record = state.sources.record_mut(id).ok_or(Refusal::SourceUnknown)?;
            Arc::make_mut(&mut record.source).is_paused = false;
            record.note_change(at.index, true);
            Ok(())
        }
        Withheld::Campaign(id, campaign) => {
            let clients = campaign.grace_clients.iter().copied();
            let grace_clients = clients.filter(|&it| state.client(it).is_some()).collect();
            PutCampaign { id, campaign: Campaign { grace_clients, ..*campaign } }.apply(state, at)
        }
        Withheld::Role(name, permissions) => {
            PutRole { name, permissions: permissions.to_vec() }.apply(state, at)
        }
        Withheld::GroupRole(group, grant) => {
            let grants = with(&state.group(group).ok_or(Refusal::GroupUnknown)?.grants, grant);
            GrantGroupRoles { group, grants }.apply(state, at)
        }
        Withheld::Key(id, key) => add_key(state, at, id, *key),
        Withheld::Token(device) => add_method(state, device, None),
        Withheld::User(user, loss) => give_back_to(state, at, user, loss),
        Withheld::Gateway(gateway) => {
            state.gateways.blocks.blocked.remove(&gateway);
            Ok(())
        }
    }
}

fn give_back_to(
    state: &mut State,
    at: Moment,
    user: UserId,
    loss: UserLoss,
) -> Result<(), Refusal> {
    match loss {
        UserLoss::Deleted(link) => restore_user(state, at, user, link.as_deref()),
        UserLoss::Disabled => {
            state.change_link(user, take_back_leaver);
            let change = UserChange { enabled: Some(true), ..UserChange::default() };
            ChangeUser { user, change }.apply(state, at)
        }
        UserLoss::Blocked(since) => {
            let record = state.user_mut(user).ok_or(Refusal::UserUnknown)?;
            // Another block is another decision.
            record.block.take_if(|block| block.since == since);
            Ok(())
        }
        UserLoss::EndDate(end) => {
            let change = UserChange { valid_until: Some(end), ..UserChange::default() };
            ChangeUser { user, change }.apply(state, at)
        }
        UserLoss::Password | UserLoss::Pin => Err(Refusal::NoChange),
        UserLoss::Method(device) => add_method(state, device, Some(user)),
        UserLoss::Membership(group) => set_membership(state, at, user, group, Member::Yes),
        UserLoss::StrictGroup(group) => set_membership(state, at, user, group, Member::No),
        UserLoss::Role(grant) => {
            GrantRoles { user, grants: with(state.grants(user), grant) }.apply(state, at)
        }
        UserLoss::Exemption(scope, exemption) => {
            ExemptUser { user, scope, exemption: Some(exemption) }.apply(state, at)
        }
        UserLoss::EntraAccount(account) => {
            SetEntraLink { user, account, is_linked: true }.apply(state, at)
        }
        UserLoss::Alias(name) => {
            ChangeNames { user, add: vec![name], remove: Vec::new() }.apply(state, at)
        }
    }
}

fn with(grants: &[Grant], grant: Grant) -> Vec<Grant> {
    grants.iter().cloned().chain([grant]).collect()
}

/// The owner has named the application, so its secret is revoked no longer.
fn add_application(state: &mut State, at: Moment, id: ClientId) -> Result<(), Refusal> {
    let mut client = state.stored_client(id).ok_or(Refusal::ClientUnknown)?.clone();
    if let Some(radius) = client.radius_mut() {
        radius.previous_secret.take_if(|previous| previous.until <= at.now);
    }
    state.revive_client_secrets(&client.kind);
    AddClient(PutClient::of(id, &client)).apply(state, at)
}

fn with_secrets_of(mut client: Client, present: &Client) -> Result<Client, Refusal> {
    if let Some(radius) = client.radius_mut() {
        let present = present.radius().ok_or(Refusal::ChangedMeanwhile)?;
        radius.secret = present.secret.clone();
        radius.previous_secret = present.previous_secret.clone();
    } else if let ClientKind::Web(web) = &mut client.kind
        && let WebProtocol::Oidc(oidc) = &mut web.protocol
    {
        oidc.secret = present.oidc().ok_or(Refusal::ChangedMeanwhile)?.secret;
    }
    Ok(client)
}

fn add_key(state: &mut State, at: Moment, id: AccessId, key: Access) -> Result<(), Refusal> {
    let Holder::Application { client, .. } = key.holder else { return Err(Refusal::NoChange) };
    state.client(client).ok_or(Refusal::ClientUnknown)?;
    check_count(state.accesses.keys() + 1, KEYS_MAX, Countable::Keys)?;
    state.accesses.open(id, key, at.now);
    state.set_key_owner(id, state.key_owner_for(at.issuer));
    Ok(())
}

/// Gives `user` a method that was set aside, or a hardware token from stock.
fn add_method(state: &mut State, id: DeviceId, user: Option<UserId>) -> Result<(), Refusal> {
    let device = Device::clone(state.stored_device(id).ok_or(Refusal::DeviceUnknown)?);
    if state.device(id).is_none() {
        state.check_token_key(&device.kind, true)?;
        if state.device_by_serial(&device.serial).is_some() {
            return Err(Refusal::SerialTaken(device.serial));
        }
    } else if device.user == user {
        return Ok(());
    } else if device.user.is_some() {
        return Err(Refusal::DeviceTaken);
    }
    if let Some(user) = user {
        let owner = state.user_mut(user).ok_or(Refusal::UserUnknown)?;
        check_count(owner.devices.len() + 1, USER_DEVICES_MAX, Countable::Devices)?;
        owner.devices = owner.devices.iter().copied().chain([id]).collect();
    }
    state.insert_device(id, Arc::new(Device { user, ..device }));
    state.enrolments.end_of_device(id);
    Ok(())
}

enum Member {
    Yes,
    No,
}

fn set_membership(
    state: &mut State,
    at: Moment,
    user: UserId,
    group: GroupId,
    member: Member,
) -> Result<(), Refusal> {
    let name = &state.group(group).ok_or(Refusal::GroupUnknown)?.name;
    let mut groups = state.user(user).ok_or(Refusal::UserUnknown)?.profile.groups.to_vec();
    groups.retain(|other| other != name);
    if matches!(member, Member::Yes) {
        groups.push(name.clone());
    }
    let change = UserChange { groups: Some(groups.into()), ..UserChange::default() };
    ChangeUser { user, change }.apply(state, at)
}

/// Restores a user, unless somebody has done that, and links the user to the source again.
fn restore_user(
    state: &mut State,
    at: Moment,
    user: UserId,
    link: Option<&SourceLink>,
) -> Result<(), Refusal> {
    let link = link.filter(|link| state.source(link.source).is_some());
    // The source may have added the person again, as a new user who has no method.
    if let Some((newcomer, record)) = link.and_then(|it| state.linked_user(it.source, it.object))
        && newcomer != user
        && !record.has_enrolled
        && state.deletion_hold(newcomer).is_none()
    {
        delete_account(state, at, newcomer);
        state.purge_deleted_user(newcomer);
    }
    if state.user(user).is_none() {
        RestoreUser { user, name: None }.apply(state, at)?;
    }
    let Some(link) = link else { return Ok(()) };
    if state.link(user).is_some() || state.linked_user(link.source, link.object).is_some() {
        return Ok(());
    }
    let groups = &state.user(user).ok_or(Refusal::UserUnknown)?.profile.groups;
    let link = SourceLink {
        local_groups: link.local_groups.iter().filter(|it| groups.contains(it)).cloned().collect(),
        departures: Arc::default(),
        held_groups: Arc::default(),
        recent_departures: Arc::default(),
        standing: if link.left().is_some() { link.standing } else { Standing::Present },
        revision: at.index,
        modified: at.now,
        ..link.clone()
    };
    // Only the source gives its groups.
    if let Some(record) = state.sources.record_mut(link.source) {
        record.request_full_run();
    }
    state.set_link(user, Some(link));
    Ok(())
}

fn take_back_leaver(link: &mut SourceLink) {
    link.standing = Standing::Present;
    link.stays_disabled = false;
    link.needs_confirmation = false;
    if let Some(scim) = &mut link.scim {
        Arc::make_mut(scim).is_deleted = false;
    }
}

impl Audited for Reinstate {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "restore_review.reinstate"
    }

    fn subject(&self, state: &State) -> Subject {
        let Some(item) = state.withheld.items.get(&self.item) else {
            return Subject::new("", Target::None);
        };
        let client_name = |id| state.stored_client(id).map_or("", |client| &client.name);
        match **item {
            Withheld::Setting(ref key, _) => Subject::new(key, Target::Settings(vec![key.clone()])),
            Withheld::Policy(id, _) => {
                Subject::new(state.policy(id).map_or("", |it| &it.name), Target::Policy(id))
            }
            Withheld::Application(id) | Withheld::ApplicationRules(id, _) => {
                Subject::new(client_name(id), Target::Client(id))
            }
            Withheld::Source(id) => Subject::new(&state.source_name(id), Target::Source(id)),
            Withheld::Campaign(id, _) => Subject::campaign(state, id),
            Withheld::Role(ref name, _) => Subject::new(name, Target::Role(name.clone())),
            Withheld::GroupRole(id, _) => Subject::group(state, id),
            Withheld::Key(id, ref key) => Subject::new(&key.label, Target::Access(id)),
            Withheld::Token(id) => {
                let serial = state.stored_device(id).map_or("", |token| &token.serial);
                Subject::new(serial, Target::Devices(vec![id]))
            }
            Withheld::Gateway(gateway) => gateway_subject(state, gateway),
            Withheld::User(user, ref loss) => {
                let target = match *loss {
                    UserLoss::Method(device) => Target::Devices(vec![device]),
                    UserLoss::Exemption(scope, _) => Target::Exemption(user, scope),
                    UserLoss::EntraAccount(_) => Target::EntraLinks(user),
                    _ => Target::User(user),
                };
                let name = state.stored_user(user).map(|it| it.name.text()).unwrap_or_default();
                Subject { name, user: Some(user), target }
            }
        }
    }
}
