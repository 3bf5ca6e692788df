//! What a change says about itself: who may make it, and how the history records it.

use std::sync::Arc;

use smol_str::SmolStr;

use super::outage::record::{add_emergency, add_plan};
use super::{Moment, RecordDigest, RecordVersion, Refusal};
use crate::access::actor::Actor;
use crate::access::key_owner::KeyOwner;
use crate::access::revocation::AccountEvent;
use crate::access::role::Grant;
use crate::client::ExemptionScope;
use crate::format::Fields;
use crate::gateway::{Drill, DrillTotals};
use crate::history::record::{Event, FieldChange, Record};
use crate::https::AcmeKeyType;
use crate::id::{
    AccessId, BrowserId, CampaignId, ClientId, DeviceId, DirectoryId, GroupId, ObjectId, PolicyId,
    ProviderId, SigningKeyId, SourceId, TokenId, UserId,
};
use crate::node::NodeId;
use crate::recording::PromptKey;
use crate::revert::{RecordKey, Traced, Tracer};
use crate::settings::{Setting, Value};
use crate::sha256::sha256;
use crate::state::State;
use crate::sync::ScimGroup;
use crate::user::recovery::HelpCall;
use crate::user::self_service::SelfService;

/// A command that somebody asks for. It travels in a [`Change`](super::Change), which checks and
/// records it.
pub(super) trait Audited {
    /// Checks that a role or key of `actor` allows it.
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal>;

    /// Its name in the history. A released name never changes: old records have it, too.
    fn action(&self) -> &'static str;

    /// What it is about, as `state` has it before the change.
    fn subject(&self, state: &State) -> Subject;

    /// The reason that was given for it.
    fn reason(&self) -> Option<&Arc<str>> {
        None
    }

    /// What its audit record says beyond the fields that it has changed.
    fn details(&self) -> Vec<FieldChange> {
        Vec::new()
    }

    /// Its record with this version, if a caller may make it depend on that.
    fn expecting(&self, _version: RecordDigest) -> Option<RecordVersion> {
        None
    }

    /// The terms on which `user` may do it without a role, in this session. `None`: people cannot do
    /// this to their own accounts, or it is about somebody else.
    fn self_service(&self, _: &State, _user: UserId, _session: AccessId) -> Option<SelfService> {
        None
    }

    /// The password or device that it takes from a user.
    fn resets(&self, _: &State) -> Option<Reset> {
        None
    }
}

/// A user loses a password or a device. What it may have opened ends, except for the session that
/// has made the change.
pub(super) struct Reset {
    pub(super) user: UserId,
    pub(super) event: AccountEvent,
}

impl Reset {
    pub(super) fn password(user: UserId) -> Self {
        Self { user, event: AccountEvent::PasswordChanged }
    }

    pub(super) fn method(user: UserId) -> Self {
        Self { user, event: AccountEvent::MethodRemoved }
    }
}

/// The record that a command changes.
pub(super) struct Subject {
    /// Its name before the change.
    pub(super) name: SmolStr,
    /// The user whom the change concerns, if it is about one.
    pub(super) user: Option<UserId>,
    /// What the history compares before and after the change.
    pub(super) target: Target,
}

/// A record of the state.
pub(super) enum Target {
    None,
    User(UserId),
    Devices(Vec<DeviceId>),
    /// A device, and the PIN of its user.
    DeviceAndPin(DeviceId, UserId),
    Client(ClientId),
    Group(GroupId),
    Policy(PolicyId),
    Campaign(CampaignId),
    /// The notes and the hold of a user.
    Annotations(UserId),
    Exemption(UserId, ExemptionScope),
    AccessPass(UserId),
    HelpCall(UserId),
    AttestationRoots,
    Directory(DirectoryId),
    OutagePlan(DirectoryId),
    Emergency(DirectoryId),
    Provider(ProviderId),
    Dictionary(Arc<str>),
    Recording(PromptKey),
    SigningKey(SigningKeyId),
    Settings(Vec<Arc<str>>),
    Node(NodeId),
    /// The terms of a deputy.
    Lease(NodeId),
    Token(TokenId),
    Role(Arc<str>),
    BackupSchedule,
    Access(AccessId),
    /// One remembered browser of a user, or all.
    Browsers(UserId, Option<BrowserId>),
    EntraLinks(UserId),
    ApplicationName(UserId),
    Source(SourceId),
    WaitingLeavers(SourceId),
    ScimGroup(SourceId, ObjectId),
    Drill(u64),
    GatewaySessions(UserId),
    HeldSessions(ClientId),
    /// The applications whose legacy MFA servers are asked.
    LegacyServers,
    /// The cluster's certificate, and how it is renewed.
    Https,
    /// Data that was only read.
    Export,
    /// Something of which there is one: the feature level, the data key, the time.
    Cluster,
}

