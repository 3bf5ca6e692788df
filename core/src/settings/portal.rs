//! The settings of the portal: how it looks, and what people may do there.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Kind, Setting, Settings, Value};
use crate::limits::{ENROLMENT_MS, SESSION_MS_MAX, USER_DEVICES_MAX};
use crate::time::MINUTE_MS;
use crate::user::User;
use crate::user::self_service::Offer;

/// How the pages look, for everybody.
pub(super) const LOOK: &[Setting] = &[
    Setting {
        key: "portal.name",
        kind: Kind::Text { default: "" },
        doc: "Organisation name shown in the portal. If empty, oath.issuer is used.",
    },
    Setting {
        key: "portal.colour",
        kind: Kind::Text { default: "" },
        doc: "Button and link colour in the portal, such as #0a5a8c. If empty, the default colour is \
         used.",
    },
    Setting {
        key: "portal.logo",
        kind: Kind::Picture,
        doc: "Organisation logo shown in the portal. If empty, the Watchword logo is used.",
    },
    Setting {
        key: "portal.help",
        kind: Kind::Text { default: "" },
        doc: "Help desk contact shown to users who cannot sign in to the portal. Example: the help \
         desk, +44 20 7946 0123.",
    },
];

/// The settings that may differ by group: `portal.offers:staff` is for the users of the group `staff`.
pub(super) const SWITCHES: &[Setting] =
    &[OPEN, OFFERS, SUGGESTS, APPS_MAX, BYPASS_MINUTES_MAX, SESSION_MINUTES, COUNTRY];

const OPEN: Setting = Setting {
    key: "portal.open",
    kind: Kind::Integer { min: 0, max: 1, default: 1 },
    doc: "Whether users can sign in to the portal (1 or 0).",
};

const OFFERS: Setting = Setting {
    key: "portal.offers",
    kind: Kind::Words {
        among: Offer::NAMES,
        default: "app, passkey, text, call, authenticator, token, codes, pin, method, language",
    },
    doc: "Self-service options available to users in the portal.",
};

const SUGGESTS: Setting = Setting {
    key: "portal.suggests",
    kind: Kind::Words {
        among: &["codes", "text", "call", "token", "questions", "pin"],
        default: "codes",
    },
    doc: "Options that the portal suggests after users enrol their first method. Only options in \
     portal.offers are suggested.",
};

const APPS_MAX: Setting = Setting {
    key: "portal.apps_max",
    kind: Kind::Integer { min: 1, max: USER_DEVICES_MAX as u64, default: 5 },
    doc: "Maximum number of smartphones per user. At this limit, users can only replace a phone in \
     the portal.",
};

const BYPASS_MINUTES_MAX: Setting = Setting {
    key: "portal.bypass_minutes_max",
    kind: Kind::Integer { min: 0, max: 1_440, default: 0 },
    doc: "Maximum duration of a self-service one-time bypass, in minutes. If set to 0, \
     bypass.seconds is used.",
};

const SESSION_MINUTES: Setting = Setting {
    key: "portal.session_minutes",
    kind: Kind::Integer {
        min: ENROLMENT_MS / MINUTE_MS,
        max: SESSION_MS_MAX / MINUTE_MS,
        default: 60,
    },
    doc: "Portal session lifetime, in minutes.",
};

const COUNTRY: Setting = Setting {
    key: "portal.country",
    kind: Kind::Text { default: "" },
    doc: "Default country for phone numbers entered without a country code, such as GB. If empty, \
     users must enter the country code.",
};

impl Setting {
    /// Whether a group can have a value of its own.
    pub fn is_by_group(&self) -> bool {
        SWITCHES.contains(self)
    }
}

impl Settings {
    /// Whether `user` may sign in to the portal.
    pub fn is_portal_open(&self, user: &User) -> bool {
        self.number_for(&OPEN, user) == 1
    }

    /// What `user` can do in the portal.
    pub fn offers(&self, user: &User) -> BTreeSet<Offer> {
        self.offers_in(&OFFERS, user).into_iter().collect()
    }

