//! The replicated state.
//!
//! A [`State`] is a value in persistent maps: a clone shares everything and costs a few pointers.
//! Readers and the snapshot hold the version that they took, without a lock, while `apply` goes on.
//! All maps are ordered, so equal logs give equal bytes.

use std::sync::Arc;

use crate::access::Accesses;
use crate::access::idempotency::Requests;
use crate::access::receipt::Receipts;
use crate::access::revocation::AccountEvent;
use crate::access::role::{Grant, Role};
use crate::alone::{Fork, Leases};
use crate::backup::Backups;
use crate::campaign::Campaigns;
use crate::client::capabilities::CapabilityTable;
use crate::client::dictionary::Dictionary;
use crate::client::former_name::FormerClientNames;
use crate::client::index::ClientIndex;
use crate::client::{
    CONSOLE, Client, ClientKey, ExemptionScope, PORTAL, SharedPolicy, UserExemption,
};
use crate::command::Transactions;
use crate::command::{Applied, Command, Entry, Moment, Refusal};
use crate::data_key::DataKeys;
use crate::directory::Directory;
use crate::fingerprint::{Fingerprints, SecretFingerprint};
use crate::format::Format;
use crate::gap::GapState;
use crate::gateway::Gateways;
use crate::group::Groups;
use crate::history::History;
use crate::history::event::Events;
use crate::history::notice::AuditNotice;
use crate::history::record::Record;
use crate::https::Https;
use crate::id::{
    ChallengeId, ClientId, DeviceId, DirectoryId, PolicyId, ProviderId, SigningKeyId, UserId,
};
use crate::incident::Incident;
use crate::limits::TEXTS_MAX;
use crate::login::access::old_server::FormerNames;
use crate::login::access::requirement::Requirement;
use crate::login::attempt::{Attempt, Attempts};
use crate::login::challenge::AnsweredChallenges;
use crate::login::challenge::burst::BurstAnswers;
use crate::login::challenge::held_reply::HeldReplies;
use crate::login::challenge::open_challenge::OpenChallenges;
use crate::login::challenge::sms_dedup::SmsDedup;
use crate::login::challenge::unfinished::{EarlierSms, LoginProgress, UnfinishedLogins, texts_of};
use crate::login::lockout::denied_input::DeniedInput;
use crate::login::lockout::guess_budget::Guesses;
use crate::login::lockout::stored_passcode::StoredPasscodeTable;
use crate::login::memory::habits::Habits;
use crate::login::memory::recent_accepts::AcceptedLogins;
use crate::login::memory::redemption::Redemptions;
use crate::login::memory::remembered::RecentLogins;
use crate::login::memory::remembered_browser::RememberedBrowsers;
use crate::node::Nodes;
use crate::outage::Outages;
use crate::outbox::Outbox;
use crate::persistent_map::OrdMap;
use crate::provider::Provider;
use crate::recording::{PromptKey, Recording};
use crate::report::privilege::Privileges;
use crate::report::totals::Totals;
use crate::rewind::WithheldList;
use crate::settings::Settings;
use crate::setup::Setup;
use crate::sync::Sources;
use crate::time::Timestamp;
use crate::user::activation::Activations;
use crate::user::annotation::Annotations;
use crate::user::deleted::DeletedUsers;
use crate::user::device::Device;
use crate::user::enrolment::Enrolments;
use crate::user::erasure::ErasureTables;
use crate::user::import::{Fingerprint, UsedUp};
use crate::user::name::{NameError, UserName};
use crate::user::name_index::{FullName, Names};
use crate::user::naming::application::ApplicationNames;
use crate::user::notice::Notices;
use crate::user::recovery::{AccessPass, HelpCall};
use crate::user::restriction::Restrictions;
use crate::user::unconfirmed::Unconfirmed;
use crate::user::{User, UserEntry};
use crate::web::{EntraLinks, SigningKey};

