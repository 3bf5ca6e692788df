//! Reminds users who were invited outside a campaign; see [`watchword_core::user::reminder`].

use std::time::Duration;

use tokio::time::sleep;
use watchword_admin_kit::mail::invitation::invitation_mail;
use watchword_admin_kit::mail::reminder::{code_of, count_reminder};
use watchword_admin_kit::mail::{concerns_all_mail, mail_obstacle};
use watchword_admin_kit::{LeaderTask, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, log_throttle, random};
use watchword_core::command::ClaimReminder;
use watchword_core::id::UserId;
use watchword_core::provider::Medium;
use watchword_core::time::Timestamp;
use watchword_core::user::activation::CodeDigest;
use zeroize::Zeroizing;

use super::sender::{Campaigner, LOOK, RECOVERY, RETRY, is_search_due, unless_overtaken};

pub struct ReminderSender {
    campaigner: Campaigner,
    searched: Option<Timestamp>,
}

impl ReminderSender {
    pub fn new(campaigner: Campaigner) -> Self {
        Self { campaigner, searched: None }
    }
}

#[compiled_here]
impl LeaderTask for ReminderSender {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot remind people; will retry";

    async fn step(&mut self) -> Result<()> {
        if !is_search_due(self.searched) {
            return Ok(());
        }
        self.searched = Some(clock::now());
        let reminded = self.campaigner.remind_invited_users().await;
        if reminded.is_err() {
            self.searched = None;
            sleep(RECOVERY).await;
        }
        reminded
    }
}

impl Campaigner {
    async fn remind_invited_users(&self) -> Result<()> {
        let state = self.replica.cluster.state();
        if mail_obstacle(&state).is_some() {
            return Ok(());
        }
        let due: Vec<_> = state.reminders_due(clock::now()).collect();
        drop(state);
        for user in due {
            self.remind(user).await?;
        }
        Ok(())
    }

    /// Claims the reminder of `user`, and sends it.
    async fn remind(&self, user: UserId) -> Result<()> {
        if !self.replica.leads() {
            return Ok(());
        }
        let state = self.replica.with_data_key(self.replica.cluster.state())?;
        let now = clock::now();
        let Some(reminder) = state.reminder(user) else { return Ok(()) };
        let open = state.activations().of_user(user, now).map(|invitation| invitation.digest);
        let seed = if open.is_some() { reminder.seed } else { random::bytes()? };
        let (code, digest) = code_of(&self.replica.keys, &seed)?;
        let code = Zeroizing::new(code);
        // A code from a help desk is left alone, and so are the earlier invitations of others.
        if !open.map_or_else(|| state.invitation_room(now) > 0, |open| open == digest) {
            return Ok(());
        }
        let claim = ClaimReminder { user, node: self.replica.node(), digest, seed };
        if unless_overtaken(self.replica.propose_alone(claim.into()).await)? {
            while self.mail_reminder(user, &code, &digest).await.is_err() {
                sleep(RETRY).await;
            }
        }
        Ok(())
    }

    /// Sends a claimed reminder, unless its invitation has ended. `Err`: no mail server works. Then
    /// this one waits, so that the next people keep their claims.
    async fn mail_reminder(&self, user: UserId, code: &str, digest: &CodeDigest) -> Result<(), ()> {
        let (carriers, mail) = self.replica.cluster.look(|state| {
            let now = clock::now();
            let is_wanted = state.activations().get(digest, now).is_some()
                && state.is_reminded(user)
                && mail_obstacle(state).is_none();
            let mail = invitation_mail(state, user, code, true, now).filter(|_| is_wanted);
            (state.carriers(Medium::Mail), mail)
        });
        let Some(mail) = mail else { return Ok(()) };
        let sent = self.deliveries.send(&carriers, &mail, Duration::ZERO).await;
        count_reminder(sent.is_ok());
        let Err(error) = sent else { return Ok(()) };
        log_throttle::once_a_second("reminder", |suppressed| {
            tracing::warn!(error = chain(&error), suppressed, "cannot mail a reminder");
        });
        if concerns_all_mail(&error) { Err(()) } else { Ok(()) }
    }
}
