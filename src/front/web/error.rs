//! Translates all errors into HTTP answers.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Serialize;
use watchword_api::{InvalidRequest, ProblemCode};
use watchword_core::Refusal;

use watchword_admin::AdminError;
use watchword_auth::AppError;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;

/// The body of an error outside [`SDK_PATH`](watchword_api::SDK_PATH).
#[derive(Serialize)]
struct ErrorBody {
    /// For programs.
    error: String,
    /// For people, one line.
    message: String,
}

/// What a handler returns.
pub(super) type ApiResult<T> = Result<T, ApiError>;

/// An error of a handler.
pub(super) struct ApiError {
    status: StatusCode,
    details: ErrorDetails,
}

/// What an error says, as an extension of the answer. Each API has a form of its own for it.
#[derive(Clone)]
pub(super) struct ErrorDetails {
    /// For programs.
    pub(super) code: &'static str,
    /// The cause, if that code has several.
    pub(super) cause: Option<ProblemCode>,
    /// The values that belong to the cause.
    pub(super) values: BTreeMap<&'static str, String>,
    /// For people, one line.
    pub(super) message: String,
    /// The field of the body that is wrong, as a JSON pointer (RFC 6901).
    pub(super) pointer: Option<String>,
    /// The other errors of a request that is checked as a whole.
    pub(super) further: Box<[watchword_api::FurtherError]>,
}

impl ErrorDetails {
    fn new(code: &'static str, message: String) -> Self {
        Self {
            code,
            cause: None,
            values: BTreeMap::new(),
            message,
            pointer: None,
            further: Box::default(),
        }
    }
}

impl ApiError {
    /// A request that cannot be read, or that no page takes.
    pub(super) fn refused(status: StatusCode, reason: impl Into<String>) -> Self {
        let code = match status {
            StatusCode::UNAUTHORIZED => "unauthorized",
            StatusCode::FORBIDDEN => "foreign_origin",
            StatusCode::NOT_FOUND => "not_found",
            StatusCode::METHOD_NOT_ALLOWED => "wrong_method",
            StatusCode::REQUEST_TIMEOUT => "too_slow",
            StatusCode::PAYLOAD_TOO_LARGE => "too_long",
            StatusCode::UNSUPPORTED_MEDIA_TYPE => "wrong_content_type",
            StatusCode::SERVICE_UNAVAILABLE => "unavailable",
            _ => return Self::invalid(reason.into()),
        };
        Self { status, details: ErrorDetails::new(code, reason.into()) }
    }

    /// What it says.
    pub(super) fn into_details(self) -> ErrorDetails {
        self.details
    }

    /// A request that makes no sense.
    pub(super) fn invalid(message: String) -> Self {
        Self { status: StatusCode::BAD_REQUEST, details: ErrorDetails::new("invalid", message) }
    }

    /// The same, about the field at `pointer`.
    fn at(self, pointer: String) -> Self {
        let pointer = Some(pointer).filter(|pointer| !pointer.is_empty());
        Self { details: ErrorDetails { pointer, ..self.details }, ..self }
    }

    /// A request with a session that the idle timeout has ended.
    pub(super) fn timed_out() -> Self {
        let reason = "the session timed out because it was idle; sign in again";
        let mut error = Self::refused(StatusCode::UNAUTHORIZED, reason);
        error.details.cause = Some(ProblemCode::SessionTimedOut);
        error
    }

    /// A request without the content type of JSON.
    pub(super) fn not_json() -> Self {
        let reason =
            "the request body must be JSON; send the header Content-Type: application/json";
        Self::refused(StatusCode::UNSUPPORTED_MEDIA_TYPE, reason)
    }

    /// A request from a page at `origin`, which is not the nodes' own.
    pub(super) fn foreign(origin: &str) -> Self {
        let reason = format!(
            "changes from origin {origin:?} are not allowed; if this is Watchword's public URL, \
             set app.url to it"
        );
        Self::refused(StatusCode::FORBIDDEN, reason)
    }
}

