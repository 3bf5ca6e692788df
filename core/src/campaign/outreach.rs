//! How a campaign reaches its members: emails, printed letters, and prompts at web sign-ins.
//!
//! The [outbox](crate::outbox) claims an email in the log, sends it, and records the result. A claim without
//! a result or a record there is repeated after [`UNCONFIRMED_MS`], so a crash loses no email.

use super::{Campaign, Goal, Standing};
use crate::access::revocation::Issuer;
use crate::id::{CampaignId, UserId};
use crate::outbox::{MessageId, Topic};
use crate::state::State;
use crate::sync::Standing as LinkStanding;
use crate::time::{DAY_MS, Timestamp};
use crate::time_correction::Shift;
use crate::user::activation::{Activation, CodeDigest};
use crate::user::reminder::{CodeSeed, next_reminder_time};

/// How long the result of a claimed email is awaited.
pub const UNCONFIRMED_MS: u64 = 10 * 60_000;
/// How long a skipped prompt stays away. It is less than a day, so that it is back the next morning.
const SKIPPED_MS: u64 = 20 * 3_600_000;

/// What one campaign has done to reach one user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Outreach {
    /// The latest email.
    pub email: Option<(Timestamp, EmailState)>,
    /// How many emails a mail server has accepted.
    pub emails: u32,
    /// When it accepted the latest of them.
    pub sent: Option<Timestamp>,
    /// When the latest letter was printed.
    pub printed: Option<Timestamp>,
    /// When the user last skipped the prompt.
    pub skipped: Option<Timestamp>,
    /// How often the user has skipped it.
    pub skips: u32,
}

/// What has become of an email.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EmailState {
    /// A node is sending it.
    Claimed,
    /// A mail server has accepted it.
    Sent,
    /// The mail server has rejected this address.
    Rejected,
    /// It may have arrived.
    Unconfirmed,
}

/// Marks an invitation that lasts as long as its campaign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CampaignCode {
    /// The campaign.
    pub campaign: CampaignId,
    /// From this the nodes derive the code again.
    pub seed: CodeSeed,
}

/// A code for a user's email or letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewCode {
    /// Its digest.
    pub digest: CodeDigest,
    /// Its seed.
    pub seed: CodeSeed,
}

impl Outreach {
    pub(super) fn corrected(self, shift: Shift) -> Self {
        Self {
            email: self.email.map(|(time, state)| (shift.moment(time), state)),
            sent: self.sent.map(|time| shift.moment(time)),
            printed: self.printed.map(|time| shift.moment(time)),
            skipped: self.skipped.map(|time| shift.moment(time)),
            ..self
        }
    }

    /// When a mail server last accepted an email.
    pub fn last_sent(&self) -> Option<Timestamp> {
        let latest = self.email.filter(|(_, state)| *state == EmailState::Sent);
        self.sent.or(latest.map(|(time, _)| time))
    }

    /// Whether the mail server has rejected the latest email.
    pub fn is_rejected(&self) -> bool {
        matches!(self.email, Some((_, EmailState::Rejected)))
    }

    /// Whether the user has skipped the prompt so recently that it is not shown at `now`.
    pub(crate) fn has_just_skipped(&self, now: Timestamp) -> bool {
        self.skipped.is_some_and(|time| now.ms_since(time) < SKIPPED_MS)
    }
}

impl State {
    /// What `campaign` has done to reach `user`.
    pub fn outreach(&self, campaign: CampaignId, user: UserId) -> Outreach {
        self.campaigns.outreach.get(&(user, campaign)).copied().unwrap_or_default()
    }

    /// The campaigns that have started at `now` and whose goal `user` has yet to meet, the earliest deadline
    /// first. Of those with the same goal, only the first counts, so that nobody is told two dates.
    pub fn open_campaigns(&self, user: UserId, now: Timestamp) -> Vec<(CampaignId, &Campaign)> {
        let all = self.campaigns().map(|(id, campaign)| (id, &**campaign));
        let mut open: Vec<_> = all
            .filter(|(_, it)| self.standing(it, user, now) == Some(Standing::Remaining))
            .collect();
        open.sort_by_key(|(_, campaign)| campaign.deadline);
        let is_first = |place: usize, campaign: &Campaign| {
            open.iter().take(place).all(|(_, earlier)| earlier.goal != campaign.goal)
        };
        let first = open.iter().enumerate().filter(|(place, (_, it))| is_first(*place, it));
        first.map(|(_, entry)| *entry).filter(|(_, campaign)| campaign.starts <= now).collect()
    }

