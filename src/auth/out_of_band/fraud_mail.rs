//! Tells administrators by mail that a user has reported a fraud.

use std::sync::Arc;
use std::time::Duration;

use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::Applied;
use watchword_core::command::QueueFraudReport;
use watchword_core::id::UserId;
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::outbox::FraudDetails;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::{Deliveries, Message};

use crate::decider::Decider;
use crate::out_of_band::application;
use crate::{Prompts, fraud_letter};

/// How long a node tries to send the mail by itself. Some servers accept the first mail from an unknown
/// sender only after minutes.
const MAIL_TIMEOUT: Duration = Duration::from_secs(3_600);

impl Prompts {
    /// Sends the mail if `verdict` says that the user has reported a fraud.
    pub(crate) fn notify(&self, open: &OpenChallenge, verdict: Verdict) {
        let asking = &open.unanswered;
        if let Some(user) =
            asking.user.filter(|_| verdict == Verdict::Refused(Reason::FraudReported))
        {
            let application = self.decider.look(|state| application(state, asking.asker));
            let details = FraudDetails {
                username: asking.username.as_str().into(),
                application: (*application).into(),
                remote: asking.remote.as_str().into(),
            };
            self.mail_fraud_report(user, details);
        }
    }

    /// Has the mail about a sign-in of `user` sent to the addresses in `notify.mail`.
    pub fn mail_fraud_report(&self, user: UserId, details: FraudDetails) {
        if self.decider.look(|state| !state.fraud_recipients().is_empty()) {
            let report = QueueFraudReport { user, details: Arc::new(details) };
            tokio::spawn(queue(self.decider.clone(), self.backends.deliveries.clone(), report));
        }
    }
}

/// The mail to `address` about a report at `time`.
pub fn fraud_mail(state: &State, details: &FraudDetails, time: Timestamp, to: Arc<str>) -> Message {
    let settings = state.settings();
    let report = [&*details.username, &*details.application, &*details.remote];
    fraud_letter(settings, settings.user_language(), report, time).to(to)
}

/// Gives the report to the outbox. A node that cannot reach that, as in offline mode, sends it itself.
async fn queue(decider: Decider, deliveries: Arc<Deliveries>, report: QueueFraudReport) {
    let details = report.details.clone();
    let has_outbox = decider.look(|state| state.rules().has_outbox);
    if has_outbox && matches!(decider.propose_once(report.into()).await, Ok(Applied::Done)) {
        return;
    }
    for address in decider.look(State::fraud_recipients) {
        let mail = decider.look(|state| fraud_mail(state, &details, clock::now(), address));
        let carriers = decider.look(|state| state.carriers(Medium::Mail));
        if let Err(error) = deliveries.send(&carriers, &mail, MAIL_TIMEOUT).await {
            tracing::error!(error = chain(&error), "cannot send the mail about a fraud report");
        }
    }
}
