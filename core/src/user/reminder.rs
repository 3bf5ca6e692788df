//! Reminders to people who were invited by mail, and have not enrolled yet.
//!
//! Only a mailed invitation starts them. So an upgrade, an import or a new application mails nobody.

use std::sync::Arc;

use crate::access::revocation::Issuer;
use crate::client::{SecondFactor, built_in};
use crate::command::InviteApp;
use crate::history::Digest;
use crate::id::UserId;
use crate::state::State;
use crate::sync::Standing;
use crate::time::{DAY_MS, Timestamp};
use crate::user::User;
use crate::user::activation::{Activation, CodeDigest};

/// People are also reminded so many days before a deadline.
const DAYS_BEFORE_END: [u64; 4] = [14, 7, 3, 1];
/// A period of grace that ends later than this gives nobody a reason to act.
const GRACE_MS_MAX: u64 = 366 * DAY_MS;

/// The nodes derive the code of an invitation from this and the data key. So a reminder can repeat
/// the code, although the state does not have it.
pub type CodeSeed = [u8; 16];

/// What is needed to remind one person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reminder {
    /// Of the code that was mailed last.
    pub seed: CodeSeed,
    /// How long the invitation lasted, in milliseconds. A new code lasts as long.
    pub for_ms: u64,
    /// Whose right the invitation depends on.
    pub issuer: Option<Issuer>,
    /// When the latest mail went out. Earlier, if a new data key or a correction of the time has
    /// ended its link.
    pub mailed: Timestamp,
    /// How many reminders there were.
    pub count: u32,
    /// See `mailbox_of`. A reminder repeats the code, so it must not go to a changed address.
    pub mailbox: Digest,
    /// The code that a source or a reminder has made. No administrator has asked for it, so it is only
    /// for somebody without a role and without a method.
    pub automatic: Option<CodeDigest>,
}

/// When the reminder after one at `last` is due: after `days`, or earlier if a `deadline` is near.
pub(crate) fn next_reminder_time(
    last: Timestamp,
    days: u64,
    deadline: Option<Timestamp>,
) -> Timestamp {
    let near = deadline.into_iter().flat_map(|deadline| {
        DAYS_BEFORE_END.map(|days| Timestamp(deadline.0.saturating_sub(days * DAY_MS)))
    });
    let early = near.filter(|at| at.ms_since(last) >= DAY_MS / 2);
    early.fold(last.plus_ms(days * DAY_MS), Timestamp::min)
}

/// Tells whether `user` still has the address that was invited.
pub(crate) fn mailbox_of(user: &User) -> Digest {
    Digest::default().then(user.profile.mail.to_ascii_lowercase().as_bytes())
}

/// The time until which applications let somebody in without a second factor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Grace {
    /// The first such time.
    pub until: Timestamp,
    /// The applications whose grace ends then, by the names that people know.
    pub applications: Vec<Arc<str>>,
}

impl State {
    /// What is needed to remind `user`.
    pub fn reminder(&self, user: UserId) -> Option<&Reminder> {
        self.activations.reminders.get(&user)
    }

    /// The users whose reminder is due at `now`.
    pub fn reminders_due(&self, now: Timestamp) -> impl Iterator<Item = UserId> {
        let invited = self.activations.reminders.iter().map(|(&user, _)| user);
        invited.filter(move |&user| self.next_reminder(user, now).is_some_and(|due| due <= now))
    }

    /// When `id` gets the next reminder, as things are at `now`. `None`: there will be none.
    pub fn next_reminder(&self, id: UserId, now: Timestamp) -> Option<Timestamp> {
        let (reminder, user) = (self.reminder(id)?, self.user(id)?);
        let days = self.settings.reminder_days();
        if !self.is_reminded(id) {
            return None;
        }
        let deadline = self.grace_of(user, now).map(|grace| grace.until);
        let due = next_reminder_time(reminder.mailed, days, deadline);
        // A link that is about to expire would be useless, and a new one must not end it early.
        let open = self.activations.of_user(id, now);
        let expires = open.map(|invitation| invitation.expires);
        let is_near = |expires: &Timestamp| expires.ms_since(due.max(now)) < DAY_MS / 4;
        let due = expires.filter(is_near).map_or(due, |expires| expires.max(due));
        // A link to the app needs no password. So a reminder may repeat one, but never makes one.
        let repeats = !self.invites_only_to_portal(user)
            && open.is_some_and(|it| it.portal_only_from.is_none() && it.expires > due);
        (repeats || self.can_use_portal(id)).then_some(due)
    }

