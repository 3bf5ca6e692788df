//! Carries out the operations of [`watchword_api`]: [`Admin`] has a [`Handler`] for each.
//!
//! Only this crate and [`watchword_auth`] propose. A handler looks names up in a fresh state, makes what
//! a command must carry (ids, sealed secrets, hashes), proposes the command and reports what `apply`
//! answered.
//!
//! Sync, jobs, the cluster's certificate and the history are components. Each owns its state and its
//! background work, and holds no [`Admin`]. A handler checks the caller, and then calls the component.

mod access;
mod alert;
mod backup;
pub mod backup_file;
mod call;
mod campaign;
mod certificate;
mod client;
mod cluster;
mod component;
mod configuration;
mod directory;
mod draft;
mod entry_size;
mod error;
mod fingerprint;
mod freshness;
mod gateway;
mod group;
mod history;
mod hook;
mod https;
mod job;
mod login;
mod logout;
mod mail;
mod passkey_root;
mod policy;
mod provider;
mod public_url;
mod read_modify_write;
mod record_version;
mod recording;
mod recovery;
mod repetition;
mod replica;
mod report;
pub mod saved_logs;
mod scim;
mod search;
mod self_service;
mod setting;
mod setup;
mod sync;
mod test_record;
mod user;
mod validation_hint;

use std::collections::HashSet;
use std::net::SocketAddr;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

pub use access::actor_context::ActorContext;
pub use access::key_owner::KeyOwnerLookup;
pub use alert::gauge::AlertGauge;
pub use call::Handler;
pub use campaign::Campaigner;
pub use certificate::{changed_trust, parse_authorities};
pub use cluster::declaration::NodeDeclaration;
pub use cluster::keyring::with_keyring;
pub use cluster::ldap_ports::LdapPorts;
pub use cluster::member::{JoinSpec, NodeAdmission};
pub use cluster::upgrade_schedule::UpgradeFinisher;
pub use cluster::witness::WitnessAdmin;
pub use directory::host_and_port;
pub use error::AdminError;
pub use fingerprint::Fingerprinter;
pub use freshness::Freshness;
pub use gateway::{
    Disconnector, Exchange, Replies, describe_metrics as describe_disconnect_metrics,
};
use group::name_check::check_group_names;
pub use hook::Hook;
pub use https::HttpsServed;
pub use login::refusal_advice::advice_at as refusal_advice;
pub use logout::metrics::describe as describe_logout_metrics;
pub use record_version::Precondition;
pub use repetition::Repetition;
use replica::Replica;
pub use report::Reporter;
use search::SearchIndex;
pub use setting::check_settings;
pub use sync::{PeopleReader, PeopleStream, metrics, restore_alerts};
pub use watchword_cluster::Caller;

use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use watchword_api::Declaration;
use watchword_cluster::{Cluster, ProposeError};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope as Covered;
use watchword_core::id::{AccessId, UserId};
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::UserEntry;
use watchword_core::user::name::NameError;
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, Command, Refusal};

use watchword_auth::{Backends, Logins};
use watchword_base::random;
use watchword_keys::Keyring;
use watchword_keys::certificate::ServerCertificate;

/// Everything that somebody may do, on this node's replica.
#[derive(Clone)]
pub struct Admin {
    parts: Arc<AdminParts>,
    context: ActorContext,
    freshness: Freshness,
    /// Present if a deputy's fork decides this request.
    fork: Option<Logins>,
    /// Present if this request only tries its changes.
    draft: Option<Arc<draft::Draft>>,
    /// Whether this request plans or applies a configuration file.
    is_applying_file: bool,
}

impl Deref for Admin {
    type Target = AdminParts;

    fn deref(&self) -> &AdminParts {
        &self.parts
    }
}

