//! Whom a typed name means, and under which name applications know a user.

use std::collections::BTreeMap;

use proptest::prelude::*;
use watchword_core::command::{
    AssignApplicationName, DeleteUser, EnableFeature, ErasePerson, Finding, FirstProof, LoginClaim,
    Proof,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::user::name::{NameError, UserName};
use watchword_core::{Refusal, State};

use super::*;
use crate::access::revocation::{edit, set};
use crate::change::refuses;
use crate::user::names::{named, rename};
use crate::web::put_web;

const WIKI: u8 = 30;

/// A person of the domain CONTOSO, which is ad.example.
fn employee(n: u16, account: &str, upn: &str) -> SourcePerson {
    let names = [account, &format!("contoso\\{account}"), upn];
    SourcePerson {
        dn: format!("CN={n},OU=Staff,DC=ad,DC=example").into(),
        names: names.map(|name| FullName::canonical(name).expect("a name")).into(),
        profile: Profile::default(),
        ..person(n, account)
    }
}

fn with_wiki(level: u32) -> Replica {
    let mut replica = add_sources(Replica::at_level(level));
    replica.change(&root(), AddClient(put_web(WIKI, policy(FirstFactor::local(), true))));
    replica
}

impl Replica {
    /// The local user `n` signs in to the wiki as `typed`.
    fn enter_wiki(&mut self, n: u8, typed: &str) {
        let password = self.state.user(user_id(n)).and_then(|user| user.password.clone());
        let first = FirstProof::Password { revision: password.expect("a password").revision };
        let second = Proof::Passcode { device: device_id(n + 10), moving_factor: self.index() };
        let claim = LoginClaim {
            asker: Asker::Client(client_id(WIKI)),
            client_revision: self.state.client(client_id(WIKI)).expect("the wiki").revision,
            username: typed.into(),
            user: Some(user_id(n)),
            ..conclude(self.index(), Finding::proven(first, second))
        };
        assert!(matches!(self.verdict(claim), Verdict::Accepted(_)), "{typed}");
    }

    fn known_as(&self, n: u8) -> String {
        self.state.application_name(user_id(n)).into()
    }
}

fn delete(n: u8) -> Command {
    DeleteUser { user: user_id(n) }.into()
}

fn call(n: u8, name: &str) -> Command {
    edit(n, |it| it.name = Some(UserName::canonical(name).expect("a name")))
}

fn assign(user: UserId, name: &str) -> Command {
    AssignApplicationName { user, name: name.into() }.into()
}

#[test]
fn a_user_matches_only_under_the_known_names_of_the_domain() {
    let mut replica = with_people(vec![employee(1, "tim", "tim@brand.example")]);
    replica.change(&root(), named(1, "jo", &["jo@example.org"]));
    replica.change(&root(), named(2, "mo", &[]));
    let (tim, jo, mo) = (Ok(Some(replica.linked(1).0)), Ok(Some(user_id(1))), Ok(Some(user_id(2))));
    let stranger = Err(NameError::OtherDomain);
    for (typed, meant) in [
        ("jo", jo),
        ("EXAMPLE\\jo", jo),
        ("jo@other.example", stranger),
        ("jo@example.com", stranger),
        ("OTHER\\jo", stranger),
        ("OTHER\\mo", mo),
        ("tim@ad.example", tim),
        ("ad.example\\tim", tim),
        ("tim@contoso.example", stranger),
        ("BRAND\\tim", stranger),
    ] {
        assert_eq!(replica.state.find_user(typed), meant, "{typed}");
    }
    replica.change(&root(), set("user.realms", "Other=example.org, vpn"));
    for (typed, meant) in [("OTHER\\jo", jo), ("OTHER\\tim", stranger), ("tim@vpn", tim)] {
        assert_eq!(replica.state.find_user(typed), meant, "{typed}");
    }
}

#[test]
fn an_account_name_wins_over_the_first_part_of_a_upn() {
    let tom = || employee(1, "tom", "thomas@brand.example");
    let tom2 = || employee(2, "tom2", "tom@brand.example");
    for people in [vec![tom(), tom2()], vec![tom2(), tom()]] {
        let replica = with_people(people);
        let [tom, tom2] = [1, 2].map(|n| replica.linked(n).0);
        for (typed, user) in [("tom", tom), ("tom@ad.example", tom), ("tom@brand.example", tom2)] {
            assert_eq!(replica.state.find_user(typed), Ok(Some(user)), "{typed}");
        }
        assert_eq!(replica.state.own_name(tom), "tom");
        assert_eq!(replica.state.find_user_of_entry("tom"), Err(NameError::Shared));
    }
    // The account may exist without being synced.
    let alone = with_people(vec![tom2()]);
    assert_eq!(alone.state.find_user("CONTOSO\\tom"), Err(NameError::OtherDomain));
}

#[test]
fn a_namesake_with_a_netbios_name_does_not_take_over_a_local_name() {
    for names in [&["tom@a.example"][..], &["tom@a.example", "A\\thomas"]] {
        let mut replica = Replica::default();
        replica.change(&root(), named(1, "tom", names));
        replica.change(&root(), named(2, "B\\tom", &[]));
        assert_eq!(replica.state.find_user("tom"), Err(NameError::Shared), "{names:?}");
    }
}

#[test]
fn the_kind_of_apostrophe_does_not_matter() {
    let mut replica = Replica::default();
    replica.change(&root(), named(1, "o'brien", &[]));
    replica.change(&root(), named(2, "d’arcy", &[]));
    for (typed, n, asked) in [("CORP\\O’Brien", 1, "CORP\\O'Brien"), ("d'arcy", 2, "d’arcy")] {
        let (id, user) = replica.state.named(typed).expect(typed);
        assert_eq!((id, &*user.spelling_of(typed)), (user_id(n), asked));
    }
}

#[test]
fn a_namesake_does_not_change_the_name_in_applications() {
    let mut replica = with_wiki(FEATURE_LEVEL);
    replica.change(&root(), named(1, "ann", &["ann@corp.example"]));
    replica.change(&root(), named(2, "ann@partner.example", &[]));
    assert_eq!([1, 2].map(|n| replica.known_as(n)), ["ann", "ann@partner.example"]);
    assert_eq!(replica.state.named_by_application("Ann"), Some(user_id(1)));
    refuses(&mut replica, assign(user_id(2), "ann"), Refusal::ApplicationNameTaken("ann".into()));
    refuses(&mut replica, assign(user_id(2), "boss"), Refusal::NameUnknown("boss".into()));
}

#[test]
fn a_name_in_applications_goes_to_another_user_only_by_an_explicit_act() {
    for departure in [delete(1), ErasePerson { user: user_id(1) }.into(), call(1, "maximilian")] {
        let mut replica = with_wiki(FEATURE_LEVEL);
        replica.change(&root(), named(1, "max", &[]));
        replica.enter_wiki(1, "max");
        replica.change(&root(), departure);
        replica.change(&root(), named(2, "max", &[]));
        assert_eq!(replica.known_as(2), "max-02020202");
        assert_eq!(replica.state.named_by_application("max"), None);
        replica.change(&root(), assign(user_id(2), "max"));
        assert_eq!(replica.known_as(2), "max");
    }
}

#[test]
fn a_user_who_never_signed_in_can_be_added_again_but_not_replaced_by_a_stranger() {
    let mut replica = with_wiki(FEATURE_LEVEL);
    for (n, upn, name) in [
        (1, "max@corp.example", "max"),
        (2, "max@partner.example", "max@partner.example"),
        (3, "max@corp.example", "max"),
    ] {
        replica.change(&root(), named(n, "max", &[upn]));
        assert_eq!(replica.known_as(n), name);
        replica.change(&root(), delete(n));
    }
}

#[test]
fn a_leaver_keeps_the_name_in_applications_until_an_administrator_hands_it_on() {
    let mut replica = with_people(vec![person(1, "max"), person(9, "other")]);
    replica.run(gone([1]));
    replica.run_source(LAB, vec![person_of("lab", 2, "max")]);
    let [leaver, stranger] = [replica.linked(1).0, replica.holder("max").expect("the stranger")];
    let names = |state: &State| [leaver, stranger].map(|id| state.application_name(id));
    assert_eq!(names(&replica.state), ["max", "max@lab.example"]);

    let mut returned = replica.clone();
    returned.run(vec![person(1, "max")]);
    assert_eq!(names(&returned.state), ["max", "max@lab.example"]);

    replica.change(&root(), assign(stranger, "max"));
    assert_eq!(replica.state.named_by_application("max"), Some(stranger));
    assert_ne!(replica.state.application_name(leaver), "max");
}

#[test]
fn an_upgrade_keeps_the_names_in_applications_and_lists_the_realms_in_use() {
    let mut replica = with_wiki(3);
    replica.change(&root(), named(1, "ann", &["ann@corp.example"]));
    replica.change(&root(), named(2, "ann@partner.example", &[]));
    replica.change(&root(), named(3, "jo", &["jo@corp.example"]));
    for typed in ["CONTOSO\\jo", "contoso\\JO", "jo@vpn", "CORP\\jo", "jo"] {
        replica.enter_wiki(3, typed);
    }
    let realms = replica.state.unlisted_realms().into_iter().map(|(it, n)| format!("{it} {n}"));
    assert_eq!(Vec::from_iter(realms), ["contoso=corp.example 2", "vpn=corp.example 1"]);
    let mut raised = replica.clone();
    for command in replica.state.raise().commands {
        assert_eq!(raised.apply(command), Applied::Done);
    }
    assert_eq!(raised.state.find_user("CONTOSO\\jo"), Ok(Some(user_id(3))));
    assert_eq!(raised.state.find_user("OTHER\\jo").ok().flatten(), None);

    let names = |replica: &Replica| [1, 2, 3].map(|n| replica.known_as(n));
    assert_eq!(names(&replica), ["ann@corp.example", "ann@partner.example", "jo"]);
    let before = names(&replica);
    replica.change(&root(), EnableFeature { level: FEATURE_LEVEL });
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    assert_eq!(names(&replica), before);
    replica.change(&root(), delete(2));
    assert_eq!(replica.known_as(1), "ann@corp.example");
}

#[test]
fn an_upgrade_keeps_the_most_used_realms_that_fit_and_names_the_others() {
    for count in [1, 8, 9, 10, 40] {
        let mut replica = with_wiki(3);
        replica.change(&root(), named(1, "jo", &["jo@corp.example"]));
        let branches = Vec::from_iter((0..count).map(|number| format!("branch{number}.example")));
        for branch in &branches {
            replica.enter_wiki(1, &format!("jo@{branch}"));
        }
        replica.enter_wiki(1, "jo@west.example");
        replica.enter_wiki(1, "jo@west.example");

        let raise = replica.state.raise();
        for command in raise.commands {
            assert_eq!(replica.apply(command), Applied::Done);
        }
        assert_eq!(replica.state.find_user("jo@west.example"), Ok(Some(user_id(1))));
        for branch in &branches {
            let is_kept = replica.state.find_user(&format!("jo@{branch}")) == Ok(Some(user_id(1)));
            let denied = format!("{branch} are now denied");
            assert_ne!(is_kept, raise.notes.iter().any(|note| note.contains(&denied)), "{branch}");
        }
    }
}

const ACCOUNTS: [&str; 3] = ["ann", "bob", "cy"];
const DOMAINS: [&str; 3] = ["corp", "lab", "partner"];

/// Something that happens to the local user or the synced person with this number.
#[derive(Clone, Debug)]
enum Step {
    Add(u8, usize, usize),
    Rename(u8, usize),
    Alias(u8, usize, usize),
    Delete(u8),
    /// With an account name, the first part of a UPN, and that of an email address.
    Sync(u16, [usize; 3]),
    Leave(u16),
}

fn step() -> impl Strategy<Value = Step> {
    let (local, synced, name) = (1..5u8, 1..5u16, 0..3usize);
    prop_oneof![
        (local.clone(), name.clone(), name.clone()).prop_map(|(n, a, d)| Step::Add(n, a, d)),
        (local.clone(), name.clone()).prop_map(|(n, a)| Step::Rename(n, a)),
        (local.clone(), name.clone(), name.clone()).prop_map(|(n, a, d)| Step::Alias(n, a, d)),
        local.prop_map(Step::Delete),
        (synced.clone(), [name.clone(), name.clone(), name]).prop_map(|(n, it)| Step::Sync(n, it)),
        synced.prop_map(Step::Leave),
    ]
}

/// Takes the step, which may be refused. Returns the user whom it may rename.
fn take(replica: &mut Replica, step: &Step) -> Option<UserId> {
    let upn = |account: usize, domain: usize| {
        format!("{}@{}.example", ACCOUNTS[account], DOMAINS[domain])
    };
    match *step {
        Step::Add(n, account, domain) => {
            let upn = upn(account, domain);
            let is_free = replica.state.occupant(ACCOUNTS[account]) == Ok(None);
            let shown = if is_free { ACCOUNTS[account] } else { &upn };
            replica.apply(named(n, shown, &[&upn]));
            None
        }
        Step::Rename(n, account) => {
            replica.apply(call(n, ACCOUNTS[account]));
            Some(user_id(n))
        }
        Step::Alias(n, account, domain) => {
            replica.apply(rename(n, &[&upn(account, domain)], &[]));
            None
        }
        Step::Delete(n) => {
            replica.apply(delete(n));
            None
        }
        Step::Sync(n, [account, principal, mail]) => {
            let person = employee(n, ACCOUNTS[account], &upn(principal, 0));
            replica.run(vec![with_mail(person, &upn(mail, 2))]);
            replica.state.user_of_any_source(object(n)).map(|(id, _)| id)
        }
        Step::Leave(n) => {
            replica.run(gone([n]));
            None
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(96))]

    #[test]
    fn other_users_never_change_a_name_in_applications_or_take_over_an_account(
        steps in prop::collection::vec(step(), 1..25),
    ) {
        let mut replica = with_wiki(FEATURE_LEVEL);
        let mut names = BTreeMap::new();
        for step in &steps {
            let renamed = take(&mut replica, step);
            let state = &replica.state;
            let before = std::mem::take(&mut names);
            for (id, user) in state.users_after(None) {
                let name = state.application_name(id);
                if Some(id) != renamed {
                    prop_assert_eq!(before.get(&id).unwrap_or(&name), &name, "after {:?}", step);
                }
                prop_assert_eq!(state.named_by_application(&name), Some(id), "{} is not unique", name);
                // A name that was issued to one user never means another.
                for issued in user.names.iter().filter(|name| name.has_domain()) {
                    prop_assert_eq!(state.find_user(&issued.to_string()), Ok(Some(id)));
                }
                names.insert(id, name);
            }
            // An account of the directory means its own user or nobody, whether it is synced or not.
            for account in ACCOUNTS {
                let issued = FullName::canonical(&format!("contoso\\{account}")).unwrap();
                for typed in [issued.to_string(), format!("{account}@ad.example")] {
                    if let Some((_, user)) = state.named(&typed) {
                        let has_domain = user.names.iter().any(FullName::has_domain);
                        let is_own = user.account_name().is_some_and(|it| it.bare() == issued.bare());
                        prop_assert!(is_own || !has_domain, "{} means {:?}", typed, user.names);
                    }
                }
            }
        }
    }
}
