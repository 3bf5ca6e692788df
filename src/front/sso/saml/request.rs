//! A checked request that waits for its user, and its answer.

use serde::{Deserialize, Serialize};
use watchword_auth::web::{Admission, GrantError, WebRefusal};
use watchword_core::client::{Client, NameIdFormat, SamlClient, UserAttribute, WebProtocol};
use watchword_core::id::ClientId;
use watchword_core::web::{Assurance, Identity};
use watchword_sign_in::PageError;

use super::authn_context::{Naming, WantedContext};
use super::response::{Failure, ReturnAddress, Statements, new_id};
use super::subject;
use super::xml::{SAML, XmlNode, can_hold};
use crate::Sso;
use crate::reply::{NOT_SET_UP, Reply};
use crate::request::Denial;

/// What the answer needs to know of a request.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(super) back: ReturnAddress,
    /// Where the browser was, for a note to administrators.
    pub(super) from: String,
    /// The only person who may sign in.
    pub(super) subject: Option<String>,
    /// The URN that it has asked for.
    pub(super) name_id_format: Option<String>,
    pub(super) context: WantedContext,
}

/// What an assertion takes from the state.
struct Content {
    class: &'static str,
    format: NameIdFormat,
    /// `None`: it is drawn at random.
    name_id: Option<String>,
    attributes: XmlNode,
}

/// Why a user who has signed in gets no assertion.
struct Refusal {
    /// For the application.
    failure: Failure,
    /// For administrators: see [`WebRefusal`].
    cause: &'static str,
    detail: String,
}

impl Request {
    pub(crate) async fn accept(&self, sso: &Sso, admission: Admission) -> Result<Reply, PageError> {
        let Admission { client: id, user, assurance, .. } = admission;
        let client = self.client(sso, id)?;
        let is_https = sso.base_url().is_some_and(|base| base.starts_with("https:"));
        let content = sso.web.decider.look(|state| {
            let identity = state.identity(user, id, &sso.web.identifiers)?;
            Some(self.content(&identity, &client, &assurance, is_https))
        });
        let Content { class, format, name_id, attributes } = match content {
            Some(Ok(content)) => content,
            Some(Err(Refusal { failure, cause, detail })) => {
                self.note(sso, id, cause, detail);
                return self.back.failure(sso, failure);
            }
            None => return self.back.failure(sso, Failure::Denied),
        };
        let name_id = name_id.map_or_else(new_id, Ok)?;
        match sso.web.redeem_admission(admission).await.map_err(PageError::internal)? {
            Ok(()) => {}
            // Two loads of one page have met. The next load makes a login of its own.
            Err(GrantError::Used) => return Err(PageError::Unavailable),
            Err(GrantError::Ended) => return self.back.failure(sso, Failure::Denied),
        }
        let format = subject::format_urn(format);
        let said = Statements {
            audience: &client.entity_id,
            name_id: SAML.element("NameID").attribute("Format", format).text(name_id),
            assurance,
            class,
            attributes,
        };
        self.back.success(sso, said)
    }

    pub(crate) fn deny(&self, sso: &Sso, id: ClientId, denial: Denial) -> Result<Reply, PageError> {
        self.client(sso, id)?;
        let failure = match denial {
            Denial::NeedsInteraction => Failure::NoPassive,
            Denial::OtherUser => Failure::OtherUser,
            Denial::Refused(_) => Failure::Denied,
            Denial::Cancelled => Failure::Cancelled,
        };
        self.back.failure(sso, failure)
    }

