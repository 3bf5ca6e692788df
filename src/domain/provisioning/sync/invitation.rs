//! Mails the invitations that the rules of a source ask for. Only the leader does this.
//!
//! One entry stores a few codes, their mails are sent, and another entry records that. So no
//! invitation is lost. Only if the leader dies between these entries do these few people get a second
//! mail, whose code replaces the first. A mail that fails is sent again with the same code, so a mail
//! server that is down costs no entries.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, sleep};
use watchword_admin_kit::Result;
use watchword_admin_kit::mail::concerns_all_mail;
use watchword_admin_kit::mail::invitation::{invitation_mail, usual_ms};
use watchword_admin_kit::mail::reminder::{code_of, start_reminders};
use watchword_base::error_chain::chain;
use watchword_base::{clock, log_throttle, random};
use watchword_core::command::{InvitePeople, NoteInvited};
use watchword_core::id::{SourceId, UserId};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::sync::InvitationState;
use watchword_core::user::UserEntry;
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::reminder::CodeSeed;
use watchword_delivery::{DeliveryError, Message};
use zeroize::Zeroizing;

use super::{Synchroniser, metrics};

/// Mails that are sent at the same time. Exchange Online allows a sender three connections.
const MAILS_AT_ONCE: usize = 3;
/// Pause after a round in which there was nothing to send.
const LOOK: Duration = Duration::from_secs(1);
/// Pause while no mail server takes mail. A refused recipient waits this long at first, and twice as
/// long after each further refusal.
const RETRY: Duration = Duration::from_secs(30);
/// The longest that a refused recipient waits.
const RETRY_MAX: Duration = Duration::from_secs(4 * 60 * 60);

/// The invitations of one source that have a code, but were not recorded as sent.
struct Outbox<'a> {
    sync: &'a Synchroniser,
    source: SourceId,
    letters: BTreeMap<UserId, Letter>,
}

struct Letter {
    code: Zeroizing<String>,
    digest: CodeDigest,
    seed: CodeSeed,
    /// The revision of the user's link. A later one may bring a corrected address.
    revision: u64,
    /// When to try next. `None`: a mail server has taken it.
    due: Option<Instant>,
    /// How long to wait if a mail server refuses the recipient.
    pause: Duration,
}

/// Why the invitations of a source wait for an administrator. `None`: none waits for that.
pub(super) fn invitation_obstacle(state: &State, id: SourceId) -> Option<&'static str> {
    state.invitations_due(id).next()?;
    if state.carriers(Medium::Mail).is_empty() {
        return Some("no SMTP server is configured");
    }
    if state.settings().app_url().is_empty() {
        return Some("the public URL (app.url) is not set");
    }
    invitable(state, id).next().is_none().then_some(
        "invitations work only in the portal (invitation.needs_password), and the remaining \
         users cannot enrol there; check that the portal is enabled, and uses their directory for \
         primary authentication",
    )
}

/// The users of a source who are due for an invitation, and could use one. The others stay due.
fn invitable(state: &State, id: SourceId) -> impl Iterator<Item = UserEntry<'_>> {
    state.invitations_due(id).filter(move |(_, user)| state.invitation_dead_end(user).is_none())
}

/// Whether the leader should mail invitations of this source now. It does not while a run changes
/// users, so that an administrator who sees a mistake can still pause the source.
pub(super) fn has_invitations(state: &State, id: SourceId) -> bool {
    state.source(id).is_some_and(|source| !source.is_paused)
        && state.source_status(id).is_some_and(|status| status.run.is_none())
        && state.invitations_due(id).next().is_some()
        && invitation_obstacle(state, id).is_none()
}

impl Synchroniser {
    /// Mails invitations until none of this source is due.
    pub(super) async fn invite_people(&self, source: SourceId) {
        let mut outbox = Outbox { sync: self, source, letters: BTreeMap::new() };
        while self.replica.cluster.look(|state| state.invitations_due(source).next().is_some()) {
            let pause = outbox.round().await.unwrap_or_else(|error| {
                tracing::warn!(
                    error = chain(&error),
                    "cannot make or record invitations; will retry"
                );
                Some(RETRY)
            });
            if let Some(pause) = pause {
                sleep(pause).await;
            }
        }
    }
}

