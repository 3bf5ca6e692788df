//! Reads of a domain on Samba, by an ordinary account and by one that may use DirSync.

use std::net::SocketAddr;

use watchword_base::clock;
use watchword_core::sync::{DirectoryPreset, SyncRule};
use watchword_directory::{FullRead, ReadMethod};

use super::{Mirror, filter, group};
use crate::harness::{Domain, Samba, TcpRelay, in_namespaces};

const ALICE: &str = "CN=Alice Adams,OU=Sales,OU=Staff,DC=lab,DC=test";
const BOB: &str = "CN=Bob Brown,OU=Engineering,OU=Staff,DC=lab,DC=test";
const CAROL: &str = "CN=Carol Clark,OU=Engineering,OU=Staff,DC=lab,DC=test";
const FRANK: &str = "CN=Frank Fisher,OU=Contractors,DC=lab,DC=test";
const PILOT: &str = "CN=Pilot,OU=Groups,DC=lab,DC=test";

/// Starts the domain. An account's first bind changes its entry, so each has had one.
pub(super) fn lab() -> Domain {
    let lab = Domain::lab();
    lab.admin.search(&["-b", ALICE, "-s", "base", "1.1"]);
    for account in ["reader", "dirsync"] {
        mirror(&lab, account).find("nobody");
    }
    lab
}

pub(super) fn mirror(lab: &Domain, account: &str) -> Mirror {
    mirror_at((lab.address, 636).into(), lab, account)
}

fn mirror_at(address: SocketAddr, lab: &Domain, account: &str) -> Mirror {
    Mirror::new(
        (DirectoryPreset::ActiveDirectory, "DC=lab,DC=test"),
        (&[address], Some(&lab.fingerprint)),
        (&format!("{account}@lab.test"), &Samba::password(account)),
    )
}

#[test]
#[ignore = "slow"]
fn both_accounts_see_changes_that_touch_no_entry_of_a_person() {
    in_namespaces(|| {
        let lab = lab();
        let mut both = ["reader", "dirsync"].map(|account| mirror(&lab, account));
        for (mirror, method) in both.iter_mut().zip([ReadMethod::Usn, ReadMethod::DirSync]) {
            let first = mirror.set_rules(&[group(PILOT)]);
            assert_eq!(first.read, ["alice", "bob", "carol"]);
            assert_eq!((first.summary.method, first.summary.notes), (method, Vec::new()));
        }
        let mut expect = |ahead: u64, read: &[&str], left: &[&str]| {
            for mirror in &mut both {
                mirror.ahead = ahead;
                mirror.read().assert_changes(read, left);
            }
        };
        expect(0, &[], &[]);
        lab.admin.delete(ALICE);
        expect(0, &[], &["alice"]);
        lab.admin.modify(PILOT, "delete", "member", BOB);
        expect(0, &["bob"], &["bob"]);

        let inner = "CN=Inner,OU=Groups,DC=lab,DC=test";
        lab.admin.apply(&format!("dn: {inner}\nobjectClass: group\nmember: {FRANK}\n"));
        lab.admin.modify(PILOT, "add", "member", inner);
        expect(0, &["frank"], &[]);
        lab.admin.delete(inner);
        expect(0, &["frank"], &["frank"]);

        let in_an_hour = (clock::now().seconds() + 3_600 + 11_644_473_600) * 10_000_000;
        lab.admin.modify(CAROL, "replace", "accountExpires", &in_an_hour.to_string());
        expect(0, &["carol"], &[]);
        expect(7_200, &["carol"], &["carol"]);
        both[0].ahead = 100_000;
        assert_eq!(both[0].read().summary.full, Some(FullRead::Daily));
    });
}

