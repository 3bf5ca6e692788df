//! The distinguished names of Watchword's own users and groups, for clients without a directory.

use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_directory::{Dn, dn_escape};

/// The entry below which everything is.
pub const BASE: &str = "dc=watchword";
/// The entry below which the users are.
pub const PEOPLE: &str = "ou=people,dc=watchword";
/// The entry below which the groups are.
pub const GROUPS: &str = "ou=groups,dc=watchword";

/// The distinguished name of a user.
pub fn user_dn(state: &State, user: UserId) -> String {
    format!("uid={},{PEOPLE}", dn_escape(state.application_name(user).as_str()))
}

/// The distinguished name of a group.
pub fn group_dn(group: &str) -> String {
    format!("cn={},{GROUPS}", dn_escape(group))
}

/// The user name in `dn`, in lower case, if `dn` has the form of a user's. Applications that build
/// the name themselves often begin it with `cn`.
pub fn name_in(dn: &str) -> Option<String> {
    value_below(dn, "uid=", PEOPLE).or_else(|| value_below(dn, "cn=", PEOPLE))
}

/// The name of the group in `dn`, in lower case, if `dn` has the form of a group's.
pub fn group_in(dn: &str) -> Option<String> {
    value_below(dn, "cn=", GROUPS)
}

/// `value` in the form in which it is compared, which is that of [`group_in`].
pub fn fold(value: &str) -> String {
    if value.is_ascii() {
        return value.trim().to_ascii_lowercase();
    }
    group_in(&group_dn(value)).unwrap_or_default()
}

/// Whether [`fold`] turns `value` into `folded`. It allocates nothing for ASCII.
pub fn is_spelling_of(value: &str, folded: &str) -> bool {
    if value.is_ascii() { value.trim().eq_ignore_ascii_case(folded) } else { fold(value) == folded }
}

/// Whether both are spellings of one distinguished name.
pub fn is_same_dn(one: &str, other: &str) -> bool {
    Dn::parse(one) == Dn::parse(other)
}

/// The login name in a bind name, and the user who has it. `None`: it is the distinguished name of
/// something else.
pub(super) fn login_name(state: &State, name: &str) -> Option<(String, Option<UserId>)> {
    if !name.contains('=') {
        return Some((name.to_owned(), state.named(name).map(|(id, _)| id)));
    }
    let name = name_in(name)?;
    let (known, typed) = (state.named_by_application(&name), state.named(&name).map(|(id, _)| id));
    if known == typed {
        return Some((name, known));
    }
    known.map(|user| (state.own_name(user).into(), known))
}

fn value_below(dn: &str, kind: &str, parent: &str) -> Option<String> {
    let dn = Dn::parse(dn);
    let (own, rest) = dn.parts().split_first()?;
    own.strip_prefix(kind).filter(|_| rest == Dn::parse(parent).parts()).map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_entry_directly_below_the_people_is_a_user() {
        assert_eq!(name_in("UID=Jo, ou=People,DC=watchword").as_deref(), Some("jo"));
        assert_eq!(name_in("uid=corp\\5cjo,ou=people,dc=watchword").as_deref(), Some("corp\\jo"));
        assert_eq!(name_in("cn=jo,ou=people,dc=watchword").as_deref(), Some("jo"));
        for other in [
            "uid=jo,ou=admins,dc=watchword",
            "uid=jo,ou=x,ou=people,dc=watchword",
            "uid=jo\\,ou=people,dc=watchword",
            "cn=jo,ou=groups,dc=watchword",
            PEOPLE,
        ] {
            assert_eq!(name_in(other), None, "{other}");
        }
        assert_eq!(group_in(&group_dn("Sales, east")).as_deref(), Some("sales, east"));
    }
}
