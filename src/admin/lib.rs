//! Carries out the operations of [`watchword_api`]: [`Admin`] passes each to the service of its domain.
//!
//! The domains are the crates in `src/domain`, and none uses another. So what needs several of them is
//! here: configuration files, alerts, the status, the first steps and the security check.

mod alert;
mod background;
mod claims_preview;
mod configuration;
mod diagnosis;
mod directory_health;
mod dispatcher;
mod emergency;
mod export;
mod outbox;
mod peer;
mod personal_data;
mod review;
mod security;
mod setup;
mod status;

use std::ops::Deref;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_admin_kit::{Pending, Replica};
use watchword_api::{Declaration, Operation};
use watchword_auth::{Backends, Logins};
use watchword_cluster::Cluster;
use watchword_keys::Keyring;

pub use alert::gauge::AlertGauge;
pub use background::BackgroundTask;
pub use directory_health::DirectoryStatus;
use dispatcher::Dispatcher;
pub use dispatcher::{Dispatch, NodeSetup};
pub use export::{DataRead, ReadPurpose};
pub use watchword_admin_kit::address::host_and_port;
pub use watchword_admin_kit::caller::record_version::Precondition;

pub use watchword_admin_kit::freshness::Freshness;
pub use watchword_admin_kit::history::audit::linked_view as audit_view;
pub use watchword_admin_kit::history::refusal_advice::advice_at as refusal_advice;
pub use watchword_admin_kit::hook::Hook;
pub use watchword_admin_kit::host::Host;
pub use watchword_admin_kit::host::ldap_ports::LdapPorts;
pub use watchword_admin_kit::{ActorContext, AdminError, Caller};
pub use watchword_domain_applications::gateway::disconnect::describe_metrics as describe_disconnect_metrics;
pub use watchword_domain_applications::gateway::disconnect::exchange::{Exchange, Replies};
pub use watchword_domain_applications::logout::metrics::describe as describe_logout_metrics;
pub use watchword_domain_operations::cluster::declaration::NodeDeclaration;
pub use watchword_domain_operations::cluster::keyring::with_keyring;
pub use watchword_domain_operations::cluster::witness::WitnessAdmin;
pub use watchword_domain_operations::https::HttpsServed;
pub use watchword_domain_operations::setting::check_settings;
pub use watchword_domain_operations::{backup, cluster, saved_logs};
pub use watchword_domain_provisioning::sync::alert::restore_alerts;
pub use watchword_domain_provisioning::sync::metrics;
pub use watchword_domain_provisioning::sync::reader::{PeopleReader, PeopleStream};

/// A [`Caller`] with all services of this node.
#[derive(Clone)]
pub struct Admin {
    caller: Caller,
    services: Dispatcher,
}

impl Deref for Admin {
    type Target = Caller;

    fn deref(&self) -> &Caller {
        &self.caller
    }
}

impl Admin {
    /// Administration of the cluster that this replica belongs to, with the rights of this node.
    /// Background tasks, and requests that wait for something to happen, end when `stop` does.
    pub fn new(
        cluster: Cluster,
        keys: Arc<Keyring>,
        backends: Backends,
        logins: Logins,
        setup: NodeSetup,
        stop: CancellationToken,
    ) -> Self {
        let replica = Replica { cluster, keys, logins };
        let services = Dispatcher::new(&replica, &backends, &setup, &stop);
        let caller = Caller::new(replica, backends, setup.host, Arc::new(services.clone()), stop);
        Self { caller, services }
    }

    /// Carries out an operation for the caller.
    ///
    /// # Errors
    /// When the caller lacks its permission, or it is refused, or nothing can be decided.
    pub fn call<O: Operation>(&self, operation: O) -> Pending<'_, O::Answer>
    where
        Self: Dispatch<O>,
    {
        self.caller.call(self.service(), operation)
    }

    /// The same, acting for the sender of a request.
    #[must_use]
    pub fn with_context(&self, context: ActorContext) -> Self {
        self.with_caller(self.caller.with_context(context))
    }

    /// The same, for a request with this freshness.
    #[must_use]
    pub fn with_freshness(&self, freshness: Freshness) -> Self {
        self.with_caller(self.caller.with_freshness(freshness))
    }

    /// See [`Caller::for_operation`].
    #[must_use]
    pub fn for_operation(self, operation: &Declaration) -> Self {
        Self { caller: self.caller.for_operation(operation), ..self }
    }

    /// The same, for a caller who changes only a record that meets `precondition`.
    #[must_use]
    pub fn only_if(&self, precondition: Precondition) -> Self {
        self.with_caller(self.caller.only_if(precondition))
    }

    /// See [`Caller::as_node`].
    fn as_node(&self) -> Self {
        self.with_caller(self.caller.as_node())
    }

    fn with_caller(&self, caller: Caller) -> Self {
        Self { caller, services: self.services.clone() }
    }
}
