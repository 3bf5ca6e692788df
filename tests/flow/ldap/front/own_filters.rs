//! Random filters and compares against the built-in directory. The oracle reads only the entries
//! that searches return.

use watchword_auth::own_directory::{BASE, GROUPS, PEOPLE};

use super::looking_up;
use super::own_searches::{Found, add_company, ask};
use crate::harness::ldap_message::{compare, filter, search};
use crate::harness::*;

const USERS: [&str; 6] = ["jo", "ann", "gone", "expired", "blocked", "svc"];

struct Entry {
    dn: String,
    /// Each attribute with one of its values.
    values: Vec<(String, String)>,
}

enum Filter {
    And(Vec<Self>),
    Or(Vec<Self>),
    Not(Box<Self>),
    Equal(String, String),
    StartsWith(String, String),
    Present(String),
    InDn(&'static str, &'static str),
    Disabled,
}

impl Entry {
    fn of(found: &Found) -> Self {
        let pairs = found.lines.iter().filter_map(|line| line.split_once(": "));
        let values = pairs.filter(|(name, _)| *name != "dn");
        let values = values.map(|(name, value)| (name.to_owned(), value.to_lowercase())).collect();
        Self { dn: found.values("dn").concat(), values }
    }

    fn has(&self, attribute: &str, fits: impl Fn(&str) -> bool) -> bool {
        self.values.iter().any(|(name, value)| name == attribute && fits(value))
    }
}

impl Filter {
    /// Its terms have the values of any entry, under any attribute of the same syntax.
    fn random(random: &mut fastrand::Rng, entries: &[Entry], depth: usize) -> Self {
        let (attribute, value) = assertion(random, entries);
        match random.usize(if depth == 0 { 3..10 } else { 0..10 }) {
            0 => Self::And(vec![
                Self::random(random, entries, depth - 1),
                Self::random(random, entries, depth - 1),
            ]),
            1 => Self::Or(vec![
                Self::random(random, entries, depth - 1),
                Self::random(random, entries, depth - 1),
            ]),
            2 => Self::Not(Box::new(Self::random(random, entries, depth - 1))),
            3 => Self::StartsWith(attribute, value.chars().take(6).collect()),
            4 => Self::Present(attribute),
            5 => match random.usize(..4) {
                0 => Self::InDn("ou", "people"),
                1 => Self::InDn("ou", "groups"),
                2 => Self::InDn("dc", "watchword"),
                _ => Self::Disabled,
            },
            _ => Self::Equal(attribute, value),
        }
    }

    fn matches(&self, entry: &Entry) -> bool {
        match self {
            Self::And(parts) => parts.iter().all(|part| part.matches(entry)),
            Self::Or(parts) => parts.iter().any(|part| part.matches(entry)),
            Self::Not(part) => !part.matches(entry),
            Self::Equal(attribute, value) => entry.has(attribute, |own| own == value),
            Self::StartsWith(attribute, start) => {
                entry.has(attribute, |own| own.starts_with(start))
            }
            Self::Present(attribute) => entry.has(attribute, |_| true),
            Self::InDn(attribute, value) => entry.dn.contains(&format!("{attribute}={value}")),
            Self::Disabled => entry.has("userAccountControl", |flags| flags == "514"),
        }
    }

    fn written(&self) -> String {
        let all = |parts: &[Self]| parts.iter().map(Self::written).collect::<String>();
        match self {
            Self::And(parts) => format!("(&{})", all(parts)),
            Self::Or(parts) => format!("(|{})", all(parts)),
            Self::Not(part) => format!("(!{})", part.written()),
            Self::Equal(attribute, value) => format!("({attribute}={value})"),
            Self::StartsWith(attribute, start) => format!("({attribute}={start}*)"),
            Self::Present(attribute) => format!("({attribute}=*)"),
            Self::InDn(attribute, value) => format!("({attribute}:dn:={value})"),
            Self::Disabled => "(userAccountControl:1.2.840.113556.1.4.803:=2)".to_owned(),
        }
    }
}

