//! Puts the components of [`Logins`] together, and chooses the side that decides a request.
//!
//! A node has one `Logins` that decides with the cluster. While it is alone, it has a second one that
//! decides on the fork. The two share only [`NodeParts`].

use std::ops::Deref;
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

use watchword_cluster::Cluster;
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_keys::Keyring;

use crate::alone::fork::Fork;
use crate::bind::BindMemory;
use crate::factor::password_keeper::PasswordKeeper;
use crate::limit::failed_names::FailedNames;
use crate::limit::write_rate::WriteLimits;
use crate::out_of_band::call::Calls;
use crate::retry::Retries;
use crate::web::WebTokens;
use crate::{
    Backends, Decider, Deputy, DirectoryAccess, Factors, GatewayMonitor, Limits, Observations,
    PagePorts, PasswordVerifierPool, Prompts, RadiusClients, RecentErrors, Replies, Tickets,
    Verifier,
};

/// Decides logins: see [`Logins::authenticate`]. Clones share everything.
#[derive(Clone)]
pub struct Logins(Arc<LoginParts>);

impl Deref for Logins {
    type Target = LoginParts;

    fn deref(&self) -> &LoginParts {
        &self.0
    }
}

/// The components of one side. Each may use only those before it, and none holds a [`Logins`].
pub struct LoginParts {
    pub(crate) node: NodeParts,
    /// Reads the state and proposes.
    pub decider: Decider,
    /// Asks directories, from this node or through another.
    pub directories: Arc<DirectoryAccess>,
    /// Counts and logs.
    pub observations: Arc<Observations>,
    /// Verifies and hashes passwords, PINs and passkeys.
    pub factors: Arc<Factors>,
    /// Makes challenges and outcomes.
    pub replies: Arc<Replies>,
    /// Lets a browser continue after its first factor.
    pub tickets: Arc<Tickets>,
    pub(crate) retries: Arc<Retries>,
    /// Limits guesses and floods.
    pub limits: Arc<Limits>,
    /// Examines requests.
    pub verifier: Arc<Verifier>,
    /// Asks users by push notification, SMS and call.
    pub prompts: Arc<Prompts>,
    /// Keeps the rules of offline mode.
    pub deputy: Deputy,
    /// Serves single sign-on.
    pub web: Arc<WebTokens>,
    /// Takes accounting, and learns what RADIUS clients can do.
    pub radius_clients: RadiusClients,
    /// The logins on the fork, while there is one.
    fork: RwLock<Option<Logins>>,
}

/// What belongs to the node and depends on no state, so that both sides share it.
#[derive(Clone)]
pub(crate) struct NodeParts {
    pub(crate) keys: Arc<Keyring>,
    pub(crate) backends: Backends,
    pub(crate) directories: Arc<DirectoryAccess>,
    pub(crate) passwords: PasswordVerifierPool,
    pub(crate) keeper: Arc<PasswordKeeper>,
    pub(crate) page_ports: Arc<OnceLock<PagePorts>>,
    pub(crate) write_limits: Arc<WriteLimits>,
    pub(crate) failed_names: Arc<FailedNames>,
    pub(crate) calls: Arc<Calls>,
    pub(crate) bind_memory: Arc<BindMemory>,
    pub(crate) recent_errors: Arc<RecentErrors>,
    pub(crate) gateways: Arc<GatewayMonitor>,
}

impl Logins {
    /// Decides logins on this node's replica.
    pub fn new(cluster: Cluster, keys: Arc<Keyring>, backends: Backends) -> Self {
        Self::with_password_pool(cluster, keys, backends, PasswordVerifierPool::default())
    }

    /// The same, but compares passwords in the pool `passwords`.
    pub fn with_password_pool(
        cluster: Cluster,
        keys: Arc<Keyring>,
        backends: Backends,
        passwords: PasswordVerifierPool,
    ) -> Self {
        let decider = Decider::new(cluster.clone(), None);
        let node = NodeParts {
            keeper: Arc::new(PasswordKeeper::new(&decider, &keys)),
            keys,
            directories: Arc::new(DirectoryAccess::new(&decider, &backends.directories)),
            backends,
            passwords,
            page_ports: Arc::default(),
            write_limits: Arc::default(),
            failed_names: Arc::default(),
            calls: Arc::default(),
            bind_memory: Arc::default(),
            recent_errors: Arc::default(),
            gateways: Arc::new(GatewayMonitor::new(&cluster)),
        };
        Self::assemble(node, decider)
    }

    /// Logins that `fork` decides.
    pub(crate) fn on_fork(&self, fork: Arc<Fork>) -> Self {
        Self::assemble(self.node.clone(), Decider::new(self.decider.replica().clone(), Some(fork)))
    }

    fn assemble(node: NodeParts, decider: Decider) -> Self {
        let observations = Arc::new(Observations::new(&node, &decider));
        let factors = Arc::new(Factors::new(&node, &decider));
        let replies = Arc::new(Replies::new(&node, &decider));
        let tickets = Arc::new(Tickets::new(&node, &decider));
        let retries = Arc::new(Retries::new(&node, &decider, &replies));
        let limits = Arc::new(Limits::new(&node, &decider, &factors));
        let verifier =
            Verifier::new(&node, &decider, &factors, &replies, &retries, &limits, &observations);
        let prompts = Prompts::new(&node, &decider, &factors, &replies, &retries, &observations);
        Self(Arc::new(LoginParts {
            verifier: Arc::new(verifier),
            prompts: Arc::new(prompts),
            deputy: Deputy::new(&decider),
            web: Arc::new(WebTokens::new(&node, &decider, &observations, &tickets)),
            radius_clients: RadiusClients::new(&node, &decider),
            directories: node.directories.clone(),
            fork: RwLock::default(),
            node,
            decider,
            observations,
            factors,
            replies,
            tickets,
            retries,
            limits,
        }))
    }

    /// Looks at this side's state; see [`Cluster::look`].
    pub fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        self.decider.look(look)
    }

    /// The side that decides a request of `client` now: the fork, if this node is alone and may serve
    /// that client, or else the cluster. Do everything for one request on the same side: the numbers
    /// of attempts differ.
    pub fn for_client(&self, client: ClientId) -> Logins {
        self.fork_for(client).unwrap_or_else(|| self.clone())
    }

    /// The logins on the fork, if they decide the requests of `client` now.
    pub(crate) fn fork_for(&self, client: ClientId) -> Option<Logins> {
        let fork = self.alone()?;
        if self.deputy.covers(client) { Some(fork) } else { None }
    }

    /// The logins on the fork, while this node decides alone.
    pub fn alone(&self) -> Option<Logins> {
        self.fork.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Lets requests and answers reach `fork`, or no longer.
    pub(crate) fn show_fork(&self, fork: Option<Logins>) {
        // Held meanwhile, so that no request gets the fork before its answer can.
        let mut shown = self.fork.write().unwrap_or_else(PoisonError::into_inner);
        self.decider.show_fork(fork.as_ref().map(|fork| fork.decider.clone()));
        self.prompts.show_fork(fork.as_ref().map(|fork| fork.prompts.clone()));
        *shown = fork;
    }
}
