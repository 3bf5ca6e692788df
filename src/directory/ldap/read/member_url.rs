//! The `memberURL` of a dynamic group (`groupOfURLs`): a search for its members, written as an LDAP
//! URL (RFC 4516).

use super::filter;
use crate::ldap::dn::Dn;
use crate::ldap::server::ANYTHING;

/// The attribute that holds the URLs.
pub(super) const MEMBER_URL: &str = "memberURL";

/// A search for members.
#[derive(Debug)]
pub(super) struct MemberUrl {
    /// Where it starts. Empty: at the top.
    pub(super) base: String,
    /// Its filter, ready to be combined with others.
    pub(super) filter: String,
    parsed_base: Dn,
    /// How many levels below the base the members are. `None`: any number.
    depth: Option<usize>,
}

impl MemberUrl {
    /// Reads a URL. `None`: it is malformed, names another server, or has a critical extension.
    pub(super) fn parse(url: &str) -> Option<Self> {
        let (scheme, rest) = url.trim().split_once(":///")?;
        let mut fields = rest.split('?');
        let [base, _attributes, scope, selection, extensions]: [&str; 5] =
            std::array::from_fn(|_| fields.next().unwrap_or_default());
        if !scheme.eq_ignore_ascii_case("ldap") || extensions.contains('!') {
            return None;
        }
        let depth = match scope.to_ascii_lowercase().as_str() {
            "" | "base" => Some(0),
            "one" => Some(1),
            "sub" => None,
            _ => return None,
        };
        let selection =
            if selection.is_empty() { ANYTHING.to_owned() } else { decoded(selection)? };
        filter::check_filter(&selection).ok()?;
        let base = decoded(base)?;
        Some(Self {
            parsed_base: Dn::parse(&base),
            base,
            filter: filter::enclosed(&selection),
            depth,
        })
    }

    /// Whether the entry `dn` is within its base and scope.
    pub(super) fn covers(&self, dn: &str) -> bool {
        let (dn, base) = (Dn::parse(dn), &self.parsed_base);
        dn.is_within(base)
            && self.depth.is_none_or(|depth| dn.parts().len() == base.parts().len() + depth)
    }
}

/// Undoes percent-encoding (RFC 3986 section 2.1).
fn decoded(text: &str) -> Option<String> {
    let mut pieces = text.split('%');
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at_checked(2)?;
        bytes.extend(data_encoding::HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_has_a_base_a_scope_and_a_filter() {
        let names =
            ["ou=a b,dc=lab", "uid=jo,OU=A B,dc=lab", "uid=jo,ou=c,ou=a b,dc=lab", "dc=lab"];
        for (scope, expected) in [
            ("", [true, false, false, false]),
            ("one", [false, true, false, false]),
            ("SUB", [true, true, true, false]),
        ] {
            let url = format!("ldap:///ou=a%20b,dc=lab??{scope}?l=K%C3%B6ln");
            let url = MemberUrl::parse(&url).expect("a URL");
            assert_eq!(url.filter, "(l=Köln)");
            assert_eq!(names.map(|dn| url.covers(dn)), expected, "{scope}");
        }
    }

    #[test]
    fn a_url_that_this_server_cannot_answer_is_refused() {
        for url in [
            "ldap://other.invalid/dc=lab??sub?(l=Bonn)",
            "ldap:///dc=lab??deep?(l=Bonn)",
            "ldap:///dc=lab??sub?(l=Bonn))(|(l=*)",
            "ldap:///dc=lab??sub?(l=%4)",
            "ldap:///dc=lab??sub?(l=Bonn)?!x-chain",
        ] {
            assert!(MemberUrl::parse(url).is_none(), "{url}");
        }
    }
}
