//! The services of a node. Each operation names the one that carries it out, so that the server
//! needs no list of operations. Nothing on the wire depends on them.

macro_rules! services {
    ($($name:ident),+ $(,)?) => {
        $(
            #[doc = concat!("The operations that `", stringify!($name), "` handles.")]
            pub enum $name {}
        )+
    };
}

services! {
    ApiKeys,
    Applications,
    Backups,
    Campaigns,
    Certificates,
    ClusterSettings,
    Directories,
    Emails,
    Gateways,
    Groups,
    Jobs,
    Logs,
    Nodes,
    Policies,
    Previews,
    Providers,
    Recovery,
    Reports,
    RequestLog,
    RestoreReviews,
    Roles,
    Scim,
    Search,
    SelfService,
    Sessions,
    SignIns,
    Sources,
    Users,
}

/// The operations that need several domains.
pub enum Overall {}

/// The first of some services.
macro_rules! first {
    ($first:ident $($other:ident)?) => {
        $crate::service::$first
    };
}
pub(crate) use first;
