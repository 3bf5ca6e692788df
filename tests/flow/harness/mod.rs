//! The parts of which the tests are made.

mod administration;
mod app;
mod browser;
#[path = "../../it/harness/radius/chap.rs"]
pub(crate) mod chap;
mod company;
mod counters;
mod distance;
mod drive;
mod external_services;
mod form;
mod html;
mod ldap_application;
mod ldap_connection;
#[path = "../../../src/front/ldap/message/testing.rs"]
pub(crate) mod ldap_message;
mod link;
mod mail_server;
mod nas;
mod outcome;
#[path = "../../it/harness/browser/passkey.rs"]
pub(crate) mod passkey;
mod plug_in;
mod program;
#[path = "../../it/harness/radius/packet.rs"]
mod question;
mod scene;
mod session;
mod syslog_server;
mod tab;
mod user;
mod web;
mod web_server;

pub(crate) use administration::{text, texts};
pub(crate) use app::approval;
pub(crate) use browser::{Browser, Loaded, Pages};
pub(crate) use company::ReadFault;
pub(crate) use drive::{days, flow, flow_at_both_levels, flow_of, flow_of_three, minutes};
pub(crate) use external_services::ProviderLog;
pub(crate) use form::{assert_says, press};
pub(crate) use html::Html;
pub(crate) use ldap_application::{BindAnswer, LdapApplication};
pub(crate) use ldap_connection::LdapConnection;
pub(crate) use nas::Nas;
pub(crate) use outcome::Outcome;
pub(crate) use plug_in::{PlugIn, PlugInReply};
pub(crate) use program::{Call, Reply};
pub(crate) use question::{Answer, Question, SECRET, Sent};
pub(crate) use scene::Scene;
pub(crate) use tab::{Tab, Visit};
pub(crate) use user::User;
pub(crate) use watchword_radius::packet::Code::{
    AccessAccept as Accepted, AccessChallenge as Asked, AccessReject as Rejected,
};
pub(crate) use watchword_sim::cluster_setup::Placement;
pub(crate) use web::{Departure, ORIGIN, WebTab};
