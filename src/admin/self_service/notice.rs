//! Tells people of changes of their accounts; see [`watchword_core::user::notice`].

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use tokio_util::sync::CancellationToken;
use watchword_api::PORTAL_PAGE;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::command::NoteNotified;
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_core::state::State;
use watchword_core::user::notice::Notice;
use watchword_delivery::{Message, Sms};
use zeroize::Zeroizing;

use crate::Admin;
use crate::mail::change::ChangeWords;

/// Pause between two looks for notices that nobody has sent.
const LOOK: Duration = Duration::from_secs(1);
/// How long the leader tries to send one of them.
const OF_USE: Duration = Duration::from_secs(60);
/// Pauses before the leader tries again if no provider has taken a notice, in minutes.
const PAUSES: [u64; 4] = [1, 5, 30, 240];
/// Notices that the leader begins to send at each look, so that logins still get their texts.
const BEGUN_MAX: usize = 8;
/// Phones that are told of one change.
const PHONES_MAX: usize = 2;

impl Admin {
    /// Until `stop`, tells people what was changed in their accounts. Only the leader does this.
    #[compiled_here]
    pub async fn send_notices(self, stop: CancellationToken) {
        let mut look = tokio::time::interval(LOOK);
        // A provider that is slow with one notice holds up no other.
        let (mut sending, mut begun) = (FuturesUnordered::new(), BTreeSet::new());
        loop {
            tokio::select! {
                () = stop.cancelled() => return,
                Some(number) = sending.next() => {
                    begun.remove(&number);
                    continue;
                }
                _ = look.tick() => {}
            }
            if !self.replica.leads() {
                sending.clear();
                begun.clear();
                continue;
            }
            let notices = self.cluster.look(|state| state.notices().clone());
            let new = notices.unsent().filter(|(number, _)| begun.insert(*number));
            sending.extend(new.take(BEGUN_MAX).map(|(number, _)| self.deliver_notice(number)));
        }
    }

    /// Sends a notice until a provider takes it, and records that. Returns its number.
    async fn deliver_notice(&self, number: u64) -> u64 {
        let mut pauses = PAUSES.into_iter();
        while let Err(error) = self.send_notice(number).await {
            let Some(minutes) = pauses.next() else {
                tracing::error!(error, "cannot notify a user of a change; giving up");
                break;
            };
            tracing::warn!(error, minutes, "cannot notify a user of a change; will retry");
            tokio::time::sleep(Duration::from_secs(minutes * 60)).await;
        }
        if let Err(error) = self.replica.propose_alone(NoteNotified { notice: number }.into()).await
        {
            tracing::debug!(
                error = chain(&error),
                "cannot record that a notice was sent; it may be sent again"
            );
        }
        number
    }

    /// Sends a notice to all its addresses. One is enough: a desk phone takes no text.
    async fn send_notice(&self, number: u64) -> Result<(), String> {
        let messages = self.cluster.look(|state| {
            let Some(notice) = state.notices().get(number) else { return Ok(Vec::new()) };
            let link = self.dispute_link(state, number).map_err(|error| chain(&error))?;
            Ok::<_, String>(deliverable(state, notice, Some(&link)))
        })?;
        self.send_all(&messages).await
    }

    async fn send_all(&self, messages: &[(Vec<ProviderEntry>, Message)]) -> Result<(), String> {
        let deliveries = &self.reach.deliveries;
        let sending = messages.iter().map(|(by, message)| deliveries.send(by, message, OF_USE));
        let sent = join_all(sending).await.into_iter().reduce(Result::or);
        sent.transpose().map(drop).map_err(|error| chain(&error))
    }
}

/// The messages of a notice for which there are providers, each with these.
fn deliverable(
    state: &State,
    notice: &Notice,
    link: Option<&str>,
) -> Vec<(Vec<ProviderEntry>, Message)> {
    let carried = messages(state, notice, link).into_iter().map(|message| match message {
        Message::Mail { .. } => (state.carriers(Medium::Mail), message),
        _ => (state.carriers(Medium::Text), message),
    });
    carried.filter(|(carriers, _)| !carriers.is_empty()).collect()
}

fn messages(state: &State, notice: &Notice, link: Option<&str>) -> Vec<Message> {
    let Some(words) = ChangeWords::of(state, notice) else { return Vec::new() };
    let site = state.settings().app_url();
    let site = site.trim_end_matches('/');
    let url = link.filter(|_| !site.is_empty()).map(|link| format!("{site}{PORTAL_PAGE}{link}"));
    let mail =
        (!notice.mail.is_empty()).then(|| words.letter(url.as_deref()).to(notice.mail.clone()));
    let text = words.sms(url.as_deref());
    let texts = notice.phones.iter().take(PHONES_MAX).map(|number| {
        Message::Text(Sms {
            number: number.clone(),
            text: Zeroizing::new(text.clone()),
            lost: String::new(),
            reports: String::new(),
        })
    });
    mail.into_iter().chain(texts).collect()
}
