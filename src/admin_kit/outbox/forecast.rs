//! How many messages an action sends, and when they will be out.

use watchword_api::SendingForecast;
use watchword_base::clock::rfc3339;
use watchword_core::outbox::{Priority, Topic};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::notice::{Notice, NoticeAuthor};

use super::Recipient;

/// The messages of a notice: its email, and two phones.
pub const NOTICE_PARTS: [u8; 3] = [0, 1, 2];
/// A notice with its link fits into one SMS segment only if its names are short, and its language is English.
const SEGMENTS_PER_SMS: u64 = 2;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MessageCounts {
    pub emails: u64,
    pub sms: u64,
}

/// Where this part of `notice` goes. `None`: it has no such address, or no provider serves it.
pub fn notice_recipient(state: &State, notice: &Notice, part: u8) -> Option<Recipient> {
    let priority = match notice.author {
        Some(NoticeAuthor::Job | NoticeAuthor::Source) => Priority::Bulk,
        _ => Priority::Security,
    };
    let recipient = match part.checked_sub(1) {
        None => Recipient::mail(notice.mail.clone(), priority)?,
        Some(phone) => {
            let address = notice.phones.get(usize::from(phone))?.clone();
            Recipient { address, medium: Medium::Text, priority }
        }
    };
    (NOTICE_PARTS.contains(&part) && !state.carriers(recipient.medium).is_empty())
        .then_some(recipient)
}

/// The notices and invitations that `after` has to send, and `before` has not.
pub fn added_messages(before: &State, after: &State) -> MessageCounts {
    let queued = after.outbox().queued_count() - before.outbox().queued_count();
    let mut counts = MessageCounts { emails: queued, sms: 0 };
    let notices =
        after.notices().unsent().filter(|(number, _)| before.notices().get(*number).is_none());
    notices.for_each(|(_, notice)| counts.add_notice(after, notice));
    counts
}

/// The forecast for so many further messages. They share their providers with the notices and invitations that
/// wait.
pub fn forecast(state: &State, emails: u64, sms: u64, now: Timestamp) -> SendingForecast {
    let waiting = waiting_messages(state);
    let ends = [(Medium::Mail, emails, waiting.emails), (Medium::Text, sms, waiting.sms)]
        .into_iter()
        .filter(|(_, count, _)| *count > 0)
        .map(|(medium, count, others)| done_at(state, medium, count + others, now));
    let done = ends.collect::<Option<Vec<_>>>().and_then(|ends| ends.into_iter().max());
    let seconds = done.map(|done| done.ms_since(now) / 1000);
    SendingForecast { emails, sms, done: done.map(rfc3339), seconds }
}

/// When so many bulk messages will be sent. `None`: no provider works.
pub fn done_at(state: &State, medium: Medium, count: u64, now: Timestamp) -> Option<Timestamp> {
    let mut units = if medium == Medium::Text { count * SEGMENTS_PER_SMS } else { count };
    let mut working = state.carriers(medium);
    working.retain(|(id, _)| state.outbox().usage(*id).failure.is_none());
    let ((last, last_provider), earlier) = working.split_last()?;
    // Each takes its day's share before the next one gets any.
    let mut time = now;
    for (id, provider) in earlier {
        let usage = state.outbox().usage(*id);
        let allowance = provider.fields.allowance();
        let share = units.min(usage.room(allowance, Priority::Bulk, now).into());
        time = usage.forecast(allowance, share, time);
        units -= share;
    }
    Some(state.outbox().usage(*last).forecast(last_provider.fields.allowance(), units, time))
}

fn waiting_messages(state: &State) -> MessageCounts {
    let outbox = state.outbox();
    let invitations = outbox.messages().filter(|(id, _)| id.topic == Topic::Invitation);
    let open = invitations.filter(|(_, record)| outbox.due(record).is_some());
    let mut counts = MessageCounts { emails: open.count() as u64, sms: 0 };
    state.notices().unsent().for_each(|(_, notice)| counts.add_notice(state, notice));
    counts
}

impl MessageCounts {
    fn add_notice(&mut self, state: &State, notice: &Notice) {
        for recipient in
            NOTICE_PARTS.iter().filter_map(|&part| notice_recipient(state, notice, part))
        {
            match recipient.medium {
                Medium::Text => self.sms += 1,
                _ => self.emails += 1,
            }
        }
    }
}
