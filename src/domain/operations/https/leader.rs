//! The leader's work for the certificate: it orders one when that is due, and records each step.
//!
//! The state says what is due and how far the order is, so a new leader simply goes on.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use watchword_admin_kit::hook::Hook;
use watchword_admin_kit::{AdminError, Caller, LeaderTask, Result};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::Refusal;
use watchword_core::command::{AdvanceOrder, OrderStep};
use watchword_core::https::{Acme, AcmeChallenge, Https, OrderFailure};
use watchword_core::limits::HTTPS_CHAIN_BYTES_MAX;
use watchword_core::sealed::Sealed;
use watchword_core::time::{MINUTE_MS, Timestamp};
use watchword_keys::Owner;
use watchword_keys::certificate::{
    AcmeKey, CertificateDefect, UploadError, UploadedCertificate, end, is_for,
};
use zeroize::Zeroizing;

use super::acme::{AcmeError, AcmeSession};
use super::{Certificates, dns, order};

/// Pause between two looks for work.
const LOOK: Duration = Duration::from_millis(250);
/// Pause after the cluster has not taken a step.
const RETRY: Duration = Duration::from_secs(5);
/// How long the leader waits until all nodes can answer the authority.
const NODES_WAIT: Duration = Duration::from_secs(10);
/// How far the authority's clock may be ahead, in milliseconds. Some begin a certificate at once.
const CLOCK_AHEAD_MS: u64 = 5_000;
/// The longest pause after a failure, and the longest that an authority can ask for.
const PAUSE_MS_MAX: u64 = 6 * 60 * MINUTE_MS;
const ASKED_PAUSE_MS_MAX: u64 = 7 * 24 * 60 * MINUTE_MS;

/// Orders the cluster's certificate when one is due.
pub struct CertificateRenewal {
    pub certificates: Certificates,
    /// It asks the nodes how far they have followed an order.
    pub caller: Caller,
}

#[compiled_here]
impl LeaderTask for CertificateRenewal {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "the order of the certificate was interrupted";

    async fn step(&mut self) -> Result<()> {
        let cluster = &self.caller.cluster;
        let https = cluster.look(|state| state.https().clone());
        let Some(acme) = &https.acme else { return Ok(()) };
        // A leader with a wrong clock would use up what the authority allows.
        let Ok(now) = cluster.time() else { return Ok(()) };
        if https.order.due.is_none_or(|due| due <= now) {
            tokio::select! {
                () = self.certificates.make_step(&self.caller, https.revision, acme) => {}
                () = self.certificates.superseded(https.revision) => {}
            }
        }
        Ok(())
    }
}

impl Certificates {
    /// Returns when this node no longer leads, or the order has changed.
    async fn superseded(&self, revision: u64) {
        while self.replica.leads()
            && self.replica.cluster.look(|state| state.https().revision) == revision
        {
            sleep(LOOK).await;
        }
    }

    async fn make_step(&self, caller: &Caller, revision: u64, acme: &Acme) {
        match self.record_step(caller, revision, acme).await {
            Ok(()) | Err(AdminError::Refused(Refusal::OrderSuperseded)) => {}
            Err(error) => {
                tracing::warn!(
                    error = chain(&error),
                    "the order of the certificate was interrupted"
                );
                sleep(RETRY).await;
            }
        }
    }

    async fn record_step(&self, caller: &Caller, revision: u64, acme: &Acme) -> Result<()> {
        // A new leader may not have applied the last step of the old one yet.
        let https = self.replica.state().await?.https().clone();
        if https.revision != revision {
            return Ok(());
        }
        let step = match self.step(caller, &https, acme).await {
            Ok(step) => step,
            Err(error) => {
                tracing::warn!(%error, "the order of the certificate has failed");
                failed(&https, &error, self.replica.cluster.time()?)
            }
        };
        let advance = AdvanceOrder { node: self.replica.node(), revision, step };
        self.replica.propose_alone(advance.into()).await
    }

    async fn step(
        &self,
        caller: &Caller,
        https: &Https,
        acme: &Acme,
    ) -> Result<OrderStep, AcmeError> {
        let key = AcmeKey::from_der(&self.open_key(Owner::AcmeAccountKey, &acme.account_key)?)?;
        let mut session =
            AcmeSession::open(&self.deliveries, &acme.directory, &acme.trust, key).await?;
        session.account = Some(acme.account.to_string());
        let Some(open) = &https.order.open else {
            return order::open(&mut session, acme).await.map(OrderStep::Opened);
        };
        let needs_records = acme.challenge == AcmeChallenge::Dns && !open.answers.is_empty();
        let problem = if open.answers.is_empty() || needs_records {
            None
        } else {
            self.wait_for_nodes(caller, https.revision).await?
        };
        let key = self.open_key(Owner::HttpsKey, &acme.certificate_key)?;
        let finishing = order::finish(&mut session, acme, &open.url, &key);
        let finished = if needs_records {
            dns::with_records(self.require_dns_hook()?, open, finishing).await
        } else {
            finishing.await
        };
        match (finished, problem) {
            (Ok(file), _) => {
                let now =
                    self.replica.cluster.time().map_err(|error| AcmeError::Ours(chain(&error)))?;
                issued(&file, &key, acme, now)
            }
            (Err(AcmeError::Lost(why)), Some(problem)) => {
                Err(AcmeError::Lost(format!("{why}; {problem}")))
            }
            (Err(error), _) => Err(error),
        }
    }