    /// Whether reminders may go to `id`, whenever they are due.
    pub fn is_reminded(&self, id: UserId) -> bool {
        let Some((reminder, user)) = self.reminder(id).zip(self.user(id)) else { return false };
        // A leaver who waits for an approval is still enabled.
        let is_there = user.link.as_ref().is_none_or(|link| link.standing == Standing::Present);
        self.settings.reminder_days() > 0
            && !user.profile.mail.is_empty()
            && reminder.mailbox == mailbox_of(user)
            && self.may_remind(id, reminder)
            && is_there
            && self.is_admitted(id)
            && !self.is_reminded_by_campaign(id)
    }

    /// Ends all invitations, because a new data key cannot check their codes. They would keep their
    /// people out of the portal. Whoever loses a mailed link is due for a reminder, with a new one.
    pub(crate) fn void_invitations(&mut self, now: Timestamp) {
        self.make_reminders_due(now, |_| true);
        self.repeat_campaign_emails();
        self.activations.forget_codes();
        self.void_queued_invitations();
    }

    /// Makes a reminder due at `now` for each user whose open invitation `is_ending`.
    pub(crate) fn make_reminders_due(
        &mut self,
        now: Timestamp,
        is_ending: fn(&Activation) -> bool,
    ) {
        let long_ago = Timestamp(now.0.saturating_sub(self.settings.reminder_days() * DAY_MS));
        let ending = self.activations.iter().filter(|it| it.expires > now && is_ending(it));
        let invited: Vec<_> = ending.map(|invitation| invitation.user).collect();
        for user in invited {
            if let Some(reminder) = self.activations.reminders.get_mut(&user) {
                reminder.mailed = reminder.mailed.min(long_ago);
            }
        }
    }

    fn may_remind(&self, id: UserId, reminder: &Reminder) -> bool {
        let may_invite = |issuer| self.permits(issuer, InviteApp::PERMISSION, Some(id));
        self.needs_method(id) && reminder.issuer.is_none_or(may_invite)
    }

    /// Ends the reminders of somebody who has got a method or a role, or whose invitation's issuer has
    /// lost the right. If they only paused, a phone that is lost years later would have a new code mailed.
    pub(crate) fn revoke_reminders_of(&mut self, id: UserId) {
        let invitation = self.activations.of_user(id, self.time).copied();
        if let Some(code) = invitation
            && (code.campaign.is_some() || code.requests.is_some())
            && !self.gets_campaign_code(id)
        {
            self.activations.forget(&code.digest);
        }
        let Some(&reminder) = self.reminder(id) else { return };
        if self.may_remind(id, &reminder) {
            return;
        }
        self.activations.end_reminders(id);
        if let Some(code) = reminder.automatic {
            self.activations.forget(&code);
        }
    }

    /// The period of grace of `user` that ends first after `now`.
    pub fn grace_of(&self, user: &User, now: Timestamp) -> Option<Grace> {
        let clients =
            self.clients().filter(|(id, _)| built_in(*id).is_none() && !user.has_enrolled);
        let periods = clients.filter_map(|(id, client)| {
            let policy = &client.policy;
            let until = self.exemptions_for(Some(id), policy, user).unenrolled_until?;
            let name =
                if policy.application.is_empty() { &client.name } else { &policy.application };
            // `apply` asks when a reminder is due, so earlier feature levels keep their answer.
            let is_open = client.is_open_to(user) || !self.rules().has_access_policies;
            let counts = is_open
                && (1..=GRACE_MS_MAX).contains(&until.ms_since(now))
                && *policy.second_factor_for(user) != SecondFactor::None;
            counts.then(|| (until, Arc::<str>::from(&**name)))
        });
        let mut periods: Vec<_> = periods.collect();
        periods.sort_unstable();
        periods.dedup();
        let until = periods.first()?.0;
        let first = periods.into_iter().take_while(|(end, _)| *end == until);
        Some(Grace { until, applications: first.map(|(_, name)| name).collect() })
    }
}
