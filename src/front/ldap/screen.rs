//! Finds the requests that would bypass the second factor.
//!
//! A bind is not the only way to learn that a password is right, or to get a person's rights. An
//! application that used another way would seem protected, and would never ask for a second factor.
//! So the front refuses these requests, and the application fails where somebody notices it.

use watchword_base::ber::{BerReader, tag};

use crate::Refusal;
use crate::message::{Control, Filter, Operation, Request, oid};

/// The attributes that hold passwords or their hashes, by name and by OID.
const PASSWORD_ATTRIBUTES: &[&str] = &[
    // RFC 4519, RFC 3112, and the password policy's draft.
    "userpassword",
    "2.5.4.35",
    "authpassword",
    "1.3.6.1.4.1.4203.1.3.4",
    "pwdhistory",
    "1.3.6.1.4.1.42.2.27.8.1.20",
    // Active Directory.
    "unicodepwd",
    "1.2.840.113556.1.4.90",
    "dbcspwd",
    "1.2.840.113556.1.4.55",
    "unixuserpassword",
    "1.2.840.113556.1.4.1910",
    "mssfu30password",
    // Samba's schema for OpenLDAP, and FreeIPA.
    "sambalmpassword",
    "1.3.6.1.4.1.7165.2.1.24",
    "sambantpassword",
    "1.3.6.1.4.1.7165.2.1.25",
    "ipanthash",
];

/// Extended operations that check a password, or that hide other requests from the front.
const REFUSED_OPERATIONS: [&str; 5] =
    [oid::VERIFY_CREDENTIALS, oid::FAST_BIND, oid::BATCH_REQUEST, oid::CHAINED_REQUEST, oid::TURN];

/// Checks that `request` cannot bypass the second factor.
///
/// # Errors
/// When it could.
pub fn check(request: &Request<'_>) -> Result<(), Refusal> {
    request.controls().try_for_each(check_control)?;
    match request.operation {
        Operation::Search(search) => check_filter(search.filter),
        Operation::Compare { attribute, .. } => check_attribute(attribute),
        Operation::Extended(name) if REFUSED_OPERATIONS.contains(&name) => {
            Err(Refusal::ExtendedOperation)
        }
        Operation::Bind(_)
        | Operation::Unbind
        | Operation::Modify
        | Operation::Add
        | Operation::Delete
        | Operation::ModifyDn
        | Operation::Abandon(_)
        | Operation::Extended(_) => Ok(()),
    }
}

fn check_control(control: Control<'_>) -> Result<(), Refusal> {
    let mut value = BerReader(control.value);
    match control.oid {
        oid::PROXIED_AUTHORIZATION | oid::PROXIED_AUTHORIZATION_V1 => {
            Err(Refusal::ProxiedAuthorization)
        }
        oid::ASSERTION => check_filters(value),
        oid::MATCHED_VALUES => {
            check_filters(value.inside(tag::SEQUENCE).ok_or(Refusal::MalformedControl)?)?;
            value.end().ok_or(Refusal::MalformedControl)
        }
        _ => Ok(()),
    }
}

fn check_filters(mut filters: BerReader<'_>) -> Result<(), Refusal> {
    while !filters.is_empty() {
        check_filter(Filter::read(&mut filters).ok_or(Refusal::MalformedControl)?)?;
    }
    Ok(())
}

fn check_filter(filter: Filter<'_>) -> Result<(), Refusal> {
    match filter {
        Filter::And(mut parts) | Filter::Or(mut parts) | Filter::Not(mut parts) => {
            parts.try_for_each(check_filter)
        }
        Filter::Equal(attribute, _)
        | Filter::Substrings(attribute, _)
        | Filter::Ordering(attribute)
        | Filter::Extensible { attribute: Some(attribute @ [_, ..]), .. } => {
            check_attribute(attribute)
        }
        // That somebody has a password says nothing about it.
        Filter::Present(_) => Ok(()),
        // Without an attribute, a rule is tried on all that it fits.
        Filter::Extensible { rule, .. } => match rule.is_some_and(is_rule_for_text) {
            true => Ok(()),
            false => Err(Refusal::PasswordComparison),
        },
    }
}

fn check_attribute(description: &[u8]) -> Result<(), Refusal> {
    match PASSWORD_ATTRIBUTES.contains(&canonical(description).as_str()) {
        true => Err(Refusal::PasswordComparison),
        false => Ok(()),
    }
}

