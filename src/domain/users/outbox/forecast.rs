//! How many messages an action sends, and when they will be out.

use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::outbox::{done_at, estimate_segments};
use watchword_api::SendingForecast;
use watchword_base::clock::rfc3339;
use watchword_core::outbox::{MessageId, Topic};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::notice;

#[derive(Clone, Copy, Default)]
pub(crate) struct MessageCounts {
    pub emails: u64,
    sms: u64,
    segments: u64,
}

impl MessageCounts {
    pub(crate) fn of_emails(emails: u64) -> Self {
        Self { emails, ..Self::default() }
    }

    /// What `after` has to send at `now`, and `before` has not.
    pub(crate) fn added(before: &State, after: &State, now: Timestamp) -> Self {
        let unsent = after.notices().unsent().map(|(number, _)| number);
        let added = unsent.filter(|&number| before.notices().get(number).is_none());
        let mut counts = Self::of_notices(after, added);
        counts.emails += after.outbox().queued_count() - before.outbox().queued_count();
        counts.emails += added_campaign_emails(before, after, now);
        counts
    }

    /// The forecast for these messages. They share their providers with the notices and invitations that wait.
    pub(crate) fn forecast(self, state: &State, now: Timestamp) -> SendingForecast {
        let Self { emails, sms, segments } = self;
        let waiting = Self::waiting(state);
        let ends =
            [(Medium::Mail, emails, waiting.emails), (Medium::Text, segments, waiting.segments)]
                .into_iter()
                .filter(|(_, units, _)| *units > 0)
                .map(|(medium, units, others)| done_at(state, medium, units + others, now));
        let done = ends.collect::<Option<Vec<_>>>().and_then(|ends| ends.into_iter().max());
        let seconds = done.map(|done| done.ms_since(now) / 1000);
        SendingForecast { emails, sms, done: done.map(rfc3339), seconds }
    }

    fn waiting(state: &State) -> Self {
        let outbox = state.outbox();
        let invitations = outbox.messages().filter(|(id, _)| id.topic == Topic::Invitation);
        let open = invitations.filter(|(_, record)| outbox.due(record).is_some());
        let mut counts =
            Self::of_notices(state, state.notices().unsent().map(|(number, _)| number));
        counts.emails += open.count() as u64;
        counts
    }

    fn of_notices(state: &State, numbers: impl Iterator<Item = u64>) -> Self {
        let parts = numbers.flat_map(|number| notice::open_parts(state, state.outbox(), number));
        let (emails, sms): (Vec<MessageId>, Vec<MessageId>) =
            parts.partition(|id| matches!(id.topic, Topic::Notice(_, notice::EMAIL_PART)));
        let segments = estimate_segments(&sms, |id| notice::units(state, id));
        Self { emails: emails.len() as u64, sms: sms.len() as u64, segments }
    }
}

/// A new user, a new group or a corrected address makes a campaign write to somebody.
fn added_campaign_emails(before: &State, after: &State, now: Timestamp) -> u64 {
    if after.campaigns().next().is_none() || mail_obstacle(after).is_some() {
        return 0;
    }
    let is_due = |state: &State, campaign, user| {
        state.next_campaign_email(campaign, user, now).is_some_and(|due| due <= now)
    };
    let mut count = 0;
    for user in after.people().changed_since(&before.people()) {
        for (campaign, _) in after.campaigns() {
            count += u64::from(is_due(after, campaign, user) && !is_due(before, campaign, user));
        }
    }
    count
}
