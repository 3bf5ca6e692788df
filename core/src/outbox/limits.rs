//! How fast and how much a provider lets us send, and which part of that the outbox uses.
//!
//! The rest is for alerts and passcodes, which never wait here. So they find room at the provider, too.

use super::Priority;
use crate::provider::{Gateway, Medium, ProviderFields};

/// The limits that the providers document, by the host of the mail server: a minute and a day.
const MAIL_PRESETS: [(&str, Option<u32>, Option<u32>); 4] = [
    ("smtp.office365.com", Some(30), Some(10_000)),
    ("smtp-mail.outlook.com", Some(30), Some(10_000)),
    ("smtp.gmail.com", None, Some(2_000)),
    ("smtp-relay.gmail.com", None, Some(10_000)),
];
/// A long code in the US sends one segment a second, and its provider queues the rest.
const SMS_PER_MINUTE: u32 = 60;
/// Connections to a provider whose pace is not known, and the most to any.
const CONNECTIONS: [u32; 2] = [3, 32];

/// What an administrator has set for a provider. `None`: its preset. Zero: no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SendingLimits {
    /// Emails or SMS segments a minute.
    pub per_minute: Option<u32>,
    /// The same in any 24 hours.
    pub per_day: Option<u32>,
}

/// The limits that apply to a provider. `None`: there is none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// Emails or SMS segments a minute.
    pub per_minute: Option<u32>,
    /// The same in any 24 hours.
    pub per_day: Option<u32>,
    /// Whether the provider also carries passcodes, which no node counts.
    carries_passcodes: bool,
}

impl ProviderFields {
    /// Its own limits, or else its preset.
    pub fn allowance(&self) -> Allowance {
        let carries_passcodes = self.gateway.medium() == Medium::Text;
        let preset = match &self.gateway {
            Gateway::Smtp { host, .. } => mail_preset(host),
            _ => SendingLimits {
                per_minute: carries_passcodes.then_some(SMS_PER_MINUTE),
                per_day: None,
            },
        };
        Allowance {
            per_minute: self.limits.per_minute.or(preset.per_minute).filter(|it| *it > 0),
            per_day: self.limits.per_day.or(preset.per_day).filter(|it| *it > 0),
            carries_passcodes,
        }
    }
}

fn mail_preset(host: &str) -> SendingLimits {
    let host = host.trim_end_matches('.');
    let preset = MAIL_PRESETS.iter().find(|(known, ..)| known.eq_ignore_ascii_case(host));
    preset
        .map(|&(_, per_minute, per_day)| SendingLimits { per_minute, per_day })
        .unwrap_or_default()
}

impl Allowance {
    /// The time that the outbox leaves for each email or segment, in microseconds.
    pub fn interval_us(self) -> u64 {
        let percent = if self.carries_passcodes { 50 } else { 95 };
        self.per_minute.map_or(0, |pace| 60_000_000 * 100 / (u64::from(pace) * percent))
    }

    /// How many a day there may be before messages of this `priority` wait.
    pub fn cap(self, priority: Priority) -> Option<u32> {
        let percent = match priority {
            Priority::Security => 99,
            Priority::Requested => 95,
            Priority::Bulk => 90,
        };
        let percent = if self.carries_passcodes { percent / 2 } else { percent };
        let cap = u64::from(self.per_day?) * percent / 100;
        Some(u32::try_from(cap).unwrap_or(u32::MAX).max(1))
    }

    /// How many messages of this `priority` may be under way. Bulk reaches the pace if one takes a second,
    /// and leaves the third of Microsoft's three connections free.
    pub fn connections(self, priority: Priority) -> u32 {
        let [usual, most] = CONNECTIONS;
        let bulk = self.per_minute.map_or(usual, |pace| most.min(2 + pace / 60));
        if priority == Priority::Bulk { bulk } else { bulk / 2 }
    }
}