/// Whether a matching rule is for Directory Strings or names (RFC 4517 section 4.2). Passwords have
/// other syntaxes.
fn is_rule_for_text(rule: &[u8]) -> bool {
    let rule = canonical(rule);
    let is_named = rule.starts_with("case") && !rule.contains("ia5");
    let arc = rule.strip_prefix("2.5.13.").and_then(|arc| arc.parse().ok());
    is_named || rule == "distinguishednamematch" || matches!(arc, Some(1..=7_u8))
}

/// The name or OID in an attribute description, as the most lenient directory would read it: in
/// lower case, and without spaces, options, `OID.` and leading zeros.
fn canonical(description: &[u8]) -> String {
    let is_part = |byte: &&u8| byte.is_ascii_alphanumeric() || b"-._".contains(byte);
    let name = description.trim_ascii_start().iter().take_while(is_part);
    let name: String = name.map(|byte| char::from(byte.to_ascii_lowercase())).collect();
    if !name.contains('.') {
        return name;
    }
    let arcs = name.strip_prefix("oid.").unwrap_or(&name).split('.');
    // No OID in use has that many arcs.
    arcs.take(32).map(|arc| arc.trim_start_matches('0')).collect::<Vec<_>>().join(".")
}

#[cfg(test)]
mod tests {
    use watchword_harness::ldap_message::*;

    use super::*;

    fn checked(operation: &[u8]) -> Result<(), Refusal> {
        check(&Request::read(&message(1, operation)).expect("a request"))
    }

    fn searching(filter: &[u8]) -> Vec<u8> {
        search("dc=example", 2, filter, &["userPassword"])
    }

    #[test]
    fn no_spelling_of_a_password_attribute_can_be_compared() {
        let spellings = [
            "userPassword",
            "USERPASSWORD;binary",
            " userPassword ",
            "userPassword\0x",
            "2.5.4.35",
            "OID.2.5.04.035;x-a",
        ];
        for attribute in spellings.iter().chain(PASSWORD_ATTRIBUTES) {
            let nested = and(&[equal("uid", "a"), or(&[not(&equal(attribute, "pw"))])]);
            let harmless = searching(&present("cn"));
            let values = sequence(&[present("cn"), equal(attribute, "pw")]);
            for request in [
                compare("cn=a", attribute, "pw"),
                searching(&nested),
                searching(&starts_with(attribute, "p")),
                searching(&at_least(attribute, "p")),
                searching(&extensible("2.5.13.18", attribute, "p")),
                [harmless.clone(), control(oid::ASSERTION, &nested)].concat(),
                [harmless, control(oid::MATCHED_VALUES, &values)].concat(),
            ] {
                assert_eq!(checked(&request), Err(Refusal::PasswordComparison), "{attribute:?}");
            }
        }
        for rule in ["octetStringMatch", "2.5.13.17", "caseIgnoreIA5Match", ""] {
            let request = searching(&extensible(rule, "", "pw"));
            assert_eq!(checked(&request), Err(Refusal::PasswordComparison), "{rule:?}");
        }
    }

    #[test]
    fn nobody_acts_as_another_user_or_hides_a_request() {
        for name in [oid::PROXIED_AUTHORIZATION, oid::PROXIED_AUTHORIZATION_V1] {
            let request = [extended(oid::WHO_AM_I), control(name, b"dn:cn=b")].concat();
            assert_eq!(checked(&request), Err(Refusal::ProxiedAuthorization));
        }
        for name in REFUSED_OPERATIONS {
            assert_eq!(checked(&extended(name)), Err(Refusal::ExtendedOperation));
        }
        let unreadable = [searching(&present("cn")), control(oid::ASSERTION, b"\xa3\x80")].concat();
        assert_eq!(checked(&unreadable), Err(Refusal::MalformedControl));
    }

    #[test]
    fn ordinary_requests_pass() {
        for request in [
            compare("cn=staff", "member", "cn=a"),
            searching(&present("userPassword")),
            searching(&at_least("pwdLastSet", "1")),
            searching(&equal("userPasswordHint", "x")),
            searching(&extensible("1.2.840.113556.1.4.1941", "memberOf", "cn=staff")),
            searching(&extensible("caseExactMatch", "", "Alice")),
            searching(&extensible("2.5.13.5", "", "Alice")),
            [searching(&present("cn")), control(oid::ASSERTION, &equal("cn", "a"))].concat(),
            [searching(&present("cn")), control("1.2.3", b"anything")].concat(),
            extended(oid::PASSWORD_MODIFY),
            extended("1.2.3"),
        ] {
            assert_eq!(checked(&request), Ok(()), "{}", request.escape_ascii());
        }
    }
}