/// An attribute and a value. Half of them ask about a membership, whether any entry shows it or not.
fn assertion(random: &mut fastrand::Rng, entries: &[Entry]) -> (String, String) {
    let user = USERS[random.usize(..USERS.len())];
    let group = ["staff", "admins"][random.usize(..2)];
    let entry = &entries[random.usize(..entries.len())];
    match random.usize(..8) {
        0 => ("member".to_owned(), format!("uid={user},{PEOPLE}")),
        1 => ("memberUid".to_owned(), user.to_owned()),
        2 => ("memberOf".to_owned(), format!("cn={group},{GROUPS}")),
        3 => {
            ("objectClass".to_owned(), ["posixaccount", "posixgroup"][random.usize(..2)].to_owned())
        }
        _ => entry.values[random.usize(..entry.values.len())].clone(),
    }
}

async fn dns(connection: &mut LdapConnection, base: &str, scope: u8, written: &str) -> Vec<String> {
    let found = ask(connection, &search(base, scope, &filter(written), &["1.1"])).await;
    assert_eq!(found.code, 0, "{written}");
    found.values("dn").into_iter().map(str::to_owned).collect()
}

async fn check_filters(at: &Scene, random: &mut fastrand::Rng) {
    let mut svc = looking_up(at).await;
    let listed = dns(&mut svc, BASE, 2, "(objectClass=*)").await;
    let mut all = listed.clone();
    // A user whom lists leave out can still be read by name.
    all.extend(
        USERS
            .map(|name| format!("uid={name},{PEOPLE}"))
            .into_iter()
            .filter(|dn| !listed.contains(dn)),
    );
    let mut entries = Vec::new();
    for dn in &all {
        entries
            .push(Entry::of(&ask(&mut svc, &search(dn, 0, &filter("(objectClass=*)"), &[])).await));
    }
    for _ in 0..150 {
        let random_filter = Filter::random(random, &entries, 2);
        let written = random_filter.written();
        let found = dns(&mut svc, BASE, 2, &written).await;
        for entry in &entries {
            let matches = random_filter.matches(entry);
            if listed.contains(&entry.dn) || !matches {
                assert_eq!(found.contains(&entry.dn), matches, "{written} on {}", entry.dn);
            }
        }
        let entry = &entries[random.usize(..entries.len())];
        let is_found = !dns(&mut svc, &entry.dn, 0, &written).await.is_empty();
        // Such a user also fails a filter that excludes one of the groups which the entry hides.
        let may_be_withheld =
            !listed.contains(&entry.dn) && written.contains("memberOf") && written.contains('!');
        let matches = random_filter.matches(entry);
        assert!(is_found == matches || (may_be_withheld && !is_found), "{written} at {}", entry.dn);
        let (attribute, value) = assertion(random, &entries);
        let is_true = svc.ask(&compare(&entry.dn, &attribute, &value)).await.0 == 6;
        assert_eq!(
            is_true,
            entry.has(&attribute, |own| own == value),
            "{attribute}={value} at {}",
            entry.dn
        );
    }
}

#[test]
fn filters_and_compare_agree_with_the_entries_that_searches_return() {
    flow(async |at| {
        add_company(&at).await;
        at.user("expired").in_groups(&["staff", "admins"]).await;
        at.edit_user("expired", |it| it.valid_until = text("2001-01-01")).await.done();
        at.user("blocked").in_groups(&["staff"]).await;
        let body =
            watchword_api::BlockSpec { reason: "lost phone".to_owned(), ..Default::default() };
        at.perform(watchword_api::BlockUser { user: "blocked".to_owned(), body }).await.done();
        let mut random = fastrand::Rng::with_seed(62);
        check_filters(&at, &mut random).await;
        at.edit_client("wiki", |it| it.allowed_groups = texts(&["admins"])).await.done();
        check_filters(&at, &mut random).await;
    });
}

/// Apache's `Require ldap-group` asks this.
#[test]
fn compare_denies_a_disabled_member_with_and_without_group_entries() {
    flow(async |at| {
        add_company(&at).await;
        for listing in [true, false] {
            let change =
                watchword_api::LdapClientChange { listing: Some(listing), ..Default::default() };
            super::edit_wiki(&at, change).await;
            let mut svc = looking_up(&at).await;
            for (user, code) in [("jo", 6), ("gone", 5)] {
                let asked = compare(
                    &format!("cn=staff,{GROUPS}"),
                    "member",
                    &format!("uid={user},{PEOPLE}"),
                );
                assert_eq!(svc.ask(&asked).await.0, code, "{user}, listing {listing}");
            }
        }
    });
}