impl Subject {
    /// Something that belongs to no user.
    pub(super) fn new(name: &str, target: Target) -> Self {
        Self { name: name.into(), user: None, target }
    }

    /// A user.
    pub(super) fn user(state: &State, id: UserId) -> Self {
        let name = state.user(id).map(|user| user.name.text()).unwrap_or_default();
        Self { name, user: Some(id), target: Target::User(id) }
    }

    /// A user, for a change that is not in the user's record.
    pub(super) fn person(state: &State, id: UserId) -> Self {
        Self { target: Target::None, ..Self::user(state, id) }
    }

    /// The accounts that a user has in Entra.
    pub(super) fn entra_links(state: &State, id: UserId) -> Self {
        Self { target: Target::EntraLinks(id), ..Self::user(state, id) }
    }

    /// The notes and the hold of a user.
    pub(super) fn annotations(state: &State, id: UserId) -> Self {
        Self { target: Target::Annotations(id), ..Self::user(state, id) }
    }

    /// A campaign.
    pub(super) fn campaign(state: &State, id: CampaignId) -> Self {
        Self::new(state.campaign(id).map_or("", |campaign| &campaign.name), Target::Campaign(id))
    }

    /// A group.
    pub(super) fn group(state: &State, id: GroupId) -> Self {
        Self::new(state.group(id).map_or("", |group| &group.name), Target::Group(id))
    }

    /// A recording.
    pub(super) fn recording(spoken @ (language, prompt): PromptKey) -> Self {
        Self::new(&format!("{} in {language}", prompt.name()), Target::Recording(spoken))
    }

    /// A device of its present owner, or a token in stock.
    pub(super) fn device(state: &State, id: DeviceId) -> Self {
        let serial = state.device(id).map(|device| &*device.serial).unwrap_or_default();
        match state.owner_of(id) {
            Some(user) => Self::device_of(state, user, id),
            None => Self::new(serial, Target::Devices(vec![id])),
        }
    }

    /// A device that belongs to `user`.
    pub(super) fn device_of(state: &State, user: UserId, id: DeviceId) -> Self {
        Self { target: Target::Devices(vec![id]), ..Self::user(state, user) }
    }

    /// Whether a change of it may take a right away, or an administrator's way to sign in. Only
    /// users without a role, tokens in stock and SCIM groups cannot, and those come by the thousand.
    pub(super) fn may_concern_rights(&self, state: &State) -> bool {
        match self.user {
            _ if matches!(self.target, Target::Export) => false,
            Some(user) => !state.grants(user).is_empty(),
            None => !matches!(self.target, Target::Devices(_) | Target::ScimGroup(..)),
        }
    }

    /// The records whose forms show the change; see [`crate::revert`].
    pub(super) fn records(&self) -> Vec<RecordKey> {
        let mut records: Vec<_> = self.user.map(RecordKey::User).into_iter().collect();
        match self.target {
            Target::Devices(ref all) => {
                if let &[id] = all.as_slice() {
                    records.push(RecordKey::HardwareToken(id));
                }
            }
            Target::DeviceAndPin(id, _) => records.push(RecordKey::HardwareToken(id)),
            Target::Client(id) | Target::HeldSessions(id) => records.push(RecordKey::Client(id)),
            Target::Group(id) => records.push(RecordKey::Group(id)),
            Target::Policy(id) => records.push(RecordKey::Policy(id)),
            Target::Campaign(id) => records.push(RecordKey::Campaign(id)),
            Target::Directory(id) => records.push(RecordKey::Directory(id)),
            Target::OutagePlan(id) => records.push(RecordKey::OutagePlan(id)),
            Target::Provider(id) => records.push(RecordKey::Provider(id)),
            Target::Source(id) | Target::WaitingLeavers(id) => records.push(RecordKey::Source(id)),
            Target::Settings(ref keys) => {
                records.extend(keys.iter().cloned().map(RecordKey::Setting))
            }
            Target::Token(id) => records.push(RecordKey::JoinToken(id)),
            Target::Role(ref name) => records.push(RecordKey::Role(name.clone())),
            Target::Access(id) => records.push(RecordKey::Key(id)),
            // The user's form has these.
            Target::User(_)
            | Target::Annotations(_)
            | Target::Exemption(..)
            | Target::AccessPass(_)
            | Target::Browsers(..)
            | Target::EntraLinks(_)
            | Target::ApplicationName(_) => {}
            // Their commands cannot be reverted, or need not be.
            Target::None
            | Target::HelpCall(_)
            | Target::AttestationRoots
            | Target::Dictionary(_)
            | Target::Recording(_)
            | Target::SigningKey(_)
            | Target::Node(_)
            | Target::Lease(_)
            | Target::BackupSchedule
            | Target::ScimGroup(..)
            | Target::Drill(_)
            | Target::Emergency(_)
            | Target::GatewaySessions(_)
            | Target::Export
            | Target::LegacyServers
            | Target::Https
            | Target::Cluster => {}
        }
        records
    }

