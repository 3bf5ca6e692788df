//! What the entry of a person says: the fields, and whether the account may be used.

use chrono::NaiveDateTime;
use ldap3::SearchEntry;
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;
use watchword_core::time::Timestamp;
use watchword_core::user::attribute::Attribute;

use super::{SourceReader, user_attribute};
use crate::ldap::entry_id;
use crate::ldap::person::{first, usernames, values};

/// The time of an entry's last change (RFC 4512 section 3.4.4).
pub(super) const MODIFIED: &str = "modifyTimestamp";

/// A person of a source, with the texts as the directory has them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryPerson {
    /// The id of the entry.
    pub id: ObjectId,
    /// Its distinguished name.
    pub dn: String,
    /// The user name, then the same as `DOMAIN\name`, then the principal name; as far as the entry
    /// has them.
    pub names: Vec<String>,
    /// The full name, or nothing.
    pub full_name: String,
    /// The mail address, or nothing.
    pub mail: String,
    /// The language, or nothing.
    pub language: String,
    /// The values of the additional attributes that the source reads, not yet checked against any limit.
    pub attributes: Vec<Attribute>,
    /// Why some of these attributes could not be read.
    pub remarks: Vec<String>,
    /// The phone attributes of the rule in their order, each with one of its values.
    pub phones: Vec<(String, String)>,
    /// Whether the account is disabled or has expired. A lock-out after wrong passwords is neither.
    pub is_disabled: bool,
    /// When a domain lets the account expire (`accountExpires`).
    pub valid_until: Option<Timestamp>,
    /// When the password was last set. Zero: the entry does not say, or the user must change it.
    pub password_changed: Timestamp,
    /// The place of the first rule that matches, from zero. It may be one that excludes.
    pub rule: Option<usize>,
    /// All picked groups that the person is in, at any depth. Empty unless a rule includes the person.
    pub member_of: Vec<ObjectId>,
}

/// Whether an account may be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ldap) enum AccountState {
    Disabled,
    /// It may, until this second.
    Enabled(Option<u64>),
}

impl AccountState {
    /// Reads the state at the second `now`.
    pub(in crate::ldap) fn of(entry: &SearchEntry, now: u64) -> Self {
        /// A bit of `userAccountControl` (MS-ADTS section 2.2.16).
        const ACCOUNT_DISABLE: u64 = 2;
        /// "Locked by an administrator" (draft-behera-ldap-password-policy-10 section 5.3.3).
        const FOR_EVER: &str = "000001010000Z";
        let number = |attribute| first(entry, attribute)?.parse::<u64>().ok();
        let is_locked = number("userAccountControl").is_some_and(|it| it & ACCOUNT_DISABLE != 0)
            || first(entry, "nsAccountLock").is_some_and(|it| it.eq_ignore_ascii_case("true"))
            || first(entry, "pwdAccountLockedTime") == Some(FOR_EVER);
        let ends = [
            windows_time(entry, "accountExpires"),
            // Zero means "never".
            number("shadowExpire").filter(|day| *day > 0).map(|day| day.saturating_mul(86_400)),
            time(entry, "krbPrincipalExpiration"),
            time(entry, "pwdEndTime"),
        ];
        match ends.into_iter().flatten().min() {
            end if is_locked || end.is_some_and(|end| end <= now) => Self::Disabled,
            end => Self::Enabled(end),
        }
    }
}

impl SourceReader {
    /// The attributes that say who a person is, whether the account may be used, and which rule
    /// matches.
    pub(super) fn state_attributes(&self) -> Vec<&str> {
        let (state, membership): (&[&str], &[&str]) = match self.settings.preset {
            DirectoryPreset::ActiveDirectory => (
                &["userAccountControl", "accountExpires"],
                &["memberOf", "primaryGroupID", "objectSid"],
            ),
            DirectoryPreset::OpenLdap => (
                &[MODIFIED, "nsAccountLock", "pwdAccountLockedTime", "pwdEndTime", "shadowExpire"],
                &["uid", "gidNumber"],
            ),
            DirectoryPreset::FreeIpa => {
                (&[MODIFIED, "nsAccountLock", "krbPrincipalExpiration"], &["uid", "gidNumber"])
            }
        };
        let mut all = vec![entry_id::attribute(self.settings.preset)];
        all.extend(state);
        if self.has_picked_groups || self.rules.iter().any(|rule| rule.group.is_some()) {
            all.extend(membership);
        }
        all
    }

    /// The same, and the attributes with a person's fields.
    pub(super) fn all_attributes(&self) -> Vec<&str> {
        let mut all = self.state_attributes();
        all.extend(self.settings.attributes.fields().map(|(_, attribute)| &**attribute));
        all.extend(self.rules.iter().flat_map(|rule| rule.phones.iter().map(|it| &**it)));
        all.extend(self.user_attributes.iter().map(|it| user_attribute::requested(&it.from)));
        all.push("cn");
        all.push(password_attribute(self.settings.preset));
        all.retain(|attribute| !attribute.is_empty());
        all.sort_by_key(|attribute| attribute.to_ascii_lowercase());
        all.dedup_by(|one, other| one.eq_ignore_ascii_case(other));
        all
    }

