//! The preview of a change, compared with what the log then really accepts.
//!
//! The comparison does not ask the rules what a user needs. It proposes every claim that a node could make
//! for the user, and looks which of them are accepted.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use watchword_core::client::{
    ClientPolicy, ExemptionScope, Exemptions, FirstFactor, PolicyRules, SecondFactor, SharedPolicy,
    UserExemption,
};
use watchword_core::command::{
    AddClient, AddProvider, EditClient, ExemptUser, Finding, FirstProof, LoginClaim, Proof,
    PutClient, PutPolicy,
};
use watchword_core::factor::Factor;
use watchword_core::id::PolicyId;
use watchword_core::login::access::impact::{Effect, PastLogin};
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::attempt::{Asker, Exemption, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::Contact;
use watchword_core::{Applied, Command, Entry};

use crate::access::revocation::{edit, root};
use crate::common::*;
use crate::group::{names, put_in};

const GROUPS: [&str; 3] = ["a", "b", "c"];
const FACTORS: [Factor; 3] = [Factor::Hotp, Factor::Totp, Factor::Call];
const NETWORKS: [&str; 3] = ["192.0.2.0/25", "192.0.2.0/24", "2001:db8::/32"];
pub(super) const ADDRESSES: [&str; 4] =
    ["192.0.2.1", "::ffff:192.0.2.200", "2001:db8::1", "00-11-22-33-44-55"];
const SHARED: PolicyId = PolicyId([1; 16]);

#[derive(Clone, Debug)]
pub(super) struct Person {
    groups: Vec<&'static str>,
    factors: Vec<Factor>,
    is_enabled: bool,
    is_exempt: bool,
}

/// The policy of client 1, and the rules of the shared policy, which client 2 always has.
type Configuration = (ClientPolicy, PolicyRules);

pub(super) fn person() -> impl Strategy<Value = Person> {
    let flags = (prop::bool::weighted(0.85), prop::bool::weighted(0.15));
    (subsequence(&GROUPS, 0..=3), subsequence(&FACTORS, 0..=3), flags).prop_map(
        |(groups, factors, (is_enabled, is_exempt))| Person {
            groups,
            factors,
            is_enabled,
            is_exempt,
        },
    )
}

fn second_factor() -> impl Strategy<Value = SecondFactor> {
    let only = subsequence(&FACTORS, 1..=2).prop_map(|it| SecondFactor::Only(it.into()));
    prop_oneof![1 => Just(SecondFactor::None), 1 => Just(SecondFactor::Any), 4 => only]
}

fn rules() -> impl Strategy<Value = PolicyRules> {
    let networks = || subsequence(NETWORKS.map(|it| it.parse().expect("a range")).to_vec(), 0..=1);
    let overrides =
        prop::collection::vec((select(&GROUPS).prop_map(Into::into), second_factor()), 0..3);
    (second_factor(), overrides, networks(), networks(), any::<[bool; 4]>()).prop_map(
        |(
            second_factor,
            overrides,
            trusted,
            denied,
            [known, disabled, undelivered, unenrolled],
        )| PolicyRules {
            require_user_match: known,
            second_factor,
            second_factor_of: overrides.into(),
            trusted_networks: trusted.into(),
            denied_networks: denied.into(),
            exemptions: Exemptions {
                disabled,
                undelivered,
                unenrolled_until: unenrolled.then_some(Timestamp(START + DAY_MS)),
            },
            ..PolicyRules::default()
        },
    )
}

pub(super) fn configuration() -> impl Strategy<Value = Configuration> {
    (rules(), subsequence(&GROUPS, 0..=2), any::<bool>(), rules()).prop_map(
        |(own, groups, shares, shared)| {
            let policy = ClientPolicy {
                allowed_groups: names(&groups),
                shared: shares.then_some(SHARED),
                ..own.to_policy()
            };
            (policy, shared)
        },
    )
}

pub(super) fn gateway(n: u8, policy: ClientPolicy) -> PutClient {
    put_client(n, &format!("gateway {n}"), &format!("10.0.0.{n}/32"), policy)
}

fn put_shared(rules: PolicyRules) -> Command {
    PutPolicy { id: SHARED, policy: SharedPolicy { name: "shared".into(), rules } }.into()
}

pub(super) fn device(user: u8, factor: Factor) -> u8 {
    user * 10 + FACTORS.iter().position(|it| *it == factor).expect("one of them") as u8
}

pub(super) fn company(
    (own, shared): Configuration,
    people: &[Person],
    has_provider: bool,
) -> Replica {
    let mut replica = Replica::default();
    let sharing = ClientPolicy { shared: Some(SHARED), ..ClientPolicy::new(FirstFactor::local()) };
    let mut changes = vec![
        put_shared(shared),
        AddClient(gateway(1, own)).into(),
        AddClient(gateway(2, sharing)).into(),
    ];
    changes.extend(has_provider.then(|| AddProvider(put_provider(1, "calls", voice())).into()));
    for (n, person) in (1..).zip(people) {
        let devices = person.factors.iter().map(|&factor| match factor {
            Factor::Hotp => hotp_device(device(n, factor)),
            Factor::Totp => totp_device(device(n, factor)),
            _ => phone_device(device(n, factor), Contact::Call),
        });
        changes.push(new_user(n, &format!("u{n}"), devices.collect()));
        changes.extend([
            put_in(n, &person.groups),
            edit(n, |it| it.enabled = Some(person.is_enabled)),
        ]);
        let exemption = Some(UserExemption { until: None, reason: "".into(), by: "".into() });
        let exempt =
            ExemptUser { user: user_id(n), scope: ExemptionScope::Policy(SHARED), exemption };
        changes.extend(person.is_exempt.then(|| exempt.into()));
    }
    changes.into_iter().for_each(|change| replica.change(&root(), change));
    replica
}

/// How a user really gets in.
#[derive(Debug, PartialEq)]
enum Reality {
    ByPassword,
    ByOneOf(BTreeSet<Factor>),
    Not,
}

fn reality(replica: &Replica, client: u8, n: u8, address: &str) -> Reality {
    let user = replica.state.user(user_id(n)).expect("added");
    let first = FirstProof::Password { revision: user.password.as_ref().expect("one").revision };
    let is_accepted = |second| {
        let claim = LoginClaim {
            asker: Asker::Client(client_id(client)),
            client_revision: replica.state.client(client_id(client)).expect("added").revision,
            username: user.name.text(),
            user: Some(user_id(n)),
            remote: address.into(),
            ..conclude(1, Finding::proven(first, second))
        };
        let entry = Entry { time: Timestamp(replica.now), command: claim.into() };
        let applied = replica.state.clone().apply(replica.index() + 1, &entry);
        matches!(applied, Applied::Concluded(it) if matches!(it.verdict, Verdict::Accepted(_)))
    };
    let exempt = [Exemption::Disabled, Exemption::Unenrolled, Exemption::User].map(Proof::Exempt);
    if [Proof::NotDemanded, Proof::TrustedNetwork, Proof::OutOfReach]
        .into_iter()
        .chain(exempt)
        .any(is_accepted)
    {
        return Reality::ByPassword;
    }
    let works = |factor: &Factor| {
        let device = device_id(device(n, *factor));
        match factor {
            Factor::Hotp => is_accepted(Proof::Passcode { device, moving_factor: 0 }),
            Factor::Totp => is_accepted(Proof::Passcode { device, moving_factor: replica.step() }),
            _ => !replica.state.providers().is_empty() && is_accepted(Proof::Approved { device }),
        }
    };
    let factors: BTreeSet<_> = FACTORS.into_iter().filter(works).collect();
    if factors.is_empty() { Reality::Not } else { Reality::ByOneOf(factors) }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    #[ignore = "slow"]
    fn the_preview_agrees_with_what_happens_after_the_change(
        (old, (own, shared)) in (configuration(), configuration()),
        (people, has_provider) in (prop::collection::vec(person(), 4), any::<bool>()),
        history in prop::collection::vec((1..=2_u8, 1..=4_u8, select(&ADDRESSES), 0..3_usize), 12),
        changes_shared in any::<bool>(),
    ) {
        let before = company(old, &people, has_provider);
        let change = if changes_shared { put_shared(shared) } else { EditClient(gateway(1, own)).into() };
        let now = Timestamp(before.now);
        let foreseen = before.state.foresee(now, change.clone()).expect("a valid change");
        let mut after = before.clone();
        after.change(&root(), change);

        for (client, n, address, habit) in history {
            let (was, is) = (reality(&before, client, n, address), reality(&after, client, n, address));
            let factor = match &was {
                Reality::ByOneOf(factors) => factors.iter().copied().cycle().nth(habit),
                Reality::ByPassword | Reality::Not => None,
            };
            let happened = match (&was, &is) {
                (Reality::Not, Reality::Not) | (Reality::ByPassword, Reality::ByPassword) => None,
                (_, Reality::Not) => Some(Effect::LosesAccess),
                (Reality::Not, _) => Some(Effect::GainsAccess),
                (_, Reality::ByPassword) => Some(Effect::SkipsSecondFactor),
                (_, Reality::ByOneOf(factors)) if factor.is_some_and(|it| factors.contains(&it)) => None,
                (_, Reality::ByOneOf(_)) => Some(Effect::NeedsOtherMethod),
            };
            let login = PastLogin { client: client_id(client), user: Some(user_id(n)), address, factor, gateway_signs: None };
            let impact = login.impact(&before.state, &foreseen, &Accounts::new(), now);
            prop_assert_eq!(impact.as_ref().map(|it| it.effect), happened, "{:?}: {:?}, {:?}", impact, was, is);
        }
    }
}
