//! The types of format 3 for web applications.

use std::sync::Arc;

use crate::client::{
    ConsumerService, EntraClient, MappedAttribute, NameIdFormat, OidcClient, OidcSecret,
    PreviousOidcSecret, ProxyClient, SamlClient, SecondFactor, Source, UserAttribute, WebClient,
    WebProtocol,
};
use crate::command::{
    ChangeSigningKey, EndClientSession, EnterClient, KeyChange, LinkEntraByName, NewClientSession,
    RedeemLogin, RefreshTokens, SetEntraLink,
};
use crate::directory::Trust;
use crate::factor::Factor;
use crate::format::layout::layouts;
use crate::id::{AccessId, ClientId, SigningKeyId, UserId};
use crate::login::attempt::Acceptance;
use crate::sealed::Sealed;
use crate::time::Timestamp;
use crate::web::{
    Assurance, ClientSession, EntraAccount, EntraLink, KeyPurpose, ShownFactor, ShownPassword,
    SigningKey, TokenDigest, Tokens, WebSession,
};

type Texts = Arc<[Arc<str>]>;

layouts! { V3:
    struct WebClient {
        groups: Texts,
        second_factor_ms: Option<u64>,
        protocol: WebProtocol,
    }
    enum WebProtocol {
        0 => Oidc(OidcClient),
        1 => Entra(EntraClient),
        2 => Saml(SamlClient),
        3 => Proxy(ProxyClient),
    }
    struct OidcClient {
        client_id: Arc<str>,
        secret: Option<OidcSecret>,
        redirect_uris: Texts,
        logout_uris: Texts,
        default_scopes: Texts,
        offline_ms: u64,
    }
    struct OidcSecret {
        digest: TokenDigest,
        number: u32,
        previous: Option<PreviousOidcSecret>,
    }
    struct PreviousOidcSecret {
        digest: TokenDigest,
        until: Timestamp,
    }
    struct EntraClient {
        client_id: Arc<str>,
        app_id: Arc<str>,
        tenants: Texts,
        authority: Arc<str>,
        trust: Trust,
    }
    struct EntraAccount {
        tenant: Arc<str>,
        object: Arc<str>,
    }
    struct EntraLink {
        account: EntraAccount,
        user: UserId,
        is_by_name: bool,
    }
    struct SetEntraLink {
        user: UserId,
        account: EntraAccount,
        is_linked: bool,
    }
    struct LinkEntraByName {
        user: UserId,
        account: EntraAccount,
        upn: Arc<str>,
    }
    struct SamlClient {
        entity_id: Arc<str>,
        consumers: Arc<[ConsumerService]>,
        name_id_format: Option<NameIdFormat>,
        name_id: Option<UserAttribute>,
        attributes: Arc<[MappedAttribute]>,
    }
    struct ConsumerService {
        url: Arc<str>,
        index: u32,
    }
    enum NameIdFormat {
        0 => Unspecified,
        1 => Email,
        2 => Persistent,
        3 => Transient,
    }
    struct MappedAttribute {
        name: Arc<str>,
        value: UserAttribute,
    }
    enum UserAttribute {
        0 => Username,
        1 => Upn,
        2 => Mail,
        3 => FullName,
        4 => Groups,
        5 => Id,
    }
    struct ProxyClient {
        origins: Texts,
    }
    struct WebSession {
        sid: AccessId,
        password: Option<ShownPassword>,
        factors: Arc<[ShownFactor]>,
        entered: Arc<[ClientId]>,
    }
    struct ShownPassword {
        sources: Arc<[Source]>,
        is_passkey: bool,
        attempt: u64,
        time: Timestamp,
    }
    struct ShownFactor {
        by: Acceptance,
        factor: Factor,
        has_matched_number: bool,
        attempt: u64,
        time: Timestamp,
    }
    struct Assurance {
        sid: AccessId,
        time: Timestamp,
        has_password: bool,
        factor: Option<Factor>,
    }
    struct ClientSession {
        id: AccessId,
        user: UserId,
        client: ClientId,
        assurance: Assurance,
        demanded: SecondFactor,
        scope: Arc<str>,
        is_offline: bool,
        tokens: Tokens,
        since: Timestamp,
        until: Timestamp,
    }
    struct Tokens {
        access: TokenDigest,
        access_until: Timestamp,
        refresh: Option<TokenDigest>,
    }
    struct EnterClient {
        login: RedeemLogin,
        assurance: Assurance,
        grant: Option<NewClientSession>,
    }
    struct NewClientSession {
        id: AccessId,
        scope: Arc<str>,
        wants_offline: bool,
        tokens: Tokens,
    }
    struct RefreshTokens {
        session: AccessId,
        client: ClientId,
        shown: TokenDigest,
        tokens: Tokens,
    }
    struct EndClientSession {
        session: AccessId,
    }
    struct SigningKey {
        purpose: KeyPurpose,
        certificate: Arc<[u8]>,
        key: Sealed,
        created: Timestamp,
        signs_from: Option<Timestamp>,
    }
    enum KeyPurpose {
        0 => Tokens,
        1 => Saml,
    }
    struct ChangeSigningKey {
        id: SigningKeyId,
        change: KeyChange,
    }
    enum KeyChange {
        0 => Add { purpose: KeyPurpose, certificate: Arc<[u8]>, key: Sealed, delay_ms: Option<u64> },
        1 => Activate,
        2 => Remove,
    }
}