    fn content(
        &self,
        identity: &Identity<'_>,
        client: &SamlClient,
        shown: &Assurance,
        is_https: bool,
    ) -> Result<Content, Refusal> {
        let name = identity.first_value(&UserAttribute::Username).unwrap_or_default();
        let is_other = |asked: &&String| !subject::is_called(identity, client, asked);
        if let Some(asked) = self.subject.as_ref().filter(is_other) {
            let detail =
                format!("The application requested user {asked:?}, but {name} is signed in.");
            return Err(Refusal { failure: Failure::OtherUser, cause: "subject", detail });
        }
        let naming = Naming {
            mfa_class: client.mfa_class,
            is_phishing_resistant: identity.is_phishing_resistant(shown),
            is_https,
        };
        let Some(class) = self.context.answer(shown, naming) else {
            let detail = if self.context.needs_phishing_resistance() {
                format!(
                    "The application requires phishing-resistant MFA, but {name} did not use a \
                     passkey, or used one that is still in its waiting time. Allow only passkeys in the application's policy."
                )
            } else {
                format!(
                    "The application requires MFA, but {name} used only a password or security \
                     questions. Require a different second factor in the application's policy."
                )
            };
            return Err(Refusal { failure: Failure::Context, cause: "authn_context", detail });
        };
        let format = subject::format_for(client, self.name_id_format.as_deref());
        let format = format.ok_or_else(|| Refusal {
            failure: Failure::NameIdFormat,
            cause: "name_id_format",
            detail: "The application's NameID format was removed during the sign-in.".to_owned(),
        })?;
        let source = client.name_id_source(format);
        // Anybody can edit a request, and an application that ignores the format would take the address for
        // another user's name.
        let is_requested = client.name_id_format.is_some_and(|default| default != format);
        let is_address = client.name_id.is_none() && format == NameIdFormat::Email;
        if is_requested
            && is_address
            && identity.first_value(&UserAttribute::Mail).is_some()
            && !identity.is_mail_verified()
        {
            let detail = format!(
                "The request asks for an email address as the NameID, but that of {name} is not verified. \
                 If the application needs it, set its NameID format to email."
            );
            return Err(Refusal { failure: Failure::NameIdMissing, cause: "name_id", detail });
        }
        let name_id =
            source.map(|source| only_value(identity, client, &source, &name)).transpose()?;
        let attributes = subject::attribute_statement(client, identity);
        Ok(Content { class, format, name_id, attributes })
    }

    /// The client as it is now, if the answer may still go where the request wants it.
    fn client(&self, sso: &Sso, id: ClientId) -> Result<SamlClient, PageError> {
        let url = self.back.consumer.as_str();
        let client = sso.web.decider.look(|state| saml_of(state.client(id)?).cloned());
        client.filter(|client| is_registered(client, url)).ok_or_else(|| {
            let detail =
                format!("The assertion consumer URL {url} was removed during the sign-in.");
            self.note(sso, id, "consumer_url", detail);
            PageError::refused(NOT_SET_UP)
        })
    }

    fn note(&self, sso: &Sso, id: ClientId, cause: &'static str, detail: String) {
        let (client, from) = (Some(id), self.from.clone());
        sso.web.refusals.note(WebRefusal { client, from, cause, detail });
    }
}

/// The NameID of the user `name`. Of several values, any choice might be another account.
fn only_value(
    identity: &Identity<'_>,
    client: &SamlClient,
    source: &UserAttribute,
    name: &str,
) -> Result<String, Refusal> {
    let words = subject::in_words(source);
    let (failure, detail) = match identity.stored_values(source).as_slice() {
        [value] if !identity.owns_name_id(client, source, value) => (
            Failure::NameIdAmbiguous,
            format!(
                "The {words} of {name}, {value:?}, also identifies another user, so it cannot be \
                 the NameID. Change it for one of them, or choose a different NameID for the \
                 application."
            ),
        ),
        [value] if can_hold(value) => return Ok(value.to_string()),
        [] | [_] => (
            Failure::NameIdMissing,
            format!(
                "{name} has no {words} that is valid in SAML, but this application requires one \
                 as the NameID. Add one to the user, or choose a different NameID for the \
                 application."
            ),
        ),
        several => (
            Failure::NameIdAmbiguous,
            format!(
                "{name} has {} values for the {words}, but this application requires exactly one \
                 as the NameID. Remove the others, or choose a different NameID for the \
                 application.",
                several.len()
            ),
        ),
    };
    Err(Refusal { failure, cause: "name_id", detail })
}

/// The part of `client` that only SAML needs.
pub(super) fn saml_of(client: &Client) -> Option<&SamlClient> {
    if let WebProtocol::Saml(saml) = &client.web()?.protocol { Some(saml) } else { None }
}

/// Whether a response may go to `url`.
pub(super) fn is_registered(client: &SamlClient, url: &str) -> bool {
    client.consumers.iter().any(|consumer| &*consumer.url == url)
}