    /// Waits until each node that is up can answer the authority. Returns the problem of one that
    /// cannot. If none can, the authority is not asked: it counts failed checks.
    async fn wait_for_nodes(
        &self,
        caller: &Caller,
        revision: u64,
    ) -> Result<Option<String>, AcmeError> {
        let end = tokio::time::Instant::now() + NODES_WAIT;
        let nodes = loop {
            let statuses = caller.ask_statuses(&caller.cluster.state(), &BTreeSet::new()).await;
            let nodes: Vec<_> = statuses.into_iter().filter_map(|status| status.https).collect();
            if nodes.iter().all(|node| node.revision >= revision)
                || tokio::time::Instant::now() >= end
            {
                break nodes;
            }
            sleep(LOOK).await;
        };
        let problem =
            nodes.iter().find_map(|it| Some(format!("node {} {}", it.node, it.problem.as_ref()?)));
        if nodes.iter().any(|node| node.problem.is_none()) {
            return Ok(problem);
        }
        let without_https =
            || "no node has an [https] section in its configuration file".to_owned();
        Err(AcmeError::Ours(problem.unwrap_or_else(without_https)))
    }

    pub(super) fn require_dns_hook(&self) -> Result<&Hook, AcmeError> {
        self.dns_hook.as_ref().ok_or_else(|| {
            AcmeError::Ours(format!(
                "node {} has no DNS hook; set [hooks] acme_dns on every node that can be the leader",
                self.replica.node()
            ))
        })
    }

    fn open_key(&self, owner: Owner, sealed: &Sealed) -> Result<Zeroizing<Vec<u8>>, AcmeError> {
        self.replica.keys.open(owner, sealed).map_err(|error| AcmeError::Ours(chain(&error)))
    }
}

/// Checks the authority's certificate as that of an administrator is checked. It is renewed when two
/// thirds of the time that it has left are over.
fn issued(file: &[u8], key: &[u8], acme: &Acme, now: Timestamp) -> Result<OrderStep, AcmeError> {
    let unusable =
        |why: &str| AcmeError::Lost(format!("the issued certificate cannot be used: {why}"));
    let read = UploadedCertificate::read(file, Some(key), "", now.plus_ms(CLOCK_AHEAD_MS));
    let UploadedCertificate { chain, .. } = read.map_err(|error| match error {
        // The next attempt fetches the same certificate again.
        UploadError::Defect(CertificateDefect::NotYet(_)) => AcmeError::Ours(error.to_string()),
        _ => unusable(&error.to_string()),
    })?;
    let lacks = |name: &&Arc<str>| !chain.first().is_some_and(|own| is_for(own, name));
    if let Some(name) = acme.names.iter().find(lacks) {
        return Err(unusable(&format!("it does not cover {name}")));
    }
    if chain.iter().map(|one| one.len()).sum::<usize>() > HTTPS_CHAIN_BYTES_MAX {
        return Err(unusable("its chain is too long"));
    }
    let left_ms = end(&chain).unwrap_or(now).ms_since(now);
    let chain = chain.iter().map(|one| one.as_ref().into()).collect();
    Ok(OrderStep::Issued { chain, renew: now.plus_ms(left_ms / 3 * 2) })
}

fn failed(https: &Https, error: &AcmeError, now: Timestamp) -> OrderStep {
    let count = https.order.failure.as_ref().map_or(0, |it| it.count).saturating_add(1);
    let asked =
        if let AcmeError::Refused { retry_after, .. } = error { *retry_after } else { None };
    let reason = if error.is("accountDoesNotExist") {
        "the CA no longer recognises the account; save the order again".to_owned()
    } else if error.is("badCSR") {
        format!("{error}; if the CA requires another key type, order again with that type")
    } else {
        error.to_string()
    };
    OrderStep::Failed {
        failure: OrderFailure {
            count,
            reason: reason.into(),
            is_rate_limit: error.is("rateLimited"),
        },
        retry: now.plus_ms(pause_ms(count, asked)),
        keeps_order: !matches!(error, AcmeError::Lost(_)),
    }
}

/// The pause after `count` failures in a row: 1, 4, 16 and 64 minutes, and so on. Let's Encrypt allows
/// five failed checks of a name in an hour.
fn pause_ms(count: u32, asked: Option<Duration>) -> u64 {
    let own = 4_u64.saturating_pow(count.saturating_sub(1)).saturating_mul(MINUTE_MS);
    let asked = asked.map_or(0, |asked| asked.as_secs().saturating_mul(1_000));
    own.min(PAUSE_MS_MAX).max(asked.min(ASKED_PAUSE_MS_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_and_are_as_long_as_the_authority_asks() {
        let minutes =
            |count, asked: Option<u64>| pause_ms(count, asked.map(Duration::from_secs)) / MINUTE_MS;
        assert_eq!([1, 2, 3, 4, 6, 99].map(|count| minutes(count, None)), [1, 4, 16, 64, 360, 360]);
        assert_eq!(minutes(1, Some(86_400)), 1_440);
        assert_eq!(minutes(3, Some(1)), 16);
        assert_eq!(minutes(1, Some(u64::MAX)), 7 * 1_440);
    }
}
