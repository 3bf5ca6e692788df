//! Tells people of changes of their accounts; see [`watchword_core::user::notice`].

use std::collections::BTreeSet;
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use watchword_admin_kit::{Caller, LeaderTask, Result};
use watchword_api::PORTAL_PAGE;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::command::NoteNotified;
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_core::state::State;
use watchword_core::user::notice::Notice;
use watchword_delivery::{Message, Sms};
use zeroize::Zeroizing;

use super::link::dispute_link;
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

/// Tells users what was changed in their accounts.
pub struct ChangeNotifier {
    pub caller: Caller,
}

#[compiled_here]
impl LeaderTask for ChangeNotifier {
    const INTERVAL: Duration = LOOK;
    const FAILURE: &str = "cannot notify users of changes; will retry";

    async fn step(&mut self) -> Result<()> {
        send_notices(&self.caller).await;
        Ok(())
    }
}

/// Drops what it is sending and returns when this node no longer leads.
async fn send_notices(caller: &Caller) {
    let mut look = tokio::time::interval(LOOK);
    // A provider that is slow with one notice holds up no other.
    let (mut sending, mut begun) = (FuturesUnordered::new(), BTreeSet::new());
    loop {
        tokio::select! {
            Some(number) = sending.next() => {
                begun.remove(&number);
                continue;
            }
            _ = look.tick() => {}
        }
        if !caller.replica.leads() {
            return;
        }
        let notices = caller.cluster.look(|state| state.notices().clone());
        let new = notices.unsent().filter(|(number, _)| begun.insert(*number));
        sending.extend(new.take(BEGUN_MAX).map(|(number, _)| deliver_notice(caller, number)));
    }
}

/// Sends a notice until a provider takes it, and records that. Returns its number.
async fn deliver_notice(caller: &Caller, number: u64) -> u64 {
    let mut pauses = PAUSES.into_iter();
    while let Err(error) = send_notice(caller, number).await {
        let Some(minutes) = pauses.next() else {
            tracing::error!(error, "cannot notify a user of a change; giving up");
            break;
        };
        tracing::warn!(error, minutes, "cannot notify a user of a change; will retry");
        tokio::time::sleep(Duration::from_secs(minutes * 60)).await;
    }
    if let Err(error) = caller.replica.propose_alone(NoteNotified { notice: number }.into()).await {
        tracing::debug!(
            error = chain(&error),
            "cannot record that a notice was sent; it may be sent again"
        );
    }
    number
}

/// Sends a notice to all its addresses. One is enough: a desk phone takes no text.
async fn send_notice(caller: &Caller, number: u64) -> Result<(), String> {
    let messages = caller.cluster.look(|state| {
        let Some(notice) = state.notices().get(number) else { return Ok(Vec::new()) };
        let link = dispute_link(caller, state, number).map_err(|error| chain(&error))?;
        Ok::<_, String>(deliverable(state, notice, Some(&link)))
    })?;
    send_all(caller, &messages).await
}

async fn send_all(
    caller: &Caller,
    messages: &[(Vec<ProviderEntry>, Message)],
) -> Result<(), String> {
    let deliveries = &caller.reach.deliveries;
    let sending = messages.iter().map(|(by, message)| deliveries.send(by, message, OF_USE));
    let sent = join_all(sending).await.into_iter().reduce(Result::or);
    sent.transpose().map(drop).map_err(|error| chain(&error))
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
