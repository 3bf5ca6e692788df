//! What a command is about: the permission that it needs, the record that it changes, and the words
//! for it in the history.

use std::sync::Arc;

use smol_str::SmolStr;

use super::{Command, PutClient, UserChange};
use crate::access::Holder;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::client::{CONSOLE, PORTAL};
use crate::history::field_values::Fields;
use crate::id::{AccessId, ClientId, DeviceId, DirectoryId, ProviderId, TokenId, UserId};
use crate::node::NodeId;
use crate::recording::Spoken;
use crate::settings::Value;
use crate::state::State;

/// A permission, and the user for whom it is needed.
type Need = (Permission, Option<UserId>);

/// The record that a command changes.
pub(super) struct Subject {
    /// Its name before the change.
    pub(super) name: SmolStr,
    /// The user whom the change concerns, if it is about one.
    pub(super) user: Option<UserId>,
    record: Record,
}

enum Record {
    None,
    User(UserId),
    Devices(Vec<DeviceId>),
    Client(ClientId),
    Directory(DirectoryId),
    Provider(ProviderId),
    Dictionary(Arc<str>),
    Recording(Spoken),
    Settings(Vec<Arc<str>>),
    Node(NodeId),
    Token(TokenId),
    Role(Arc<str>),
    Access(AccessId),
    /// Something of which there is one: the feature level, the data key, the time.
    Cluster,
}

impl Command {
    /// The permissions that an administrator needs for it. `None`: only nodes propose it.
    pub(super) fn needs(&self, state: &State) -> Option<Vec<Need>> {
        use Permission::{
            EditAdministrators, EditClients, EditDirectories, EditNodes, EditProviders,
            EditSettings, EditUsers, HelpUsers, ReadKeys,
        };
        let owner = |device: &DeviceId| state.device(*device).and_then(|device| device.user);
        Some(match self {
            Self::AddUser(_) | Self::AddNamedUser { .. } => vec![(EditUsers, None)],
            // A role for some groups must not put users into other groups, or out of its own. Nor must it
            // give names: a bare name no longer counts for anybody once two people have it.
            Self::ChangeUser { user, change }
                if change.groups.is_some() || change.name.is_some() =>
            {
                vec![(EditUsers, Some(*user)), (EditUsers, None)]
            }
            Self::ChangeNames { user, add, .. } if !add.is_empty() => {
                vec![(EditUsers, Some(*user)), (EditUsers, None)]
            }
            Self::ChangeUser { user, .. }
            | Self::ChangeNames { user, .. }
            | Self::DeleteUser { user }
            | Self::ErasePerson { user } => vec![(EditUsers, Some(*user))],
            Self::BlockUser { user, .. }
            | Self::UnblockUser { user, .. }
            | Self::GrantBypass { user, .. }
            | Self::InviteInstead { user, .. }
            | Self::WithdrawInvitation { user }
            | Self::InviteApp { user, .. } => vec![(HelpUsers, Some(*user))],
            Self::AddDevice { user, .. } => vec![(EditUsers, *user)],
            Self::RenewSheet { user, .. } => vec![(EditUsers, Some(*user))],
            Self::AssignDevice { device, user } => {
                let users = [owner(device), *user].into_iter().flatten();
                users.map(|user| (HelpUsers, Some(user))).collect()
            }
            Self::RevokeDevice { device } | Self::LoseDevice { device } => match owner(device) {
                Some(user) => vec![(HelpUsers, Some(user))],
                None => vec![(EditUsers, None)],
            },
            Self::ResyncDevice { device, .. } => vec![(HelpUsers, owner(device))],
            Self::ExportDevices { devices, .. } => {
                devices.iter().map(|device| (ReadKeys, owner(device))).collect()
            }
            // Whoever says how administrators sign in could sign in as any of them.
            Self::AddClient(PutClient { id: CONSOLE, .. })
            | Self::EditClient(PutClient { id: CONSOLE, .. })
            | Self::RemoveClient { client: CONSOLE } => {
                vec![(EditClients, None), (EditAdministrators, None)]
            }
            // Whoever says how people sign in to the portal could sign in as any user.
            Self::AddClient(PutClient { id: PORTAL, .. })
            | Self::EditClient(PutClient { id: PORTAL, .. })
            | Self::RemoveClient { client: PORTAL } => {
                vec![(EditClients, None), (EditUsers, None)]
            }
            Self::AddClient(_)
            | Self::EditClient(_)
            | Self::RemoveClient { .. }
            | Self::PutDictionary(_)
            | Self::RemoveDictionary { .. } => vec![(EditClients, None)],
            Self::AddDirectory(_) | Self::EditDirectory(_) | Self::RemoveDirectory { .. } => {
                vec![(EditDirectories, None)]
            }
            Self::AddProvider(_)
            | Self::EditProvider(_)
            | Self::RemoveProvider { .. }
            | Self::PutRecording { .. }
            | Self::RemoveRecording { .. } => vec![(EditProviders, None)],
            Self::ChangeSettings { .. } => vec![(EditSettings, None)],
            // Somebody with a node of their own may do everything there.
            Self::CreateToken { .. } => vec![(EditNodes, None), (EditAdministrators, None)],
            Self::EnableFeature { .. }
            | Self::RevokeToken { .. }
            | Self::RemoveNode { .. }
            | Self::EditNode { .. }
            | Self::UseKey { .. }
            | Self::RetireKeys { .. }
            | Self::CorrectTime => vec![(EditNodes, None)],
            Self::PutRole { .. } | Self::RemoveRole { .. } => vec![(EditAdministrators, None)],
            Self::GrantRoles { user, .. } => vec![(EditAdministrators, Some(*user))],
            // Nobody can give away what they do not have.
            Self::AddKey(key) => {
                let given = key.permissions.iter().map(|permission| (*permission, None));
                [(EditClients, None)].into_iter().chain(given).collect()
            }
            Self::EndAccess { access } => {
                match state.accesses().get(*access).and_then(|access| access.person()) {
                    Some(user) => vec![(HelpUsers, Some(user))],
                    None => vec![(EditClients, None)],
                }
            }
            Self::EndSessions { user } => vec![(HelpUsers, Some(*user))],
            Self::IfUnchanged(guarded) => return guarded.command.needs(state),
            // Only people themselves do this.
            Self::BeginEnrolment(_) | Self::CancelEnrolment { .. } | Self::DisownLogin { .. } => {
                return None;
            }
            Self::OpenSession(_)
            | Self::NoteUse { .. }
            | Self::ShowAgain { .. }
            | Self::NoteTold { .. }
            | Self::NoteForwarded { .. }
            | Self::Object { .. } => return None,
            Self::LearnClient { .. }
            | Self::LearnServer { .. }
            | Self::LearnAddress { .. }
            | Self::Conclude(_)
            | Self::ConcludeAll(_)
            | Self::ConcludeLogin { .. }
            | Self::HoldReply(_)
            | Self::Found(_)
            | Self::AdmitNode(_)
            | Self::Recover { .. }
            | Self::Checkpoint
            | Self::SignHistory(_)
            | Self::Reseal { .. }
            | Self::ActivateApp(_)
            | Self::OpenChallenge(_)
            | Self::OpenExplained { .. }
            | Self::AnswerChallenge { .. }
            | Self::AnswerByText { .. }
            | Self::SubscribeApp { .. }
            | Self::UnsubscribeApp { .. }
            | Self::GiveAppKey { .. }
            | Self::RenewPin { .. }
            | Self::Change(_) => return None,
        })
    }

