//! Tells users of changes of their accounts; see [`watchword_core::user::notice`].

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::try_join_all;
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient, time_of};
use watchword_admin_kit::{Replica, Result};
use watchword_api::PORTAL_PAGE;
use watchword_base::compiled_here;
use watchword_core::command::NoteNotified;
use watchword_core::outbox::{MessageId, Outbox, Priority, Topic};
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::notice::{Notice, NoticeAuthor};
use watchword_delivery::{Message, Sms};

use crate::mail::change::ChangeWords;
use crate::self_service::link::{dispute_link, sample_dispute_link};

/// The messages of a notice: its email, and two phones.
const NOTICE_PARTS: [u8; 3] = [EMAIL_PART, 1, 2];
pub(super) const EMAIL_PART: u8 = 0;
/// Stands for a notice that has nothing left to send. It has no recipient, so it is only settled.
const NO_PART: u8 = u8::MAX;

pub(super) struct Notices {
    pub replica: Replica,
}

#[compiled_here]
impl MessageSource for Notices {
    fn owns(&self, id: MessageId) -> bool {
        matches!(id.topic, Topic::Notice(..))
    }

    fn version(&self, state: &State) -> u64 {
        state.notices().next_number()
    }

    fn candidates(&self, state: &State, _: Timestamp) -> Vec<MessageId> {
        let mut all = Vec::new();
        for (number, notice) in state.notices().unsent() {
            let open = open_parts(state, state.outbox(), number);
            all.extend(
                open.is_empty()
                    .then_some(MessageId::to(notice.user, Topic::Notice(number, NO_PART))),
            );
            all.extend(open);
        }
        all
    }

    fn is_due(&self, state: &State, id: MessageId, _: Timestamp) -> bool {
        matches!(id.topic, Topic::Notice(number, _) if state.notices().is_unsent(number))
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        let Topic::Notice(number, part) = id.topic else { return None };
        let notice = state.notices().get(number).filter(|notice| Some(notice.user) == id.user)?;
        notice_recipient(state, notice, part)
    }

    fn units(&self, state: &State, id: MessageId) -> u32 {
        units(state, id)
    }

    async fn write(&self, state: &State, id: MessageId, to: Arc<str>) -> Result<Option<Message>> {
        let Topic::Notice(number, _) = id.topic else { return Ok(None) };
        if state.notices().get(number).is_none() {
            return Ok(None);
        }
        Ok(message(state, id, to, &dispute_link(&self.replica.keys, state, number)?))
    }

    async fn settle(&self, finished: &[Finished], outbox: &Outbox) -> Result<()> {
        let state = self.replica.cluster.state();
        let mut numbers = BTreeSet::new();
        for message in finished {
            let Topic::Notice(number, _) = message.id.topic else { continue };
            let open = open_parts(&state, outbox, number);
            let is_done = open.iter().all(|id| finished.iter().any(|it| it.id == *id));
            numbers.extend((is_done && state.notices().is_unsent(number)).then_some(number));
        }
        let note = |notice| self.replica.propose_alone(NoteNotified { notice }.into());
        try_join_all(numbers.into_iter().map(note)).await.map(drop)
    }
}

/// How many emails or SMS segments this part of a notice takes.
pub(super) fn units(state: &State, id: MessageId) -> u32 {
    let Topic::Notice(number, _) = id.topic else { return 1 };
    message(state, id, Arc::default(), &sample_dispute_link(number)).map_or(1, |it| it.units())
}

fn message(state: &State, id: MessageId, to: Arc<str>, link: &str) -> Option<Message> {
    let Topic::Notice(number, part) = id.topic else { return None };
    let words = ChangeWords::of(state, state.notices().get(number)?)?;
    let site = state.settings().app_url();
    let site = site.trim_end_matches('/');
    let has_link = !site.is_empty() && state.disputable_notice(number, time_of(state)).is_some();
    let url = has_link.then(|| format!("{site}{PORTAL_PAGE}{link}"));
    Some(match part {
        EMAIL_PART => words.letter(url.as_deref()).to(to),
        _ => Message::Text(Sms::new(to, words.sms(url.as_deref()))),
    })
}

/// Where this part of `notice` goes. `None`: it has no such address, or no provider serves it.
fn notice_recipient(state: &State, notice: &Notice, part: u8) -> Option<Recipient> {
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

/// The messages of the notice with this number that can be sent, and are not finished.
pub(super) fn open_parts(state: &State, outbox: &Outbox, number: u64) -> Vec<MessageId> {
    let Some(notice) = state.notices().get(number) else { return Vec::new() };
    let parts =
        NOTICE_PARTS.into_iter().filter(|&part| notice_recipient(state, notice, part).is_some());
    let ids = parts.map(|part| MessageId::to(notice.user, Topic::Notice(number, part)));
    ids.filter(|&id| !outbox.is_finished(id)).collect()
}
