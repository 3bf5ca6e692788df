//! A checked request that waits for its user, and its answer.

use serde::{Deserialize, Serialize};
use watchword_auth::web::{Admission, GrantError, WebRefusal};
use watchword_core::client::{Client, SamlClient, WebProtocol};
use watchword_core::id::ClientId;
use watchword_sign_in::PageError;

use super::authn_context::WantedContext;
use super::response::{Failure, ReturnAddress, Statements, new_id};
use super::subject;
use super::xml::SAML;
use crate::Sso;
use crate::person::Person;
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

impl Request {
    pub(crate) async fn accept(&self, sso: &Sso, admission: Admission) -> Result<Reply, PageError> {
        let Admission { client: id, user, assurance, .. } = admission;
        let client = self.client(sso, id)?;
        let refuse = |failure: Failure, cause: &'static str, detail: String| {
            self.note(sso, id, cause, detail);
            self.back.failure(sso, failure)
        };
        let Some(person) = sso.logins.look(|state| Person::of(state, user)) else {
            return self.back.failure(sso, Failure::Denied);
        };
        let name = &person.username;
        let is_other = |asked: &&String| !subject::is_called(&person, asked);
        if let Some(asked) = self.subject.as_ref().filter(is_other) {
            let detail =
                format!("The application requested user {asked:?}, but {name} is signed in.");
            return refuse(Failure::OtherUser, "subject", detail);
        }
        let is_https = sso.base_url().is_some_and(|base| base.starts_with("https:"));
        let Some(class) = self.context.answer(&assurance, is_https) else {
            let detail = format!(
                "The application requires MFA, but {name} used only a password or security \
                 questions. Require a different second factor in the application's policy."
            );
            return refuse(Failure::Context, "authn_context", detail);
        };
        let Some(format) = subject::format_for(&client, self.name_id_format.as_deref()) else {
            let detail = "The application's NameID format was removed during the sign-in.";
            return refuse(Failure::NameIdFormat, "name_id_format", detail.to_owned());
        };
        let name_id = match subject::source_of(&client, format) {
            None => new_id()?,
            Some(source) => {
                let Some(value) = subject::values(&person, source).pop() else {
                    let detail = format!(
                        "{name} has no {} that is valid in SAML, but this application requires \
                         one as the NameID. Add one to the user, or choose a different NameID \
                         for the application.",
                        subject::in_words(source)
                    );
                    return refuse(Failure::NameIdMissing, "name_id", detail);
                };
                value
            }
        };
        match sso.logins.redeem_admission(admission).await.map_err(PageError::internal)? {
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
            attributes: subject::attribute_statement(&client, &person),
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

    /// The client as it is now, if the answer may still go where the request wants it.
    fn client(&self, sso: &Sso, id: ClientId) -> Result<SamlClient, PageError> {
        let url = self.back.consumer.as_str();
        let client = sso.logins.look(|state| saml_of(state.client(id)?).cloned());
        client.filter(|client| is_registered(client, url)).ok_or_else(|| {
            let detail =
                format!("The assertion consumer URL {url} was removed during the sign-in.");
            self.note(sso, id, "consumer_url", detail);
            PageError::refused(NOT_SET_UP)
        })
    }

    fn note(&self, sso: &Sso, id: ClientId, cause: &'static str, detail: String) {
        let (client, from) = (Some(id), self.from.clone());
        sso.logins.web_refusals.note(WebRefusal { client, from, cause, detail });
    }
}

/// The part of `client` that only SAML needs.
pub(super) fn saml_of(client: &Client) -> Option<&SamlClient> {
    if let WebProtocol::Saml(saml) = &client.web()?.protocol { Some(saml) } else { None }
}

/// Whether a response may go to `url`.
pub(super) fn is_registered(client: &SamlClient, url: &str) -> bool {
    client.consumers.iter().any(|consumer| &*consumer.url == url)
}
