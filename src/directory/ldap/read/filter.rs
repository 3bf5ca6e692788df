//! Checks and combines search filters (RFC 4515).

use super::ReadError;
use super::session::FILTER_TERMS_MAX;
use crate::ldap::person::first_value;

/// Deepest nesting of a filter. The library's parser recurses without a limit.
const DEPTH_MAX: usize = 32;

/// Checks the syntax of a filter. Its outer parentheses may be missing.
///
/// # Errors
/// When it is not a filter.
pub fn check_filter(filter: &str) -> Result<(), ReadError> {
    let enclosed = enclosed(filter);
    let mut depth = 0_usize;
    let is_shallow = enclosed.bytes().all(|byte| {
        depth = (depth + usize::from(byte == b'(')).saturating_sub(usize::from(byte == b')'));
        depth <= DEPTH_MAX
    });
    match is_shallow && ldap3::parse_filter(&enclosed).is_ok() {
        true => Ok(()),
        false => Err(ReadError::Filter(filter.to_owned())),
    }
}

/// The filter with its outer parentheses.
pub(super) fn enclosed(filter: &str) -> String {
    let filter = filter.trim();
    if filter.starts_with('(') { filter.to_owned() } else { format!("({filter})") }
}

/// A filter for the entries that match both filters.
pub(super) fn both(one: &str, other: &str) -> String {
    format!("(&{one}{other})")
}

/// A filter for the entries that match one of `filters`, which must not be empty.
pub(super) fn any(filters: impl IntoIterator<Item = String>) -> String {
    format!("(|{})", filters.into_iter().collect::<String>())
}

/// A filter for the entries that have this value.
pub(super) fn equal(attribute: &str, value: &str) -> String {
    format!("({attribute}={})", ldap3::ldap_escape(value))
}

/// Filters for the entries that match `condition` and one of `terms`, each short enough for one search.
pub(super) fn in_batches(condition: &str, terms: &[String]) -> Vec<String> {
    terms.chunks(FILTER_TERMS_MAX).map(|some| both(condition, &any(some.to_vec()))).collect()
}

/// A filter for the entry `dn` and its namesakes in other containers: not every server can search for
/// a whole distinguished name. `None`: no entry can have this name.
pub(super) fn named(dn: &str) -> Option<String> {
    let attribute = dn.split_once('=')?.0.trim();
    let is_attribute = attribute.starts_with(|c: char| c.is_ascii_alphabetic())
        && attribute.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
    let value = first_value(dn).filter(|value| is_attribute && !value.is_empty())?;
    Some(equal(attribute, &value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_member_cannot_change_a_filter() {
        assert_eq!(named(r"cn=Lee\, *),dc=lab").as_deref(), Some(r"(cn=Lee, \2a\29)"));
        for bad in ["", "nobody", "cn=,dc=lab", "a)(b=c"] {
            assert_eq!(named(bad), None, "{bad}");
        }
    }

    #[test]
    fn only_one_whole_filter_passes() {
        for good in ["(l=Köln)", " l=Bonn ", "(&(a=*)(!(b:1.2.840.113556.1.4.803:=2)))"] {
            assert!(check_filter(good).is_ok(), "{good}");
        }
        let deep = format!("{}(a=b){}", "(!".repeat(100_000), ")".repeat(100_000));
        for bad in ["", "Sales", "(l=Bonn", "(a=b)(c=d)", "a=b)(c=d", "(a=b))(|(c=d)", &deep] {
            assert!(check_filter(bad).is_err(), "{bad:.40}");
        }
    }
}