impl From<AdminError> for ApiError {
    fn from(error: AdminError) -> Self {
        let (status, code) = classify(&error);
        let details = ErrorDetails {
            cause: error.code(),
            values: error.values(),
            further: if let AdminError::Invalid(it) = &error {
                it.further.as_slice().into()
            } else {
                Box::default()
            },
            ..ErrorDetails::new(code, chain(&error))
        };
        Self { status, details }.at(error.pointer())
    }
}

impl From<InvalidRequest> for ApiError {
    fn from(invalid: InvalidRequest) -> Self {
        AdminError::Invalid(invalid).into()
    }
}

impl From<serde_json::Error> for ApiError {
    fn from(error: serde_json::Error) -> Self {
        let details = ErrorDetails::new("internal", format!("cannot encode the response: {error}"));
        Self { status: StatusCode::INTERNAL_SERVER_ERROR, details }
    }
}

impl From<AppError> for ApiError {
    fn from(error: AppError) -> Self {
        let (status, code) = classify_app(&error);
        Self { status, details: ErrorDetails::new(code, chain(&error)) }
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let Self { status, details } = self;
        let ErrorDetails { code, message, .. } = details.clone();
        if status.is_server_error() {
            log_throttle::once_a_second("http", |suppressed| {
                tracing::error!(code, error = message, suppressed, "a request over HTTP failed");
            });
        }
        // Programs of the first release know only this word.
        let error = if code == "changed" { "conflict" } else { code }.to_owned();
        (status, Extension(details), Json(ErrorBody { error, message })).into_response()
    }
}

fn classify_app(error: &AppError) -> (StatusCode, &'static str) {
    match error {
        AppError::Unknown => (StatusCode::FORBIDDEN, "unknown_app"),
        AppError::Clock => (StatusCode::BAD_REQUEST, "clock"),
        AppError::TooManyCodes | AppError::RateLimited => {
            (StatusCode::TOO_MANY_REQUESTS, "too_many")
        }
        AppError::PasswordNeeded => (StatusCode::FORBIDDEN, "password_needed"),
        AppError::Number => (StatusCode::BAD_REQUEST, "wrong_number"),
        AppError::Pin => (StatusCode::BAD_REQUEST, "wrong_pin"),
        AppError::Malformed(_) => (StatusCode::BAD_REQUEST, "invalid"),
        AppError::NotSubscribed => (StatusCode::CONFLICT, "not_subscribed"),
        AppError::NotPushed => (StatusCode::CONFLICT, "not_pushed"),
        AppError::Refused(Refusal::LastMethod) => (StatusCode::CONFLICT, "last_method"),
        AppError::Refused(Refusal::OwnersShutOut) => (StatusCode::CONFLICT, "owner"),
        AppError::Refused(refusal) => classify_refusal(refusal),
        AppError::Propose(_) | AppError::Read(_) | AppError::Internal(_) => {
            (StatusCode::SERVICE_UNAVAILABLE, "unavailable")
        }
        AppError::Digest(_)
        | AppError::Random(_)
        | AppError::Push(_)
        | AppError::UnexpectedResult => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
    }
}

