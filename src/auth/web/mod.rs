//! Sign-ins to web applications: see [`watchword_core::web`].
//!
//! A front passes each request to [`WebTokens::enter_web`], and shows the pages
//! until that admits the user. Then it redeems the [`Admission`], at once or by a [`Code`]. Nothing
//! here knows the front's protocol.

mod entra_user;
mod entry;
mod microsoft_keys;
mod portal_ticket;
mod readiness;
mod refusal_log;
mod sealed;
mod session;
mod signer;
mod token;

pub use entry::{Admission, Demands, WebStep};
pub use microsoft_keys::{MicrosoftKey, MicrosoftKeyError};
pub use refusal_log::{WebRefusal, WebRefusalLog};
pub use session::WebVisitor;
pub use signer::Signer;
pub use token::{Code, GrantError, IssuedTokens, RefreshRequest, TokenRequest, access_token_id};

use std::sync::Arc;

use tokio::sync::Notify;
use watchword_base::random;
use watchword_core::sha256::sha256;
use watchword_core::web::{IdentifierIndex, TokenDigest};
use watchword_keys::Keyring;

use crate::limit::write_rate::WriteLimits;
use crate::logins::NodeParts;
use crate::web::microsoft_keys::MicrosoftKeys;
use crate::web::readiness::Readiness;
use crate::web::signer::Signers;
use crate::{Backends, Decider, Error, Observations, Tickets};

/// Admits users to web applications, and issues and checks their sessions and tokens.
pub struct WebTokens {
    /// The state that has the applications and their sessions.
    pub decider: Decider,
    /// Where a front notes what it sees.
    pub observations: Arc<Observations>,
    keys: Arc<Keyring>,
    backends: Backends,
    write_limits: Arc<WriteLimits>,
    tickets: Arc<Tickets>,
    signers: Signers,
    saml_key_wanted: Notify,
    microsoft_keys: MicrosoftKeys,
    readiness: Readiness,
    /// Why requests of web applications were refused lately.
    pub refusals: WebRefusalLog,
    /// Who has which email address or NameID.
    pub identifiers: IdentifierIndex,
}

impl WebTokens {
    pub(crate) fn new(
        node: &NodeParts,
        decider: &Decider,
        observations: &Arc<Observations>,
        tickets: &Arc<Tickets>,
    ) -> Self {
        Self {
            decider: decider.clone(),
            observations: observations.clone(),
            keys: node.keys.clone(),
            backends: node.backends.clone(),
            write_limits: node.write_limits.clone(),
            tickets: tickets.clone(),
            signers: Signers::default(),
            saml_key_wanted: Notify::new(),
            microsoft_keys: MicrosoftKeys::default(),
            readiness: Readiness::default(),
            refusals: WebRefusalLog::default(),
            identifiers: IdentifierIndex::default(),
        }
    }
}

fn digest(secret: &str) -> TokenDigest {
    sha256(secret)
}

fn draw<const N: usize>() -> Result<[u8; N], Error> {
    random::bytes().map_err(|error| Error::Web(error.into()))
}