    /// What an administrator has given as the reason.
    pub(super) fn reason(&self) -> Option<&Arc<str>> {
        match self {
            Self::BlockUser { reason, .. }
            | Self::UnblockUser { reason, .. }
            | Self::DisownLogin { reason, .. }
            | Self::GrantBypass { reason, .. } => Some(reason).filter(|text| !text.is_empty()),
            Self::IfUnchanged(guarded) => guarded.command.reason(),
            _ => None,
        }
    }

    /// Whether it is a change that somebody asks for. The envelope [`Command::Change`] names who.
    pub fn is_change(&self) -> bool {
        !matches!(self, Self::AdmitNode(_) | Self::Change(_)) && !self.action().is_empty()
    }

    /// The word for it in the history. It never changes: old records have it, too.
    pub(super) fn action(&self) -> &'static str {
        match self {
            Self::AddUser(_) | Self::AddNamedUser { .. } => "user.add",
            Self::ChangeUser { change: UserChange { pin: Some(_), .. }, .. } => "user.pin",
            Self::ChangeUser { .. } => "user.edit",
            Self::ChangeNames { .. } => "user.alias",
            Self::DeleteUser { .. } => "user.delete",
            Self::ErasePerson { .. } => "user.erase",
            Self::BlockUser { .. } => "user.block",
            Self::UnblockUser { .. } => "user.unblock",
            Self::GrantBypass { for_ms: 0, .. } => "user.withdraw_bypass",
            Self::GrantBypass { .. } => "user.bypass",
            Self::InviteApp { .. } | Self::InviteInstead { .. } => "user.invite",
            Self::WithdrawInvitation { .. } => "user.withdraw_invitation",
            Self::AddDevice { .. } => "device.add",
            Self::AssignDevice { .. } => "device.assign",
            Self::RevokeDevice { .. } => "device.revoke",
            Self::DisownLogin { .. } => "user.report_fraud",
            Self::LoseDevice { .. } => "device.lose",
            Self::RenewSheet { .. } => "device.renew",
            Self::BeginEnrolment(_) => "device.try",
            Self::CancelEnrolment { .. } => "device.give_up",
            Self::ResyncDevice { .. } => "device.resync",
            Self::ExportDevices { .. } => "device.export",
            Self::AddClient(_) => "client.add",
            Self::EditClient(_) => "client.edit",
            Self::RemoveClient { .. } => "client.remove",
            Self::PutDictionary(_) => "dictionary.add",
            Self::RemoveDictionary { .. } => "dictionary.remove",
            Self::AddDirectory(_) => "directory.add",
            Self::EditDirectory(_) => "directory.edit",
            Self::RemoveDirectory { .. } => "directory.remove",
            Self::AddProvider(_) => "provider.add",
            Self::EditProvider(_) => "provider.edit",
            Self::RemoveProvider { .. } => "provider.remove",
            Self::PutRecording { .. } => "recording.add",
            Self::RemoveRecording { .. } => "recording.remove",
            Self::ChangeSettings { .. } => "settings.set",
            Self::EnableFeature { .. } => "upgrade.finish",
            Self::CreateToken { .. } => "token.create",
            Self::RevokeToken { .. } => "token.revoke",
            Self::AdmitNode(_) => "node.join",
            Self::RemoveNode { .. } => "node.remove",
            Self::EditNode { .. } => "node.edit",
            Self::UseKey { .. } => "rekey.begin",
            Self::RetireKeys { .. } => "rekey.finish",
            Self::CorrectTime => "clock.correct",
            Self::PutRole { .. } => "role.set",
            Self::RemoveRole { .. } => "role.remove",
            Self::GrantRoles { .. } => "admin.set",
            Self::AddKey(_) => "key.add",
            Self::EndAccess { .. } => "access.end",
            Self::EndSessions { .. } => "session.end",
            Self::IfUnchanged(guarded) => guarded.command.action(),
            Self::Change(change) => change.command.action(),
            Self::OpenSession(_)
            | Self::NoteUse { .. }
            | Self::ShowAgain { .. }
            | Self::NoteTold { .. }
            | Self::NoteForwarded { .. }
            | Self::Object { .. } => "",
            Self::LearnClient { .. }
            | Self::LearnServer { .. }
            | Self::LearnAddress { .. }
            | Self::Conclude(_)
            | Self::ConcludeAll(_)
            | Self::ConcludeLogin { .. }
            | Self::HoldReply(_)
            | Self::Found(_)
            | Self::Recover { .. }
            | Self::Checkpoint
            | Self::SignHistory(_)
            | Self::Reseal { .. }
            | Self::ActivateApp(_)
            | Self::OpenChallenge(_)
            | Self::OpenExplained { .. }
            | Self::AnswerChallenge { .. }
            | Self::AnswerByText { .. }
            | Self::SubscribeApp { .. }
            | Self::UnsubscribeApp { .. }
            | Self::GiveAppKey { .. }
            | Self::RenewPin { .. } => "",
        }
    }
}