/// Everything that is replicated.
#[derive(Clone, Default)]
pub struct State {
    pub(crate) time: Timestamp,
    pub(crate) feature_level: FeatureLevel,
    pub(crate) users: OrdMap<UserId, Arc<User>>,
    pub(crate) user_names: OrdMap<UserName, UserId>,
    /// Who has each of the users' [`User::names`].
    pub(crate) names: Names,
    /// Names that the first release stored, as later releases fold them. Empty once users have
    /// full names.
    pub(crate) respelled: OrdMap<UserName, UserId>,
    pub(crate) devices: OrdMap<DeviceId, Arc<Device>>,
    /// The devices that have serial numbers.
    pub(crate) serials: OrdMap<Arc<str>, DeviceId>,
    /// What no import brings in unasked; see [`State::barred_import`].
    pub(crate) barred_imports: OrdMap<Fingerprint, UsedUp>,
    pub(crate) fingerprints: Fingerprints,
    /// See [`crate::exposure`].
    pub(crate) exposed: OrdMap<SecretFingerprint, ()>,
    pub(crate) withheld: WithheldList,
    pub(crate) restrictions: Restrictions,
    pub(crate) unconfirmed: OrdMap<UserId, Arc<[Unconfirmed]>>,
    pub(crate) clients: OrdMap<ClientId, Arc<Client>>,
    pub(crate) client_index: ClientIndex,
    /// Log index of the last change of any client. Readers update their tables of clients when it
    /// changes.
    pub(crate) clients_revision: u64,
    pub(crate) policies: OrdMap<PolicyId, Arc<SharedPolicy>>,
    /// No exemption of a policy expires before this time.
    pub(crate) next_expiry: Option<Timestamp>,
    pub(crate) user_exemptions: OrdMap<(UserId, ExemptionScope), Arc<UserExemption>>,
    pub(crate) groups: Groups,
    pub(crate) directories: OrdMap<DirectoryId, Arc<Directory>>,
    /// Log index of the last change of any directory.
    pub(crate) directories_revision: u64,
    pub(crate) dictionaries: OrdMap<Arc<str>, Arc<Dictionary>>,
    /// Log index of the last change of any dictionary.
    pub(crate) dictionaries_revision: u64,
    pub(crate) providers: OrdMap<ProviderId, Arc<Provider>>,
    pub(crate) recordings: OrdMap<PromptKey, Recording>,
    pub(crate) backups: Backups,
    pub(crate) settings: Settings,
    pub(crate) setup: Setup,
    pub(crate) answered_challenges: AnsweredChallenges,
    pub(crate) open_challenges: OpenChallenges,
    pub(crate) activations: Activations,
    pub(crate) held_replies: HeldReplies,
    pub(crate) recent_logins: RecentLogins,
    pub(crate) browsers: RememberedBrowsers,
    pub(crate) attempts: Attempts,
    pub(crate) events: Events,
    /// Digests of the alerts that a leader up to 1.0 has sent.
    pub(crate) sent_alerts: Arc<[u64]>,
    pub(crate) incidents: OrdMap<u64, Arc<Incident>>,
    pub(crate) transactions: Transactions,
    pub(crate) nodes: Nodes,
    pub(crate) data_keys: DataKeys,
    pub(crate) unfinished: UnfinishedLogins,
    pub(crate) sms_dedup: SmsDedup,
    /// For each TOTP token: the first and the last time step whose passcodes may have been accepted
    /// while the clock ran ahead.
    pub(crate) spent_steps: OrdMap<DeviceId, (u64, u64)>,
    pub(crate) accepted_logins: AcceptedLogins,
    pub(crate) burst_answers: BurstAnswers,
    pub(crate) redemptions: Redemptions,
    /// For each user whose accepted logins were revoked: the number of the next attempt at that time.
    pub(crate) revoked_before: OrdMap<UserId, u64>,
    /// For each user whose tickets were revoked: see [`Self::ticket_generation`].
    pub(crate) ticket_generations: OrdMap<UserId, u64>,
    pub(crate) last_ticket_generation: u64,
    pub(crate) capabilities: CapabilityTable,
    pub(crate) requests: Requests,
    pub(crate) receipts: Receipts,
    pub(crate) roles: OrdMap<Arc<str>, Arc<Role>>,
    pub(crate) administrators: OrdMap<UserId, Arc<[Grant]>>,
    pub(crate) history: History,
    pub(crate) audit_notices: OrdMap<u64, AuditNotice>,
    /// When the recent syncs and jobs that have turned MFA off were announced.
    pub(crate) announced_batches: OrdMap<[u8; 32], Timestamp>,
    pub(crate) deleted: DeletedUsers,
    pub(crate) erasure: ErasureTables,
    pub(crate) totals: Totals,
    pub(crate) privileges: Privileges,
    pub(crate) campaigns: Campaigns,
    pub(crate) outbox: Outbox,
    /// The users who were invited to choose a password. It outlasts the invitation, so that the next one
    /// allows the same.
    pub(crate) guests: OrdMap<UserId, ()>,
    pub(crate) former_client_names: FormerClientNames,
    pub(crate) annotations: OrdMap<UserId, Arc<Annotations>>,
    pub(crate) accesses: Accesses,
    pub(crate) enrolments: Enrolments,
    pub(crate) notices: Notices,
    pub(crate) sources: Sources,
    pub(crate) https: Arc<Https>,
    pub(crate) signing_keys: OrdMap<SigningKeyId, Arc<SigningKey>>,
    pub(crate) entra_links: EntraLinks,
    pub(crate) former_names: FormerNames,
    pub(crate) application_names: ApplicationNames,
    pub(crate) stored_passcodes: StoredPasscodeTable,
    pub(crate) guesses: OrdMap<UserId, Guesses>,
    pub(crate) denied_inputs: OrdMap<UserId, Arc<[DeniedInput]>>,
    /// By the number of the attempt.
    pub(crate) requirements: OrdMap<u64, Requirement>,
    pub(crate) habits: OrdMap<UserId, Habits>,
    /// Since when the state notes who signs in.
    pub(crate) habits_since: Timestamp,
    pub(crate) attestation_roots: Arc<[Arc<[u8]>]>,
    pub(crate) access_passes: OrdMap<UserId, Arc<AccessPass>>,
    pub(crate) help_calls: OrdMap<UserId, HelpCall>,
    pub(crate) gateways: Gateways,
    pub(crate) outages: Outages,
    pub(crate) leases: Leases,
    pub(crate) gap_state: GapState,
    /// There if this is the fork on which a deputy decides alone.
    pub(crate) fork: Option<Box<Fork>>,
    /// The first record of the history that the syslog server lacks.
    pub(crate) forwarded: Option<u64>,
}