#[test]
#[ignore = "slow"]
fn members_from_another_forest_are_reported_and_the_global_catalog_is_refused() {
    in_namespaces(|| {
        let lab = lab();
        let partners = "CN=Partners,OU=Groups,DC=lab,DC=test";
        // A domain local group. The controller creates the stand-in for the foreign SID.
        lab.admin.apply(&format!(
            "dn: {partners}\nobjectClass: group\ngroupType: -2147483644\nmember: {FRANK}\n"
        ));
        lab.admin.modify(partners, "add", "member", "<SID=S-1-5-21-1-2-3-1104>");
        let read = mirror(&lab, "reader").set_rules(&[group(partners)]);
        assert_eq!(read.read, ["frank"]);
        let notes = read.summary.notes.concat();
        assert!(notes.contains("of this domain: 1, such as CN=S-1-5-21-1-2-3-1104"), "{notes}");

        let mut catalog = mirror_at((lab.address, 3269).into(), &lab, "reader");
        catalog.source.rules = [group(partners)].into();
        let refused = catalog.try_read().expect_err("a refusal");
        assert!(refused.contains("is a global catalog"), "{refused}");
    });
}

#[test]
#[ignore = "slow"]
fn a_change_of_one_person_lists_nobody_else() {
    in_namespaces(|| {
        let lab = lab();
        for account in ["reader", "dirsync"] {
            let relay = TcpRelay::to((lab.address, 636).into());
            let mut mirror = mirror_at(relay.address, &lab, account);
            let phones = ["mobile".into(), "pager".into()].into();
            // It is everybody's primary group, and lists none of them as a member.
            let users = group("CN=Domain Users,CN=Users,DC=lab,DC=test");
            let first = mirror.set_rules(&[SyncRule { phones, ..users }]);
            assert!(first.read.len() > 2_000, "{:?}", first.summary);
            lab.admin.modify(ALICE, "replace", "pager", account);
            let before = relay.bytes();
            mirror.read().assert_changes(&["alice"], &[]);
            assert!(relay.bytes() - before < 20_000, "{} bytes", relay.bytes() - before);
            assert_eq!(mirror.person("alice").phones[1], ("pager".into(), account.into()));
        }
    });
}

#[test]
#[ignore = "slow"]
fn another_database_at_the_same_address_is_read_in_full() {
    in_namespaces(|| {
        let controllers = Domain::lab_with_branch();
        let mut both = controllers.each_ref().map(|it| mirror(it, "reader"));
        let [one, other] = both.each_mut().map(|it| it.set_rules(&[group(PILOT)]).summary);
        // Each gets the cursor of the other under its own URL. For one of them the USN has
        // grown, so that only the invocation id tells.
        for (mirror, (own, foreign)) in both.iter_mut().zip([(&one, &other), (&other, &one)]) {
            let (mut cursor, url) = (foreign.cursor.clone(), foreign.server.as_bytes());
            let at = cursor.windows(url.len()).position(|it| it == url).expect("has the URL");
            cursor[at..at + url.len()].copy_from_slice(own.server.as_bytes());
            mirror.cursor = Some(cursor);
            assert_eq!(mirror.read().summary.full, Some(FullRead::Restored));
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_person_is_found_by_each_name_and_with_all_ranges_of_groups() {
    in_namespaces(|| {
        let lab = lab();
        let mut mirror = mirror(&lab, "reader");
        mirror.source.rules = [filter("(sn=Brown)"), group(PILOT)].into();
        for typed in
            ["ALICE", "lab\\alice", "alice@lab.test", "alice.adams@lab.test", "a.adams@example.org"]
        {
            let alice = mirror.find(typed).expect(typed);
            assert_eq!(alice.names, ["alice", "LAB\\alice", "alice.adams@lab.test"]);
            assert_eq!((&*alice.full_name, alice.rule), ("Alice Adams", Some(1)));
        }
        for typed in ["OTHER\\alice", "alice@other.test", "al*", "nobody", ""] {
            assert_eq!(mirror.find(typed), None, "{typed}");
        }
        let rules = ["bob", "frank"].map(|name| mirror.find(name).expect(name).rule);
        assert_eq!(rules, [Some(0), None]);

        // Samba sends a range only if it is asked for one.
        let range = "memberOf;range=0-0";
        let sent = lab.admin.search(&["-b", ALICE, "-s", "base", "memberOf", range]);
        assert_eq!(sent.matches("memberOf").count(), 1, "{sent}");
        for name in ["Sales", "All Staff", "Pilot"] {
            let rule = group(&format!("CN={name},OU=Groups,DC=lab,DC=test"));
            mirror.source.rules = [SyncRule { phones: [range.into()].into(), ..rule }].into();
            assert_eq!(mirror.find("alice").expect("is found").rule, Some(0), "{name}");
        }
    });
}
