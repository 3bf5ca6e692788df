//! Who asks the nodes without a browser: gateways, applications, programs and apps.

pub(super) mod app;
pub(super) mod ldap_application;
pub(super) mod ldap_connection;
pub(super) mod nas;
pub(super) mod plug_in;
pub(super) mod program;