/// What [`Admin`] is for everybody.
#[derive(Clone)]
pub struct AdminParts {
    cluster: Cluster,
    keys: Arc<Keyring>,
    reach: Backends,
    logins: Logins,
    stop: CancellationToken,
    /// For what this node reads and proposes in its own name.
    replica: Replica,
    sync: Arc<sync::Synchroniser>,
    jobs: job::Jobs,
    fingerprinter: Fingerprinter,
    certificates: https::Certificates,
    history: history::NodeHistory,
    /// How applications have responded to back-channel logouts.
    logouts: Arc<logout::DeliveryLog>,
    /// The certificates that the node shows, by the sections of its file that name them.
    shown: Arc<[(&'static str, Arc<ServerCertificate>)]>,
    /// Where the node answers RADIUS logins.
    radius_addresses: Vec<SocketAddr>,
    /// Where the node answers LDAP.
    ldap_ports: watch::Receiver<LdapPorts>,
    public_port: Arc<setup::PublicPort>,
    alert_gauges: Arc<alert::gauge::AlertGauges>,
    declaration: Arc<cluster::declaration::DeclaredNode>,
    /// The name of its host with the domain, if its record has only the short one.
    full_host_name: Option<Arc<str>>,
    /// Where the node serves the API.
    api_address: Option<SocketAddr>,
    /// Whether the console has an address of its own, at which there is no portal.
    is_console_apart: bool,
    /// Keys and sessions whose use is being recorded.
    uses: Arc<PendingKeyUses>,
    session_uses: Arc<access::idle_timeout::SessionUses>,
    account_rate: Arc<repetition::AccountRate>,
    pages: Arc<freshness::RecentPages>,
    console_codes: Arc<freshness::ConsoleCodes>,
    /// By what users are found.
    index: SearchIndex,
    /// Where the node keeps its data, if it has a disk.
    data_dir: Option<PathBuf>,
}

impl Admin {
    /// Administration of the cluster that this replica belongs to. Requests that wait for something
    /// to happen end when `stop` does.
    pub fn new(
        cluster: Cluster,
        keys: Arc<Keyring>,
        reach: Backends,
        logins: Logins,
        stop: CancellationToken,
    ) -> Self {
        let context = ActorContext::node(cluster.node_id());
        let (shown, uses, index, data_dir) = Default::default();
        let replica =
            Replica { cluster: cluster.clone(), keys: keys.clone(), logins: logins.clone() };
        let Backends { directories, deliveries } = reach.clone();
        let sync = sync::Synchroniser::new(replica.clone(), directories, deliveries.clone());
        let parts = AdminParts {
            sync: Arc::new(sync),
            jobs: job::Jobs::new(replica.clone(), deliveries.clone(), stop.clone()),
            fingerprinter: Fingerprinter::new(replica.clone()),
            certificates: https::Certificates::new(replica.clone(), deliveries.clone()),
            history: history::NodeHistory::new(replica.clone(), deliveries, stop.clone()),
            logouts: Arc::default(),
            replica,
            cluster,
            keys,
            reach,
            logins,
            stop,
            shown,
            radius_addresses: Vec::new(),
            ldap_ports: watch::channel(LdapPorts::default()).1,
            public_port: Arc::default(),
            alert_gauges: Arc::default(),
            declaration: Arc::default(),
            full_host_name: None,
            api_address: None,
            is_console_apart: false,
            uses,
            session_uses: Arc::default(),
            account_rate: Arc::default(),
            pages: Arc::default(),
            console_codes: Arc::default(),
            index,
            data_dir,
        };
        let (parts, freshness) = (Arc::new(parts), Freshness::default());
        Self { parts, context, freshness, fork: None, draft: None, is_applying_file: false }
    }

    /// The same, acting for the sender of a request.
    #[must_use]
    pub fn with_context(&self, context: ActorContext) -> Self {
        let (parts, freshness) = (self.parts.clone(), self.freshness.clone());
        Self {
            context,
            parts,
            freshness,
            fork: self.fork.clone(),
            draft: self.draft.clone(),
            is_applying_file: self.is_applying_file,
        }
    }

    /// Adds the certificates that the node shows. Each has the name of the section in the node's
    /// file.
    #[must_use]
    pub fn with_certificates(
        mut self,
        shown: impl IntoIterator<Item = (&'static str, Arc<ServerCertificate>)>,
    ) -> Self {
        Arc::make_mut(&mut self.parts).shown = shown.into_iter().collect();
        self
    }

    /// Adds the addresses at which the node answers RADIUS logins.
    #[must_use]
    pub fn with_radius_addresses(mut self, addresses: Vec<SocketAddr>) -> Self {
        Arc::make_mut(&mut self.parts).radius_addresses = addresses;
        self
    }

    /// Adds the ports at which the node answers LDAP.
    #[must_use]
    pub fn with_ldap_ports(mut self, ports: watch::Receiver<LdapPorts>) -> Self {
        Arc::make_mut(&mut self.parts).ldap_ports = ports;
        self
    }

    /// Adds the name by which gateways find a node that its peers know by a short name.
    #[must_use]
    pub fn with_full_host_name(mut self, name: Option<String>) -> Self {
        Arc::make_mut(&mut self.parts).full_host_name = name.map(Arc::from);
        self
    }

    /// Adds the address at which the node serves the API, if it does.
    #[must_use]
    pub fn with_api_address(mut self, address: Option<SocketAddr>) -> Self {
        Arc::make_mut(&mut self.parts).api_address = address;
        self
    }

    /// Says whether the node serves the console at another address than the portal.
    #[must_use]
    pub fn with_console_apart(mut self, is_apart: bool) -> Self {
        Arc::make_mut(&mut self.parts).is_console_apart = is_apart;
        self
    }

    /// Adds what the configuration file says about it.
    #[must_use]
    pub fn with_declaration(mut self, declaration: NodeDeclaration) -> Self {
        Arc::make_mut(&mut self.parts).declaration = Arc::new(declaration.into());
        self
    }

    /// Adds the directory in which the node keeps its data.
    #[must_use]
    pub fn with_data_dir(mut self, data_dir: PathBuf) -> Self {
        let parts = Arc::make_mut(&mut self.parts);
        parts.jobs.keep_in(&data_dir);
        parts.data_dir = Some(data_dir);
        self
    }

    /// Adds the program that publishes the records for ACME's DNS-01.
    #[must_use]
    pub fn with_dns_hook(mut self, hook: Option<Hook>) -> Self {
        Arc::make_mut(&mut self.parts).certificates.dns_hook = hook;
        self
    }

    /// Has sources read their people from `reader`, in place of their directories.
    #[must_use]
    pub fn with_people_reader(mut self, reader: Arc<dyn PeopleReader>) -> Self {
        let parts = Arc::make_mut(&mut self.parts);
        Arc::make_mut(&mut parts.sync).people_reader = reader;
        self
    }

    /// Refuses a caller who has the permission of an operation for nobody, as far as this node knows.
    /// `apply` checks each change again.
    ///
    /// # Errors
    /// Names the permission.
    pub fn authorize(&self, operation: &Declaration) -> Result<(), AdminError> {
        operation.permissions().try_for_each(|permission| self.allow(permission))
    }

    /// The same with the rights of this node. For a handler that has checked its own permission, and
    /// puts its answer together from operations that need others.
    fn as_node(&self) -> Self {
        self.with_context(ActorContext::node(self.node()))
    }

    /// Makes a change. If nobody knows whether it was made, it is proposed again under the same
    /// request, and happens once.
    async fn propose(&self, command: Command) -> Result<(), AdminError> {
        if let Some(draft) = &self.draft {
            // A file is checked as a whole, because it may list a group after its first use.
            if !self.is_applying_file {
                check_group_names(&draft.state(), &command)?;
            }
            return self.propose_to_draft(draft, command).await;
        }
        if command.is_change() && self.is_repeated() && !Mutant::ChangeAgain.is_active() {
            self.context.count();
            return Ok(());
        }
        if command.is_change() {
            // A secret that is removed without its fingerprint could come back.
            self.fingerprinter.catch_up().await?;
        }
        let command = self.cluster.look(|state| entry_size::fitting(state, command))?;
        let command = self.cluster.look(|state| self.context.precondition.guard(state, command))?;
        let command = self.context.sign(&self.cluster, command)?;
        // Only after the permission: the error names a group.
        if !self.is_applying_file {
            self.cluster.look(|state| check_group_names(state, &command))?;
        }
        if let Some(change) = self.preview(&command) {
            self.check_owner_remains(&command, &change).await?;
        }
        let is_signed = matches!(command, Command::Change(_));
        done(self.until_known(is_signed, || self.cluster.propose(command.clone())).await?)?;
        self.context.count();
        Ok(())
    }

    /// See [`Replica::until_known`].
    async fn until_known<T, F: Future<Output = Result<T, ProposeError>>>(
        &self,
        is_signed: bool,
        propose: impl Fn() -> F,
    ) -> Result<T, AdminError> {
        self.replica.until_known(is_signed, propose).await
    }

    /// Draws an id or a secret. A request that is sent again under its key gets the same, at any
    /// node, and so the same answer.
    fn draw<const N: usize>(&self) -> Result<[u8; N], AdminError> {
        let Some(seed) = self.context.next_seed() else { return Ok(random::bytes()?) };
        let mut bytes = [0; N];
        for (number, part) in bytes.chunks_mut(16).enumerate() {
            let drawn = match self.context.request_key() {
                Some(key) => key.draw(&seed, number as u64)?,
                None => self.keys.short_digest("draw", &[&seed, &number.to_be_bytes()])?,
            };
            part.iter_mut().zip(drawn).for_each(|(byte, drawn)| *byte = drawn);
        }
        Ok(bytes)
    }

    /// A fresh state, for somebody who may see what needs `permission`.
    async fn state_for(&self, permission: Permission) -> Result<State, AdminError> {
        let state = self.state().await?;
        state.check_some(&self.context.actor, permission)?;
        Ok(state)
    }

    /// Refuses a caller who may do what needs `permission` to nobody, as far as this node knows.
    fn allow(&self, permission: Permission) -> Result<(), AdminError> {
        Ok(self.cluster.look(|state| state.check_some(&self.context.actor, permission))?)
    }

    /// Refuses somebody who may not make a change, even if there is nothing left to change.
    fn check(&self, state: &State, command: &Command) -> Result<(), AdminError> {
        Ok(state.check_change(&self.context.actor, command)?)
    }

    /// Whether the caller may see what needs `permission` of this user.
    fn is_permitted(&self, state: &State, permission: Permission, user: Option<UserId>) -> bool {
        state.check_permission(&self.context.actor, permission, user).is_ok()
    }

    /// The user called `name`, if the caller may do to this user what needs `permission`.
    fn find_visible<'a>(
        &self,
        state: &'a State,
        permission: Permission,
        name: &str,
    ) -> Result<UserEntry<'a>, AdminError> {
        // Somebody who may do it to nobody must not learn who exists.
        let reach = state.reach(&self.context.actor, permission)?;
        let found = find_user(state, name);
        // Nor must a role for some groups learn who else has this name.
        if let (Covered::Groups(_), Err(AdminError::NotFound { .. } | AdminError::Invalid(_))) =
            (&reach, &found)
        {
            return Err(Refusal::NotPermitted(permission).into());
        }
        let (id, user) = found?;
        state.check_permission(&self.context.actor, permission, Some(id))?;
        self.context.note_subject(id);
        Ok((id, user))
    }

    /// Makes sure that this node seals with the current key. For functions that need no state.
    async fn follow_data_key(&self) -> Result<(), AdminError> {
        self.state().await.map(drop)
    }

    async fn state(&self) -> Result<State, AdminError> {
        if let Some(draft) = &self.draft {
            return Ok(draft.state());
        }
        let state = match self.reads_last_state() {
            true => self.cluster.last_state().await?,
            false => self.read().await.map_err(|error| self.replica.unless_removed(error))?,
        };
        self.replica.with_data_key(state)
    }
}

/// Keys whose use is being recorded. Otherwise each of a thousand requests at once would do so.
#[derive(Default)]
struct PendingKeyUses(Mutex<HashSet<AccessId>>);

impl PendingKeyUses {
    /// Returns whether nobody records it already.
    fn begin(&self, id: AccessId) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(id)
    }

