//! The outbox: all email and SMS that no sign-in waits for.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::provider::Medium;

use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, NoContent};
use crate::{NoFields, listed};

/// Messages in one answer.
pub const OUTBOX_PAGE_ROWS: usize = 50;

operations! {
    tag: "Providers";
    service: Overall;

    /// Show which emails and SMS wait or have failed, and when they will be sent.
    ShowOutbox: GET "/outbox" {
        audience: Needs(SeeUsers),
        query: OutboxFilter,
        answer: Json<OutboxView>,
    }

    /// Try all rejected messages again, as after the mail server was repaired.
    RetryOutbox: POST "/outbox/retries" {
        audience: Needs(HelpUsers),
        influence: Nobody,
        body: Json<NoFields>,
        answer: NoContent,
    }
}

/// Which messages to list.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct OutboxFilter {
    /// Only those that are `waiting`, `deferred` or `failed`.
    pub status: Option<OutboxStatus>,
    /// Only this kind: `alert`, `notification`, `invitation`, `report`, `reminder` or `campaign`.
    pub kind: Option<MessageKind>,
    /// Only those for or about this user.
    pub user: Option<String>,
    /// How many to skip.
    pub skip: Option<usize>,
    /// How many to list. Default: 50.
    pub limit: Option<u32>,
}

/// The outbox, as far as the caller may see its users.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutboxView {
    /// How many messages wait for their turn or for a provider. The counts follow `kind` and `user`.
    pub waiting: u64,
    /// How many a recipient's server has deferred. They are tried again for five days.
    pub deferred: u64,
    /// How many were rejected, or sent twice without a confirmation.
    pub failed: u64,
    /// When all that waits should be sent. Absent if nothing waits, or no provider works for it.
    pub done: Option<String>,
    /// The providers of email and SMS, if the caller may see providers.
    pub providers: Vec<OutboxProvider>,
    /// The messages, the failed ones first.
    pub messages: Vec<OutboxMessage>,
}

/// A provider with its limits.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutboxProvider {
    /// Name.
    pub name: String,
    /// `mail` or `text`.
    #[schemars(with = "schema::Medium")]
    pub carries: Medium,
    /// The emails or SMS segments that it allows a minute. Absent: no limit.
    pub per_minute: Option<u32>,
    /// The same in 24 hours.
    pub per_day: Option<u32>,
    /// How many it has taken from the outbox in the last 24 hours.
    pub last_day: u32,
    /// Whether bulk has used its share of the day.
    pub capped: bool,
    /// Since when it takes nothing.
    pub failing_since: Option<String>,
    /// Why.
    pub failure: Option<String>,
}

/// One message to one address.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OutboxMessage {
    /// `alert`, `notification`, `invitation`, `report`, `reminder` or `campaign`.
    pub kind: MessageKind,
    /// The name of its campaign.
    pub campaign: Option<String>,
    /// The user whom it is for or about.
    pub user: Option<String>,
    /// The email address or phone number.
    pub to: String,
    /// `waiting`, `deferred` or `failed`.
    pub status: OutboxStatus,
    /// Why it has not been sent, in the provider's words.
    pub reason: Option<String>,
    /// When it was last tried.
    pub tried: Option<String>,
    /// When it is tried next, if it was deferred.
    pub next_try: Option<String>,
}

/// What an action sends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SendingForecast {
    /// How many emails.
    pub emails: u64,
    /// How many SMS.
    pub sms: u64,
    /// When the last should be sent. Absent if there are none, or no provider works for them.
    pub done: Option<String>,
    /// The same, in seconds from now.
    pub seconds: Option<u64>,
}

state_words! {
    /// How far a message is.
    #[derive(PartialOrd, Ord)]
    OutboxStatus {
        /// It is not tried again unless somebody asks for that, or it is due again.
        Failed = "failed",
        /// The recipient's server has said "try later".
        Deferred = "deferred",
        /// It waits for its turn, or for a provider.
        Waiting = "waiting",
    }

    /// What a message is about.
    #[derive(PartialOrd, Ord)]
    MessageKind {
        /// An alert or a fraud report, to an administrator.
        Alert = "alert",
        /// A change of a user's account.
        Notification = "notification",
        /// An invitation.
        Invitation = "invitation",
        /// A scheduled report.
        Report = "report",
        /// A reminder of an invitation.
        Reminder = "reminder",
        /// An email of a campaign.
        Campaign = "campaign",
    }
}

impl OutboxStatus {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Waiting, Self::Deferred, Self::Failed];
}

impl MessageKind {
    /// All of them.
    pub const ALL: [Self; 6] = [
        Self::Alert,
        Self::Notification,
        Self::Invitation,
        Self::Report,
        Self::Reminder,
        Self::Campaign,
    ];
}

impl OutboxView {
    /// How many messages have this status.
    pub fn count(&self, status: OutboxStatus) -> u64 {
        match status {
            OutboxStatus::Waiting => self.waiting,
            OutboxStatus::Deferred => self.deferred,
            OutboxStatus::Failed => self.failed,
        }
    }

    /// How many messages a filter with this `status` lists.
    pub fn listed(&self, status: Option<OutboxStatus>) -> u64 {
        status.map_or(self.waiting + self.deferred + self.failed, |status| self.count(status))
    }

    /// When it will be done, as a sentence.
    pub fn outlook(&self) -> String {
        match &self.done {
            _ if self.waiting == 0 => "No messages are waiting for their turn.".to_owned(),
            Some(done) => format!("All waiting messages should be sent by {done}."),
            None => "Messages are waiting for a provider that works.".to_owned(),
        }
    }
}

impl OutboxProvider {
    /// Its limits in words.
    pub fn limits(&self) -> String {
        let unit = if self.carries == Medium::Text { "segments" } else { "emails" };
        match (self.per_minute, self.per_day) {
            (Some(minute), Some(day)) => format!("{minute} {unit} a minute, {day} a day"),
            (Some(minute), None) => format!("{minute} {unit} a minute"),
            (None, Some(day)) => format!("{day} {unit} a day"),
            (None, None) => "none".to_owned(),
        }
    }
}

impl SendingForecast {
    /// Whether the action sends nothing.
    pub fn is_empty(&self) -> bool {
        self.emails == 0 && self.sms == 0
    }

    /// The same as a sentence.
    pub fn summary(&self) -> String {
        if self.is_empty() {
            return "This sends no messages.".to_owned();
        }
        let emails = (self.emails > 0).then(|| with_unit(self.emails, "email"));
        let sms = (self.sms > 0).then(|| format!("{} SMS", self.sms));
        let messages = listed(emails.into_iter().chain(sms), "and");
        match self.seconds {
            Some(seconds) => format!("This sends {messages}, which takes {}.", roughly(seconds)),
            None => format!("This sends {messages} as soon as a provider works."),
        }
    }
}

fn roughly(seconds: u64) -> String {
    let (length, unit) = match seconds {
        ..60 => return "less than a minute".to_owned(),
        60..7_200 => (60, "minute"),
        7_200..172_800 => (3_600, "hour"),
        _ => (86_400, "day"),
    };
    format!("about {}", with_unit((seconds + length / 2) / length, unit))
}

pub(crate) fn with_unit(count: u64, unit: &str) -> String {
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}
