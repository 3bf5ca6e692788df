//! What a browser brings to a login besides what its user types.

use watchword_core::login::memory::remembered_browser::BrowserDigest;

use crate::PasskeyAnswer;

/// What a browser shows with the first request of a login.
#[derive(Clone, Default)]
pub struct BrowserProofs {
    /// The digests of the secrets under which it was remembered, for any user and client.
    pub remembered: Vec<BrowserDigest>,
    /// A passkey that the user has chosen before typing anything.
    pub passkey: Option<Box<FirstPasskey>>,
}

/// A signature that answers the question of a sign-in page.
#[derive(Clone)]
pub struct FirstPasskey {
    /// The question, as [`crate::ApiSignIns::first_question`] has named it.
    pub question: String,
    /// The signature.
    pub answer: PasskeyAnswer,
}
