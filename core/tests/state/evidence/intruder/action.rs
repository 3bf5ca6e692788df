//! What administrators do. Like a form, an action starts from the present record.

use std::sync::Arc;

use proptest::prelude::*;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::client::{ClientPolicy, ExemptionScope, SecondFactor, UserExemption};
use watchword_core::command::{
    AddDevice, BlockUser, DeleteUser, EditClient, ExemptUser, GrantBypass, GrantGroupRoles,
    GrantRoles, InviteApp, IssueAccessPass, NewPassword, PutClient, RevokeDevice,
};
use watchword_core::id::GroupId;
use watchword_core::sealed::Sealed;
use watchword_core::{Command, State};

use crate::access::revocation::{edit, set};
use crate::common::*;

/// The users whom the actions concern.
pub(super) const STAFF: [u8; 3] = [1, 2, 3];
pub(super) const CLIENTS: [u8; 2] = [1, 2];
pub(super) const PROGRAM: u8 = 41;
/// At first, everybody is in the first one, which each application allows.
pub(super) const GROUPS: [&str; 3] = ["staff", "sales", "contractors"];
pub(super) const NETWORKS: [&str; 2] = ["192.0.2.0/24", "198.51.100.0/24"];
pub(super) const SETTINGS: [&str; 2] = ["lockout.minutes", "fraud.block_days"];
const ROLES: [&str; 2] = ["helpdesk", "auditor"];

/// Something is set or added, or else cleared or removed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Action {
    what: What,
    user: u8,
    client: u8,
    /// Chooses a group, network, role or setting.
    choice: usize,
    is_on: bool,
}

#[derive(Clone, Copy, Debug)]
enum What {
    Method,
    Password,
    Mail,
    Membership,
    Enabled,
    Block,
    Role,
    GroupRole,
    Exemption,
    Bypass,
    Pass,
    Invitation,
    Deletion,
    TrustedNetwork,
    DeniedNetwork,
    AllowedGroup,
    SecondFactor,
    UnknownUsers,
    Key,
    Setting,
}

pub(super) fn any() -> impl Strategy<Value = Action> {
    use What::*;
    let what = prop::sample::select(vec![
        Method,
        Password,
        Mail,
        Membership,
        Enabled,
        Block,
        Role,
        GroupRole,
        Exemption,
        Bypass,
        Pass,
        Invitation,
        Deletion,
        TrustedNetwork,
        DeniedNetwork,
        AllowedGroup,
        SecondFactor,
        UnknownUsers,
        Key,
        Setting,
    ]);
    let parts = (what, 0..STAFF.len(), 0..CLIENTS.len(), 0..6usize, prop::bool::weighted(0.6));
    parts.prop_map(|(what, user, client, choice, is_on)| Action {
        what,
        user: STAFF[user],
        client: CLIENTS[client],
        choice,
        is_on,
    })
}

pub(super) fn password(user: u8, id: u8) -> Command {
    let password = NewPassword { is_temporary: false, hash: Sealed::new(&[id]), nt_hash: None };
    edit(user, |it| it.password = Some(Some(password)))
}

impl Action {
    /// No honest administrator removes an application's last group, which would allow everybody.
    pub(super) fn is_honest(self) -> bool {
        !matches!(self.what, What::AllowedGroup) || self.group() != GROUPS[0]
    }

    /// This counts even if the user is disabled already.
    pub(super) fn disables(self, state: &State) -> bool {
        matches!(self.what, What::Enabled)
            && !self.is_on
            && state.user(user_id(self.user)).is_some()
    }

    /// It may be denied. What it creates gets `id`.
    pub(super) fn perform(self, replica: &mut Replica, actor: &Actor, id: u8) {
        if let Some(command) = self.command(&replica.state, id) {
            replica.apply(replica.signed(actor, command));
        }
    }

