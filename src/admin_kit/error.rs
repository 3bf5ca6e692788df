//! Why an operation has failed: its cause, and the field of the request that it concerns.

use std::collections::BTreeMap;
use std::fmt::Display;

use watchword_api::{InvalidRequest, ProblemCode};
use watchword_auth::{HashError, PinError};
use watchword_base::random::RandomError;
use watchword_cluster::{
    AddressError, KeyDistributionError, ProposeError, ReadError, TransferError,
};
use watchword_core::command::{Countable, Text, Violation};
use watchword_core::limits::{PIN_DIGITS, TEXT_BYTES_MAX};
use watchword_core::user::name::NameError;
use watchword_core::{Applied, Refusal};
use watchword_keys::KeyError;
use watchword_keys::pki::PkiError;

/// The result of an operation, or of a part of one.
pub type Result<T, E = AdminError> = std::result::Result<T, E>;

/// Why something was not done. Nothing was changed, unless the outcome is unknown.
#[derive(Debug, thiserror::Error)]
pub enum AdminError {
    /// The state machine refused.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// There is no record of this name.
    #[error("{what} {name:?} not found")]
    NotFound {
        /// The kind of record.
        what: &'static str,
        /// The name.
        name: String,
    },
    /// The cluster has no authority yet.
    #[error("the cluster is not initialised yet; try again in a moment")]
    NotFounded,
    /// The current state does not allow it.
    #[error("{0}")]
    Conflict(String),
    /// A web application needs the setting `app.url`.
    #[error("web applications require the public URL, which is not set")]
    PublicUrlMissing,
    /// The state machine would refuse, but only for now: the caller should try again later.
    #[error(transparent)]
    NotNow(Refusal),
    /// The request contradicts itself, or a value in it is missing or invalid.
    #[error(transparent)]
    Invalid(#[from] InvalidRequest),
    /// Somebody changes their own account faster than a person can.
    #[error("too many changes to this account; try again in a moment")]
    TooOften,
    /// An enrolment has ended, because its method did not work.
    #[error("too many failed attempts; start the enrolment again")]
    EnrolmentFailed,
    /// Somebody tries one phone number or serial number after another.
    #[error("too many enrolment attempts; try again in an hour")]
    TooManyEnrolments,
    /// A user name is invalid.
    #[error(transparent)]
    Name(#[from] NameError),
    /// A password hash is invalid.
    #[error(transparent)]
    Hash(#[from] HashError),
    /// This node does not belong any more.
    #[error(
        "this node was removed from the cluster; to rejoin, empty its data directory and run: \
         watchword join"
    )]
    Removed,
    /// It could not be proposed, or nobody knows whether it was.
    #[error(transparent)]
    Propose(#[from] ProposeError),
    /// No fresh state can be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A secret could not be sealed or opened.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// A tested login could not be decided.
    #[error("cannot process the sign-in")]
    Authenticate(#[from] watchword_auth::Error),
    /// A directory does not answer.
    #[error(transparent)]
    Directory(#[from] watchword_directory::DirectoryError),
    /// The record of logins and changes cannot be read.
    #[error(transparent)]
    History(#[from] watchword_cluster::HistoryError),
    /// The file that keeps a job across a restart cannot be written.
    #[error("cannot save the job on this node's disk: {0}")]
    JobFile(std::io::Error),
    /// The log answered with something unexpected: a defect of this program.
    #[error("internal error: the change returned an unexpected result")]
    UnexpectedResult,
}

impl AdminError {
    /// An invalid request, in which no single field is wrong.
    pub fn invalid(reason: impl Into<String>) -> Self {
        InvalidRequest::new(reason).into()
    }

    /// A request whose field `name` is missing or invalid. A nested field has a path, such as
    /// `location/domain`.
    pub fn field(name: &str, reason: impl Into<String>) -> Self {
        Self::invalid(reason).in_field(name)
    }

    /// Names the field of an invalid value. Use it where one parser reads several fields.
    pub fn in_field(self, name: &str) -> Self {
        match self {
            Self::Invalid(invalid) => invalid.at(name.split('/')).into(),
            other => other,
        }
    }

    /// Names the cause of an invalid value.
    pub fn with_code(self, code: ProblemCode) -> Self {
        match self {
            Self::Invalid(invalid) => invalid.with_code(code).into(),
            other => other,
        }
    }

    /// Adds a value that belongs to that cause, such as a limit.
    pub fn with_value(self, name: &'static str, value: impl Display) -> Self {
        match self {
            Self::Invalid(invalid) => invalid.with_value(name, value).into(),
            other => other,
        }
    }

    /// The cause, if a program can act on it.
    pub fn code(&self) -> Option<ProblemCode> {
        use watchword_auth::Error as Login;
        match self {
            Self::Refused(refusal) | Self::NotNow(refusal) => refusal_code(refusal),
            Self::Invalid(invalid) => invalid.code,
            Self::PublicUrlMissing => Some(ProblemCode::PublicUrlMissing),
            Self::TooOften => Some(ProblemCode::TooManyChanges),
            Self::EnrolmentFailed => Some(ProblemCode::EnrolmentFailed),
            Self::TooManyEnrolments => Some(ProblemCode::TooManyEnrolments),
            Self::Propose(error) | Self::Authenticate(Login::Propose(error)) => match error {
                ProposeError::NoLeader => Some(ProblemCode::NoQuorum),
                ProposeError::OutcomeUnknown => Some(ProblemCode::OutcomeUnknown),
                ProposeError::Overloaded => Some(ProblemCode::Overloaded),
                _ => None,
            },
            Self::Read(error) | Self::Authenticate(Login::Read(error)) => {
                let lacks_quorum = matches!(error, ReadError::NoLeader | ReadError::NoQuorum);
                lacks_quorum.then_some(ProblemCode::NoQuorum)
            }
            Self::Authenticate(Login::Overloaded | Login::Busy) => Some(ProblemCode::Overloaded),
            Self::Directory(_) | Self::Authenticate(Login::Directory(_)) => {
                Some(ProblemCode::DirectoryUnavailable)
            }
            _ => None,
        }
    }

    /// The values that belong to the [code](Self::code), by their names.
    pub fn values(&self) -> BTreeMap<&'static str, String> {
        match self {
            Self::Invalid(invalid) => invalid.values.clone(),
            Self::Refused(refusal) | Self::NotNow(refusal) => refusal_values(refusal),
            _ => BTreeMap::new(),
        }
    }

    /// The field of the request that is wrong, as a JSON pointer. Empty if there is none.
    pub fn pointer(&self) -> String {
        match self {
            Self::Invalid(invalid) => invalid.pointer.clone(),
            Self::Refused(refusal) => {
                refused_field(refusal).map_or_else(String::new, |name| format!("/{name}"))
            }
            _ => String::new(),
        }
    }
}

impl From<Violation> for AdminError {
    fn from(Violation { field, reason }: Violation) -> Self {
        Self::field(field, reason)
    }
}

impl From<PinError> for AdminError {
    fn from(error: PinError) -> Self {
        let invalid = Self::invalid(error.to_string());
        match error {
            PinError::Length { min, max } => invalid
                .with_code(ProblemCode::PinLength)
                .with_value("min", min)
                .with_value("max", max),
            PinError::Weak => invalid.with_code(ProblemCode::PinWeak),
            PinError::Used => invalid.with_code(ProblemCode::PinReused),
        }
    }
}

fn refusal_code(refusal: &Refusal) -> Option<ProblemCode> {
    Some(match refusal {
        Refusal::UserExists(_)
        | Refusal::NameShared { .. }
        | Refusal::ClientExists(_)
        | Refusal::DirectoryExists(_)
        | Refusal::ProviderExists(_)
        | Refusal::SourceExists(_)
        | Refusal::GroupExists(_)
        | Refusal::PolicyExists(_)
        | Refusal::SerialTaken(_)
        | Refusal::TokenKeyTaken
        | Refusal::NumberTaken
        | Refusal::AddressTaken { .. }
        | Refusal::CertificateTaken(_)
        | Refusal::NodeAddressTaken { .. }
        | Refusal::NodeNameTaken { .. } => ProblemCode::AlreadyExists,
        Refusal::DirectoryInUse(_)
        | Refusal::RoleInUse(_)
        | Refusal::UsedBySource(_)
        | Refusal::GroupInUse { .. }
        | Refusal::PolicyInUse(_) => ProblemCode::InUse,
        Refusal::TooMany { what: Countable::Devices, .. } => ProblemCode::TooManyMethods,
        Refusal::TooMany { .. } => ProblemCode::LimitExceeded,
        Refusal::TooManyApps => ProblemCode::TooManySmartphones,
        Refusal::OwnedBySource { .. } | Refusal::GroupSynced(_) => ProblemCode::ManagedBySync,
        Refusal::LastOwner | Refusal::OwnersShutOut => ProblemCode::OwnerRequired,
        Refusal::OwnFactorNeeded => ProblemCode::StrongerMethodRequired,
        Refusal::PasskeyNeeded => ProblemCode::PasskeyNeeded,
        Refusal::CallerUnverified => ProblemCode::CallerUnverified,
        Refusal::TwoPeopleNeeded => ProblemCode::TwoPeopleNeeded,
        Refusal::LastMethod => ProblemCode::LastMethod,
        Refusal::FeatureDisabled(_) => ProblemCode::UpgradeNotFinished,
        Refusal::NotOffered => ProblemCode::NotOffered,
        Refusal::EnrolmentAwaitsReview => ProblemCode::InvitationRequired,
        Refusal::PortalClosed => ProblemCode::PortalClosed,
        Refusal::DeviceUnknown => ProblemCode::MethodNotFound,
        Refusal::DeviceTaken => ProblemCode::TokenAssigned,
        Refusal::EnrolmentUnknown => ProblemCode::EnrolmentEnded,
        Refusal::PinMalformed => ProblemCode::PinLength,
        Refusal::TextMalformed(Text::Label) => ProblemCode::LabelInvalid,
        Refusal::TextMalformed(Text::Question) => ProblemCode::QuestionInvalid,
        _ => return None,
    })
}

fn refusal_values(refusal: &Refusal) -> BTreeMap<&'static str, String> {
    match refusal {
        Refusal::TooMany { what: Countable::Devices, max } => {
            BTreeMap::from([("max", max.to_string())])
        }
        Refusal::TextMalformed(Text::Label | Text::Question) => {
            BTreeMap::from([("max", TEXT_BYTES_MAX.to_string())])
        }
        Refusal::PinMalformed => {
            let (min, max) = PIN_DIGITS.into_inner();
            BTreeMap::from([("min", min.to_string()), ("max", max.to_string())])
        }
        _ => BTreeMap::new(),
    }
}

/// The field that a refusal concerns, if that is the same in every request that can get it.
fn refused_field(refusal: &Refusal) -> Option<&'static str> {
    Some(match refusal {
        Refusal::UserExists(_) | Refusal::NameShared { .. } => "username",
        Refusal::ClientExists(_)
        | Refusal::DirectoryExists(_)
        | Refusal::DirectoryNameReserved
        | Refusal::ProviderExists(_)
        | Refusal::SourceExists(_)
        | Refusal::GroupExists(_)
        | Refusal::PolicyExists(_)
        | Refusal::NodeNameTaken { .. }
        | Refusal::TextMalformed(
            Text::ClientName
            | Text::PolicyName
            | Text::DirectoryName
            | Text::DictionaryName
            | Text::ProviderName
            | Text::RoleName
            | Text::SourceName,
        ) => "name",
        Refusal::TextMalformed(Text::Application) => "application",
        Refusal::TextMalformed(Text::NasIdentifier) => "nas_identifiers",
        Refusal::TextMalformed(Text::Sender) => "sender",
        Refusal::TextMalformed(Text::Reason) => "reason",
        Refusal::TextMalformed(Text::Label) => "label",
        Refusal::AddressTaken { .. } => "addresses",
        Refusal::NothingDemanded => "second_factor",
        Refusal::PortalNeedsPassword => "first_factor",
        Refusal::ProviderTimeout => "timeout_ms",
        Refusal::ProviderPassword => "password",
        Refusal::NumberTaken => "number",
        Refusal::ApiKeyRevoked | Refusal::ClientSecretRevoked => "secret",
        Refusal::ResyncBehind | Refusal::ResyncTooFar => "second",
        Refusal::RecordingLength => "wav",
        Refusal::DictionaryTooLong => "text",
        Refusal::OwnerLimited => "groups",
        Refusal::RoleNotForGroups(_) => "role",
        _ => return None,
    })
}

pub fn done(applied: Applied) -> Result<()> {
    match applied {
        Applied::Done => Ok(()),
        Applied::Refused(refusal) => Err(refusal.into()),
        Applied::Nothing
        | Applied::Concluded(_)
        | Applied::Stale
        | Applied::Admitted(_)
        | Applied::Opened(_)
        | Applied::Synchronised(_)
        | Applied::ConcludedAll(_) => Err(AdminError::UnexpectedResult),
    }
}

impl From<PkiError> for AdminError {
    fn from(error: PkiError) -> Self {
        match error {
            PkiError::Random(error) => Self::Random(error),
            error => Self::invalid(error.to_string()),
        }
    }
}

impl From<AddressError> for AdminError {
    fn from(error: AddressError) -> Self {
        match error {
            AddressError::Malformed(_) => Self::invalid(error.to_string()),
            AddressError::Unreached { .. } | AddressError::Copy { .. } => {
                Self::Conflict(error.to_string())
            }
        }
    }
}

impl From<TransferError> for AdminError {
    fn from(error: TransferError) -> Self {
        Self::Conflict(error.to_string())
    }
}

/// Why the node is not ready, and refuses changes.
pub const WAITING: &str = "the data is from a release before 1.1, or from an upgrade to 1.1 that was \
    not finished; it is upgraded as soon as a majority of the voters runs this release, and \
    `watchword status` shows no other problem";

impl From<KeyDistributionError> for AdminError {
    fn from(error: KeyDistributionError) -> Self {
        Self::Conflict(error.to_string())
    }
}