/// The feature level that is enabled. An empty log has the oldest.
#[derive(Clone, Copy)]
pub(crate) struct FeatureLevel(pub(crate) u32);

impl Default for FeatureLevel {
    fn default() -> Self {
        Self(Format::OLDEST.level())
    }
}

impl State {
    /// Applies the committed entry at log index `index`.
    ///
    /// Total and deterministic: it never fails, blocks or panics, and a refused command changes
    /// nothing but the state's time, and what expires with it. The caller feeds every index once, in order.
    pub fn apply(&mut self, index: u64, entry: &Entry) -> Applied {
        if self.gap_state.unconfirmed > 0 {
            self.confirm_gaps(entry);
        }
        self.time = self.time.max(entry.time);
        self.leases.note_time(self.time);
        let at = Moment { index, now: self.time, stamped: entry.time, issuer: None };
        let privileged = self.privileged_tables();
        if self.has_expired_exemptions(at.now) {
            self.expire_exemptions(at);
        }
        self.transactions.staged.take_if(|staged| staged.until <= at.now);
        let applied = entry.command.apply_entry(self, at);
        self.follow_privileges(&privileged, &entry.command);
        applied
    }

    /// What `command` would make of this state at `time`.
    ///
    /// # Errors
    /// When [`State::apply`] would refuse it.
    pub fn foresee(&self, time: Timestamp, command: Command) -> Result<Self, Refusal> {
        let mut copy = self.clone();
        match copy.apply(u64::MAX, &Entry { time, command }) {
            Applied::Refused(refusal) => Err(refusal),
            _ => Ok(copy),
        }
    }

    /// Time of the latest entry. It never runs backwards.
    pub fn time(&self) -> Timestamp {
        self.time
    }

    /// The feature level that is enabled.
    pub fn feature_level(&self) -> u32 {
        self.feature_level.0
    }

    /// The user with this id.
    pub fn user(&self, id: UserId) -> Option<&Arc<User>> {
        self.users.get(&id)
    }

    /// The user with this canonical name.
    pub fn user_id(&self, name: &UserName) -> Option<UserId> {
        self.user_names.get(name).or_else(|| self.respelled.get(name)).copied()
    }

    /// Returns the user with the presented `name`, by the rules of the current feature level.
    pub(crate) fn presented(&self, name: &str) -> Result<Option<UserId>, NameError> {
        let rules = self.rules();
        if rules.matches_whole_mail {
            self.find_user(name)
        } else if rules.has_full_names {
            self.occupant(name)
        } else {
            UserName::first_canonical(name).map(|name| self.user_names.get(&name).copied())
        }
    }

