//! Format 1: clients. `reply_in_policy.rs` puts a client's reply into the middle of its policy.

use std::sync::Arc;

use ipnet::IpNet;

use crate::client::dictionary::Dictionary;
use crate::client::reply_rule::{AttributeId, ReplyFilter, ReplyRule};
use crate::client::{
    Client, ClientCertificate, ClientKind, ClientPolicy, Exemptions, FirstFactor, GroupFactor,
    Pace, PasscodeInput, PreviousSecret, RadiusCapabilities, RadiusClient, RadsecClient,
    RememberRule, Requirement, Scope, SecondFactor, Source,
};
use crate::command::{ClientFields, PutClient, RadiusFields};
use crate::factor::Factor;
use crate::format::layout::layouts;
use crate::id::{ClientId, DirectoryId};
use crate::sealed::Sealed;
use crate::time::Timestamp;

layouts! { V1:
    struct Client {
        name: Arc<str>,
        revision: u64,
        policy: ClientPolicy,
        pace: Pace,
        kind: ClientKind,
    }
    struct ClientPolicy {
        first_factor: FirstFactor,
        require_user_match: bool,
        passcode_input: PasscodeInput,
        application: Arc<str>,
        second_factor: SecondFactor,
        second_factor_of: Arc<[GroupFactor]>,
        trusted_networks: Arc<[IpNet]>,
        remembering: Option<RememberRule>,
        number_matching: bool,
        exemptions: Exemptions,
    }
    struct Pace {
        timeout_ms as patience_ms: u64,
        rate_per_second: Option<u32>,
    }
    enum FirstFactor {
        0 => None,
        1 => Sources(Arc<[Source]>),
    }
    enum Source {
        0 => Local,
        1 => Directory(DirectoryId),
    }
    enum PasscodeInput {
        0 => Auto as auto,
        1 => Challenge as challenge,
        2 => Separator as separator,
        3 => Appended as appended,
    }
    enum SecondFactor {
        0 => None,
        1 => Any,
        2 => Only(Arc<[Factor]>),
    }
    struct RememberRule {
        for_ms: u64,
        scope: Scope,
    }
    enum Scope {
        0 => User as user,
        1 => Client as client,
        2 => Address as address,
    }
    struct Exemptions {
        disabled: bool,
        undelivered: bool,
        unenrolled_until: Option<Timestamp>,
    }
    enum ClientKind {
        0 => Radius(RadiusClient),
        1 => Radsec(RadsecClient),
    }
    struct RadiusClient {
        addresses: Arc<[IpNet]>,
        secret: Sealed,
        previous_secret: Option<PreviousSecret>,
        require_message_authenticator: Requirement,
        limit_proxy_state: Requirement,
        capabilities as habits: RadiusCapabilities,
    }
    struct PreviousSecret {
        secret: Sealed,
        until: Timestamp,
    }
    enum Requirement {
        0 => Yes as yes,
        1 => No as no,
        2 => Auto as auto,
    }
    struct RadiusCapabilities {
        signs: bool,
        is_no_proxy: bool,
    }
    struct RadsecClient {
        certificate as self: ClientCertificate,
    }
    enum ClientCertificate {
        0 => Fingerprints(Arc<[[u8; 32]]>),
        1 => Names { authorities: Arc<[Arc<[u8]>]>, names: Arc<[Arc<str>]> },
    }
    struct ReplyRule {
        group: Option<Arc<str>>,
        attributes: Arc<[u8]>,
    }
    enum ReplyFilter {
        0 => All,
        1 => Only(Arc<[AttributeId]>),
        2 => AllBut(Arc<[AttributeId]>),
    }
    enum AttributeId {
        0 => Standard(u8),
        1 => Vendor { vendor: u32, kind: u8 },
    }
    struct PutClient {
        id: ClientId,
        name: Arc<str>,
        policy: ClientPolicy,
        pace: Pace,
        fields: ClientFields,
    }
    enum ClientFields {
        0 => Radius(RadiusFields),
        1 => Radsec(RadsecClient),
    }
    struct RadiusFields {
        addresses: Arc<[IpNet]>,
        secret: Sealed,
        previous_secret: Option<PreviousSecret>,
        require_message_authenticator: Requirement,
        limit_proxy_state: Requirement,
    }
    struct Dictionary {
        text: Arc<str>,
        revision: u64,
    }
}
