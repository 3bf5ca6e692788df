//! Finds the client of a request, and hands the request to [`Transactions`].

use std::net::IpAddr;
use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::Method;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use watchword_admin::Admin;
use watchword_auth::{Check, Error, RecentError, Transactions};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_base::sender::Sender;
use watchword_core::id::ClientId;

use crate::answer::{Answer, Failure};
use crate::parameters::Parameters;

#[derive(Clone)]
struct Front {
    transactions: Arc<Transactions>,
    admin: Admin,
}

/// All routes, each below the key of a client. The caller limits the bodies.
pub fn router(transactions: Arc<Transactions>, admin: Admin) -> Router {
    Router::new().fallback(serve).with_state(Front { transactions, admin })
}

async fn serve(State(front): State<Front>, head: Parts, body: Bytes) -> Response {
    front.answer(&head, &body).await.unwrap_or_else(Answer::Failed).into_response()
}

impl Front {
    async fn answer(&self, head: &Parts, body: &[u8]) -> Result<Answer, Failure> {
        // Administrators end the path with a slash or not, and the plug-ins add their own.
        let segments: Vec<_> = head.uri.path().split('/').filter(|it| !it.is_empty()).collect();
        let (key, endpoint) = segments.split_first().unwrap_or((&"", &[]));
        let address = match head.extensions.get::<Sender>() {
            Some(Sender::At(address)) => *address,
            Some(Sender::Behind(_) | Sender::Disputed(..)) | None => {
                return Err(Failure::SenderUnknown);
            }
        };
        let client = self.client(key, address).await?;
        let parameters = Parameters::read(head, body)?;
        match (&head.method, endpoint) {
            (&Method::POST | &Method::GET, ["validate", "check"]) => {
                self.check(client, address, &parameters).await
            }
            (&Method::GET, ["validate", "polltransaction"]) => self
                .poll(client, parameters.transaction().ok_or(Failure::Missing("transaction_id"))?),
            (&Method::GET, ["validate", "polltransaction", transaction]) => {
                self.poll(client, transaction)
            }
            (_, ["validate", "initialize"]) => {
                Err(Failure::NotServed("Passkeys do not work here. Sign in with your name."))
            }
            (_, ["validate", "offlinerefill"]) => Err(Failure::NoOfflineLogon),
            (_, ["auth"] | ["token", ..] | ["validate", "triggerchallenge"]) => {
                Err(Failure::NotServed(
                    "Watchword has no service accounts. Set the plug-in to send an empty password instead.",
                ))
            }
            _ => Err(Failure::NotServed(
                "Watchword serves only /validate/check and /validate/polltransaction.",
            )),
        }
    }

    /// The client that has `key`, if the key counts at `address`.
    async fn client(&self, key: &str, address: IpAddr) -> Result<ClientId, Failure> {
        let client = self.admin.plug_in_with(key).await.map_err(|error| undecided(&error))?;
        let Some(client) = client else {
            self.transactions
                .observations
                .recent_errors
                .record(RecentError::WrongPlugInKey(address));
            log_throttle::once_a_second("plug_in_key", |suppressed| {
                tracing::warn!(%address, suppressed, "the path of a plug-in has no valid key");
            });
            return Err(Failure::WrongKey);
        };
        let is_covered = self.transactions.decider.look(|state| {
            let plug_in = state.client(client).and_then(|client| client.privacyidea());
            plug_in.is_some_and(|plug_in| plug_in.covers(address))
        });
        if !is_covered {
            self.transactions
                .observations
                .recent_errors
                .record(RecentError::MisplacedPlugIn(address));
            log_throttle::once_a_second("plug_in_address", |suppressed| {
                tracing::warn!(%address, %client, suppressed, "a plug-in is not at an address of its client");
            });
            return Err(Failure::WrongAddress(address));
        }
        Ok(client)
    }

    async fn check(
        &self,
        client: ClientId,
        address: IpAddr,
        parameters: &Parameters,
    ) -> Result<Answer, Failure> {
        let username =
            self.transactions.decider.look(|state| parameters.username_in(state))?.into();
        let typed = parameters.typed()?;
        let transaction = parameters.transaction().map(str::to_owned);
        let is_windows_logon = parameters.is_windows_logon;
        let check = Check { client, address, username, typed, transaction, is_windows_logon };
        match self.transactions.check(check).await {
            Ok(outcome) => Ok(Answer::Checked(outcome)),
            Err(Error::RateLimited) => Err(Failure::RateLimited),
            Err(error) => Err(undecided(&error)),
        }
    }

    fn poll(&self, client: ClientId, transaction: &str) -> Result<Answer, Failure> {
        // A node that is cut off would never hear of the approval.
        match self.transactions.decider.is_ready() {
            true => Ok(Answer::Polled(self.transactions.transaction_status(client, transaction))),
            false => Err(Failure::Undecided),
        }
    }
}

fn undecided(error: &(dyn std::error::Error + 'static)) -> Failure {
    log_throttle::once_a_second("plug_in_undecided", |suppressed| {
        tracing::warn!(error = chain(error), suppressed, "cannot decide the login of a plug-in");
    });
    Failure::Undecided
}