    /// The campaign about which a web sign-in of `id` asks at `now`.
    pub fn campaign_prompt(&self, id: UserId, now: Timestamp) -> Option<(CampaignId, &Campaign)> {
        let user = self.user(id)?;
        let first = self.open_campaigns(id, now).first().copied()?;
        let is_shown =
            self.settings.is_portal_open(user) && !self.outreach(first.0, id).has_just_skipped(now);
        is_shown.then_some(first)
    }

    /// Whether the emails of `campaign` go to `id` at `now`, whenever they are due.
    pub fn is_emailed_by(&self, campaign: CampaignId, id: UserId, now: Timestamp) -> bool {
        let Some(user) = self.user(id) else { return false };
        // A leaver who waits for an approval is still enabled.
        let is_present = user.link.as_ref().is_none_or(|it| it.standing == LinkStanding::Present);
        !user.profile.mail.is_empty()
            && is_present
            && self.open_campaigns(id, now).iter().any(|it| it.0 == campaign)
            && self.is_admitted(id)
            && self.outreach_obstacle(id).is_none()
    }

    /// Whether `id`, who has yet to meet the goal of `campaign`, is one of those who get its letters. Only some
    /// administrators may write to other administrators or to guests, so these get one only by name.
    pub fn is_written_to_by(&self, campaign: CampaignId, id: UserId) -> bool {
        let has_no_mail = self.user(id).is_some_and(|user| user.profile.mail.is_empty());
        (has_no_mail || self.outreach(campaign, id).is_rejected())
            && self.grants(id).is_empty()
            && !self.has_guest_code(id)
            && self.outreach_obstacle(id).is_none()
    }

    /// The users whose email of `campaign` was rejected, or who have had its letter.
    pub fn specially_contacted(&self, campaign: CampaignId) -> impl Iterator<Item = UserId> {
        let own = self.campaigns.outreach.iter().filter(move |((_, it), _)| *it == campaign);
        own.filter(|(_, it)| it.is_rejected() || it.printed.is_some()).map(|((user, _), _)| *user)
    }

    /// When `campaign` next emails `id`, as things are at `now`. `None`: it will not.
    pub fn next_campaign_email(
        &self,
        campaign: CampaignId,
        id: UserId,
        now: Timestamp,
    ) -> Option<Timestamp> {
        let record = self.campaign(campaign).filter(|_| self.is_emailed_by(campaign, id, now))?;
        let Some((last, state)) = self.outreach(campaign, id).email else {
            return Some(record.starts);
        };
        let scheduled = match state {
            EmailState::Claimed => return Some(last.plus_ms(UNCONFIRMED_MS)),
            EmailState::Rejected if self.outbox.retried > Some(last) => return self.outbox.retried,
            // The mail server may have been repaired.
            EmailState::Rejected => Some(last.plus_ms(DAY_MS)),
            EmailState::Sent | EmailState::Unconfirmed => (record.reminder_days > 0).then(|| {
                next_reminder_time(last, record.reminder_days.into(), Some(record.deadline))
            }),
        };
        let requested = self.campaign_status(campaign)?.reminded.filter(|time| *time > last);
        requested.or(scheduled.filter(|time| *time < record.deadline))
    }

    /// Whether emails and letters give `id` an invitation code. Everybody else signs in with what they
    /// have, because a code would replace that.
    pub fn gets_campaign_code(&self, id: UserId) -> bool {
        self.user(id).is_some_and(|user| !user.has_enrolled)
            && self.grants(id).is_empty()
            && !self.has_guest_code(id)
            && self.outreach_obstacle(id).is_none()
    }

