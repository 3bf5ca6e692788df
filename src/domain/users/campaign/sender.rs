//! Sends the emails of campaigns, and records their progress. Only the leader does this; see
//! [`watchword_core::campaign::outreach`] for what a change of leader means.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;
use watchword_admin_kit::mail::reminder::{code_of, count_reminder, open_code};
use watchword_admin_kit::mail::{concerns_all_mail, mail_obstacle};
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here, log_throttle, random};
use watchword_cluster::off_thread;
use watchword_core::campaign::outreach::{EmailState, NewCode};
use watchword_core::campaign::{Campaign, Standing};
use watchword_core::command::{NoteProgress, Refusal, TrackEmails};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::Deliveries;

use crate::mail::campaign::{CampaignLetter, Channel};

/// Pause between two looks at the clock and at who leads.
pub(super) const LOOK: Duration = Duration::from_secs(1);
/// Time between two searches for emails that are due, in milliseconds. A search reads all members.
const SEARCH_MS: u64 = 5 * 60 * 1000;
/// Pause after the log has not taken an entry, as after an election or a jump of the clock.
pub(super) const RECOVERY: Duration = Duration::from_secs(5);
/// Pause while no mail server takes mail.
pub(super) const RETRY: Duration = Duration::from_secs(30);
/// Emails in flight. A crash can repeat this many.
const BATCH: usize = 3;

/// Emails the users of campaigns, and reminds those who were invited outside one.
#[derive(Clone)]
pub struct Campaigner {
    pub replica: Replica,
    pub deliveries: Arc<Deliveries>,
}

/// What this leader has found to do.
#[derive(Default)]
struct Backlog {
    searched: Option<Timestamp>,
    /// The campaigns as they were then, with their latest requests for a reminder.
    seen: Vec<(Arc<Campaign>, Option<Timestamp>)>,
    /// They take turns, so that a large campaign holds up no other.
    queues: VecDeque<Queue>,
}

struct Queue {
    campaign: CampaignId,
    due: Vec<UserId>,
    /// What the log has yet to learn.
    results: Vec<(UserId, EmailState)>,
}

/// Sends the emails of campaigns.
pub struct CampaignSender {
    campaigner: Campaigner,
    backlog: Backlog,
}

impl CampaignSender {
    pub fn new(campaigner: Campaigner) -> Self {
        Self { campaigner, backlog: Backlog::default() }
    }
}

#[compiled_here]
impl LeaderTask for CampaignSender {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot send campaign emails; will retry";

    async fn step(&mut self) -> Result<()> {
        loop {
            if let Err(error) = self.campaigner.send_next(&mut self.backlog).await {
                // It stays in this step, because a former leader still reports what it has sent.
                tracing::warn!(error = chain(&error), "{}", Self::FAILURE);
                self.backlog.searched = None;
                sleep(RECOVERY).await;
            } else if self.backlog.queues.is_empty() {
                return Ok(());
            }
        }
    }

    fn follow(&mut self) {
        self.backlog.searched = None;
    }
}

impl Campaigner {
    pub fn new(replica: Replica, deliveries: Arc<Deliveries>) -> Self {
        Self { replica, deliveries }
    }

    async fn send_next(&self, backlog: &mut Backlog) -> Result<()> {
        if !self.replica.leads() {
            // A former leader still reports what it has sent.
            backlog.queues.iter_mut().for_each(|queue| queue.due.clear());
            backlog.searched = None;
        } else if is_search_due(backlog.searched)
            || self.replica.cluster.look(schedules) != backlog.seen
        {
            self.search(backlog).await?;
        }
        let Some(queue) = backlog.queues.front_mut() else { return Ok(()) };
        self.send_batch(queue).await?;
        backlog.queues.rotate_left(1);
        backlog.queues.retain(|queue| !queue.due.is_empty() || !queue.results.is_empty());
        Ok(())
    }

    /// Finds the emails that are due, and records the progress of the campaigns whose day is over.
    async fn search(&self, backlog: &mut Backlog) -> Result<()> {
        let state = self.replica.cluster.state();
        let now = clock::now().max(state.time());
        backlog.searched = Some(clock::now());
        backlog.seen = schedules(&state);
        for (campaign, record) in state.campaigns().filter(|(_, it)| it.starts <= now) {
            let census = {
                let state = state.clone();
                let record = record.clone();
                off_thread(move || census(&state, (campaign, &record), now))
            };
            let (progress, due) = census.await.map_err(|_| AdminError::UnexpectedResult)?;
            if state.is_progress_due(campaign, now) {
                unless_overtaken(self.replica.propose_alone(progress.into()).await)?;
            }
            match backlog.queues.iter_mut().find(|queue| queue.campaign == campaign) {
                Some(queue) => queue.due = due,
                None => backlog.queues.push_back(Queue { campaign, due, results: Vec::new() }),
            }
        }
        Ok(())
    }