    /// Records that the user `id`, who is in the state, has the name `name`.
    pub(crate) fn insert_name(&mut self, name: &UserName, id: UserId) {
        self.user_names.insert(name.clone(), id);
        self.insert_other_forms(name, id);
    }

    /// Records the further forms by which the name `name` of the user `id` is found.
    pub(crate) fn insert_other_forms(&mut self, name: &UserName, id: UserId) {
        if !self.rules().has_full_names {
            let folded = name.folded_anew();
            if folded != *name {
                self.respelled.insert(folded, id);
            }
        } else if let Some(whole) = with_domain(name) {
            self.give_full_name(id, whole);
        }
    }

    /// Removes `name`, which no user has any more.
    pub(crate) fn remove_name(&mut self, name: &UserName) {
        if let Some(id) = self.user_names.remove(name) {
            self.note_former_name(id, name);
        }
        if !self.rules().has_full_names {
            self.respelled.remove(&name.folded_anew());
        } else if let Some(whole) = with_domain(name) {
            self.drop_full_name(&whole);
        }
    }

    /// Draws the consequences of a new or edited record of a user. `earlier` is the one before.
    pub(crate) fn follow_edit(&mut self, id: UserId, earlier: Option<&User>) {
        if earlier.is_none() {
            // A repeated request can give a new user the id of a deleted one.
            self.purge_deleted_user(id);
        }
        if let Some(earlier) = earlier {
            self.remember_lost_names(id, earlier);
            self.follow_outage_names(id, earlier);
        }
        self.settle_application_name(id, earlier);
        self.follow_memberships(id, earlier);
        let was_mailed = earlier.filter(|earlier| !earlier.profile.mail.is_empty());
        let mailboxes = was_mailed.zip(self.user(id));
        if mailboxes
            .is_some_and(|(old, new)| !old.profile.mail.eq_ignore_ascii_case(&new.profile.mail))
        {
            self.revoke(id, AccountEvent::MailChanged);
            self.email_new_address(id);
        }
    }

