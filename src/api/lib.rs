//! The API of a node: each operation, declared once, with its types and one [`Client`].
//!
//! A declaration has the route, the permission, the request and the answer of an operation: see
//! [`BlockUser`]. The nodes' router, their check of permissions, the OpenAPI document and the client all
//! follow from it. This crate does no I/O, and knows nothing of how a node carries an operation out.

mod advice;
mod client;
mod cluster;
mod common;
mod freshness;
mod gateway;
mod history;
mod influence;
mod login;
mod openapi;
mod operation;
mod page;
mod problem;
mod problem_code;
mod reply;
mod self_service;
pub mod service;
mod state_word;
mod system;
mod text_of;
mod unaware;
mod user;
pub mod wire;
mod wording;

pub use advice::{Advice, Remedy};
pub use client::{CallError, Client, Transport};
pub use cluster::directory_health::{DirectoryHealthView, DirectoryState};
pub use cluster::join_command::NewNode;
pub use cluster::lease_wording::{ALONE_PRICE, RECLAIM_RISK, lost_leases_note};
pub use cluster::site::{SiteAdvice, SiteAdviceKind, SiteView, SurvivalView};
pub use cluster::upgrade_effect::{UpgradeEffect, UpgradeEffectCode};
pub use common::{DryRun, NoFields, Versioned, WAIT_SECONDS_MAX, Wait};
pub use freshness::{
    BACKGROUND, EXPORT, LAST_STATE, LAST_STATE_ALLOWED, PAGE, STATE_AGE, state_age,
};
pub use gateway::disconnect_rule::*;
pub use history::alert_code::AlertCode;
pub use history::cause_code::CauseCode;
pub use history::evidence_wording::{EvidenceRow, EvidenceSection};
pub use history::gateway_identity::GatewayIdentityView;
pub use history::reason_code::{ReasonCode, SignInStage};
pub use history::security_wording::SecurityRow;
use http::HeaderName;
pub use influence::Influence;
pub use login::browser::BrowserView;
pub use login::page::{LoginCause, MethodNeed, PageProgress, PageStep, PasskeyNeed};
pub use openapi::{OpenApiVersion, openapi};
pub use operation::{Audience, Declaration, EncodedRequest, Operation, Visit};
pub use page::{PAGE_MAX, Page, PageQuery, Paged, Records, collect_pages, page_size};
pub use problem::{Problem, ProblemKind};
pub use problem_code::ProblemCode;
pub use reply::Reply;
pub use system::policy_risk::PolicyRisk;
pub use system::policy_syntax::{
    AllowedMethods, AttributeFilter, GroupMethods, PasswordSource, PasswordSources,
    PolicyExemptions,
};
pub use system::setting::picture_uri;
pub use text_of::TextOf;
pub use unaware::{UNAWARE, UnawareSite};
pub use user::phone_number::{Country, CountryError, calling_code, parse_phone};
pub use user::token_key::{parse_key, parse_short_key, read_algorithm};
pub use watchword_core::access::permission::Permission;
pub use watchword_core::client::SecondFactor;
pub use watchword_core::directory::Security;
pub use watchword_core::history::secret::without_secret;
pub use watchword_core::provider::Medium;
pub use watchword_core::settings::{Kind as SettingKind, Setting};
pub use watchword_core::user::attribute::{GIVEN_NAME, SURNAME};
pub use watchword_core::user::self_service::Offer;
pub use wire::{Blank, FurtherError, InvalidRequest, RequestParts, UnexpectedAnswer};
pub use wording::{counted, listed, quoted};

/// Where the API is, at a node's socket and at its HTTPS ports.
pub const SDK_PATH: &str = "/MultiFactorAuthWebServiceSdk/v1";
/// Where the predecessor's SOAP service is, at the same ports, if the setting `soap.enabled` says so.
pub const SOAP_PATH: &str = "/MultiFactorAuthWebServiceSdk/PfWsSdk.asmx";
/// The header that names a request, so that it is carried out once however often it is sent.
pub const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// The header with the reason or ticket of a request's changes, for the audit log.
pub const TICKET: HeaderName = HeaderName::from_static("watchword-ticket");
/// The header that names the administrator whose rights a request at a node's socket has.
pub const ACTING_AS: HeaderName = HeaderName::from_static("watchword-as");

/// Exports the modules that declare operations, and visits their operations.
macro_rules! modules {
    ($($folder:ident::$module:ident),+ $(,)?) => {
        $(pub use $folder::$module::*;)+

        /// Has `visitor` visit each operation once.
        pub fn visit_all<V: $($folder::$module::list::Visitor +)+>(visitor: &mut V) {
            $($folder::$module::list::visit(visitor);)+
        }
    };
}

pub use system::sso::{FORWARD_AUTH_PATH, OAUTH_METADATA_PATH, SSO_PATH, sso_url};
pub use system::web_client::*;

modules! {
    login::authentication,
    login::confirmation,
    login::redemption,
    login::test_login,
    login::session,
    login::passkey_first,
    login::remembered_browser,
    user::record,
    user::deleted,
    user::help_desk,
    user::recovery,
    user::access,
    user::exemption,
    user::import,
    user::job,
    user::device,
    user::invitation,
    user::stock,
    user::token_import,
    user::entra_link,
    user::group,
    user::annotation,
    user::name_list,
    user::campaign,
    self_service::account,
    self_service::code_draft,
    self_service::dispute,
    self_service::enrolment,
    self_service::help_call,
    self_service::password,
    history::attempt,
    history::audit,
    history::report,
    history::period_report,
    history::evidence,
    history::review,
    history::moving,
    history::coverage,
    history::impact,
    history::security,
    history::diagnosis,
    system::role,
    system::application,
    system::claims,
    system::policy,
    system::passkey,
    system::catalogue,
    system::adfs,
    system::api_key,
    system::signing_key,
    system::directory,
    system::directory_setup,
    system::outage_plan,
    system::source,
    system::source_run,
    system::scim,
    system::provider,
    system::outbox,
    system::setting,
    system::configuration,
    system::setup,
    system::mail,
    system::dictionary,
    system::reply,
    cluster::status,
    cluster::headroom,
    cluster::member,
    cluster::lease,
    cluster::backup_schedule,
    cluster::recovery_key,
    cluster::recovery_point,
    cluster::mirror,
    cluster::maintenance,
    cluster::kept_revocation,
    cluster::restore_review,
    system::certificate,
    gateway::redundancy,
    gateway::drill,
    gateway::disconnect,
}

/// The declarations of all operations.
pub fn declarations() -> Vec<Declaration> {
    let mut all = Vec::new();
    visit_all(&mut all);
    all
}
