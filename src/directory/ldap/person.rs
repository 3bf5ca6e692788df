//! The users of a directory, as their entries describe them.

use ldap3::{SearchEntry, ldap_escape};
use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::directory::USER;
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;
use watchword_core::time::Timestamp;

use super::entry_id;
use super::read::fields::AccountState;

/// The attributes to read besides the user's name. The unique id has another name in Active
/// Directory (MS-ADTS section 3.1.1.1.4) than in other directories (RFC 4530).
pub(super) const ATTRIBUTES: [&str; 13] = [
    "objectGUID",
    "entryUUID",
    "displayName",
    "cn",
    "mail",
    "memberOf",
    // For `AccountState`.
    "userAccountControl",
    "accountExpires",
    "nsAccountLock",
    "pwdAccountLockedTime",
    "pwdEndTime",
    "shadowExpire",
    "krbPrincipalExpiration",
];

/// A user of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryUser {
    /// The name with which the user logs in.
    pub username: String,
    /// Full name; empty if there is none.
    pub full_name: String,
    /// Mail address; empty if there is none.
    pub mail: String,
    /// Names of the groups that the entry lists.
    pub groups: Vec<String>,
    /// The entry's UUID, which stays the same when the entry gets another name.
    pub id: String,
    /// The entry's distinguished name.
    pub entry: String,
    /// Whether the account is disabled or has expired.
    pub is_disabled: bool,
    /// When an enabled account expires.
    pub valid_until: Option<Timestamp>,
}

impl DirectoryUser {
    /// Reads an entry. `name` is the attribute with the login name; `None` if the entry does not
    /// have it.
    pub(super) fn read(entry: &SearchEntry, name: &str) -> Option<Self> {
        let text = |attribute| texts(entry, attribute).into_iter().next().unwrap_or_default();
        let groups = texts(entry, "memberOf");
        let state = AccountState::of(entry, clock::now().seconds());
        let end = match state {
            AccountState::Enabled(end) => end,
            AccountState::Disabled => None,
        };
        Some(Self {
            is_disabled: state == AccountState::Disabled,
            valid_until: end.map(|second| Timestamp(second.saturating_mul(1_000))),
            username: usernames(entry, name).into_iter().next()?,
            full_name: Some(text("displayName"))
                .filter(|name| !name.is_empty())
                .unwrap_or_else(|| text("cn")),
            mail: text("mail"),
            groups: groups.iter().filter_map(|group| first_value(group)).collect(),
            id: entry_id::of(entry, DirectoryPreset::ActiveDirectory)
                .map_or_else(|| text("entryUUID"), ObjectId::to_uuid),
            entry: entry.dn.clone(),
        })
    }
}

/// The attributes that usually hold login names.
pub(super) const NAMES: [&str; 3] = ["uid", "sAMAccountName", "userPrincipalName"];
/// The attribute in which a domain controller names its domain (MS-ADTS section 3.1.1.3.2.5).
pub(super) const DOMAIN: &str = "defaultNamingContext";

/// Returns the entry below which all users of the domain are. `root` is the controller's
/// description of itself.
pub(super) fn domain(root: &SearchEntry) -> Option<String> {
    texts(root, DOMAIN).into_iter().next()
}

/// A filter for the account with the user principal name `name`.
pub(super) fn principal_filter(name: &str) -> String {
    format!("(userPrincipalName={})", ldap_escape(name))
}

/// The attributes that may hold login names, for a search with this filter.
pub(super) fn names_asked(filter: &str) -> Vec<&str> {
    name_attributes(filter).chain(NAMES).collect()
}

/// The login names that an entry has in these attributes.
pub(super) fn names(entry: &SearchEntry, attributes: &[&str]) -> Vec<SmolStr> {
    let all = attributes.iter().flat_map(|attribute| texts(entry, attribute));
    all.map(SmolStr::from).collect()
}

/// Reads the user's name from an authorization identity (RFC 4513 section 5.2.1.8): `u:` and the
/// name, or `dn:` and the distinguished name of the user's entry, which begins with the name.
pub(super) fn identified(identity: &str) -> Option<SmolStr> {
    match identity.split_once(':')? {
        ("u", name) => Some(name.into()),
        ("dn", entry) => first_value(entry).map(SmolStr::from),
        _ => None,
    }
}

/// The attribute that holds the login name in a list of users: the first that the filter compares
/// with the user's name.
pub(super) fn name_attribute(filter: &str) -> Option<&str> {
    name_attributes(filter).next()
}

