//! The forms of the records. A form is a copy that can be edited, and knows the commands that make the edit.
//!
//! Forms name groups by their ids, so that a rename hides no change.

mod client;
mod user;

use std::sync::Arc;

pub(super) use self::client::field as client_field;
use self::client::{ClientForm, RulesForm};
use self::user::UserForm;
pub(super) use self::user::field as user_field;
use super::slots::Slots;
use super::undo::Undo;
use super::{NextStep, RecordKey};
use crate::access::permission::Permission;
use crate::access::role::Grant;
use crate::campaign::Campaign;
use crate::client::SharedPolicy;
use crate::command::{
    ChangeSettings, GrantGroupRoles, PutCampaign, PutPolicy, PutRole, RecordDigest, Refusal,
    RemoveOutagePlan, RenameGroup, SetOutagePlan,
};
use crate::id::{CampaignId, DirectoryId, GroupId, PolicyId};
use crate::outage::OutagePlan;
use crate::settings::{Kind, Setting, Value};
use crate::state::State;
use crate::time::Timestamp;

/// The form of one record.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Form {
    User(Box<UserForm>),
    Client(Box<ClientForm>),
    Policy {
        id: PolicyId,
        name: Arc<str>,
        rules: Box<RulesForm>,
    },
    Campaign {
        id: CampaignId,
        campaign: Box<Campaign>,
    },
    OutagePlan {
        directory: DirectoryId,
        plan: OutagePlan,
    },
    Group {
        id: GroupId,
        name: Arc<str>,
        grants: Arc<[Grant]>,
    },
    Role {
        name: Arc<str>,
        permissions: Arc<[Permission]>,
    },
    Setting {
        key: Arc<str>,
        value: Option<Value>,
    },
    /// A setting whose value must stay out of the audit log.
    SecretSetting {
        key: Arc<str>,
        digest: Option<RecordDigest>,
    },
    /// A record whose fields hold secrets, or decide where secrets are sent.
    Sealed(RecordDigest),
    /// A record that is never edited.
    Fixed,
}

impl Form {
    /// The form of the record `key`. `None`: there is no such record.
    pub(super) fn of(state: &State, key: &RecordKey) -> Option<Self> {
        let format = state.format();
        Some(match *key {
            RecordKey::User(id) => Self::User(Box::new(UserForm::of(state, id)?)),
            RecordKey::Client(id) => Self::Client(Box::new(ClientForm::of(state, id)?)),
            RecordKey::Policy(id) => {
                let policy = state.policy(id)?;
                let rules = Box::new(RulesForm::of(state, policy.rules.clone()));
                Self::Policy { id, name: policy.name.clone(), rules }
            }
            RecordKey::Campaign(id) => {
                let campaign = state.campaign(id)?;
                let groups = groups_by_id(state, &campaign.groups);
                Self::Campaign {
                    id,
                    campaign: Box::new(Campaign { groups, ..Campaign::clone(campaign) }),
                }
            }
            RecordKey::OutagePlan(directory) => {
                Self::OutagePlan { directory, plan: state.outage_plan(directory)?.clone() }
            }
            RecordKey::Group(id) => {
                let group = state.group(id)?;
                Self::Group {
                    id,
                    name: group.name.clone(),
                    grants: grants_by_id(state, &group.grants),
                }
            }
            RecordKey::Role(ref name) => {
                let permissions = state.roles.get(name)?.permissions.clone();
                Self::Role { name: name.clone(), permissions }
            }
            RecordKey::Setting(ref key) => {
                let value = state.settings.explicit(key);
                if Setting::is_secret_url(key) {
                    let digest =
                        value.filter(|it| !it.to_string().is_empty()).map(|it| format.version(it));
                    Self::SecretSetting { key: key.clone(), digest }
                } else if Setting::find(key).is_ok_and(|setting| setting.kind == Kind::Picture) {
                    // Two pictures do not fit into one entry. The history of the settings has the earlier one.
                    Self::Sealed(format.version(&value.cloned()))
                } else {
                    Self::Setting { key: key.clone(), value: value.cloned() }
                }
            }
            RecordKey::Provider(id) => Self::Sealed(format.version(&state.provider(id)?.fields)),
            RecordKey::Directory(id) => Self::Sealed(format.version(state.directory(id)?)),
            RecordKey::Source(id) => Self::Sealed(format.version(state.source(id)?)),
            RecordKey::HardwareToken(id) => {
                state.device(id).filter(|device| !device.serial.is_empty()).map(|_| Self::Fixed)?
            }
            RecordKey::Key(id) => {
                let access = state.open_access(id, state.time);
                access.filter(|access| access.person().is_none()).map(|_| Self::Fixed)?
            }
            RecordKey::JoinToken(id) => state
                .nodes
                .token(id)
                .filter(|token| token.is_open(state.time))
                .map(|_| Self::Fixed)?,
        })
    }

