//! Mails a link to the portal to a user whose bind was refused for lack of a method. An application
//! shows such a user only that the password was wrong.
//!
//! The link is no secret and grants nothing. Only a bind with the right password leads here.

use std::time::Duration;

use watchword_base::error_chain::chain;
use watchword_base::rate_limit::RateLimiter;
use watchword_base::{clock, log_throttle};
use watchword_core::id::UserId;
use watchword_core::login::attempt::{Asker, Attempt};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_delivery::Message;

use crate::out_of_band::application;
use crate::{Binds, refusal_letter};

/// How often a node mails one user at most.
const MAIL_INTERVAL: Duration = Duration::from_secs(3_600);
/// How long the node tries to send the mail.
const MAIL_TIMEOUT: Duration = Duration::from_secs(600);
/// A refusal that is repeated within this many milliseconds sends no mail: the node of the first bind
/// has sent one.
const REPEAT_MS: u64 = 600_000;
/// How many attempts are searched for that refusal.
const ATTEMPTS_SEARCHED: u64 = 4_096;

/// Whom this node has mailed lately.
pub(super) struct EnrolmentMails(RateLimiter<UserId>);

impl Default for EnrolmentMails {
    fn default() -> Self {
        Self(RateLimiter::new(1, MAIL_INTERVAL))
    }
}

impl Binds {
    /// Sends the mail about the refusal with the number `attempt`, if it is due.
    pub(super) fn mail_portal_link(&self, attempt: u64) {
        let state = self.decider.state();
        let Some(refusal) = state.attempts().get(attempt) else { return };
        let (Some(user), Asker::Client(_)) = (refusal.user, refusal.asker) else { return };
        let mail = match mail(&state, user, refusal.asker) {
            Ok(mail) => mail,
            Err(obstacle) => {
                return log_throttle::once_a_second("portal link", |suppressed| {
                    let user = refusal.username.as_str();
                    tracing::warn!(
                        user,
                        suppressed,
                        "cannot mail a link to the portal: {obstacle}"
                    );
                });
            }
        };
        if !self.memory.enrolment_mails.0.admits(user, clock::monotonic())
            || is_repeated(&state, attempt, refusal)
        {
            return;
        }
        let (carriers, deliveries) =
            (state.carriers(Medium::Mail), self.backends.deliveries.clone());
        tokio::spawn(async move {
            if let Err(error) = deliveries.send(&carriers, &mail, MAIL_TIMEOUT).await {
                tracing::warn!(error = chain(&error), "cannot mail a link to the portal");
            }
        });
    }
}

/// The mail, or what is missing for it.
fn mail(state: &State, user: UserId, asker: Asker) -> Result<Message, &'static str> {
    let (user, settings) = (state.user(user).ok_or("the user was deleted")?, state.settings());
    let app_url = settings.app_url();
    if state.carriers(Medium::Mail).is_empty() {
        return Err("no SMTP server is configured");
    } else if app_url.is_empty() {
        return Err("the setting app.url does not say where the portal is");
    } else if user.profile.mail.is_empty() {
        return Err("the user has no mail address");
    } else if !settings.is_portal_open(user) {
        return Err("the portal is closed for this user");
    }
    let (language, application) = (settings.language_of(user), application(state, asker));
    let letter = refusal_letter(settings, language, &user.profile.full_name, &application);
    Ok(letter.to(user.profile.mail.clone()))
}

/// Whether the same client has refused the same user for the same reason a moment before.
fn is_repeated(state: &State, number: u64, refusal: &Attempt) -> bool {
    let earlier = state.attempts().iter_from(number.saturating_sub(ATTEMPTS_SEARCHED));
    earlier.take_while(|(other, _)| *other < number).any(|(_, other)| {
        (other.user, other.asker, other.verdict) == (refusal.user, refusal.asker, refusal.verdict)
            && refusal.time.ms_since(other.time) < REPEAT_MS
    })
}
