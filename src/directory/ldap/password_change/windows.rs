//! Changes a password at Active Directory (MS-ADTS section 3.1.1.3.1.5.1).
//!
//! One request deletes the old value of `unicodePwd` and adds the new one. That is the user's own
//! change, whoever sends it: everybody has the right to it, and the whole policy applies. The user
//! cannot bind with an expired password, so the account that searches sends it.
//!
//! Windows has one error for every broken rule. So the node reads the policy, and finds the rule.

use ldap3::{Mod, SearchEntry};
use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::{Changed, error_in};
use crate::ldap::result_code::code;
use crate::ldap::server::Server;
use crate::ldap::{ServerError, person};
use crate::{NewPasswordError, PasswordReplacement};

const PASSWORD: &[u8] = b"unicodePwd";
/// ERROR_INVALID_PASSWORD and ERROR_PASSWORD_RESTRICTION, as they begin a diagnostic message.
const WRONG_PASSWORD: &str = "00000056";
const BROKEN_RULE: &str = "0000052D";
/// Names the fine-grained policy that applies to a user, in place of the domain's.
const OWN_POLICY: &str = "msDS-ResultantPSO";
const USER: [&str; 4] = ["sAMAccountName", "displayName", "pwdLastSet", OWN_POLICY];
/// Length, complexity and minimum age, in a domain's entry and in a fine-grained policy.
const DOMAIN_RULES: [&str; 3] = ["minPwdLength", "pwdProperties", "minPwdAge"];
const OWN_RULES: [&str; 3] =
    ["msDS-MinimumPasswordLength", "msDS-PasswordComplexityEnabled", "msDS-MinimumPasswordAge"];
/// Windows counts steps of 100 ns since 1601.
const STEPS_PER_MS: u64 = 10_000;
const MS_BEFORE_1970: u64 = 11_644_473_600_000;

impl Server {
    pub(super) async fn change_unicode_password(
        &self,
        dn: &str,
        account: Option<(&str, &str)>,
        PasswordReplacement { old, new, .. }: PasswordReplacement<'_>,
    ) -> Result<Changed, ServerError> {
        let mut ldap = self.connect_as(account).await?;
        let changes = vec![
            Mod::Delete(PASSWORD.to_vec(), [encoded(old)].into()),
            Mod::Add(PASSWORD.to_vec(), [encoded(new)].into()),
        ];
        let result = self.password_checked(ldap.modify(dn, changes)).await?;
        if result.rc == code::SUCCESS {
            return Ok(Ok(()));
        }
        if result.text.starts_with(WRONG_PASSWORD) {
            return Ok(Err(NewPasswordError::CurrentWrong));
        }
        if !result.text.starts_with(BROKEN_RULE) {
            return self.refused_change(result);
        }
        let policy = self.policy_of(dn, account).await?;
        let found = policy.and_then(|policy| policy.broken_by(new, clock::now()));
        // Samba names the rule. Only the policy says how long a password must be.
        Ok(Err(match (error_in(&result.text), found) {
            (Some(NewPasswordError::TooShort), Some(short @ NewPasswordError::ShorterThan(_))) => {
                short
            }
            (named, found) => named.or(found).unwrap_or(NewPasswordError::NotAllowed),
        }))
    }

    /// The rules for the user `dn`. `None`: `account` may not read them.
    async fn policy_of(
        &self,
        dn: &str,
        account: Option<(&str, &str)>,
    ) -> Result<Option<PasswordPolicy>, ServerError> {
        let Some(user) = self.read(dn, account, &USER).await? else { return Ok(None) };
        let (place, attributes) = match person::first(&user, OWN_POLICY) {
            Some(own) => (Some(own.to_owned()), OWN_RULES),
            None => {
                let root = self.read("", account, &[person::DOMAIN]).await?;
                (root.and_then(|root| person::domain(&root)), DOMAIN_RULES)
            }
        };
        let Some(place) = place else { return Ok(None) };
        let rules = self.read(&place, account, &attributes).await?;
        Ok(rules.and_then(|rules| PasswordPolicy::read(&user, &rules, attributes)))
    }
}

/// A password in quotation marks, in UTF-16.
fn encoded(password: &str) -> Vec<u8> {
    let quote = || "\"".encode_utf16();
    quote().chain(password.encode_utf16()).chain(quote()).flat_map(u16::to_le_bytes).collect()
}