    /// Shows each field to `slots`.
    pub(super) fn visit(&mut self, slots: &mut Slots<'_>) {
        match self {
            Self::User(user) => user.visit(slots),
            Self::Client(client) => client.visit(slots),
            Self::Policy { id: _, name, rules } => {
                slots.value("name", name);
                rules.visit(slots);
            }
            Self::Campaign { id: _, campaign } => {
                let Campaign {
                    name,
                    groups,
                    goal,
                    starts,
                    deadline,
                    text,
                    reminder_days,
                    grace_clients,
                } = &mut **campaign;
                slots.value("name", name);
                // Without any group it would cover everybody, so they are reverted together.
                slots.compound("groups", groups);
                slots.value("goal", goal);
                slots.value("starts", starts);
                slots.value("deadline", deadline);
                slots.value("message", text);
                slots.value("reminder_days", reminder_days);
                slots.set("grace_period", grace_clients);
            }
            Self::OutagePlan { directory: _, plan } => {
                let OutagePlan { groups, clients, start, hours, password_days } = plan;
                slots.set("groups", groups);
                slots.set("applications", clients);
                slots.value("start", start);
                slots.value("hours", hours);
                slots.value("password_days", password_days);
            }
            Self::Group { id: _, name, grants } => {
                slots.value("name", name);
                slots.set("roles", grants);
            }
            Self::Role { name: _, permissions } => slots.set("permissions", permissions),
            Self::Setting { key, value } if is_list(key) => slots.compound("value", value),
            Self::Setting { key: _, value } => slots.value("value", value),
            Self::SecretSetting { key: _, digest } => slots.value("value", digest),
            Self::Sealed(digest) => slots.opaque("settings", NextStep::Compare, digest),
            Self::Fixed => {}
        }
    }

    /// Expires each exemption that was given as a duration, unless `present` has its end too. Such an end comes
    /// from the audit log, which no correction of the time reaches. Returns whether there was one.
    pub(super) fn expire_durations(&mut self, mut present: Self, now: Timestamp) -> bool {
        let kept: Vec<Timestamp> = present.exemption_ends().into_iter().map(|end| *end).collect();
        let mut has_expired = false;
        for end in self.exemption_ends() {
            if end.is_duration_end() && *end > now && !kept.contains(end) {
                // It stays a duration, because the clock may be ahead right now.
                *end = now.minus_ms(1).ending_duration();
                has_expired = true;
            }
        }
        has_expired
    }

    fn exemption_ends(&mut self) -> Vec<&mut Timestamp> {
        match self {
            Self::User(user) => user.exemption_ends(),
            Self::Client(client) => client.exemption_ends(),
            Self::Policy { rules, .. } => rules.exemption_ends(),
            Self::Campaign { .. }
            | Self::OutagePlan { .. }
            | Self::Group { .. }
            | Self::Role { .. }
            | Self::Setting { .. }
            | Self::SecretSetting { .. }
            | Self::Sealed(_)
            | Self::Fixed => Vec::new(),
        }
    }