    /// The fields of the record, as `state` has them.
    pub(super) fn fields(&self, state: &State) -> Fields {
        let mut fields = Fields::new(state.format());
        match &self.target {
            Target::None | Target::Export => {}
            Target::User(id) => {
                if let Some(user) = state.user(*id) {
                    fields.add("", user);
                    fields.add_texts("aliases", user.aliases());
                    add_roles(&mut fields, state.grants(*id));
                }
            }
            Target::Devices(all) => match all.as_slice() {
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
            Target::DeviceAndPin(id, user) => {
                fields = Self::device_of(state, *user, *id).fields(state);
                let pin = state.user(*user).and_then(|user| user.pin.as_ref());
                pin.into_iter().for_each(|pin| fields.add("pin.hash", &pin.hash));
            }
            Target::Client(id) => state.client(*id).into_iter().for_each(|it| fields.add("", it)),
            Target::Group(id) => {
                if let Some(group) = state.group(*id) {
                    fields.add("name", &group.name);
                    fields.add_texts("source", group.source().map(|id| state.source_name(id)));
                    fields.add("origin.name", &group.origin.as_ref().map(|it| it.name.clone()));
                    fields.add("entry", &group.origin.as_ref().map(|it| it.dn.clone()));
                    fields.add("members", &group.members);
                    add_roles(&mut fields, &group.grants);
                }
            }
            Target::Policy(id) => {
                if let Some(policy) = state.policy(*id) {
                    fields.add("name", &policy.name);
                    fields.add("policy", &policy.rules);
                }
            }
            Target::Campaign(id) => {
                if let Some(campaign) = state.campaign(*id) {
                    let clients = campaign.grace_clients.iter();
                    fields.add("name", &campaign.name);
                    fields.add("groups", &campaign.groups);
                    fields.add("goal", &campaign.goal);
                    fields.add("since", &campaign.starts);
                    fields.add("until", &campaign.deadline);
                    fields.add("message", &campaign.text);
                    fields.add("reminder_days", &campaign.reminder_days);
                    fields.add_texts("grace_period", clients.map(|it| client_name(state, *it)));
                }
            }
            Target::Annotations(user) => {
                fields.add_texts("hold", state.deletion_hold(*user).map(|hold| &hold.text));
                for note in state.notes(*user) {
                    fields.add(&format!("notes.{}", note.number), &note.text);
                }
            }
            Target::Exemption(user, scope) => {
                let mut all = state.exemptions_of(*user);
                if let Some((_, exemption)) = all.find(|(other, _)| other == scope) {
                    let (kind, name) = match *scope {
                        ExemptionScope::Client(id) => ("client", client_name(state, id)),
                        ExemptionScope::Policy(id) => {
                            ("policy", state.policy(id).map_or("", |policy| &policy.name))
                        }
                    };
                    fields.add_texts(kind, [name]);
                    fields.add("until", &exemption.until);
                    fields.add("reason", &exemption.reason);
                }
            }
            Target::AccessPass(user) => {
                if let Some(pass) = state.unexpired_pass(*user, state.time) {
                    fields.add("until", &pass.until);
                    fields.add("uses", &pass.uses_left);
                }
            }
            Target::HelpCall(user) => {
                let call = state.help_call(*user, state.time);
                let words = |call: &HelpCall| {
                    if call.cleared.is_some() { "verified" } else { "unverified" }
                };
                fields.add_texts("caller", call.map(words));
            }
            Target::AttestationRoots => {
                let hex = |root| sha256(root).map(|byte| format!("{byte:02x}")).concat();
                fields.add_texts("roots", state.attestation_roots().iter().map(hex));
            }
            Target::Directory(id) => {
                state.directory(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Target::OutagePlan(id) => add_plan(&mut fields, state, *id),
            Target::Emergency(id) => {
                state.emergency(*id).into_iter().for_each(|it| add_emergency(&mut fields, it));
            }
            Target::Provider(id) => {
                state.provider(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Target::Dictionary(name) => {
                if let Some(dictionary) = state.dictionary(name) {
                    fields.add_texts("octets", [dictionary.text.len()]);
                }
            }
            Target::Recording(spoken) => {
                state.recording(*spoken).into_iter().for_each(|it| fields.add("sound", it));
            }
            Target::Settings(keys) => {
                for key in keys {
                    // A secret URL stays whole here, so that `Fields` can find its server.
                    let is_url = Setting::is_secret_url(key);
                    let text = if is_url { Value::to_string } else { Value::brief };
                    let value = state.settings().explicit(key).map(text);
                    fields.add_texts(key, value);
                }
            }
            Target::Node(id) => {
                state.nodes().get(*id).into_iter().for_each(|it| fields.add("", it))
            }
            Target::Lease(id) => {
                if let Some(terms) = state.leases.of(*id).and_then(|lease| lease.terms.as_ref()) {
                    fields.add("deputy", id);
                    fields.add("hours", &terms.hours);
                    fields.add_texts(
                        "clients",
                        terms.clients.iter().map(|it| client_name(state, *it)),
                    );
                    fields.add("groups", &terms.groups);
                }
            }
            Target::Token(id) => {
                state.nodes().token(*id).into_iter().for_each(|it| fields.add("", it));
            }
            Target::BackupSchedule => {
                state.backup_schedule().into_iter().for_each(|it| fields.add("", it));
            }
            Target::Role(name) => {
                fields.add_texts("permissions", state.role(name).into_iter().flatten());
            }
            Target::Access(id) => {
                if let Some(access) = state.accesses().get(*id) {
                    fields.add("id", id);
                    fields.add("label", &access.label);
                    fields.add("until", &access.until);
                    fields.add("holder", &access.holder);
                    if let Some(owner) = state.key_owner(*id).and_then(KeyOwner::user) {
                        fields.add_texts("owner", [state.own_name(owner)]);
                    }
                }
            }
            Target::Browsers(user, None) => {
                fields.add_texts("browsers", [state.browsers.of(*user).count()]);
            }
            Target::Browsers(user, Some(id)) => {
                if let Some(one) = state.browsers.of(*user).find(|one| one.id == *id) {
                    fields.add("id", id);
                    fields.add_texts("client", [client_name(state, one.client)]);
                    fields.add_texts("browser", one.browser.joined_by("on"));
                    fields.add("until", &one.until);
                }
            }
            Target::EntraLinks(user) => {
                let accounts = state.entra_links.of(*user).map(|link| &link.account);
                let accounts = accounts.map(|it| format!("{} in {}", it.object, it.tenant));
                fields.add_texts("entra_accounts", accounts);
            }
            Target::ApplicationName(user) => {
                fields.add_texts("application_name", [state.application_name(*user)]);
            }
            Target::Source(id) => state.source(*id).into_iter().for_each(|it| fields.add("", it)),
            Target::WaitingLeavers(id) => {
                fields.add_texts("waiting", [state.waiting_count(*id)]);
                let departures = Some(state.waiting_departures(*id).count());
                fields.add_texts("waiting_memberships", departures.filter(|count| *count > 0));
            }
            Target::ScimGroup(source, id) => {
                if let Some(group) = state.scim_group(*source, *id) {
                    fields.add("", &ScimGroup { feeds: None, ..ScimGroup::clone(group) });
                    let fed = group.feeds.and_then(|id| state.group(id));
                    fields.add_texts("group", fed.map(|group| &group.name));
                }
            }
            Target::Drill(number) => {
                state
                    .gateways
                    .drills
                    .get(*number)
                    .into_iter()
                    .for_each(|it| add_drill(&mut fields, it));
            }
            Target::GatewaySessions(user) => {
                fields.add_texts("connections", [state.open_gateway_sessions(*user).count()]);
            }
            Target::HeldSessions(client) => {
                fields.add_texts("waiting", [state.held_sessions(*client).count()]);
            }
            Target::LegacyServers => {
                let asked = state.old_servers().filter(|(_, old)| old.is_asked(state.time));
                fields.add_texts("legacy_servers", asked.map(|(client, _)| &client.name));
            }
            Target::Https => {
                let https = state.https();
                let own = https.certificate.as_ref().and_then(|it| it.chain.first());
                let hex =
                    |digest: &[u8]| digest.iter().map(|it| format!("{it:02x}")).collect::<String>();
                fields.add_texts("fingerprint", own.map(|der| hex(&sha256(der))));
                if let Some(der) = https.eap_certificate.as_ref().and_then(|it| it.chain.first()) {
                    fields.add_texts("eap_fingerprint", [hex(&sha256(der))]);
                }
                if let Some(acme) = &https.acme {
                    fields.add("authority", &acme.directory);
                    fields.add("trust", &acme.trust);
                    fields.add("names", &acme.names);
                    fields.add("contact", &acme.contact);
                    fields.add("challenge", &acme.challenge);
                    // Earlier releases know only the default, and must write the same record.
                    if acme.key_type != AcmeKeyType::default() {
                        fields.add("key_type", &acme.key_type);
                    }
                }
            }
            Target::SigningKey(id) => {
                if let Some(key) = state.signing_keys.get(id) {
                    fields.add("purpose", &key.purpose);
                    fields.add("signs_since", &key.signs_from);
                }
            }
            Target::Cluster => {
                fields.add("feature_level", &state.feature_level());
                fields.add_texts("data_key", state.data_keys().current);
            }
        }
        fields
    }
}

fn add_drill(fields: &mut Fields, drill: &Drill) {
    let Some(end) = &drill.end else {
        fields.add("number", &drill.number);
        fields.add_texts("nodes", drill.silenced.iter());
        fields.add("until", &drill.until);
        return;
    };
    let totals = DrillTotals::of(&end.results);
    fields.add("ending", &end.ending);
    fields.add("gateways_passed", &totals.passed);
    fields.add("gateways_failed", &totals.failed);
    fields.add("gateways_not_tested", &totals.not_tested);
    fields.add("delayed_sign_ins", &totals.delayed_sign_ins);
    fields.add("failed_sign_ins", &totals.failed_sign_ins);
}

fn add_roles(fields: &mut Fields, grants: &[Grant]) {
    for grant in grants {
        let covers = match grant.groups.as_ref() {
            [] => "everybody".to_owned(),
            groups => groups.join(", "),
        };
        fields.add_texts(&format!("roles.{}", grant.role), [covers]);
    }
}

impl State {
    /// The name of somebody who changes something.
    pub(crate) fn actor_name(&self, actor: &Actor) -> SmolStr {
        let name = |id| self.user(id).map(|user| user.name.text()).unwrap_or_default();
        match actor {
            Actor::Node(_) => SmolStr::default(),
            Actor::Local { name, .. } => name.clone(),
            Actor::Administrator { user, .. } | Actor::User(user) | Actor::Session { user, .. } => {
                name(*user)
            }
            Actor::Application { client, .. } => client_name(self, *client).into(),
        }
    }
}

/// The name of a client. Empty if there is none.
pub(super) fn client_name(state: &State, id: ClientId) -> &str {
    state.client(id).map(|client| &*client.name).unwrap_or_default()
}

/// Records what a user has done about the own account. `before` are the fields of the `subject`
/// before that.
pub(super) fn record_own_change(
    state: &mut State,
    at: Moment,
    user: UserId,
    action: &str,
    subject: Subject,
    before: &Fields,
) {
    record_traced_own_change(state, at, user, action, subject, before, None);
}

/// Begins the trace of what `user` does about the own account, perhaps in a `session`. A review must know of
/// each factor that users get, because an intruder may have been in their place.
pub(super) fn own_tracer(state: &State, user: UserId, session: Option<AccessId>) -> Option<Tracer> {
    Tracer::begin(state, vec![RecordKey::User(user)], session)
}

/// [`record_own_change`] with the trace of an [`own_tracer`].
pub(super) fn record_traced_own_change(
    state: &mut State,
    at: Moment,
    user: UserId,
    action: &str,
    subject: Subject,
    before: &Fields,
    tracer: Option<Tracer>,
) {
    let changes = before.changes(&subject.fields(state));
    let trace = tracer.map(|tracer| tracer.finish(state, Traced::SELF_SERVICE));
    let actor = Actor::User(user);
    state.add_record(Record::Event(Box::new(Event {
        time: at.now,
        by: state.actor_name(&actor),
        actor,
        from: SmolStr::default(),
        request: None,
        action: action.into(),
        about: subject.name,
        user: subject.user,
        changes,
        trace,
    })));
}