/// What `command` is about, as `state` has it before the change.
pub(super) fn subject(state: &State, command: &Command) -> Subject {
    let of_user = |id: UserId| Subject::user(state, id);
    let new_user = |id: UserId, name: SmolStr| Subject { name, ..of_user(id) };
    let of_device = |id: DeviceId| {
        let device = state.device(id);
        let user = device.and_then(|device| device.user);
        let name = device.map(|device| (&*device.serial).into()).unwrap_or_default();
        match user {
            Some(user) => Subject::device_of(state, user, id),
            None => Subject { name, user, record: Record::Devices(vec![id]) },
        }
    };
    let other = |name: &str, record: Record| Subject { name: name.into(), user: None, record };
    match command {
        Command::AddUser(new) | Command::AddNamedUser { user: new, .. } => {
            new_user(new.id, new.name.text())
        }
        Command::ChangeUser { user, .. }
        | Command::ChangeNames { user, .. }
        | Command::DeleteUser { user }
        | Command::BlockUser { user, .. }
        | Command::UnblockUser { user, .. }
        | Command::GrantBypass { user, .. }
        | Command::InviteApp { user, .. }
        | Command::InviteInstead { user, .. }
        | Command::WithdrawInvitation { user }
        | Command::GrantRoles { user, .. } => of_user(*user),
        Command::AddDevice { user: Some(user), device } | Command::RenewSheet { user, device } => {
            Subject::device_of(state, *user, device.id)
        }
        Command::AddDevice { user: None, device } => {
            other(&device.serial, Record::Devices(vec![device.id]))
        }
        Command::AssignDevice { device, user: Some(user) } => {
            Subject::device_of(state, *user, *device)
        }
        Command::AssignDevice { device, user: None } => of_device(*device),
        Command::RevokeDevice { device }
        | Command::LoseDevice { device }
        | Command::ResyncDevice { device, .. } => of_device(*device),
        Command::DisownLogin { user, .. } => Subject { record: Record::None, ..of_user(*user) },
        Command::BeginEnrolment(new) => Subject { record: Record::None, ..of_user(new.user) },
        Command::CancelEnrolment { enrolment } => match state.enrolments().get(*enrolment) {
            Some(tried) => Subject { record: Record::None, ..of_user(tried.user) },
            None => other("", Record::None),
        },
        Command::ExportDevices { devices, .. } => match devices.as_slice() {
            [device] => of_device(*device),
            many => other(&format!("{} tokens", many.len()), Record::Devices(many.to_vec())),
        },
        Command::AddClient(put) | Command::EditClient(put) => {
            other(&put.name, Record::Client(put.id))
        }
        Command::RemoveClient { client } => {
            let name = state.client(*client).map(|client| &*client.name);
            other(name.unwrap_or_default(), Record::Client(*client))
        }
        Command::PutDictionary(put) => other(&put.name, Record::Dictionary(put.name.clone())),
        Command::RemoveDictionary { name, .. } => other(name, Record::Dictionary(name.clone())),
        Command::AddDirectory(put) | Command::EditDirectory(put) => {
            other(&put.name, Record::Directory(put.id))
        }
        Command::RemoveDirectory { directory } => {
            let name = state.directory(*directory).map(|directory| &*directory.name);
            other(name.unwrap_or_default(), Record::Directory(*directory))
        }
        Command::AddProvider(put) | Command::EditProvider(put) => {
            other(&put.fields.name, Record::Provider(put.id))
        }
        Command::RemoveProvider { provider } => {
            let name = state.provider(*provider).map(|provider| &*provider.fields.name);
            other(name.unwrap_or_default(), Record::Provider(*provider))
        }
        Command::PutRecording { spoken, .. } | Command::RemoveRecording { spoken } => {
            let name = format!("{} in {}", spoken.1.name(), spoken.0);
            other(&name, Record::Recording(*spoken))
        }
        Command::ChangeSettings { changes, .. } => {
            other("", Record::Settings(changes.iter().map(|(key, _)| key.clone()).collect()))
        }
        Command::CreateToken { token, .. } | Command::RevokeToken { token } => {
            other(&token.to_string(), Record::Token(*token))
        }
        Command::RemoveNode { node } | Command::EditNode { node, .. } => {
            other(&node.to_string(), Record::Node(*node))
        }
        Command::PutRole { name, .. } | Command::RemoveRole { name } => {
            other(name, Record::Role(name.clone()))
        }
        Command::AddKey(new) => {
            let client = state.client(new.client).map(|client| &*client.name);
            other(client.unwrap_or_default(), Record::Access(new.id))
        }
        Command::EndAccess { access } => match state.accesses().get(*access) {
            Some(ended) => match &ended.holder {
                Holder::Person { user, .. } => {
                    Subject { record: Record::Access(*access), ..of_user(*user) }
                }
                Holder::Application { client, .. } => {
                    let client = state.client(*client).map(|client| &*client.name);
                    other(client.unwrap_or_default(), Record::Access(*access))
                }
            },
            None => other("", Record::None),
        },
        // The record of it stays, so it must not name the person.
        Command::ErasePerson { user } => other(&user.to_string(), Record::None),
        Command::EndSessions { user } => Subject { record: Record::None, ..of_user(*user) },
        Command::EnableFeature { .. }
        | Command::UseKey { .. }
        | Command::RetireKeys { .. }
        | Command::CorrectTime => other("", Record::Cluster),
        Command::OpenSession(_)
        | Command::NoteUse { .. }
        | Command::ShowAgain { .. }
        | Command::NoteTold { .. }
        | Command::NoteForwarded { .. }
        | Command::Object { .. } => other("", Record::None),
        Command::IfUnchanged(guarded) => subject(state, &guarded.command),
        Command::Change(change) => subject(state, &change.command),
        Command::LearnClient { .. }
        | Command::LearnServer { .. }
        | Command::LearnAddress { .. }
        | Command::Conclude(_)
        | Command::ConcludeAll(_)
        | Command::ConcludeLogin { .. }
        | Command::HoldReply(_)
        | Command::Found(_)
        | Command::AdmitNode(_)
        | Command::Recover { .. }
        | Command::Checkpoint
        | Command::SignHistory(_)
        | Command::Reseal { .. }
        | Command::ActivateApp(_)
        | Command::OpenChallenge(_)
        | Command::OpenExplained { .. }
        | Command::AnswerChallenge { .. }
        | Command::AnswerByText { .. }
        | Command::SubscribeApp { .. }
        | Command::UnsubscribeApp { .. }
        | Command::GiveAppKey { .. }
        | Command::RenewPin { .. } => other("", Record::None),
    }
}