    /// Reads the fields of a person. `domain` is the short name of the domain.
    pub(super) fn person(
        &self,
        id: ObjectId,
        entry: SearchEntry,
        rule: Option<usize>,
        state: AccountState,
        member_of: Vec<ObjectId>,
        domain: Option<&str>,
    ) -> DirectoryPerson {
        let map = &self.settings.attributes;
        let text = |attribute: &str| first(&entry, attribute).unwrap_or_default().to_owned();
        let mut names = usernames(&entry, &map.name);
        // The name may come from an attribute that has a domain in it.
        let short = names.first().filter(|name| !name.contains(['@', '\\']));
        let with_domain = domain.zip(short).map(|(domain, name)| format!("{domain}\\{name}"));
        names.extend(with_domain);
        names.extend_from_slice(values(&entry, &map.principal));
        let mut phones = Vec::new();
        if let Some(rule) = rule.and_then(|place| self.rules.get(place)) {
            for attribute in rule.phones.iter() {
                let numbers = values(&entry, attribute).iter();
                phones.extend(numbers.map(|number| (attribute.to_string(), number.clone())));
            }
        }
        let full_name = match text(&map.full_name) {
            name if name.is_empty() && !map.full_name.is_empty() => text("cn"),
            name => name,
        };
        let (mail, language) = (text(&map.mail), text(&map.language));
        let (mut attributes, mut remarks) = (Vec::new(), Vec::new());
        for picked in self.user_attributes.iter() {
            match user_attribute::read(&entry, picked) {
                Ok(values) => attributes.extend(values),
                Err(remark) => remarks.push(remark),
            }
        }
        let valid_until = windows_time(&entry, "accountExpires").map(|end| Timestamp(1_000 * end));
        let password_changed = password_changed(&entry, self.settings.preset);
        let (dn, is_disabled) = (entry.dn, state == AccountState::Disabled);
        DirectoryPerson {
            id,
            dn,
            names,
            full_name,
            mail,
            language,
            attributes,
            remarks,
            phones,
            is_disabled,
            valid_until,
            password_changed,
            rule,
            member_of,
        }
    }
}

/// The attribute with the time at which the password was last set. OpenLDAP needs the ppolicy overlay for it.
fn password_attribute(preset: DirectoryPreset) -> &'static str {
    match preset {
        DirectoryPreset::ActiveDirectory => "pwdLastSet",
        DirectoryPreset::OpenLdap => "pwdChangedTime",
        DirectoryPreset::FreeIpa => "krbLastPwdChange",
    }
}

fn password_changed(entry: &SearchEntry, preset: DirectoryPreset) -> Timestamp {
    let attribute = password_attribute(preset);
    let ms = match preset {
        DirectoryPreset::ActiveDirectory => windows_ms(entry, attribute),
        DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => {
            time(entry, attribute).map(|second| second.saturating_mul(1_000))
        }
    };
    Timestamp(ms.unwrap_or(0))
}

/// Whether a domain shows the account only the public part of a person's entry. Every user there has
/// `userAccountControl`, and a hardened domain hides it together with `memberOf`.
pub(super) fn is_restricted(entry: &SearchEntry, preset: DirectoryPreset) -> bool {
    preset == DirectoryPreset::ActiveDirectory && first(entry, "userAccountControl").is_none()
}

/// Reads a time in UTC (RFC 4517 section 3.3.13) as seconds since 1970.
pub(in crate::ldap) fn time(entry: &SearchEntry, attribute: &str) -> Option<u64> {
    let time = NaiveDateTime::parse_from_str(first(entry, attribute)?.get(..14)?, "%Y%m%d%H%M%S");
    Some(u64::try_from(time.ok()?.and_utc().timestamp()).unwrap_or(0))
}

/// The same for a time of Windows. Zero and the largest number are no time.
pub(in crate::ldap) fn windows_time(entry: &SearchEntry, attribute: &str) -> Option<u64> {
    windows_ms(entry, attribute).map(|ms| ms / 1_000)
}

/// The same in milliseconds.
fn windows_ms(entry: &SearchEntry, attribute: &str) -> Option<u64> {
    /// Windows counts tenths of microseconds since 1601.
    const WINDOWS_EPOCH_MS: u64 = 11_644_473_600_000;
    let ticks = first(entry, attribute)?.parse::<u64>().ok()?;
    let is_time = (1..i64::MAX.unsigned_abs()).contains(&ticks);
    is_time.then(|| (ticks / 10_000).saturating_sub(WINDOWS_EPOCH_MS))
}

#[cfg(test)]
mod tests {
    use super::AccountState::{Disabled, Enabled};
    use super::*;

    #[test]
    fn each_product_disables_and_expires_accounts_in_its_own_way() {
        // 2030-01-01T00:00:00Z.
        const END: u64 = 1_893_456_000;
        for (attribute, value, before, after) in [
            ("userAccountControl", "66048", Enabled(None), Enabled(None)),
            ("userAccountControl", "514", Disabled, Disabled),
            ("accountExpires", "0", Enabled(None), Enabled(None)),
            ("accountExpires", "9223372036854775807", Enabled(None), Enabled(None)),
            ("accountExpires", "135379296000000000", Enabled(Some(END)), Disabled),
            ("nsaccountlock", "True", Disabled, Disabled),
            ("krbPrincipalExpiration", "20300101000000Z", Enabled(Some(END)), Disabled),
            ("shadowExpire", "21915", Enabled(Some(END)), Disabled),
            ("shadowExpire", "-1", Enabled(None), Enabled(None)),
            ("pwdAccountLockedTime", "000001010000Z", Disabled, Disabled),
            // Anybody can cause a lock-out, so it must not make a leaver.
            ("pwdAccountLockedTime", "20290101000000Z", Enabled(None), Enabled(None)),
        ] {
            let attrs = [(attribute.to_owned(), vec![value.to_owned()])].into();
            let entry = SearchEntry { dn: String::new(), attrs, bin_attrs: [].into() };
            let states = [END - 1, END].map(|now| AccountState::of(&entry, now));
            assert_eq!(states, [before, after], "{attribute}: {value}");
        }
    }
}