    /// Records the last results, claims the next emails and sends them.
    async fn send_batch(&self, queue: &mut Queue) -> Result<()> {
        let campaign = queue.campaign;
        let state = self.replica.with_data_key(self.replica.cluster.state())?;
        let now = clock::now().max(state.time());
        let is_due = |user: &UserId| {
            queue.results.iter().all(|(sent, _)| sent != user)
                && is_due(&state, campaign, *user, now)
        };
        let users: Vec<_> =
            std::iter::from_fn(|| queue.due.pop()).filter(is_due).take(BATCH).collect();
        if users.is_empty() && queue.results.is_empty() {
            return Ok(());
        }
        let claims = users.iter().map(|&user| Ok((user, self.new_code()?)));
        let claims = claims.collect::<Result<_>>()?;
        let entry = TrackEmails { campaign, results: queue.results.clone(), claims };
        match self.replica.propose_alone(entry.into()).await {
            Ok(()) => queue.results.clear(),
            Err(AdminError::Refused(Refusal::CampaignUnknown)) => {
                queue.due.clear();
                queue.results.clear();
                return Ok(());
            }
            // One of them has just met the goal. The next search finds the others.
            Err(AdminError::Refused(Refusal::NoChange)) => return Ok(()),
            Err(error) => return Err(error),
        }
        let sent = join_all(users.iter().map(|&user| self.send(campaign, user))).await;
        let mut failure = Ok(());
        for (user, result) in users.into_iter().zip(sent) {
            match result {
                Ok(state) => queue.results.extend(state.map(|state| (user, state))),
                Err(error) => failure = Err(error),
            }
        }
        failure
    }

    /// Sends a claimed email, and waits while no mail server works. `None`: it is no longer this node's to send.
    async fn send(&self, campaign: CampaignId, user: UserId) -> Result<Option<EmailState>> {
        loop {
            let state = self.replica.cluster.state();
            let now = clock::now().max(state.time());
            let code = open_code(&self.replica.keys, &state, user, now)?;
            let letter =
                CampaignLetter { campaign, user, code: code.as_ref(), channel: Channel::Email };
            let Some((letter, record)) = letter.write(&state, now).zip(state.user(user)) else {
                return Ok(None);
            };
            let mail = letter.to(record.profile.mail.clone());
            let sent =
                self.deliveries.send(&state.carriers(Medium::Mail), &mail, Duration::ZERO).await;
            count_reminder(sent.is_ok());
            let Err(error) = sent else { return Ok(Some(EmailState::Sent)) };
            log_throttle::once_a_second("campaign", |suppressed| {
                tracing::warn!(error = chain(&error), suppressed, "cannot send a campaign email");
            });
            if !concerns_all_mail(&error) {
                return Ok(Some(EmailState::Rejected));
            }
            sleep(RETRY).await;
            if !self.replica.leads() {
                return Ok(None);
            }
        }
    }

    fn new_code(&self) -> Result<NewCode> {
        let seed = random::bytes()?;
        Ok(NewCode { digest: code_of(&self.replica.keys, &seed)?.1, seed })
    }
}

pub(super) fn is_search_due(searched: Option<Timestamp>) -> bool {
    searched.is_none_or(|then| then.0.abs_diff(clock::now().0) >= SEARCH_MS)
}

fn schedules(state: &State) -> Vec<(Arc<Campaign>, Option<Timestamp>)> {
    let reminded = |id| state.campaign_status(id)?.reminded;
    state.campaigns().map(|(id, campaign)| (campaign.clone(), reminded(id))).collect()
}

fn is_due(state: &State, campaign: CampaignId, user: UserId, now: Timestamp) -> bool {
    state.next_campaign_email(campaign, user, now).is_some_and(|due| due <= now)
}

/// The members of `campaign`, by id.
pub(super) fn members(state: &State, campaign: &Campaign) -> BTreeSet<UserId> {
    if campaign.groups.is_empty() {
        return state.user_ids_after(None).collect();
    }
    campaign.groups.iter().flat_map(|group| state.member_ids_after(group, None)).collect()
}

/// Counts the members, and finds those whose email is due. Blocks.
fn census(
    state: &State,
    (id, campaign): (CampaignId, &Campaign),
    now: Timestamp,
) -> (NoteProgress, Vec<UserId>) {
    let mut progress = NoteProgress { campaign: id, done: 0, remaining: 0 };
    let mut due = Vec::new();
    let can_mail = mail_obstacle(state).is_none();
    for user in members(state, campaign) {
        match state.standing(campaign, user, now) {
            Some(Standing::Done) => progress.done += 1,
            Some(Standing::Remaining) => {
                progress.remaining += 1;
                due.extend((can_mail && is_due(state, id, user, now)).then_some(user));
            }
            None => {}
        }
    }
    (progress, due)
}

/// Another leader or an administrator may have been quicker.
pub(super) fn unless_overtaken(proposed: Result<()>) -> Result<bool> {
    match proposed {
        Ok(()) => Ok(true),
        Err(AdminError::Refused(Refusal::NoChange)) => Ok(false),
        Err(error) => Err(error),
    }
}
