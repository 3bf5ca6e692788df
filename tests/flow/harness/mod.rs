//! The parts of which the tests are made.

mod administration;
pub(crate) mod authenticator;
mod backup;
mod browser;
mod client;
mod counters;
mod distance;
mod drive;
mod link;
mod outcome;
mod routers;
mod scene;
mod scim_client;
pub(crate) mod seeds;
mod server;
mod session;
mod time_lapse;
mod user;

pub(crate) use administration::{text, texts};
pub(crate) use backup::GapLength;
pub(crate) use browser::form::{assert_says, press};
pub(crate) use browser::html::Html;
pub(crate) use browser::tab::{Tab, Visit};
pub(crate) use browser::web::{Departure, ORIGIN, WebTab};
pub(crate) use browser::{Browser, Loaded, Pages};
pub(crate) use client::app::{App, approval};
pub(crate) use client::ldap_application::{BindAnswer, LdapApplication};
pub(crate) use client::ldap_connection::LdapConnection;
pub(crate) use client::nas::Nas;
pub(crate) use client::plug_in::{PlugIn, PlugInReply};
pub(crate) use client::program::{Call, Reply};
pub(crate) use drive::{
    days, flow, flow_at_both_levels, flow_at_level, flow_of, flow_of_three, flow_of_three_at_level,
    minutes, relaxed_flow_of_three, try_flow,
};
pub(crate) use outcome::Outcome;
pub(crate) use routers::{Front, Routers};
pub(crate) use scene::Scene;
pub(crate) use server::company::ReadFault;
pub(crate) use server::disconnect::DisconnectReply;
pub(crate) use server::external_services::ProviderLog;
pub(crate) use server::ldap::{LdapDirectory, LdapMood, Staleness, password as ldap_password};
pub(crate) use server::logout::LogoutEndpoint;
pub(crate) use server::mail::{MailServer, Treatment};
pub(crate) use user::User;
pub(crate) use watchword_harness::{Answer, Question, SECRET, Sent, chap, ldap_message, passkey};
pub(crate) use watchword_radius::packet::Code::{
    AccessAccept as Accepted, AccessChallenge as Asked, AccessReject as Rejected,
};
pub(crate) use watchword_sim::cluster_setup::Placement;
