//! Records a step of the leader's order at the ACME authority.

use std::sync::Arc;

use super::put_certificate::check_chain;
use crate::command::audit::{Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::history::record::{Event, Record};
use crate::https::{HttpsCertificate, OpenOrder, OrderFailure, OrderProgress};
use crate::node::NodeId;
use crate::state::State;
use crate::time::Timestamp;

/// Records a step of the order, unless anything has changed since the leader began that step. So a
/// leader that was deposed meanwhile changes nothing, and neither does an order that an
/// administrator has replaced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvanceOrder {
    /// The node that has made the step.
    pub node: NodeId,
    /// The revision from which it has started.
    pub revision: u64,
    /// The step.
    pub step: OrderStep,
}

/// What has become of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OrderStep {
    /// The authority has taken it.
    Opened(OpenOrder),
    /// The authority has issued the certificate.
    Issued {
        /// The certificate in DER, followed by those that lead to its authority.
        chain: Arc<[Arc<[u8]>]>,
        /// When to order the next one.
        renew: Timestamp,
    },
    /// The attempt has failed.
    Failed {
        /// Why.
        failure: OrderFailure,
        /// When to try again.
        retry: Timestamp,
        /// Whether the next attempt can continue the same order.
        keeps_order: bool,
    },
}

impl Apply for AdvanceOrder {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let is_current = state.https.revision == self.revision;
        let acme = state.https.acme.as_ref().filter(|_| is_current);
        let key = acme.ok_or(Refusal::OrderSuperseded)?.certificate_key.clone();
        match &self.step {
            OrderStep::Opened(order) => {
                let progress = &mut state.change_https().order;
                (progress.due, progress.open) = (None, Some(order.clone()));
            }
            OrderStep::Issued { chain, renew } => {
                check_chain(chain)?;
                let subject = Subject::new("HTTPS", Target::Https);
                let before = subject.fields(state);
                let https = state.change_https();
                https.certificate = Some(HttpsCertificate { chain: chain.clone(), key });
                https.order = OrderProgress { due: Some(*renew), open: None, failure: None };
                let changes = before.changes(&subject.fields(state));
                state.add_record(Record::Event(Box::new(Event {
                    about: subject.name,
                    changes,
                    ..Event::by_node(self.node, "certificate.issue", at.now)
                })));
            }
            OrderStep::Failed { failure, retry, keeps_order } => {
                let progress = &mut state.change_https().order;
                (progress.due, progress.failure) = (Some(*retry), Some(failure.clone()));
                progress.open = progress.open.take().filter(|_| *keeps_order);
            }
        }
        Ok(())
    }
}