/// The attributes that a filter compares with the user's name.
pub(super) fn name_attributes(filter: &str) -> impl Iterator<Item = &str> {
    let ends = filter.match_indices(USER).map(|(at, _)| at);
    ends.filter_map(|end| {
        let before = filter.get(..end)?;
        // The first release kept filters without brackets.
        let assertion = before.rsplit_once('(').map_or(before, |(_, assertion)| assertion);
        let attribute = assertion.split(['=', '~', '<', '>', ':']).next()?.trim();
        (!attribute.is_empty()).then_some(attribute)
    })
}

/// All values of an attribute that are text. Names of attributes are the same in any case (RFC 4512
/// section 2.5).
pub(super) fn values<'a>(entry: &'a SearchEntry, attribute: &str) -> &'a [String] {
    let mut found = entry.attrs.iter().filter(|(name, _)| name.eq_ignore_ascii_case(attribute));
    found.next().map(|(_, values)| values.as_slice()).unwrap_or_default()
}

/// A copy of these values.
pub(super) fn texts(entry: &SearchEntry, attribute: &str) -> Vec<String> {
    values(entry, attribute).to_vec()
}

/// The usernames in an attribute, the one in the entry's distinguished name first. Values have no
/// order (RFC 4511 section 4.1.7), and a rename may leave the old one behind.
pub(super) fn usernames(entry: &SearchEntry, attribute: &str) -> Vec<String> {
    let mut names = texts(entry, attribute);
    if names.len() > 1
        && let Some(own) = first_value(&entry.dn)
    {
        names.sort_by_key(|name| name.to_lowercase() != own.to_lowercase());
    }
    names
}

/// The first of these values.
pub(super) fn first<'a>(entry: &'a SearchEntry, attribute: &str) -> Option<&'a str> {
    values(entry, attribute).first().map(String::as_str)
}

/// The first value of an attribute, text or not.
pub(super) fn bytes(entry: &SearchEntry, attribute: &str) -> Option<Vec<u8>> {
    let mut found = entry.bin_attrs.iter().filter(|(name, _)| name.eq_ignore_ascii_case(attribute));
    let binary = found.next().and_then(|(_, values)| values.first().cloned());
    binary.or_else(|| texts(entry, attribute).into_iter().next().map(String::into_bytes))
}

/// Returns the first value in a distinguished name (RFC 4514 section 3): `Jo` for
/// `cn=Jo,dc=example`.
pub(super) fn first_value(name: &str) -> Option<String> {
    let (_, value) = name.split_once('=')?;
    let (mut text, mut bytes) = (Vec::new(), value.bytes());
    while let Some(byte) = bytes.next() {
        match byte {
            b',' | b'+' => break,
            b'\\' => {
                let escaped = bytes.next()?;
                let second = bytes.clone().next().and_then(|digit| char::from(digit).to_digit(16));
                match (char::from(escaped).to_digit(16), second) {
                    (Some(high), Some(low)) => {
                        bytes.next();
                        text.push(u8::try_from(16 * high + low).ok()?);
                    }
                    _ => text.push(escaped),
                }
            }
            byte => text.push(byte),
        }
    }
    String::from_utf8(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_is_in_the_attribute_that_the_filter_compares() {
        assert_eq!(name_attribute("(uid={user})"), Some("uid"));
        let filter = "(&(objectClass=user)(| (sAMAccountName={user})(mail={user})))";
        assert_eq!(name_attribute(filter), Some("sAMAccountName"));
        assert_eq!(name_attribute("(mail:caseExactMatch:={user}@example.org)"), Some("mail"));
        assert_eq!(name_attribute("uid={user}"), Some("uid"));
        assert_eq!(name_attribute("{user}"), None);
        let either = "(|(uid={user})(mail={user}@example.org))";
        assert_eq!(names_asked(either)[..2], ["uid", "mail"]);
    }

    #[test]
    fn an_entry_is_read_as_windows_and_others_write_it() {
        let id: Vec<u8> = (0..16).collect();
        let entry = SearchEntry {
            dn: "cn=Jo,dc=lab".to_owned(),
            attrs: [
                ("samaccountname", vec!["jo"]),
                ("cn", vec!["Jo Doe"]),
                ("memberOf", vec!["CN=VPN\\, all,OU=a", "cn=caf\\c3\\a9+l=b,dc=lab", "none"]),
            ]
            .map(|(name, values)| {
                (name.to_owned(), values.into_iter().map(str::to_owned).collect())
            })
            .into(),
            bin_attrs: [("objectGUID".to_owned(), vec![id])].into(),
        };
        let person = DirectoryUser::read(&entry, "sAMAccountName").expect("a person");
        assert_eq!((&*person.username, &*person.full_name, &*person.mail), ("jo", "Jo Doe", ""));
        assert_eq!(person.groups, ["VPN, all", "café"]);
        assert_eq!(person.id, "03020100-0504-0706-0809-0a0b0c0d0e0f");
        assert_eq!(DirectoryUser::read(&entry, "uid"), None);
    }
}
