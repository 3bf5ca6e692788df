//! Sign-ins to web applications: see [`watchword_core::web`].
//!
//! A front passes each request to [`Logins::enter_web`](crate::Logins::enter_web), and shows the pages
//! until that admits the user. Then it redeems the [`Admission`], at once or by a [`Code`]. Nothing
//! here knows the front's protocol.

mod entra_user;
mod entry;
mod microsoft_keys;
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

use watchword_base::random;
use watchword_core::sha256::sha256;
use watchword_core::web::TokenDigest;

use crate::Error;

/// What a node keeps in memory for web applications.
#[derive(Default)]
pub(crate) struct WebMemory {
    signers: signer::Signers,
    saml_key_wanted: tokio::sync::Notify,
    microsoft_keys: microsoft_keys::MicrosoftKeys,
    readiness: readiness::Readiness,
}

fn digest(secret: &str) -> TokenDigest {
    sha256(secret)
}

fn draw<const N: usize>() -> Result<[u8; N], Error> {
    random::bytes().map_err(|error| Error::Web(error.into()))
}
