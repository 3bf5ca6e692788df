//! What the tests share: real nodes, the programs around them, and clients that build their own
//! packets.
//!
//! `tests/process` and `tests/it` start their nodes with it. `tests/flow` and the LDAP front use
//! only the parts without sockets. The scripts that play other servers are in `tests/it/harness`.

#![expect(missing_docs, reason = "only tests use this crate")]

mod alice;
mod browser;
mod certificates;
mod command;
mod directory;
mod domain;
pub mod help;
mod hotp_key;
mod http;
pub mod ldap_message;
mod namespace;
mod node;
mod peer;
mod port;
mod process;
mod provider;
mod radius;
mod tcp_relay;
mod witness;

pub use alice::{KEY, PASSWORD, node_for_passcodes, with_alice};
pub use browser::{Browser, PushService, curl, passkey};
pub use certificates::Certificates;
pub use command::{Outcome, program, release, run, watchword};
pub use directory::freeradius::FreeRadius;
pub use directory::ldap_tools::LdapTools;
pub use directory::ntlm_auth::NtlmAuth;
pub use directory::samba::{Member, Samba};
pub use directory::slapd::{GROUPS, PEOPLE, READER, SYNCREPL, Slapd};
pub use domain::Domain;
pub use help::{Help, every_command};
pub use hotp_key::HotpKey;
pub use http::{Fetched, fetch, get};
pub use namespace::{can_tunnel, in_namespaces, sh, test_name};
pub use node::{Directory, Node, write_secret};
pub use peer::{eapol_test, go_through, oathtool, pamtester, radclient, script};
pub use port::free_port;
pub use process::{DEADLINE, Process, may_look_again};
pub use provider::callee::{Baresip, CalleeBehaviour, Sipp, hum, silence};
pub use provider::mailbox::Mailbox;
pub use provider::push_clouds::PushClouds;
pub use provider::smsc::{Kannel, Smsc};
pub use provider::voice_service::VoiceService;
pub use radius::packet::{Answer, Question, SECRET, Sent};
pub use radius::{Nas, chap, code_of};
pub use tcp_relay::{RelayFault, TcpRelay};
pub use witness::Witness;

/// The library that gives a program another clock.
pub const FAKETIME: &str = "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1";

/// The root of the repository.
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
