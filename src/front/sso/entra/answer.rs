//! The form that the browser posts back to Entra.

use serde::{Deserialize, Serialize};
use serde_json::json;
use watchword_auth::web::Admission;
use watchword_base::clock;
use watchword_core::client::EntraClient;
use watchword_core::id::ClientId;
use watchword_sign_in::PageError;

use super::claims::WantedClaims;
use super::hint::Hint;
use super::{Exchange, entra_of, issuer};
use crate::reply::{NOT_SET_UP, Reply};
use crate::request::Denial;
use crate::{Sso, jwt};

/// How long our token is valid, in seconds.
const TOKEN_SECONDS: u64 = 300;

/// A request whose hint was verified.
#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(super) exchange: Exchange,
    /// The cloud that has signed the hint.
    pub(super) authority: String,
    pub(super) nonce: Option<String>,
    pub(super) hint: Hint,
    pub(super) wanted: WantedClaims,
}

impl Request {
    pub(crate) async fn accept(&self, sso: &Sso, admission: Admission) -> Result<Reply, PageError> {
        let Self { exchange, nonce, hint, wanted, .. } = self;
        let Admission { client, user, attempt, assurance } = admission;
        let (entra, issuer) = (self.client(sso, client)?, issuer(sso).ok_or_else(not_set_up)?);
        let refuse = |cause: &'static str, why: &str| {
            exchange.note(sso, Some(client), cause, format!("{:?} {why}", hint.label));
            Ok(self.denial(&entra))
        };
        let Some(factor) = assurance.factor else {
            return refuse("factor", "did not complete a second factor.");
        };
        let Some(amr) = wanted.amr(factor) else {
            let why = format!("used a method that Entra does not accept: {}.", factor.name());
            return refuse("factor", &why);
        };
        let redeemed = sso.web.redeem_admission(admission).await.map_err(PageError::internal)?;
        if let Err(error) = redeemed {
            return refuse("login", &format!("could not be signed in: {error}."));
        }
        let confirmed = sso.web.confirm_entra_user(user, hint.account(), hint.upn.as_deref());
        if !confirmed.await.map_err(PageError::internal)? {
            return refuse("entra_account", "is no longer linked to the user who signed in.");
        }
        let now = clock::now().seconds();
        let mut claims = json!({
            "iss": issuer,
            "aud": &*entra.client_id,
            "sub": hint.sub,
            "iat": now,
            "exp": now + TOKEN_SECONDS,
            "auth_time": assurance.time.seconds(),
            "acr": wanted.acr,
            "amr": [amr],
        });
        if let (Some(claims), Some(nonce)) = (claims.as_object_mut(), nonce) {
            claims.insert("nonce".to_owned(), nonce.as_str().into());
        }
        let token = jwt::sign(&sso.web, jwt::ID_TOKEN, &claims).map_err(PageError::internal)?;
        let client_request_id = exchange.request_id.as_deref();
        tracing::info!(attempt, amr, client_request_id, "a second factor was confirmed to Entra");
        Ok(exchange.reply(&entra, ("id_token", token)))
    }

    /// Entra knows one refusal, whatever the reason.
    pub(crate) fn deny(
        &self,
        sso: &Sso,
        client: ClientId,
        why: Denial,
    ) -> Result<Reply, PageError> {
        let client_request_id = self.exchange.request_id.as_deref();
        tracing::info!(?why, client_request_id, "a sign-in for Entra was denied");
        Ok(self.denial(&self.client(sso, client)?))
    }

    fn denial(&self, entra: &EntraClient) -> Reply {
        self.exchange.reply(entra, ("error", "access_denied".to_owned()))
    }

    /// The client, if it still trusts the cloud and the tenant of the hint.
    fn client(&self, sso: &Sso, id: ClientId) -> Result<EntraClient, PageError> {
        let trusts = |entra: &EntraClient| {
            *entra.authority == *self.authority
                && entra.tenants.iter().any(|tenant| **tenant == *self.hint.tenant)
        };
        let entra = sso.web.decider.look(|state| entra_of(state.client(id)?).cloned());
        entra.filter(trusts).ok_or_else(|| {
            let why = "The application's authority or tenants changed during the sign-in.";
            self.exchange.note(sso, Some(id), "client_changed", why);
            not_set_up()
        })
    }
}

fn not_set_up() -> PageError {
    PageError::refused(NOT_SET_UP)
}