impl Subject {
    /// A user.
    pub(super) fn user(state: &State, id: UserId) -> Self {
        let name = state.user(id).map(|user| user.name.text()).unwrap_or_default();
        Self { name, user: Some(id), record: Record::User(id) }
    }

    /// A device that belongs to `user`.
    pub(super) fn device_of(state: &State, user: UserId, id: DeviceId) -> Self {
        Self { record: Record::Devices(vec![id]), ..Self::user(state, user) }
    }

    /// The fields of the record, as `state` has them.
    pub(super) fn fields(&self, state: &State) -> Fields {
        let mut fields = Fields::default();
        match &self.record {
            Record::None => {}
            Record::User(id) => {
                if let Some(user) = state.user(*id) {
                    fields.add("", user);
                    let names: Vec<_> = state.other_names(*id).map(ToString::to_string).collect();
                    fields.add("aliases", &names);
                    for grant in state.grants(*id) {
                        let covers = match grant.groups.as_ref() {
                            [] => "everybody".to_owned(),
                            groups => groups.join(", "),
                        };
                        fields.add(&format!("roles.{}", grant.role), &covers);
                    }
                }
            }
            Record::Devices(all) => match all.as_slice() {
                [id] => {
                    if let Some(device) = state.device(*id) {
                        fields.add("id", id);
                        fields.add("", device);
                    }
                }
                many => {
                    let serials = many.iter().filter_map(|id| state.device(*id));
                    let exported = serials.map(|device| (&device.serial, &device.exported));
                    exported.for_each(|(serial, exported)| fields.add(serial, exported));
                }
            },
            Record::Client(id) => state.client(*id).into_iter().for_each(|it| fields.add("", it)),
            Record::Directory(id) => {
                state.directory(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Record::Provider(id) => {
                state.provider(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Record::Dictionary(name) => {
                if let Some(dictionary) = state.dictionary(name) {
                    fields.add("octets", &dictionary.text.len());
                }
            }
            Record::Recording(spoken) => {
                state.recording(*spoken).into_iter().for_each(|it| fields.add("sound", it));
            }
            Record::Settings(keys) => {
                for key in keys {
                    let value = state.settings().explicit(key).map(Value::brief);
                    fields.add(key, &value);
                }
            }
            Record::Node(id) => {
                state.nodes().get(*id).into_iter().for_each(|it| fields.add("", it))
            }
            Record::Token(id) => {
                state.nodes().token(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Record::Role(name) => {
                let allowed: Vec<_> = state.role(name).into_iter().flatten().collect();
                let allowed: Vec<_> = allowed.iter().map(|one| one.name()).collect();
                fields.add("permissions", &allowed);
            }
            Record::Access(id) => {
                if let Some(access) = state.accesses().get(*id) {
                    fields.add("id", id);
                    fields.add("label", &access.label);
                    fields.add("until", &access.until);
                    fields.add("holder", &access.holder);
                }
            }
            Record::Cluster => {
                fields.add("feature_level", &state.feature_level());
                fields.add("data_key", &state.data_keys().current.map(|key| key.to_string()));
            }
        }
        fields
    }
}

impl State {
    /// The name of somebody who changes something.
    pub(super) fn actor_name(&self, actor: &Actor) -> SmolStr {
        let name = |id| self.user(id).map(|user| user.name.text()).unwrap_or_default();
        match actor {
            Actor::Node(_) => SmolStr::default(),
            Actor::Local { name, .. } => name.clone(),
            Actor::Administrator { user, .. } | Actor::User(user) | Actor::Session { user, .. } => {
                name(*user)
            }
            Actor::Application { client, .. } => {
                self.client(*client).map(|client| (&*client.name).into()).unwrap_or_default()
            }
        }
    }
}
