//! Sends the reminders; see [`watchword_core::user::reminder`]. Only the leader does this.

use std::time::Duration;

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use watchword_auth::new_activation;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, log_throttle, random};
use watchword_core::Refusal;
use watchword_core::command::{ClaimReminder, StartReminders};
use watchword_core::id::UserId;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::reminder::CodeSeed;
use watchword_keys::Keyring;
use zeroize::Zeroizing;

use super::concerns_all_mail;
use super::invitation::invitation_mail;
use crate::replica::Replica;
use crate::{Admin, AdminError, metrics};

/// Pause between two looks at the clock and at who leads.
const LOOK: Duration = Duration::from_secs(1);
/// Time between two searches for reminders that are due, in milliseconds. A search reads all of them.
const SEARCH_MS: u64 = 5 * 60 * 1000;
/// Pause after the log has not taken a claim, as after an election or a jump of the clock.
const RECOVERY: Duration = Duration::from_secs(5);
/// Pause while no mail server takes mail.
const RETRY: Duration = Duration::from_secs(30);

impl Admin {
    /// Until `stop`, reminds invited people to enrol.
    #[compiled_here]
    pub async fn send_reminders(self, stop: CancellationToken) {
        let reminding = async {
            let mut searched: Option<Timestamp> = None;
            loop {
                sleep(LOOK).await;
                let now = clock::now();
                let is_recent = searched.is_some_and(|then| then.0.abs_diff(now.0) < SEARCH_MS);
                if is_recent || !self.replica.leads() {
                    continue;
                }
                searched = Some(now);
                for user in self.reminders_due() {
                    if let Err(error) = self.remind(user).await {
                        tracing::warn!(error = chain(&error), "cannot remind people; will retry");
                        searched = None;
                        sleep(RECOVERY).await;
                        break;
                    }
                }
            }
        };
        tokio::select! {
            () = stop.cancelled() => {}
            () = reminding => {}
        }
    }

    fn reminders_due(&self) -> Vec<UserId> {
        let state = self.cluster.state();
        match can_mail(&state) {
            true => state.reminders_due(clock::now()).collect(),
            false => Vec::new(),
        }
    }

    /// Claims the reminder of `user`, and sends it.
    async fn remind(&self, user: UserId) -> Result<(), AdminError> {
        if !self.replica.leads() {
            return Ok(());
        }
        let (state, now) = (self.cluster.state(), clock::now());
        self.keys.follow(state.data_keys())?;
        let Some(reminder) = state.reminder(user) else { return Ok(()) };
        let open = state.activations().of_user(user, now).map(|invitation| invitation.digest);
        let seed = if open.is_some() { reminder.seed } else { random::bytes()? };
        let (code, digest) = code_of(&self.keys, &seed)?;
        let code = Zeroizing::new(code);
        // A code from a help desk is left alone, and so are the earlier invitations of others.
        if !open.map_or_else(|| state.invitation_room(now) > 0, |open| open == digest) {
            return Ok(());
        }
        let claim = ClaimReminder { user, node: self.node(), digest, seed };
        match self.replica.propose_alone(claim.into()).await {
            // The person has enrolled or left since the look, or another leader was quicker.
            Err(AdminError::Refused(Refusal::NoChange)) => return Ok(()),
            claimed => claimed?,
        }
        while self.mail_reminder(user, &code, &digest).await.is_err() {
            sleep(RETRY).await;
        }
        Ok(())
    }

    /// Sends a claimed reminder, unless its invitation has ended. `Err`: no mail server works. Then
    /// this one waits, so that the next people keep their claims.
    async fn mail_reminder(&self, user: UserId, code: &str, digest: &CodeDigest) -> Result<(), ()> {
        let (carriers, mail) = self.cluster.look(|state| {
            let now = clock::now();
            let is_wanted = state.activations().get(digest, now).is_some()
                && state.is_reminded(user)
                && can_mail(state);
            let mail = invitation_mail(state, user, code, true, now).filter(|_| is_wanted);
            (state.carriers(Medium::Mail), mail)
        });
        let Some(mail) = mail else { return Ok(()) };
        let sent = self.reach.deliveries.send(&carriers, &mail, Duration::ZERO).await;
        metrics::count_reminder(sent.is_ok());
        let Err(error) = sent else { return Ok(()) };
        log_throttle::once_a_second("reminder", |suppressed| {
            tracing::warn!(error = chain(&error), suppressed, "cannot mail a reminder");
        });
        if concerns_all_mail(&error) { Err(()) } else { Ok(()) }
    }
}

/// The code of an invitation that reminders can repeat, with its digest.
pub(crate) fn code_of(keys: &Keyring, seed: &CodeSeed) -> Result<(String, CodeDigest), AdminError> {
    let drawn = keys.digest("invitation", &[seed])?;
    let drawn = std::array::from_fn(|at| drawn.get(at).copied().unwrap_or_default());
    Ok(new_activation(keys, &drawn)?)
}

/// Lets reminders follow the invitations that were just mailed. Those that last less than a day are
/// for somebody who is on the phone, and get none.
pub(crate) async fn start_reminders(
    replica: &Replica,
    codes: Vec<(CodeDigest, CodeSeed)>,
    for_ms: u64,
) -> Result<(), AdminError> {
    if for_ms >= DAY_MS && replica.cluster.look(|state| state.rules().invites_to_portal) {
        replica.propose_alone(StartReminders { codes, for_ms }.into()).await
    } else {
        Ok(())
    }
}

fn can_mail(state: &State) -> bool {
    !state.carriers(Medium::Mail).is_empty() && !state.settings().app_url().is_empty()
}
