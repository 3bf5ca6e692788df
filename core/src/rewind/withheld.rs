//! What a rewind has taken from the earlier state, and an owner can give back during the review.

use std::sync::Arc;

use crate::access::Access;
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::campaign::Campaign;
use crate::client::{Client, ExemptionScope, PolicyRules, UserExemption};
use crate::gateway::RadiusGateway;
use crate::id::{AccessId, CampaignId, ClientId, DeviceId, GroupId, PolicyId, SourceId, UserId};
use crate::persistent_map::OrdMap;
use crate::settings::Value;
use crate::state::State;
use crate::sync::SourceLink;
use crate::time::Timestamp;
use crate::user::name_index::FullName;
use crate::web::EntraAccount;

/// The user whom an item concerns, if any, and its number, which no other item has.
pub type WithheldId = (Option<UserId>, u64);

/// One thing that was revoked after the time to which the cluster went back, with its earlier value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Withheld {
    /// A setting became stricter. `None` is its default.
    Setting(Arc<str>, Option<Value>),
    /// A shared policy became stricter.
    Policy(PolicyId, Box<PolicyRules>),
    /// An application was deleted, lost its secret, or has nothing in common with its last version.
    Application(ClientId),
    /// An application became stricter. This copy has no shared secret.
    ApplicationRules(ClientId, Box<Client>),
    /// A sync source was deleted, and is paused.
    Source(SourceId),
    /// A campaign lost a grace period, or got an earlier deadline.
    Campaign(CampaignId, Box<Campaign>),
    /// A custom role was deleted, or lost permissions.
    Role(Arc<str>, Arc<[Permission]>),
    /// A group lost a role.
    GroupRole(GroupId, Grant),
    /// An API key was revoked.
    Key(AccessId, Box<Access>),
    /// A hardware token in stock was deleted.
    Token(DeviceId),
    /// A user lost something.
    User(UserId, UserLoss),
    /// A gateway was blocked.
    Gateway(RadiusGateway),
}

/// What a user has lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UserLoss {
    /// The user was deleted, and had this link to a source.
    Deleted(Option<Arc<SourceLink>>),
    /// The user was disabled or deprovisioned.
    Disabled,
    /// The user was blocked at this time.
    Blocked(Timestamp),
    /// The user got an earlier end date than this.
    EndDate(Option<Timestamp>),
    /// The password was replaced or removed. It does not come back.
    Password,
    /// The PIN was set or replaced. It does not come back.
    Pin,
    /// A method was revoked, or a hardware token taken away.
    Method(DeviceId),
    /// The user was removed from a group.
    Membership(GroupId),
    /// The user was added to a group that only makes the policy stricter.
    StrictGroup(GroupId),
    /// A role was removed.
    Role(Grant),
    /// An exemption was removed or shortened.
    Exemption(ExemptionScope, UserExemption),
    /// The link to an account in Entra was removed.
    EntraAccount(EntraAccount),
    /// An alias was removed.
    Alias(FullName),
}

/// All that is withheld. Revoked methods lie among the devices of deleted users, so that their keys follow a
/// new data key, and their passcodes stay used up.
#[derive(Clone, Default)]
pub(crate) struct WithheldList {
    pub(crate) items: OrdMap<WithheldId, Arc<Withheld>>,
    /// The number of the latest item.
    pub(crate) count: u64,
    /// The records of [`Withheld::Application`].
    pub(crate) clients: OrdMap<ClientId, Arc<Client>>,
}

impl Withheld {
    /// Whether an owner can give it back.
    pub fn can_return(&self) -> bool {
        !matches!(self, Self::User(_, UserLoss::Password | UserLoss::Pin))
    }
}

impl WithheldList {
    pub(super) fn push(&mut self, item: Withheld) {
        let user = if let Withheld::User(user, _) = item { Some(user) } else { None };
        self.count += 1;
        self.items.insert((user, self.count), Arc::new(item));
    }
}

impl State {
    /// What `restore --until` has withheld. Nothing in this order depends on a later item.
    pub fn withheld(&self) -> impl Iterator<Item = (WithheldId, &Withheld)> {
        self.withheld.items.iter().map(|(id, item)| (*id, &**item))
    }

    /// The part of it that concerns `user`.
    pub fn withheld_from(&self, user: UserId) -> impl Iterator<Item = (WithheldId, &Withheld)> {
        let items = self.withheld.items.range((Some(user), 0)..=(Some(user), u64::MAX));
        items.map(|(id, item)| (*id, &**item))
    }

    /// The application with this id, even a withheld one.
    pub fn stored_client(&self, id: ClientId) -> Option<&Client> {
        self.client(id).or_else(|| self.withheld.clients.get(&id).map(Arc::as_ref))
    }

    pub(crate) fn stored_client_mut(&mut self, id: ClientId) -> Option<&mut Client> {
        if self.clients.contains_key(&id) {
            return self.client_mut(id);
        }
        self.withheld.clients.get_mut(&id).map(Arc::make_mut)
    }

    /// Makes the losses of a user final, who is erased or can no longer be restored.
    pub(crate) fn forget_withheld_from(&mut self, user: UserId) {
        for id in self.withheld_from(user).map(|(id, _)| id).collect::<Vec<_>>() {
            self.forget_withheld(id);
        }
    }

    /// Makes all losses final. Deleted users can still be restored as usual.
    pub(crate) fn forget_all_withheld(&mut self) {
        for id in self.withheld().map(|(id, _)| id).collect::<Vec<_>>() {
            self.forget_withheld(id);
        }
    }

    /// Drops an item, and the record that is set aside for it.
    pub(crate) fn forget_withheld(&mut self, id: WithheldId) {
        let Some(item) = self.withheld.items.remove(&id) else { return };
        if let Withheld::Token(device) | Withheld::User(_, UserLoss::Method(device)) = *item {
            self.deleted.devices.remove(&device);
        } else if let Withheld::Application(client) = *item {
            self.withheld.clients.remove(&client);
        }
    }
}