    /// What the portal asks `user` to set up, the most important first.
    pub fn suggestions(&self, user: &User) -> Vec<Offer> {
        self.offers_in(&SUGGESTS, user)
    }

    /// With so many apps, `user` can add no other.
    pub fn own_apps_max(&self, user: &User) -> usize {
        usize::try_from(self.number_for(&APPS_MAX, user)).unwrap_or(USER_DEVICES_MAX)
    }

    /// How long a bypass may last that `user` asks for, in seconds.
    pub fn own_bypass_seconds_max(&self, user: &User) -> u64 {
        self.bypass_seconds().max(self.number_for(&BYPASS_MINUTES_MAX, user) * 60)
    }

    /// How long a session of `user` in the portal lasts, in milliseconds.
    pub fn portal_session_ms(&self, user: &User) -> u64 {
        self.number_for(&SESSION_MINUTES, user) * MINUTE_MS
    }

    /// The country of the numbers that `user` types, by two letters. May be empty.
    pub fn country_of(&self, user: &User) -> String {
        self.country_of_groups(&user.profile.groups)
    }

    /// The same for somebody who is in `groups`.
    pub fn country_of_groups(&self, groups: &[Arc<str>]) -> String {
        self.value_for(&COUNTRY, groups).to_string()
    }

    /// The organisation's name on the pages of the portal.
    pub fn portal_name(&self) -> Arc<str> {
        Some(self.text("portal.name")).filter(|name| !name.is_empty()).unwrap_or(self.oath_issuer())
    }

    /// The colour of the portal. May be empty.
    pub fn portal_colour(&self) -> Arc<str> {
        self.text("portal.colour")
    }

    /// The logo of the portal as a `data:` URI. May be empty.
    pub fn portal_logo(&self) -> Arc<str> {
        self.text("portal.logo")
    }

    /// Whom people turn to if they cannot sign in. May be empty.
    pub fn portal_help(&self) -> Arc<str> {
        self.text("portal.help")
    }

    /// The settings that are for one group: the key, and the group in it.
    pub(crate) fn by_group(&self) -> impl Iterator<Item = (&Arc<str>, &str)> {
        self.values.iter().filter_map(|(key, _)| Some((key, Self::group_of(key)?)))
    }

    /// The group that the setting `key` is for, if it is for one. Its name ends the key.
    pub fn group_of(key: &str) -> Option<&str> {
        let (switch, group) = key.split_once(':')?;
        SWITCHES.iter().any(|row| row.key == switch).then_some(group)
    }

    /// Makes the setting `key`, which is for one group, a setting for `group`.
    pub(crate) fn move_to_group(&mut self, key: &str, group: &str) {
        if let Some(((switch, _), value)) = key.split_once(':').zip(self.values.remove(key)) {
            self.values.insert(format!("{switch}:{group}").into(), value);
        }
    }

    /// If several of `groups` have a value of their own, the first by name counts.
    fn value_for(&self, row: &Setting, groups: &[Arc<str>]) -> Value {
        // A user may be in a thousand groups, and few have a value.
        let prefix = Arc::<str>::from(format!("{}:", row.key));
        let values = self.values.range(prefix.clone()..);
        let mut values =
            values.map_while(|(key, value)| Some((key.strip_prefix(&*prefix)?, value)));
        let first = values.find(|(group, _)| groups.iter().any(|own| **own == **group));
        first.map_or_else(|| self.value(row), |(_, value)| value.clone())
    }

    fn number_for(&self, row: &Setting, user: &User) -> u64 {
        match self.value_for(row, &user.profile.groups) {
            Value::Integer(number) => number,
            Value::Text(_) => 0,
        }
    }

    fn offers_in(&self, row: &Setting, user: &User) -> Vec<Offer> {
        let named = |word: &str| Offer::ALL.into_iter().find(|offer| offer.name() == word.trim());
        self.value_for(row, &user.profile.groups).to_string().split(',').filter_map(named).collect()
    }
}