    /// Adds to `undo` what turns this form, the present one, into `wanted`.
    pub(super) fn change_into(
        self,
        wanted: Self,
        state: &State,
        by: &Arc<str>,
        undo: &mut Undo,
    ) -> Result<(), Refusal> {
        let setting = |key, value| ChangeSettings {
            by: by.clone(),
            if_revision: None,
            changes: vec![(key, value)],
        };
        match (self, wanted) {
            (Self::User(present), Self::User(wanted)) => {
                present.change_into(&wanted, state, by, undo)?
            }
            (_, Self::Client(wanted)) => undo.push(wanted.into_command(state)?),
            (_, Self::Policy { id, name, rules }) => {
                undo.push(PutPolicy {
                    id,
                    policy: SharedPolicy { name, rules: rules.into_rules(state)? },
                });
            }
            (
                Self::Group { name: present_name, grants: present_grants, .. },
                Self::Group { id, name, grants },
            ) => {
                if grants != present_grants {
                    undo.push(GrantGroupRoles {
                        group: id,
                        grants: grants_by_name(state, &grants)?,
                    });
                }
                if name != present_name {
                    undo.push(RenameGroup { group: id, name });
                }
            }
            (_, Self::Campaign { id, campaign }) => {
                let groups = groups_by_name(state, &campaign.groups)?;
                let clients = campaign.grace_clients.iter().copied();
                let grace_clients = clients.filter(|&it| state.client(it).is_some()).collect();
                undo.push(PutCampaign {
                    id,
                    campaign: Campaign { groups, grace_clients, ..*campaign },
                });
            }
            (_, Self::OutagePlan { directory, plan }) => {
                restore_outage_plan(state, directory, plan, undo);
            }
            (_, Self::Role { name, permissions }) => {
                undo.push(PutRole { name, permissions: permissions.to_vec() })
            }
            (_, Self::Setting { key, value }) => undo.push(setting(key, value)),
            (Self::SecretSetting { digest: present, .. }, Self::SecretSetting { key, digest }) => {
                undo.commands.extend(present.map(|_| setting(key, None).into()));
                undo.steps.extend(digest.map(|_| NextStep::ReplaceSecret));
            }
            // No edit changes the kind of a form, or a field of the last two.
            (
                _,
                Self::User(_)
                | Self::Group { .. }
                | Self::SecretSetting { .. }
                | Self::Sealed(_)
                | Self::Fixed,
            ) => {}
        }
        Ok(())
    }
}

/// A plan whose groups or applications were all deleted meanwhile covers nobody, so it goes.
fn restore_outage_plan(state: &State, directory: DirectoryId, plan: OutagePlan, undo: &mut Undo) {
    let groups = plan.groups.iter().copied().filter(|&id| state.group(id).is_some()).collect();
    let clients = plan.clients.iter().copied().filter(|&id| state.client(id).is_some()).collect();
    let plan = OutagePlan { groups, clients, ..plan };
    if plan.groups.is_empty() || plan.clients.is_empty() {
        undo.push(RemoveOutagePlan { directory });
        undo.steps.push(NextStep::Recreate);
    } else {
        undo.push(SetOutagePlan { directory, plan });
    }
}

fn is_list(key: &str) -> bool {
    const LISTS: [&str; 6] = [
        "alert.mail",
        "notify.mail",
        "report.mail",
        "user.realms",
        "passkey.origins",
        "portal.offers",
    ];
    LISTS.iter().any(|list| key.starts_with(list))
}

/// The id of the group `name`, as text, so that it fits wherever the name does.
pub(super) fn group_id(state: &State, name: &Arc<str>) -> Arc<str> {
    state.group_by_name(name).map_or_else(|| name.clone(), |(id, _)| id.to_string().into())
}

/// The inverse of [`group_id`].
fn group_name(state: &State, id: &Arc<str>) -> Result<Arc<str>, Refusal> {
    let Ok(id) = id.parse() else { return Ok(id.clone()) };
    state.group(id).map(|group| group.name.clone()).ok_or(Refusal::GroupUnknown)
}

fn groups_by_id(state: &State, names: &[Arc<str>]) -> Arc<[Arc<str>]> {
    let mut ids: Vec<_> = names.iter().map(|name| group_id(state, name)).collect();
    ids.sort_unstable();
    ids.into()
}

fn groups_by_name(state: &State, ids: &[Arc<str>]) -> Result<Arc<[Arc<str>]>, Refusal> {
    let mut names = ids.iter().map(|id| group_name(state, id)).collect::<Result<Vec<_>, _>>()?;
    names.sort_unstable();
    Ok(names.into())
}

/// Those of `grants` that were given directly.
fn grants_by_id(state: &State, grants: &[Grant]) -> Arc<[Grant]> {
    let direct = grants.iter().filter(|grant| grant.via.is_none());
    direct
        .map(|grant| Grant { groups: groups_by_id(state, &grant.groups), ..grant.clone() })
        .collect()
}

fn grants_by_name(state: &State, grants: &[Grant]) -> Result<Vec<Grant>, Refusal> {
    let named = |grant: &Grant| {
        Ok(Grant { groups: groups_by_name(state, &grant.groups)?, ..grant.clone() })
    };
    grants.iter().map(named).collect()
}
