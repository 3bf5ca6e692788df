//! The services of all domains, and which of them handles an operation.

use std::ops::Deref;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_admin_kit::caller::peer::StatusSource;
use watchword_admin_kit::{Caller, Handler, Replica};
use watchword_api::{Operation, StatusView, service};
use watchword_auth::Backends;
use watchword_domain_applications::{
    ApiKeys, Applications, Gateways, Policies, Previews, RequestLog,
};
use watchword_domain_logs::syslog::Syslog;
use watchword_domain_logs::syslog_accounting::AccountingSender;
use watchword_domain_logs::{Logs, Reports};
use watchword_domain_operations::RestoreReviews;
use watchword_domain_operations::cluster::declaration::DeclaredNode;
use watchword_domain_operations::{Backups, Certificates, ClusterSettings, Nodes, Providers};
use watchword_domain_provisioning::sync::Synchroniser;
use watchword_domain_provisioning::{Directories, Scim, Sources};
use watchword_domain_users::{
    Campaigns, Emails, Groups, Jobs, Recovery, Roles, Search, SelfService, Sessions, SignIns, Users,
};

use crate::alert::gauge::AlertGauges;
use crate::export::Readings;
use crate::outbox::Records;
use crate::setup::public_port::PublicPort;
use crate::{Admin, Hook, Host, NodeDeclaration, PeopleReader};

/// What a node's configuration file says about its administration.
#[derive(Default)]
pub struct NodeSetup {
    /// Its ports and its disk.
    pub host: Host,
    /// What its record in the cluster should be.
    pub declaration: NodeDeclaration,
    /// The program that publishes the records for ACME's DNS-01.
    pub dns_hook: Option<Hook>,
    /// Where sync sources read their users. `None`: from their directories.
    pub people_reader: Option<Arc<dyn PeopleReader>>,
}

/// Owns the services, and itself handles the operations that need several domains. Clones share
/// everything.
#[derive(Clone)]
pub struct Dispatcher(Arc<Services>);

/// The services and background work that have state.
pub struct Services {
    pub(crate) jobs: Jobs,
    pub(crate) previews: Previews,
    pub(crate) request_log: RequestLog,
    pub(crate) sources: Sources,
    pub(crate) scim: Scim,
    pub(crate) syslog: Syslog,
    pub(crate) accounting: AccountingSender,
    pub(crate) certificates: Certificates,
    pub(crate) backups: Backups,
    pub(crate) declaration: DeclaredNode,
    pub(crate) public_port: Arc<PublicPort>,
    pub(crate) alert_gauges: AlertGauges,
    pub(crate) outbox: Records,
    pub(crate) exports: Readings,
}

impl Dispatcher {
    pub(crate) fn new(
        replica: &Replica,
        backends: &Backends,
        setup: &NodeSetup,
        stop: &CancellationToken,
    ) -> Self {
        let deliveries = &backends.deliveries;
        let data_dir = setup.host.data_dir.as_deref();
        let reader = setup.people_reader.clone().unwrap_or_else(|| backends.directories.clone());
        let sync = Arc::new(Synchroniser::new(replica.clone(), reader));
        Self(Arc::new(Services {
            jobs: Jobs::new(replica.clone(), data_dir, stop.clone()),
            previews: Previews::default(),
            request_log: RequestLog::default(),
            sources: Sources { sync: sync.clone() },
            scim: Scim { sync },
            syslog: Syslog::new(replica.clone(), deliveries.clone()),
            accounting: AccountingSender::new(replica.clone(), deliveries.clone()),
            certificates: Certificates::new(
                replica.clone(),
                deliveries.clone(),
                setup.dns_hook.clone(),
            ),
            backups: Backups::default(),
            declaration: setup.declaration.clone().into(),
            public_port: Arc::default(),
            alert_gauges: AlertGauges::default(),
            outbox: Records::default(),
            exports: Readings::default(),
        }))
    }

    /// `caller` with all services.
    pub(crate) fn admin(&self, caller: &Caller) -> Admin {
        Admin { caller: caller.clone(), services: self.clone() }
    }
}

impl Deref for Dispatcher {
    type Target = Services;

    fn deref(&self) -> &Services {
        &self.0
    }
}

impl StatusSource for Dispatcher {
    fn status(&self, caller: &Caller) -> StatusView {
        self.admin(caller).status()
    }
}

/// [`Admin`] has this for each operation whose service has a [`Handler`] for it. The routes of the API
/// need it for all operations, so a missing handler is a compile error.
pub trait Dispatch<O: Operation> {
    /// The service that handles the operation.
    fn service(&self) -> &impl Handler<O>;
}

impl<O: Operation> Dispatch<O> for Admin
where
    Self: Provides<O::Service, Service: Handler<O>>,
{
    fn service(&self) -> &impl Handler<O> {
        self.provide()
    }
}

/// Finds the service that the API calls `Name`.
pub trait Provides<Name> {
    type Service;

    fn provide(&self) -> &Self::Service;
}

/// A service with state names its field. The others are unit structs.
macro_rules! provide {
    ($($name:ident $(in $field:ident)?),+ $(,)?) => {
        $(impl Provides<service::$name> for Admin {
            type Service = $name;

            fn provide(&self) -> &$name {
                provide!(@value self, $name $(, $field)?)
            }
        })+
    };
    (@value $admin:ident, $name:ident) => { &$name };
    (@value $admin:ident, $name:ident, $field:ident) => { &$admin.services.$field };
}

provide! {
    Users, Groups, Roles, Search, Campaigns, Emails, Recovery, SelfService, Sessions, SignIns, Jobs in jobs,
    Applications, Policies, ApiKeys, Gateways, Previews in previews, RequestLog in request_log,
    Directories, Sources in sources, Scim in scim,
    Logs, Reports,
    Nodes, Backups in backups, Providers, ClusterSettings, Certificates in certificates,
    RestoreReviews,
}

impl Provides<service::Overall> for Admin {
    type Service = Dispatcher;

    fn provide(&self) -> &Dispatcher {
        &self.services
    }
}
