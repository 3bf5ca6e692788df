//! A request that was checked, and its answer through the browser.

use serde::{Deserialize, Serialize};
use watchword_auth::web::{Admission, WebRefusal};
use watchword_core::id::ClientId;
use watchword_sign_in::PageError;

use super::assurance::Level;
use super::client::RelyingParty;
use crate::Sso;
use crate::reply::{NOT_SET_UP, Reply};
use crate::request::Denial;

/// What codes are sealed for.
pub(super) const CODE_PURPOSE: &str = "oidc code";

/// What must be known to answer an application.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(super) back: ReturnAddress,
    pub(super) grant: Grant,
    /// The values of `acr` that the application has asked for, its favourite first.
    pub(super) levels: Vec<Level>,
    /// Whether it takes no other.
    pub(super) is_level_essential: bool,
    /// Where the browser was.
    pub(super) from: String,
}

/// Where the answer goes, and how.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct ReturnAddress {
    pub(super) uri: String,
    pub(super) state: Option<String>,
    pub(super) mode: ResponseMode,
}

/// Where the browser carries the fields of an answer.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum ResponseMode {
    Query,
    Fragment,
    FormPost,
}

/// What the application gets for the code, and what it must show with it.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Grant {
    pub(super) scope: String,
    /// The scopes whose claims it wants in the ID token.
    pub(super) id_token_scope: String,
    pub(super) nonce: Option<String>,
    /// SHA-256 of the code verifier.
    pub(super) challenge: Option<[u8; 32]>,
}

/// What is sealed into a code.
#[derive(Serialize, Deserialize)]
pub(super) struct CodeContent {
    pub(super) redirect_uri: String,
    pub(super) grant: Grant,
    pub(super) level: Level,
}

impl Request {
    /// The answer with a code.
    pub(crate) async fn accept(&self, sso: &Sso, admission: Admission) -> Result<Reply, PageError> {
        let issuer = self.check_again(sso, admission.client)?;
        let reached = Level::reached(sso, admission.user, admission.client, &admission.assurance);
        let level = self.levels.iter().copied().find(|level| *level <= reached);
        if level.is_none() && self.is_level_essential {
            let detail = if self.levels == [Level::PhishingResistant] {
                "The application requires phishing-resistant MFA, but the user did not use a \
                 passkey, or used one that is still in its waiting time. Require a passkey in the application's policy."
            } else {
                "The application requires MFA, but the user completed only one factor. The \
                 application's policy does not require a second factor for this user, or allows \
                 security questions."
            };
            let (client, from) = (Some(admission.client), self.from.clone());
            let refusal = WebRefusal { client, from, cause: "acr", detail: detail.to_owned() };
            sso.web.refusals.note(refusal);
            let error = "unmet_authentication_requirements";
            return Ok(self.back.error(issuer, error, detail.to_owned()));
        }
        let (redirect_uri, grant) = (self.back.uri.clone(), self.grant.clone());
        let content = CodeContent { redirect_uri, grant, level: level.unwrap_or(reached) };
        let code = sso.web.issue_code(CODE_PURPOSE, admission, content);
        Ok(self.back.reply(issuer, vec![("code", code.map_err(PageError::internal)?)]))
    }

    /// The answer with an error (OpenID Connect Core section 3.1.2.6).
    pub(crate) fn deny(
        &self,
        sso: &Sso,
        client: ClientId,
        denial: Denial,
    ) -> Result<Reply, PageError> {
        let (error, description) = match denial {
            Denial::NeedsInteraction => ("login_required", "The user must sign in."),
            Denial::OtherUser => ("login_required", "A different user is signed in."),
            Denial::Refused(_) => {
                ("access_denied", "The user is not allowed to sign in to this application.")
            }
            Denial::Cancelled => ("access_denied", "The user did not sign in."),
        };
        let issuer = self.check_again(sso, client)?;
        Ok(self.back.error(issuer, error, description.to_owned()))
    }

    /// The issuer, if the address to return to is still registered.
    fn check_again(&self, sso: &Sso, client: ClientId) -> Result<String, PageError> {
        let party = RelyingParty::with_id(sso, client);
        let party = party.filter(|party| party.check_redirect_uri(&self.back.uri).is_ok());
        party.and(sso.base_url()).ok_or_else(|| PageError::refused(NOT_SET_UP))
    }
}

impl ReturnAddress {
    pub(super) fn error(&self, issuer: String, error: &str, description: String) -> Reply {
        self.reply(issuer, vec![("error", error.to_owned()), ("error_description", description)])
    }

    /// Names the issuer, so that an application with several cannot mix them up (RFC 9207).
    fn reply(&self, issuer: String, mut fields: Vec<(&'static str, String)>) -> Reply {
        fields.extend(self.state.clone().map(|state| ("state", state)));
        fields.push(("iss", issuer));
        match self.mode {
            ResponseMode::Query => Reply::with_query(&self.uri, &fields),
            ResponseMode::Fragment => {
                let mut fragment = form_urlencoded::Serializer::new(String::new());
                let fragment = fragment.extend_pairs(fields).finish();
                Reply::Redirect(format!("{}#{fragment}", self.uri))
            }
            ResponseMode::FormPost => Reply::Post { to: self.uri.clone(), fields },
        }
    }
}