fn classify_refusal(refusal: &Refusal) -> (StatusCode, &'static str) {
    match refusal {
        Refusal::UserUnknown
        | Refusal::DeviceUnknown
        | Refusal::ClientUnknown
        | Refusal::DirectoryUnknown
        | Refusal::DictionaryUnknown
        | Refusal::ProviderUnknown
        | Refusal::RecordingUnknown
        | Refusal::NameUnknown(_)
        | Refusal::RoleUnknown(_)
        | Refusal::NodeUnknown(_)
        | Refusal::TokenUnknown
        | Refusal::AccessUnknown
        | Refusal::BrowserUnknown
        | Refusal::EnrolmentUnknown
        | Refusal::NoticeUnknown
        | Refusal::SourceUnknown
        | Refusal::GroupUnknown
        | Refusal::PolicyUnknown
        | Refusal::CampaignUnknown
        | Refusal::OutagePlanUnknown
        | Refusal::NoteUnknown
        | Refusal::ExemptionUnknown
        | Refusal::HelpCallUnknown
        | Refusal::AccessPassUnknown
        | Refusal::ActivationUnknown
        | Refusal::OwnerLinkUnknown
        | Refusal::ChallengeUnknown => (StatusCode::NOT_FOUND, "not_found"),
        Refusal::UserExists(_)
        | Refusal::ClientExists(_)
        | Refusal::DirectoryExists(_)
        | Refusal::DirectoryInUse(_)
        | Refusal::ProviderExists(_)
        | Refusal::SerialTaken(_)
        | Refusal::ImportBarred
        | Refusal::TokenKeyTaken
        | Refusal::TokenKeyRevoked
        | Refusal::ApiKeyRevoked
        | Refusal::ClientSecretRevoked
        | Refusal::DeviceTaken
        | Refusal::NumberTaken
        | Refusal::QuestionsTaken
        | Refusal::AddressTaken { .. }
        | Refusal::CertificateTaken(_)
        | Refusal::IdTaken
        | Refusal::RevisionPassed(_)
        | Refusal::DictionariesChanged
        | Refusal::ResyncBehind
        | Refusal::ResyncTooFar
        | Refusal::TooMany { .. }
        | Refusal::FoundedAlready
        | Refusal::TokenExpired
        | Refusal::TokenUsed
        | Refusal::NodeRemoved(_)
        | Refusal::NodeAddressTaken { .. }
        | Refusal::NodeNameTaken { .. }
        | Refusal::LastVoter(_)
        | Refusal::DataKeyReplaced
        | Refusal::RotationUnfinished
        | Refusal::NodesChanged(_)
        | Refusal::SealedOtherwise(_)
        | Refusal::NodeAdmittedOtherwise(_)
        | Refusal::ChallengeOpen
        | Refusal::PinReplaced
        | Refusal::PasswordReplaced
        | Refusal::OnePerson { .. }
        | Refusal::NameShared { .. }
        | Refusal::NameNeeded(_)
        | Refusal::ApplicationNameTaken(_)
        | Refusal::RequestForgotten
        | Refusal::LastOwner
        | Refusal::OwnersShutOut
        | Refusal::OwnerExists
        | Refusal::OwnerDisabled
        | Refusal::OwnerEnds
        | Refusal::RoleInUse(_)
        | Refusal::GroupInUse { .. }
        | Refusal::PolicyInUse(_)
        | Refusal::GroupSynced(_)
        | Refusal::SignInUnknown
        | Refusal::NotOffered
        | Refusal::EnrolmentAwaitsReview
        | Refusal::NoOpenReview
        | Refusal::ReviewerNotOwner(_)
        | Refusal::PortalClosed
        | Refusal::TooManyApps
        | Refusal::LastMethod
        | Refusal::SourceExists(_)
        | Refusal::SourcePaused(_)
        | Refusal::UsedBySource(_)
        | Refusal::RunSuperseded
        | Refusal::LeaseChanged
        | Refusal::OrderSuperseded
        | Refusal::OwnedBySource { .. }
        | Refusal::NotLinked
        | Refusal::GroupExists(_)
        | Refusal::GroupMirrored(_)
        | Refusal::PolicyExists(_)
        | Refusal::RedeemedAlready
        | Refusal::NotRedeemable
        | Refusal::BrowserNotRemembered
        | Refusal::PasskeyNeeded
        | Refusal::CallerUnverified
        | Refusal::TwoPeopleNeeded
        | Refusal::DrillRunning(_)
        | Refusal::DrillNotRunning
        | Refusal::EmergencyActive
        | Refusal::EmergencyInactive
        | Refusal::DrillLeavesNoNode
        | Refusal::NotRestorable
        | Refusal::RevertWouldOpen
        | Refusal::CampaignExists(_)
        | Refusal::UserHeld(_)
        | Refusal::ImportRestricted(_)
        | Refusal::NoPasswordChoice(_)
        | Refusal::FeatureDisabled(_) => (StatusCode::CONFLICT, "conflict"),
        Refusal::ChangedMeanwhile => (StatusCode::CONFLICT, "changed"),
        Refusal::SecondFactorNeeded => (StatusCode::CONFLICT, "second_factor"),
        Refusal::NotPermitted(_)
        | Refusal::NoAdministrator
        | Refusal::OwnFactorNeeded
        | Refusal::KeyHeld
        | Refusal::RolesAwaitReview
        | Refusal::KeyAwaitsReview
        | Refusal::OversightNeedsOwner => (StatusCode::FORBIDDEN, "forbidden"),
        Refusal::DeviceMalformed
        | Refusal::RoleNotForGroups(_)
        | Refusal::PolicyUnfit { .. }
        | Refusal::BuiltInLimited
        | Refusal::OutagePlanInvalid(_)
        | Refusal::ExemptionImpossible(_)
        | Refusal::CertificateMalformed
        | Refusal::KeyMalformed
        | Refusal::TokenMalformed
        | Refusal::ClientMalformed
        | Refusal::NothingDemanded
        | Refusal::RememberingTooLong
        | Refusal::BrowserPolicyInvalid(_)
        | Refusal::OldServerInvalid(_)
        | Refusal::ClientPace
        | Refusal::DrillDuration
        | Refusal::LdapClientInvalid(_)
        | Refusal::AdfsClientInvalid(_)
        | Refusal::WebInvalid(_)
        | Refusal::CertificateInvalid(_)
        | Refusal::NodeInvalid(_)
        | Refusal::LeaseInvalid(_)
        | Refusal::PreviousSecretTooLong
        | Refusal::DirectoryMalformed
        | Refusal::DirectoryNameReserved
        | Refusal::ReplyMalformed
        | Refusal::ReplyRuleMalformed
        | Refusal::DictionaryTooLong
        | Refusal::RecordingLength
        | Refusal::ScheduleInvalid(_)
        | Refusal::ActivationTooLong
        | Refusal::AccessPassMalformed
        | Refusal::ProviderMalformed
        | Refusal::ProviderTimeout
        | Refusal::ProviderPassword
        | Refusal::SerialMissing
        | Refusal::PinMalformed
        | Refusal::NoChange
        | Refusal::OwnerLimited
        | Refusal::ClientHasNoKeys(_)
        | Refusal::ConsoleNeedsBoth
        | Refusal::PortalNeedsPassword
        | Refusal::KeyLasts
        | Refusal::RoleBuiltIn(_)
        | Refusal::SourceInvalid(_)
        | Refusal::CampaignInvalid(_)
        | Refusal::Setting(_)
        | Refusal::TextMalformed(_) => (StatusCode::BAD_REQUEST, "invalid"),
    }
}

fn classify(error: &AdminError) -> (StatusCode, &'static str) {
    match error {
        AdminError::Refused(refusal) => classify_refusal(refusal),
        AdminError::NotFound { .. } => (StatusCode::NOT_FOUND, "not_found"),
        AdminError::Invalid(_) | AdminError::Name(_) | AdminError::Hash(_) => {
            (StatusCode::BAD_REQUEST, "invalid")
        }
        AdminError::Authenticate(watchword_auth::Error::RateLimited) | AdminError::TooOften => {
            (StatusCode::TOO_MANY_REQUESTS, "too_many")
        }
        AdminError::Conflict(_)
        | AdminError::PublicUrlMissing
        | AdminError::EnrolmentFailed
        | AdminError::TooManyEnrolments
        | AdminError::Removed => (StatusCode::CONFLICT, "conflict"),
        AdminError::NotFounded
        | AdminError::NotNow(_)
        | AdminError::Propose(_)
        | AdminError::Read(_)
        | AdminError::Directory(_)
        | AdminError::History(_)
        | AdminError::Authenticate(_) => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
        AdminError::Key(_)
        | AdminError::JobFile(_)
        | AdminError::Random(_)
        | AdminError::UnexpectedResult => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
    }
}
