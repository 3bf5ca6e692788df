//! Format 1: directories and providers.

use std::sync::Arc;

use crate::client::Requirement;
use crate::command::{PutDirectory, PutProvider};
use crate::directory::{
    Bind, Directory, DirectoryKind, Ldap, LdapServer, Probe, RadiusServer, RadiusTarget,
    RadiusTransport, Search, Security, Trust, Winbind,
};
use crate::format::layout::layouts;
use crate::id::{DirectoryId, ProviderId};
use crate::provider::{Body, Gateway, Provider, ProviderFields};
use crate::recording::Prompt;
use crate::sealed::Sealed;

layouts! { V1:
    struct Directory {
        name: Arc<str>,
        revision: u64,
        kind: DirectoryKind,
    }
    enum DirectoryKind {
        0 => Ldap(Ldap),
        1 => Radius(RadiusTarget),
        2 => Winbind(Winbind),
    }
    struct Ldap {
        servers: Arc<[LdapServer]>,
        trust: Trust,
        bind: Bind,
        timeout_ms: u64,
    }
    struct LdapServer {
        host: Arc<str>,
        port: u16,
        security: Security,
    }
    enum Security {
        0 => Tls as tls,
        1 => StartTls as starttls,
        2 => None as none,
    }
    enum Trust {
        0 => System,
        1 => Authorities(Arc<[Arc<[u8]>]>),
        2 => Fingerprints(Arc<[[u8; 32]]>),
    }
    enum Bind {
        0 => Template(Arc<str>),
        1 => Search(Search),
    }
    struct Search {
        base: Arc<str>,
        filter: Arc<str>,
        account: Option<(Arc<str>, Sealed)>,
    }
    struct RadiusTarget {
        servers: Arc<[RadiusServer]>,
        transport: RadiusTransport,
        require_message_authenticator: Requirement,
        probe: Probe,
        accounting_port: Option<u16>,
        timeout_ms: u64,
    }
    struct RadiusServer {
        host: Arc<str>,
        port: u16,
        signs: bool,
    }
    enum RadiusTransport {
        0 => Udp(Sealed),
        1 => Tls(Trust),
    }
    enum Probe {
        0 => Status as status,
        1 => Login as login,
    }
    struct Winbind {
        program: Arc<str>,
        domain: Arc<str>,
        helpers: u8,
        timeout_ms: u64,
    }
    struct PutDirectory {
        id: DirectoryId,
        name: Arc<str>,
        kind: DirectoryKind,
    }
    struct Provider {
        added: u64,
        revision: u64,
        fields: ProviderFields,
    }
    struct ProviderFields {
        name: Arc<str>,
        sender: Arc<str>,
        account: Option<(Arc<str>, Sealed)>,
        timeout_ms: u64,
        through: Arc<[[u8; 32]]>,
        gateway: Gateway,
    }
    enum Gateway {
        0 => Smpp { host: Arc<str>, port: u16, trust: Option<Trust> },
        1 => Http { url: Arc<str>, body: Body, trust: Trust },
        2 => Sip { host: Arc<str>, port: u16, registers: bool },
        3 => Voice { url: Arc<str>, trust: Trust },
        4 => WebPush { services: Arc<[Arc<str>]>, trust: Trust },
        5 => Smtp { host: Arc<str>, port: u16, security: Security, trust: Trust },
        6 => Apns { url: Arc<str>, topic: Arc<str>, key_id: Arc<str>, trust: Trust },
        7 => Fcm { url: Arc<str>, tokens: Arc<str>, trust: Trust },
    }
    enum Body {
        0 => None,
        1 => Form(Arc<str>),
        2 => Json(Arc<str>),
    }
    struct PutProvider {
        id: ProviderId,
        fields: ProviderFields,
    }
    enum Prompt {
        0 => Greeting,
        1 => GreetingPin,
        2 => Again,
        3 => Approved,
        4 => Refused,
        5 => ConfirmFraud,
        6 => Fraud,
        7 => NewPin,
        8 => NewPinAgain,
        9 => UnfitPin,
    }
}