    fn end(&self, id: AccessId) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&id);
    }
}

fn done(applied: Applied) -> Result<(), AdminError> {
    match applied {
        Applied::Done => Ok(()),
        Applied::Refused(refusal) => Err(refusal.into()),
        Applied::Nothing
        | Applied::Concluded(_)
        | Applied::Stale
        | Applied::Admitted(_)
        | Applied::Opened(_)
        | Applied::Synchronised(_)
        | Applied::ConcludedAll(_) => Err(AdminError::UnexpectedResult),
    }
}

/// The user called `name`, in any spelling. A sign-in may find a user under a domain that is not known
/// to be theirs. An administrator must not change somebody else by it.
fn find_user<'a>(state: &'a State, name: &str) -> Result<UserEntry<'a>, AdminError> {
    let unknown = || AdminError::NotFound { what: "user", name: name.to_owned() };
    let whole = FullName::canonical(name)?;
    let found = match state.find_user(name) {
        Err(NameError::OtherDomain) => None,
        Err(NameError::Shared) if whole.has_domain() => None,
        Err(NameError::Shared) => {
            let all = state.called_alike(&whole).join(" and ");
            return Err(AdminError::invalid(format!("multiple users match {name}: {all}")));
        }
        found => found?,
    };
    let id = found.filter(|id| !state.is_from_elsewhere(*id, &whole)).ok_or_else(unknown)?;
    if !state.has_domain_of(id, name) {
        return Err(unknown());
    }
    Ok((id, state.user(id).ok_or_else(unknown)?))
}
