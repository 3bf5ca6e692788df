//! Tells administrators by mail that a user has reported a fraud. The node that has received the
//! report sends the mail.

use std::sync::Arc;
use std::time::Duration;

use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::provider::Medium;

use crate::out_of_band::application;
use crate::{Prompts, fraud_letter};

/// How long the node tries to send the mail. Some servers accept the first mail from an unknown
/// sender only after minutes.
const MAIL_TIMEOUT: Duration = Duration::from_secs(3_600);

impl Prompts {
    /// Sends the mail if `verdict` says that the user has reported a fraud.
    pub(crate) fn notify(&self, open: &OpenChallenge, verdict: Verdict) {
        if verdict == Verdict::Refused(Reason::FraudReported) {
            let asking = &open.unanswered;
            let application = self.decider.look(|state| application(state, asking.asker));
            self.mail_fraud_report(&asking.username, &application, &asking.remote);
        }
    }

    /// Sends the mail about a login of `user` to `application`, from the address `remote`.
    pub fn mail_fraud_report(&self, user: &str, application: &str, remote: &str) {
        let (carriers, mails) = self.decider.look(|state| {
            let settings = state.settings();
            let report = [user, application, remote];
            let letter = fraud_letter(settings, settings.user_language(), report, clock::now());
            let to = settings.notify_mail();
            let to = to.split(',').map(str::trim).filter(|address| !address.is_empty());
            let mails = to.map(|address| letter.to(Arc::from(address)));
            (state.carriers(Medium::Mail), mails.collect::<Vec<_>>())
        });
        let deliveries = self.backends.deliveries.clone();
        tokio::spawn(async move {
            for mail in &mails {
                if let Err(error) = deliveries.send(&carriers, mail, MAIL_TIMEOUT).await {
                    tracing::error!(
                        error = chain(&error),
                        "cannot send the mail about a fraud report"
                    );
                }
            }
        });
    }
}
