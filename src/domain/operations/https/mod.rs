//! The cluster's certificate for HTTPS: administrators upload one, or the leader orders it by ACME.
//!
//! Nothing here removes a certificate, and nothing replaces it by one that clients would refuse.

mod account;
mod acme;
mod dns;
pub mod eap;
pub mod leader;
mod order;
mod upload;
pub mod view;

use std::sync::{Arc, Mutex, PoisonError};

use watchword_admin_kit::hook::Hook;
use watchword_admin_kit::{AdminError, Caller, Handler, Replica, Result};
use watchword_api::{self as api, HttpsView, NodeHttpsView};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{RenewCertificate, SetAcme};
use watchword_core::state::State;
use watchword_delivery::Deliveries;
use watchword_keys::certificate::ServerCertificate;

/// Orders the cluster's certificate, and knows how far this node has followed it. Clones share
/// everything.
#[derive(Clone)]
pub struct Certificates {
    replica: Replica,
    /// They make the connections to the authority.
    deliveries: Arc<Deliveries>,
    served: Arc<Mutex<HttpsServed>>,
    /// Publishes the records for DNS-01.
    dns_hook: Option<Hook>,
}

/// How far a node has followed the cluster's certificate and its order.
#[derive(Clone, Debug, Default)]
pub struct HttpsServed {
    /// The revision that it has followed.
    pub revision: u64,
    /// What has failed in that.
    pub problem: Option<String>,
}

#[compiled_here]
impl Handler<api::ShowCertificate> for Certificates {
    async fn handle(&self, caller: &Caller, _: api::ShowCertificate) -> Result<HttpsView> {
        Ok(view::of(&caller.state_for(api::ShowCertificate::NEEDS).await?))
    }
}

#[compiled_here]
impl Handler<api::ListNodeCertificates> for Certificates {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListNodeCertificates,
    ) -> Result<Vec<NodeHttpsView>> {
        let state = caller.state_for(api::ListNodeCertificates::NEEDS).await?;
        Ok(caller.statuses(&state).await.into_iter().filter_map(|status| status.https).collect())
    }
}

#[compiled_here]
impl Handler<api::RenewCertificate> for Certificates {
    async fn handle(&self, caller: &Caller, _: api::RenewCertificate) -> Result<()> {
        let state = caller.state_for(api::RenewCertificate::NEEDS).await?;
        let order = &state.https().order;
        let is_limited = order.failure.as_ref().is_some_and(|failure| failure.is_rate_limit);
        if let Some(due) = order.due.filter(|due| is_limited && *due > clock::now()) {
            return Err(AdminError::Conflict(format!(
                "the CA's rate limit was reached; the order will be retried automatically at {}",
                rfc3339(due)
            )));
        }
        caller.propose(RenewCertificate {}.into()).await
    }
}

#[compiled_here]
impl Handler<api::StopRenewal> for Certificates {
    async fn handle(&self, caller: &Caller, _: api::StopRenewal) -> Result<()> {
        caller.propose(SetAcme { acme: None }.into()).await
    }
}

impl Certificates {
    pub fn new(replica: Replica, deliveries: Arc<Deliveries>, dns_hook: Option<Hook>) -> Self {
        Self { replica, deliveries, served: Arc::default(), dns_hook }
    }

    /// Records how far this node has followed the cluster's certificate, for its status.
    pub fn note_served(&self, served: HttpsServed) {
        *self.served.lock().unwrap_or_else(PoisonError::into_inner) = served;
    }

    /// What this node shows for HTTPS, if it serves that. `shown` are all its certificates, by section.
    pub fn own_https(
        &self,
        state: &State,
        shown: &[(&str, Arc<ServerCertificate>)],
    ) -> Option<NodeHttpsView> {
        let HttpsServed { revision, problem } =
            self.served.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let (_, shown) = shown.iter().find(|(section, _)| *section == "https")?;
        let node = self.replica.node();
        Some(NodeHttpsView {
            node,
            name: state.nodes().get(node).and_then(|it| it.name.as_deref()).map(Into::into),
            source: view::source(shown.origin()),
            certificate: view::certificate(shown.chain().first()?)?,
            revision,
            problem,
        })
    }
}
