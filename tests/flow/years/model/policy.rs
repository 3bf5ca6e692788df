//! The company's applications and their policies.

use std::net::Ipv4Addr;

use serde_json::{Value, json};
use watchword_core::time::Timestamp;

use super::Person;
use crate::years::calendar::{date, is_ahead, last_day};
use crate::years::token::TokenKind;

pub(crate) const GROUPS: [&str; 4] = ["staff", "sales", "it", "guests"];
const OFFICE: &str = "192.0.2.0/24";
const HOME: &str = "198.51.100.0/24";

/// One application for each front.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum App {
    /// RADIUS.
    Vpn,
    /// LDAP.
    Mail,
    /// The REST API.
    Shop,
    /// OpenID Connect.
    Wiki,
    /// Forward auth.
    Intranet,
    Portal,
    Console,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Place {
    Office,
    Home,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) enum Methods {
    #[default]
    Any,
    Only(TokenKind),
    /// The password is enough.
    None,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Policy {
    /// Empty: all users.
    pub(crate) allowed_groups: Vec<&'static str>,
    pub(crate) methods: Methods,
    /// The first that matches replaces `methods`.
    pub(crate) group_policies: Vec<(&'static str, Methods)>,
    /// The end of the exemption for users who have never enrolled.
    pub(crate) grace_until: Option<Timestamp>,
    pub(crate) trusts_office_until: Option<Timestamp>,
    pub(crate) denies_home: bool,
}

impl App {
    pub(crate) const ALL: [Self; 7] = [
        Self::Vpn,
        Self::Mail,
        Self::Shop,
        Self::Wiki,
        Self::Intranet,
        Self::Portal,
        Self::Console,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Vpn => "vpn",
            Self::Mail => "mail",
            Self::Shop => "shop",
            Self::Wiki => "wiki",
            Self::Intranet => "intranet",
            Self::Portal => "portal",
            Self::Console => "console",
        }
    }

    /// The company gives these no allowed groups, exemptions or networks.
    pub(crate) fn is_built_in(self) -> bool {
        matches!(self, Self::Portal | Self::Console)
    }

    pub(crate) fn has_networks(self) -> bool {
        !self.is_built_in() && self != Self::Mail
    }
}

impl Place {
    pub(crate) const ALL: [Self; 2] = [Self::Office, Self::Home];

    pub(crate) fn address(self) -> Ipv4Addr {
        match self {
            Self::Office => Ipv4Addr::new(192, 0, 2, 80),
            Self::Home => Ipv4Addr::new(198, 51, 100, 7),
        }
    }
}

impl Methods {
    fn name(self) -> &'static str {
        match self {
            Self::Any => "any",
            Self::Only(TokenKind::Totp) => "totp",
            Self::Only(TokenKind::Hotp) => "hotp",
            Self::None => "none",
        }
    }
}

impl Policy {
    pub(super) fn admits(&self, person: &Person) -> bool {
        self.allowed_groups.is_empty()
            || self.allowed_groups.iter().any(|group| person.groups.contains(group))
    }

    pub(super) fn methods_of(&self, person: &Person) -> Methods {
        let first = self.group_policies.iter().find(|(group, _)| person.groups.contains(group));
        first.map_or(self.methods, |&(_, methods)| methods)
    }

    /// The whole policy of `app` as the REST API takes it, without the exemptions that have expired.
    pub(crate) fn to_json(&self, app: App) -> Value {
        let groups = self.group_policies.iter();
        let groups: Vec<_> = groups.map(|(group, it)| format!("{group}: {}", it.name())).collect();
        let mut json = json!({ "second_factor": self.methods.name(), "second_factor_of": groups });
        if app.is_built_in() {
            return json;
        }
        if self.allowed_groups.is_empty() {
            json["allow_all_users"] = json!(true);
        } else {
            json["allowed_groups"] = json!(self.allowed_groups);
        }
        json["exempt"] = match self.grace_until.filter(|&until| is_ahead(Some(until))) {
            Some(until) => json!(format!("unenrolled:{}", date(until))),
            None => json!("none"),
        };
        if app.has_networks() {
            let trusted_until = self.trusts_office_until.filter(|&until| is_ahead(Some(until)));
            let expiry = trusted_until.map(|until| {
                json!({ "exemption": "trusted_network", "name": OFFICE, "until": last_day(until) })
            });
            json["trusted_networks"] = json!(Vec::from_iter(trusted_until.map(|_| OFFICE)));
            json["expiries"] = json!(Vec::from_iter(expiry));
            json["denied_networks"] = json!(Vec::from_iter(self.denies_home.then_some(HOME)));
        }
        json
    }
}