    /// The user with this canonical name.
    pub fn user_by_name(&self, name: &UserName) -> Option<UserEntry<'_>> {
        let id = self.user_id(name)?;
        Some((id, self.user(id)?))
    }

    pub(crate) fn user_mut(&mut self, id: UserId) -> Option<&mut User> {
        self.users.get_mut(&id).map(Arc::make_mut)
    }

    /// All users by name, from the first name after `after` on.
    pub fn users_after(&self, after: Option<&UserName>) -> impl Iterator<Item = UserEntry<'_>> {
        use std::ops::Bound::{Excluded, Unbounded};
        self.user_names
            .range::<_, UserName>((after.map_or(Unbounded, Excluded), Unbounded))
            .filter_map(|(_, &id)| Some((id, self.user(id)?)))
    }

    /// The ids of all users, in order, from the first one after `after` on.
    pub fn user_ids_after(&self, after: Option<UserId>) -> impl Iterator<Item = UserId> {
        use std::ops::Bound::{Excluded, Unbounded};
        self.users.range((after.map_or(Unbounded, Excluded), Unbounded)).map(|(&id, _)| id)
    }

    /// Number of users.
    pub fn user_count(&self) -> usize {
        self.users.len()
    }

    /// The device with this id.
    pub fn device(&self, id: DeviceId) -> Option<&Arc<Device>> {
        self.devices.get(&id)
    }

    /// The user who has this device.
    pub(crate) fn owner_of(&self, id: DeviceId) -> Option<UserId> {
        self.device(id)?.user
    }

    pub(crate) fn device_mut(&mut self, id: DeviceId) -> Option<&mut Device> {
        self.devices.get_mut(&id).map(Arc::make_mut)
    }

    /// The devices that have serial numbers, in their order, from the first one after `after` on.
    pub fn numbered_after(
        &self,
        after: Option<&str>,
    ) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> + use<'_> {
        use std::ops::Bound::{Excluded, Unbounded};
        let after: Option<Arc<str>> = after.map(Into::into);
        self.serials
            .range((after.map_or(Unbounded, Excluded), Unbounded))
            .filter_map(|(_, &id)| Some((id, self.device(id)?)))
    }

    /// The device with this serial number; none has an empty one.
    pub fn device_by_serial(&self, serial: &str) -> Option<(DeviceId, &Arc<Device>)> {
        let id = *self.serials.get(serial)?;
        Some((id, self.device(id)?))
    }

    /// Tokens in stock, which belong to no user yet, by serial number.
    pub fn stock(&self) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> {
        let numbered = self.serials.iter().filter_map(|(_, &id)| Some((id, self.device(id)?)));
        numbered.filter(|(_, device)| device.user.is_none())
    }

    pub(crate) fn insert_device(&mut self, id: DeviceId, mut device: Arc<Device>) {
        self.admit_token_key(id, &mut device);
        if !device.serial.is_empty() {
            self.serials.insert(device.serial.clone(), id);
        }
        self.deleted.devices.remove(&id);
        self.devices.insert(id, device);
    }

    pub(crate) fn remove_device(&mut self, id: DeviceId) -> Option<Arc<Device>> {
        let device = self.devices.remove(&id)?;
        self.serials.remove(&device.serial);
        self.forget_use_of(id);
        self.bar_removed(&device);
        self.release_token_key(id, &device);
        Some(device)
    }

    /// Drops what other tables know of a device that is gone for good.
    pub(crate) fn forget_use_of(&mut self, id: DeviceId) {
        self.spent_steps.remove(&id);
        self.note_token_synced(id);
        self.leases.tokens.remove(&id);
        self.totals.last_uses.remove(&id);
    }

    /// The devices of `user`, in the order of their enrolment.
    pub fn devices_of<'a>(
        &'a self,
        user: &'a User,
    ) -> impl Iterator<Item = (DeviceId, &'a Arc<Device>)> {
        user.devices.iter().filter_map(|&id| Some((id, self.device(id)?)))
    }

    /// All devices, by id.
    pub fn devices(&self) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> {
        self.devices.iter().map(|(&id, device)| (id, device))
    }

    /// Number of devices.
    pub fn device_count(&self) -> usize {
        self.devices.len()
    }

    /// The client with this id.
    pub fn client(&self, id: ClientId) -> Option<&Client> {
        let own = || self.unedited_client(id).filter(|_| self.rules().has_sessions);
        self.clients.get(&id).or_else(own).map(Arc::as_ref)
    }

    /// The client, for a change that leaves its [`ClientKey`]s alone.
    pub(crate) fn client_mut(&mut self, id: ClientId) -> Option<&mut Client> {
        self.clients.get_mut(&id).map(Arc::make_mut)
    }

    /// Changes a client in the entry `index`, without ending its requests. Nodes then use its new record.
    pub(crate) fn revise_client(
        &mut self,
        index: u64,
        id: ClientId,
        change: impl FnOnce(&mut Client),
    ) {
        let Some(mut client) = self.clients.get(&id).map(|it| Client::clone(it)) else { return };
        change(&mut client);
        client.valid_since.get_or_insert(client.revision);
        client.revision = index;
        self.insert_client(id, client);
        self.clients_revision = index;
    }

    /// All clients, by id.
    pub fn clients(&self) -> impl Iterator<Item = (ClientId, &Client)> {
        self.clients.iter().map(|(&id, client)| (id, client.as_ref()))
    }

    /// The client with this name.
    pub fn client_by_name(&self, name: &str) -> Option<(ClientId, &Client)> {
        let own = || {
            let mut built_in = [CONSOLE, PORTAL].into_iter();
            built_in.find_map(|id| Some((id, self.client(id).filter(|own| *own.name == *name)?)))
        };
        self.clients_with(ClientKey::Name(name.into())).next().or_else(own)
    }

    /// Log index of the last change of any client.
    pub fn clients_revision(&self) -> u64 {
        self.clients_revision
    }

    /// The directory with this id.
    pub fn directory(&self, id: DirectoryId) -> Option<&Arc<Directory>> {
        self.directories.get(&id)
    }

    pub(crate) fn directory_mut(&mut self, id: DirectoryId) -> Option<&mut Directory> {
        self.directories.get_mut(&id).map(Arc::make_mut)
    }

    /// All directories, by id.
    pub fn directories(&self) -> impl Iterator<Item = (DirectoryId, &Arc<Directory>)> {
        self.directories.iter().map(|(&id, directory)| (id, directory))
    }

    /// The directory with this name.
    pub fn directory_by_name(&self, name: &str) -> Option<(DirectoryId, &Arc<Directory>)> {
        self.directories().find(|(_, directory)| *directory.name == *name)
    }

    /// Log index of the last change of any directory.
    pub fn directories_revision(&self) -> u64 {
        self.directories_revision
    }

    /// The dictionary with this name.
    pub fn dictionary(&self, name: &str) -> Option<&Arc<Dictionary>> {
        self.dictionaries.get(name)
    }

    /// All dictionaries, by name.
    pub fn dictionaries(&self) -> impl Iterator<Item = (&Arc<str>, &Arc<Dictionary>)> {
        self.dictionaries.iter()
    }

    /// Log index of the last change of any dictionary.
    pub fn dictionaries_revision(&self) -> u64 {
        self.dictionaries_revision
    }

    /// The recording for `spoken`, if an administrator has added one.
    pub fn recording(&self, spoken: PromptKey) -> Option<&Recording> {
        self.recordings.get(&spoken)
    }

    /// All recordings.
    pub fn recordings(&self) -> impl Iterator<Item = (PromptKey, &Recording)> {
        self.recordings.iter().map(|(spoken, sound)| (*spoken, sound))
    }

    /// The settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The logins that programs have redeemed lately.
    pub fn redemptions(&self) -> &Redemptions {
        &self.redemptions
    }

    /// The challenges that have been answered.
    pub fn answered_challenges(&self) -> &AnsweredChallenges {
        &self.answered_challenges
    }

    /// Logins that wait for their users.
    pub fn open_challenges(&self) -> &OpenChallenges {
        &self.open_challenges
    }

    /// Codes by which apps can be enrolled.
    pub fn activations(&self) -> &Activations {
        &self.activations
    }

    /// Replies of directories that are held for the client.
    pub fn held_replies(&self) -> &HeldReplies {
        &self.held_replies
    }

    /// Recent logins in which the user showed both factors.
    pub fn recent_logins(&self) -> &RecentLogins {
        &self.recent_logins
    }

    /// Logins that were accepted a moment ago.
    pub fn accepted_logins(&self) -> &AcceptedLogins {
        &self.accepted_logins
    }

    /// The texts that were sent before the one of the login `id`, and may arrive yet. The latest
    /// comes first.
    pub fn texts_before(
        &self,
        id: ChallengeId,
        now: Timestamp,
    ) -> impl Iterator<Item = EarlierSms> {
        let before = move |id| match self
            .unfinished
            .get(texts_of(id))
            .filter(|login| login.expires > now)?
            .progress
        {
            LoginProgress::Texted(text) => Some(text),
            _ => None,
        };
        std::iter::successors(before(id), move |text| before(text.challenge)).take(TEXTS_MAX)
    }

    /// The nodes of the cluster.
    pub fn nodes(&self) -> &Nodes {
        &self.nodes
    }

    /// The record of attempts.
    pub fn attempts(&self) -> &Attempts {
        &self.attempts
    }

    /// Whether the login of attempt `number` went on with another request. The attempt of that
    /// request says how it ended.
    pub fn went_on(&self, number: u64) -> bool {
        self.attempts.steps.contains_key(&number)
            || self.attempts.get(number).is_some_and(Attempt::is_superseded)
    }

    pub(crate) fn note_step(&mut self, number: u64) {
        // The history says so already.
        if self.attempts.awaited.remove(&number).is_some() {
            return;
        }
        self.attempts.note_step(number);
        let user = self.attempts.get(number).and_then(|attempt| attempt.user);
        self.add_record(Record::WentOn { attempt: number, user });
    }

    /// What a program has told the user of attempt `number`.
    pub fn explanation(&self, number: u64) -> Option<&Arc<str>> {
        self.attempts.explanations.get(&number)
    }

    pub(crate) fn note_explanation(&mut self, number: u64, text: Arc<str>) {
        let Some(attempt) = self.attempts.get(number) else { return };
        let (user, request) = (attempt.user, attempt.request);
        self.add_record(Record::Explained { attempt: number, user, request, text: text.clone() });
        self.attempts.explain(number, text);
    }
}

/// The name of a user who shares the bare name with somebody else.
fn with_domain(name: &UserName) -> Option<FullName> {
    FullName::canonical(name.as_str()).ok().filter(FullName::has_domain)
}