    fn command(self, state: &State, id: u8) -> Option<Command> {
        let Self { is_on, choice, .. } = self;
        let user = user_id(self.user);
        let reason = || Arc::from(format!("ticket {id}"));
        let by = || Arc::from("test");
        let network = NETWORKS[choice % NETWORKS.len()].parse().expect("a network");
        let role = Grant { role: ROLES[choice % ROLES.len()].into(), groups: [].into(), via: None };
        Some(match self.what {
            What::Method if is_on => AddDevice { user: Some(user), device: hotp_device(id) }.into(),
            What::Method => {
                RevokeDevice { device: *state.user(user)?.devices.iter().next()? }.into()
            }
            What::Password => password(self.user, id),
            What::Mail => edit(self.user, |it| it.mail = Some(format!("{id}@example.org").into())),
            What::Membership => {
                let groups =
                    self.switched(&state.user(user)?.profile.groups, self.group().into())?;
                edit(self.user, |it| it.groups = Some(groups))
            }
            What::Enabled => edit(self.user, |it| it.enabled = Some(is_on)),
            What::Block if is_on => {
                BlockUser { user, reason: reason(), by: by(), for_ms: None }.into()
            }
            What::Block => unblock(self.user),
            What::Role => {
                let direct = state.grants(user).iter().filter(|grant| grant.via.is_none());
                let direct: Vec<_> = direct.cloned().collect();
                GrantRoles { user, grants: self.switched(&direct, role)?.to_vec() }.into()
            }
            What::GroupRole => {
                let group = GroupId([2; 16]);
                let grants = self.switched(&state.group(group)?.grants, role)?.to_vec();
                GrantGroupRoles { group, grants }.into()
            }
            What::Exemption => {
                let exemption =
                    is_on.then(|| UserExemption { until: None, reason: reason(), by: by() });
                ExemptUser {
                    user,
                    scope: ExemptionScope::Client(client_id(self.client)),
                    exemption,
                }
                .into()
            }
            What::Bypass => {
                GrantBypass { user, reason: reason(), by: by(), for_ms: 120_000 }.into()
            }
            What::Pass => {
                let for_ms = 600_000 + u64::from(id);
                IssueAccessPass {
                    user,
                    digest: [id; 32],
                    for_ms,
                    uses: 1,
                    reason: reason(),
                    by: by(),
                }
                .into()
            }
            What::Invitation => {
                let for_ms = 600_000 + u64::from(id);
                InviteApp {
                    digest: [id; 32],
                    user,
                    by: by(),
                    for_ms,
                    replaces: None,
                    chooses_password: false,
                    seed: None,
                    email: None,
                }
                .into()
            }
            What::Deletion => (!is_on).then(|| DeleteUser { user }.into())?,
            What::TrustedNetwork => self.edit_policy(state, |it| {
                it.trusted_networks = self.switched(&it.trusted_networks, network)?;
                Some(())
            })?,
            What::DeniedNetwork => self.edit_policy(state, |it| {
                it.denied_networks = self.switched(&it.denied_networks, network)?;
                Some(())
            })?,
            What::AllowedGroup => self.edit_policy(state, |it| {
                it.allowed_groups = self.switched(&it.allowed_groups, self.group().into())?;
                Some(())
            })?,
            What::SecondFactor => self.edit_policy(state, |it| {
                it.second_factor = if is_on { SecondFactor::None } else { SecondFactor::Any };
                Some(())
            })?,
            What::UnknownUsers => self.edit_policy(state, |it| {
                it.require_user_match = !is_on;
                Some(())
            })?,
            What::Key => new_key(id, PROGRAM, vec![Permission::SeeUsers]).into(),
            What::Setting => set(SETTINGS[choice % SETTINGS.len()], &(1 + id % 60).to_string()),
        })
    }

    fn group(self) -> &'static str {
        GROUPS[self.choice % GROUPS.len()]
    }

    /// `items` with or without `item`. `None`: they are like that already.
    fn switched<T: Clone + PartialEq>(self, items: &[T], item: T) -> Option<Arc<[T]>> {
        let others = items.iter().filter(|other| **other != item).cloned();
        let added = self.is_on.then(|| item.clone());
        (items.contains(&item) != self.is_on).then(|| others.chain(added).collect())
    }

    fn edit_policy(
        self,
        state: &State,
        change: impl FnOnce(&mut ClientPolicy) -> Option<()>,
    ) -> Option<Command> {
        let id = client_id(self.client);
        let mut put = PutClient::of(id, state.client(id)?);
        change(&mut put.policy)?;
        Some(EditClient(put).into())
    }
}