/// What Windows demands of one user's next password (MS-SAMR section 3.1.1.7). Nobody can read the
/// history, or the rules of a password filter.
struct PasswordPolicy {
    length_min: u64,
    wants_complexity: bool,
    /// The user's names and their parts, in lower case.
    names: Vec<String>,
    /// The time from which the password may be changed.
    changeable_from: Timestamp,
}

impl PasswordPolicy {
    fn read(user: &SearchEntry, rules: &SearchEntry, attributes: [&str; 3]) -> Option<Self> {
        let [length, complexity, age] = attributes.map(|name| person::first(rules, name));
        let [account, full_name, set, _] = USER.map(|name| person::first(user, name));
        let steps = |text: Option<&str>| Some(text?.parse::<i64>().ok()?.unsigned_abs());
        // Zero means that the password must be changed. No minimum age applies then.
        let from = steps(set).filter(|set| *set > 0).zip(steps(age));
        let from_ms = from.map_or(0, |(set, age)| set.saturating_add(age) / STEPS_PER_MS);
        let parts = full_name.unwrap_or_default().split([',', '.', '-', '_', '#', ' ', '\t']);
        let names = parts.chain(account).filter(|name| name.chars().count() > 2);
        Some(Self {
            length_min: length?.parse().ok()?,
            wants_complexity: complexity == Some("TRUE")
                || steps(complexity).is_some_and(|flags| flags & 1 == 1),
            names: names.map(str::to_lowercase).collect(),
            changeable_from: Timestamp(from_ms.saturating_sub(MS_BEFORE_1970)),
        })
    }

    fn broken_by(&self, password: &str, now: Timestamp) -> Option<NewPasswordError> {
        if now < self.changeable_from {
            Some(NewPasswordError::TooRecent)
        } else if (password.encode_utf16().count() as u64) < self.length_min {
            Some(NewPasswordError::ShorterThan(self.length_min))
        } else {
            (self.wants_complexity && !self.is_complex(password))
                .then_some(NewPasswordError::TooSimple)
        }
    }

    fn is_complex(&self, password: &str) -> bool {
        let classes: [fn(char) -> bool; 5] = [
            char::is_uppercase,
            char::is_lowercase,
            |one| one.is_ascii_digit(),
            |one| one.is_ascii_punctuation(),
            |one| one.is_alphabetic() && !one.is_uppercase() && !one.is_lowercase(),
        ];
        let lower = password.to_lowercase();
        classes.into_iter().filter(|class| password.chars().any(*class)).count() >= 3
            && !self.names.iter().any(|name| lower.contains(name.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::time::DAY_MS;

    use super::*;

    fn entry(names: &[&str], values: &[&str]) -> SearchEntry {
        let attributes = names.iter().zip(values);
        let attributes = attributes.map(|(name, one)| (name.to_string(), vec![one.to_string()]));
        SearchEntry { dn: String::new(), attrs: attributes.collect(), bin_attrs: [].into() }
    }

    #[test]
    fn the_rule_that_windows_does_not_name_is_found_in_its_policy() {
        let set = Timestamp(1_700_000_000_000);
        let user = |set| entry(&USER, &["jmiller", "Miller, Jo Ann", set]);
        for (names, is_complex) in [(DOMAIN_RULES, "1"), (OWN_RULES, "TRUE")] {
            let rules = entry(&names, &["9", is_complex, "-864000000000"]);
            let policy = |set| PasswordPolicy::read(&user(set), &rules, names).expect("a policy");
            let aged = policy("133444736000000000");
            let broken = |password| aged.broken_by(password, set.plus_ms(DAY_MS));
            assert_eq!(broken("Sh0rt-12"), Some(NewPasswordError::ShorterThan(9)));
            assert_eq!(broken("onlyletters12"), Some(NewPasswordError::TooSimple));
            assert_eq!(broken("Hello-ANN-2026"), Some(NewPasswordError::TooSimple));
            assert_eq!(broken("Jo-is-short-1"), None);
            let early = set.plus_ms(DAY_MS - 1);
            assert_eq!(aged.broken_by("Jo-is-short-1", early), Some(NewPasswordError::TooRecent));
            assert_eq!(policy("0").broken_by("Jo-is-short-1", early), None, "it was reset");
        }
        assert!(PasswordPolicy::read(&user("0"), &entry(&[], &[]), OWN_RULES).is_none());
    }
}