    /// Why an email or a letter would be of no use to `id`.
    pub fn outreach_obstacle(&self, id: UserId) -> Option<&'static str> {
        // A campaign makes no code that sets a password. It only repeats one that was emailed.
        let repeats = || self.rules().has_outbox && self.invitation_seed(id, self.time).is_some();
        if self.has_guest_code(id) && !repeats() {
            return Some("the user has yet to choose a password with a guest invitation");
        }
        self.portal_obstacle(self.user(id)?)
    }

    /// The seed of the invitation that `user` has at `now`, if an email may be able to repeat its code.
    pub fn invitation_seed(&self, user: UserId, now: Timestamp) -> Option<CodeSeed> {
        let invitation = self.activations.of_user(user, now)?;
        let requested = invitation.requests.map(|requests| requests.seed);
        let is_queued = self.outbox.get(MessageId::to(user, Topic::Invitation)).is_some();
        let queued = invitation.seed.filter(|_| is_queued);
        let reminded = self.reminder(user).map(|reminder| reminder.seed);
        let reminded = reminded.filter(|seed| invitation.seed.is_none_or(|own| own == *seed));
        invitation.campaign.map(|code| code.seed).or(requested).or(queued).or(reminded)
    }

    /// Has the emails to the former address of `user` sent again, if they failed or their code has ended.
    pub(crate) fn email_new_address(&mut self, user: UserId) {
        if !self.rules().has_outbox {
            return;
        }
        self.outbox.forget_address(user);
        for (&campaign, _) in self.campaigns.records.clone().iter() {
            let Some((_, state)) = self.outreach(campaign, user).email else { continue };
            if state != EmailState::Sent || self.gets_campaign_code(user) {
                self.email_again(campaign, user);
            }
        }
    }

    /// Makes the email of `campaign` to `user` due now.
    pub(crate) fn email_again(&mut self, campaign: CampaignId, user: UserId) {
        self.change_outreach(campaign, user, |outreach| outreach.email = None);
        self.outbox.address_changes += 1;
    }

    /// Whether the latest letter of `campaign` to `user` still works at `now`.
    pub fn has_letter(&self, campaign: CampaignId, user: UserId, now: Timestamp) -> bool {
        let invitation = self.activations.of_user(user, now);
        self.outreach(campaign, user).printed.is_some()
            && (!self.gets_campaign_code(user)
                || invitation.is_some_and(|it| it.campaign.is_some()))
    }

    /// Whether a campaign reminds `user` to enrol, in place of the reminders of an invitation.
    pub(crate) fn is_reminded_by_campaign(&self, user: UserId) -> bool {
        self.open_campaigns(user, self.time).iter().any(|(_, campaign)| {
            campaign.goal == Goal::Enrol
                && campaign.reminder_days > 0
                && campaign.deadline > self.time
        })
    }

    /// Replaces the invitation of `user` by a code of `campaign`. It works only together with the password.
    pub(crate) fn issue_campaign_code(
        &mut self,
        campaign: CampaignId,
        user: UserId,
        code: NewCode,
        issuer: Option<Issuer>,
    ) {
        let now = self.time;
        let Some(expires) = self.code_expiry(campaign, issuer) else { return };
        self.invite(Activation {
            issuer,
            seed: self.rules().has_outbox.then_some(code.seed),
            portal_only_from: Some(Timestamp(0)),
            campaign: Some(CampaignCode { campaign, seed: code.seed }),
            ..Activation::new(code.digest, user, expires.max(now))
        });
    }

    /// Lets the codes of `campaign` follow its new deadline, or ends them with it.
    pub(crate) fn follow_campaign_codes(&mut self, campaign: CampaignId) {
        let is_its = |it: &&Activation| it.campaign.is_some_and(|code| code.campaign == campaign);
        let codes = self.activations.iter().filter(is_its).filter(|it| it.expires > self.time);
        for code in codes.copied().collect::<Vec<_>>() {
            match self.code_expiry(campaign, code.issuer) {
                Some(expires) => self.invite(Activation { expires, ..code }),
                None => self.activations.forget(&code.digest),
            }
        }
    }

    /// Has everybody emailed again whose code is about to be voided.
    pub(crate) fn repeat_campaign_emails(&mut self) {
        let codes = self.activations.iter().filter_map(|it| Some((it.user, it.campaign?.campaign)));
        for key in codes.collect::<Vec<_>>() {
            if let Some(outreach) = self.campaigns.outreach.get_mut(&key) {
                outreach.email = None;
            }
        }
    }

    pub(crate) fn change_outreach(
        &mut self,
        campaign: CampaignId,
        user: UserId,
        change: impl FnOnce(&mut Outreach),
    ) {
        let mut outreach = self.outreach(campaign, user);
        change(&mut outreach);
        self.campaigns.outreach.insert((user, campaign), outreach);
    }

    /// Those who miss the deadline need their code most, so it outlasts that by the life of an invitation.
    pub(crate) fn code_expiry(
        &self,
        campaign: CampaignId,
        issuer: Option<Issuer>,
    ) -> Option<Timestamp> {
        let from = self.campaign(campaign)?.deadline.max(self.time);
        Some(self.capped_expiry(issuer, from.plus_ms(self.settings.invitation_days() * DAY_MS)))
    }
}
