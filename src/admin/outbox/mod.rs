//! Sends all email and SMS that no sign-in waits for. The rules are in [`watchword_core::outbox`].
//!
//! | file | job |
//! |---|---|
//! | `scan` | finds what the [sources](MessageSource) and the records ask for |
//! | `backlog` | keeps that in queues, by medium and priority |
//! | `pace` | says whether a provider may get another message |
//! | `attempt` | writes and sends one message |
//! | `sender` | the leader's loop |
//! | `view` | what an administrator sees |

mod administrator;
mod attempt;
mod backlog;
mod pace;
mod scan;
mod sender;
mod view;

use std::sync::{Arc, Mutex, PoisonError};

use watchword_admin_kit::outbox::{MessageSource, time_of};
use watchword_admin_kit::{Caller, Replica, Result};
use watchword_core::command::TrackMessages;
use watchword_core::outbox::Outbox;
use watchword_core::state::State;
use watchword_domain_logs::report::{ReportEmails, Reporter};
use watchword_domain_provisioning::sync::invitation::SyncInvitations;

pub(crate) use self::administrator::note_alert;
use self::administrator::{FailedAlerts, FraudReports};
pub(crate) use self::sender::OutboxSender;

type Sources = Arc<[Arc<dyn MessageSource>]>;

fn sources(caller: &Caller) -> Sources {
    let others: [Arc<dyn MessageSource>; 4] = [
        Arc::new(SyncInvitations { replica: caller.replica.clone() }),
        Arc::new(ReportEmails::new(Reporter::new(caller))),
        Arc::new(FraudReports),
        Arc::new(FailedAlerts),
    ];
    watchword_domain_users::outbox::sources(&caller.replica).into_iter().chain(others).collect()
}

/// Where the records are kept: in the log, or below feature level 6 in this node's memory. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Records(Arc<Mutex<Outbox>>);

impl Records {
    fn of(&self, state: &State) -> Outbox {
        if state.rules().has_outbox {
            return state.outbox().clone();
        }
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    async fn track(&self, replica: &Replica, entry: TrackMessages) -> Result<()> {
        if replica.cluster.look(|state| state.rules().has_outbox) {
            return replica.propose_alone(entry.into()).await;
        }
        let now = replica.cluster.look(time_of);
        entry.apply_to(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner), now);
        Ok(())
    }
}