impl Outbox<'_> {
    /// Sends a few mails. Returns how long to pause before the next round.
    async fn round(&mut self) -> Result<Option<Duration>> {
        self.record_sent().await?;
        let (sync, source) = (self.sync, self.source);
        if !sync.replica.cluster.look(|state| has_invitations(state, source)) {
            return Ok(Some(LOOK));
        }
        self.drop_outdated(&sync.replica.cluster.state());
        let has_new = self.make_codes().await?;
        let (mails, carriers, name) = sync.replica.cluster.look(|state| {
            (self.mails(state), state.carriers(Medium::Mail), state.source_name(source))
        });
        if mails.is_empty() {
            return Ok((!has_new).then_some(LOOK));
        }
        let deliveries = &sync.deliveries;
        let sending: Vec<_> = mails
            .iter()
            .map(|(_, mail)| deliveries.send(&carriers, mail, Duration::ZERO))
            .collect();
        let mut is_server_failing = false;
        for ((user, _), sent) in mails.iter().zip(join_all(sending).await) {
            metrics::count_invitation(&name, sent.is_ok());
            let Some(letter) = self.letters.get_mut(user) else { continue };
            match sent {
                Ok(_) => letter.due = None,
                Err(error) => is_server_failing |= letter.fail(&error),
            }
        }
        self.record_sent().await?;
        // A server that refuses everybody, as one that does not relay, counts as failing, too.
        is_server_failing |= carriers.iter().all(|it| deliveries.failure_of(it).is_some());
        Ok(is_server_failing.then_some(RETRY))
    }

    /// Forgets letters that nobody needs any more. It also forgets those whose users have changed, or
    /// whose codes have half of their time behind them: these are made anew.
    fn drop_outdated(&mut self, state: &State) {
        let half_time = clock::now().plus_ms(usual_ms(state) / 2);
        self.letters.retain(|&user, letter| {
            let is_sending = state.link(user).is_some_and(|link| {
                (link.invitation, link.revision) == (InvitationState::Sending, letter.revision)
            });
            is_sending
                && state.activations().get(&letter.digest, half_time).is_some()
                && state.user(user).is_some_and(|user| state.invitation_dead_end(user).is_none())
        });
    }

    /// Makes codes until enough letters are due for a round. Returns whether it has proposed any.
    async fn make_codes(&mut self) -> Result<bool> {
        let (sync, source) = (self.sync, self.source);
        let wanted = MAILS_AT_ONCE - self.due().count();
        let users: Vec<_> = {
            let state = sync.replica.cluster.state();
            let new = invitable(&state, source).filter(|(id, _)| !self.letters.contains_key(id));
            let new = new.filter_map(|(id, user)| Some((id, user.link.as_ref()?.revision)));
            new.take(wanted.min(state.invitation_room(clock::now()))).collect()
        };
        if users.is_empty() {
            return Ok(false);
        }
        sync.replica.follow_data_key().await?;
        let mut codes = Vec::new();
        for (user, revision) in users {
            let seed = random::bytes()?;
            let (code, digest) = code_of(&sync.replica.keys, &seed)?;
            let (code, due) = (Zeroizing::new(code), Some(tokio::time::Instant::now()));
            self.letters.insert(user, Letter { code, digest, seed, revision, due, pause: RETRY });
            codes.push((user, digest));
        }
        let for_ms = sync.replica.cluster.look(usual_ms);
        let invite = InvitePeople { source, node: sync.replica.node(), for_ms, codes };
        sync.replica.propose_alone(invite.into()).await?;
        Ok(true)
    }

    /// The letters of the next round.
    fn due(&self) -> impl Iterator<Item = (&UserId, &Letter)> {
        let now = tokio::time::Instant::now();
        let is_due = move |letter: &Letter| letter.due.is_some_and(|due| due <= now);
        self.letters.iter().filter(move |(_, letter)| is_due(letter)).take(MAILS_AT_ONCE)
    }

    /// Their mails, to the addresses that the users have now. The state has no code for somebody who
    /// has enrolled or left meanwhile.
    fn mails(&self, state: &State) -> Vec<(UserId, Message)> {
        let mail = |(&user, letter): (&UserId, &Letter)| {
            state.activations().get(&letter.digest, state.time())?;
            Some((user, invitation_mail(state, user, &letter.code, false, state.time())?))
        };
        self.due().filter_map(mail).collect()
    }

    async fn record_sent(&mut self) -> Result<()> {
        let sent = self.letters.iter().filter(|(_, letter)| letter.due.is_none());
        let (users, codes): (Vec<_>, Vec<_>) =
            sent.map(|(&user, letter)| (user, (letter.digest, letter.seed))).unzip();
        if !users.is_empty() {
            let for_ms = self.sync.replica.cluster.look(usual_ms);
            start_reminders(&self.sync.replica, codes, for_ms).await?;
            self.sync.replica.propose_alone(NoteInvited { users }.into()).await?;
            self.letters.retain(|_, letter| letter.due.is_some());
        }
        Ok(())
    }
}

impl Letter {
    /// Notes that no mail server has taken it. Returns whether any other mail would fail, too. If not,
    /// the others go first.
    fn fail(&mut self, error: &DeliveryError) -> bool {
        log_throttle::once_a_second("invitation", |suppressed| {
            let error = chain(error);
            tracing::warn!(error, suppressed, "cannot mail an invitation; will retry");
        });
        let concerns_all = concerns_all_mail(error);
        if !concerns_all {
            self.due = Some(tokio::time::Instant::now() + self.pause);
            self.pause = RETRY_MAX.min(2 * self.pause);
        }
        concerns_all
    }
}
