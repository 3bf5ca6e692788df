//! The emails of campaigns; see [`watchword_core::campaign::outreach`].

use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_admin_kit::mail::mail_obstacle;
use watchword_admin_kit::mail::reminder::{count_reminder, new_code, open_code};
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient, time_of, version_of};
use watchword_admin_kit::{AdminError, Replica, Result};
use watchword_base::compiled_here;
use watchword_core::campaign::outreach::EmailState;
use watchword_core::command::{Refusal, TrackEmails};
use watchword_core::id::{CampaignId, UserId};
use watchword_core::outbox::{MessageId, MessageStatus, Outbox, Priority, Topic};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::Message;

use crate::campaign::members;
use crate::mail::campaign::{CampaignLetter, Channel};

pub(super) struct CampaignEmails {
    pub replica: Replica,
}

type Entries = BTreeMap<CampaignId, TrackEmails>;

#[compiled_here]
impl MessageSource for CampaignEmails {
    fn owns(&self, id: MessageId) -> bool {
        matches!(id.topic, Topic::Campaign(_))
    }

    fn version(&self, state: &State) -> u64 {
        let now = time_of(state);
        let schedules = state.campaigns().map(|(id, campaign)| {
            let reminded = state.campaign_status(id).and_then(|status| status.reminded);
            (Arc::as_ptr(campaign).addr(), campaign.starts <= now, reminded.map(|time| time.0))
        });
        let schedules: Vec<_> = schedules.collect();
        version_of(&(schedules, state.outbox().address_changes()))
    }

    fn candidates(&self, state: &State, now: Timestamp) -> Vec<MessageId> {
        let mut emails = Vec::new();
        for (id, campaign) in state.campaigns().filter(|(_, it)| it.starts <= now) {
            let members = members(state, campaign).into_iter();
            emails.extend(members.map(|user| MessageId::to(user, Topic::Campaign(id))).enumerate());
        }
        // Campaigns take turns, so that a large one holds up no other.
        emails.sort_by_key(|(place, _)| *place);
        emails.into_iter().map(|(_, id)| id).collect()
    }

    fn is_due(&self, state: &State, id: MessageId, now: Timestamp) -> bool {
        let Some((campaign, user)) = parts(id) else { return false };
        state.next_campaign_email(campaign, user, now).is_some_and(|due| due <= now)
            && mail_obstacle(state).is_none()
    }

    fn recipient(&self, state: &State, id: MessageId, now: Timestamp) -> Option<Recipient> {
        let (campaign, user) = parts(id)?;
        Recipient::user_of(state, id, Priority::Bulk)
            .filter(|_| state.is_emailed_by(campaign, user, now))
    }

    async fn prepare(&self, ids: &[MessageId]) -> Result<()> {
        let state = self.replica.with_data_key(self.replica.cluster.state())?;
        let due = ids.iter().copied().filter(|&id| self.is_due(&state, id, time_of(&state)));
        let mut entries = Entries::new();
        for (campaign, user) in due.filter_map(parts) {
            entry_of(&mut entries, campaign).claims.push((user, new_code(&self.replica.keys)?));
        }
        self.record(entries).await
    }

    async fn write(&self, state: &State, id: MessageId, to: Arc<str>) -> Result<Option<Message>> {
        let Some((campaign, user)) = parts(id) else { return Ok(None) };
        let is_claimed =
            matches!(state.outreach(campaign, user).email, Some((_, EmailState::Claimed)));
        if !is_claimed || mail_obstacle(state).is_some() {
            return Ok(None);
        }
        let now = time_of(state);
        let code = open_code(&self.replica.keys, state, user, now)?;
        let letter =
            CampaignLetter { campaign, user, code: code.as_ref(), channel: Channel::Email };
        Ok(letter.write(state, now).map(|letter| letter.to(to)))
    }

    async fn settle(&self, finished: &[Finished], _: &Outbox) -> Result<()> {
        let has_outbox = self.replica.cluster.look(|state| state.rules().has_outbox);
        let mut entries = Entries::new();
        for message in finished {
            let Some(((campaign, user), status)) = parts(message.id).zip(message.status) else {
                continue;
            };
            let result = match status {
                MessageStatus::Rejected => EmailState::Rejected,
                MessageStatus::Unconfirmed if has_outbox => EmailState::Unconfirmed,
                _ => EmailState::Sent,
            };
            count_reminder(message.is_sent());
            entry_of(&mut entries, campaign).results.push((user, result));
        }
        self.record(entries).await
    }
}

impl CampaignEmails {
    async fn record(&self, entries: Entries) -> Result<()> {
        for entry in entries.into_values() {
            match self.replica.propose_alone(entry.into()).await {
                Err(AdminError::Refused(Refusal::CampaignUnknown)) => {}
                recorded => recorded?,
            }
        }
        Ok(())
    }
}

fn parts(id: MessageId) -> Option<(CampaignId, UserId)> {
    let Topic::Campaign(campaign) = id.topic else { return None };
    Some((campaign, id.user?))
}

fn entry_of(entries: &mut Entries, campaign: CampaignId) -> &mut TrackEmails {
    entries.entry(campaign).or_insert(TrackEmails {
        campaign,
        results: Vec::new(),
        claims: Vec::new(),
    })
}
