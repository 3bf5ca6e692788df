//! Realms: further names of a domain, which gateways add or users type.
//!
//! Watchword cannot know that `CONTOSO\jo` and `jo@vpn` mean `jo@example.org`. An administrator
//! says so in the setting `user.realms`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use smol_str::SmolStr;

use super::matching::Claim;
use crate::directory::DirectoryKind;
use crate::login::attempt::{Attempt, Verdict};
use crate::state::State;
use crate::user::name::NameError;
use crate::user::name_index::FullName;

/// One item of the setting: `contoso=example.org`, or `vpn`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Realm {
    /// The domain that is typed.
    pub name: SmolStr,
    /// The domain that it stands for. `None`: every domain.
    pub domain: Option<SmolStr>,
}

impl Realm {
    /// Reads one item of the setting.
    pub fn parse(text: &str) -> Option<Self> {
        let canonical = |domain: &str| {
            let name = FullName::canonical(&format!("user@{}", domain.trim())).ok()?;
            (name.has_domain() && !domain.contains(['@', '\\', '='])).then_some(name.domain)
        };
        match text.split_once('=') {
            Some((name, domain)) => {
                Some(Self { name: canonical(name)?, domain: Some(canonical(domain)?) })
            }
            None => Some(Self { name: canonical(text)?, domain: None }),
        }
    }
}

impl fmt::Display for Realm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.domain.iter().try_for_each(|domain| write!(f, "={domain}"))
    }
}

impl State {
    /// The realms that the setting lacks, although recent sign-ins were accepted under them, each
    /// with the number of those sign-ins. Earlier releases accepted any domain.
    pub fn unlisted_realms(&self) -> BTreeMap<Realm, u64> {
        let mut realms = BTreeMap::new();
        for realm in self.attempts.iter_from(0).filter_map(|(_, it)| self.unlisted_realm(it)) {
            *realms.entry(realm).or_default() += 1;
        }
        realms
    }

    /// The domains under which a RADIUS server may have recently signed in users who are not
    /// [known to have them](State::has_domain_of).
    pub fn unknown_upstream_domains(&self) -> BTreeSet<SmolStr> {
        let servers =
            self.directories().filter(|(_, it)| matches!(it.kind, DirectoryKind::Radius(_)));
        let servers: Vec<_> = servers.map(|(id, _)| id).collect();
        let mut domains = BTreeSet::new();
        for (_, attempt) in self.attempts.iter_from(0) {
            let client = attempt.asker.client().and_then(|id| self.client(id));
            if let (Verdict::Accepted(_), Some(user), Some(client)) =
                (attempt.verdict, attempt.user, client)
                && servers.iter().any(|&server| client.policy.asks(server))
                && self.user(user).is_some()
                && !self.has_domain_of(user, &attempt.username)
                && let Ok(name) = FullName::canonical(&attempt.username)
            {
                domains.insert(name.domain);
            }
        }
        domains
    }

    /// Whether the setting makes `typed` a name of one of these `domains`.
    pub(super) fn is_realm_of(&self, typed: &str, domains: &[&str]) -> bool {
        let setting = self.settings.user_realms();
        let mut realms = setting.split(',').filter_map(Realm::parse);
        realms.any(|it| it.name == typed && it.domain.is_none_or(|it| domains.contains(&&*it)))
    }

    fn unlisted_realm(&self, attempt: &Attempt) -> Option<Realm> {
        let typed = &attempt.username;
        if !matches!(attempt.verdict, Verdict::Accepted(_)) || !typed.contains(['@', '\\']) {
            return None;
        }
        let (name, user) = (FullName::canonical(typed).ok()?, self.user(attempt.user?)?);
        if self.match_name(&name, typed).err() != Some(NameError::OtherDomain)
            || self.claim(user, &name.user)? == Claim::UpnPrefix
        {
            return None;
        }
        // A NetBIOS name covers all users of a domain, and a UPN suffix only some.
        let own = self.whole_names(user).min_by_key(|own| !own.has_netbios_domain())?;
        Some(Realm { name: name.domain, domain: Some(own.domain.clone()) })
    }
}
