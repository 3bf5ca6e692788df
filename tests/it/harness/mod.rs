//! The parts of which the tests are made.

mod alice;
mod browser;
mod certificates;
mod command;
mod directory;
mod domain;
pub(crate) mod help;
mod hotp_key;
mod http;
mod namespace;
mod node;
mod peer;
mod port;
mod process;
mod provider;
mod radius;
mod tcp_relay;
mod witness;

pub(crate) use alice::{KEY, PASSWORD, node_for_passcodes, with_alice};
pub(crate) use browser::{Browser, PushService, curl, passkey};
pub(crate) use certificates::Certificates;
pub(crate) use command::{Outcome, WATCHWORD, release, run, watchword};
pub(crate) use directory::freeradius::FreeRadius;
pub(crate) use directory::ldap_tools::LdapTools;
pub(crate) use directory::ntlm_auth::NtlmAuth;
pub(crate) use directory::samba::{Member, Samba};
pub(crate) use directory::slapd::{GROUPS, PEOPLE, READER, SYNCREPL, Slapd};
pub(crate) use domain::Domain;
pub(crate) use help::{Help, every_command};
pub(crate) use hotp_key::HotpKey;
pub(crate) use http::{Fetched, fetch, get};
pub(crate) use namespace::{can_tunnel, in_namespaces, sh, test_name};
pub(crate) use node::{Directory, Node, write_secret};
pub(crate) use peer::{eapol_test, go_through, oathtool, pamtester, radclient, script};
pub(crate) use port::free_port;
pub(crate) use process::{DEADLINE, Process, may_look_again};
pub(crate) use provider::callee::{Baresip, CalleeBehaviour, Sipp, hum, silence};
pub(crate) use provider::mailbox::Mailbox;
pub(crate) use provider::push_clouds::PushClouds;
pub(crate) use provider::smsc::{Kannel, Smsc};
pub(crate) use provider::voice_service::VoiceService;
pub(crate) use radius::packet::{Answer, Question, SECRET, Sent};
pub(crate) use radius::{Nas, chap, code_of};
pub(crate) use tcp_relay::{RelayFault, TcpRelay};
pub(crate) use witness::Witness;

/// The library that gives a program another clock.
pub(crate) const FAKETIME: &str = "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1";
