//! A source that turns MFA off for somebody causes a notice, and a large sync only one.

use proptest::prelude::*;
use watchword_core::State;
use watchword_core::client::{ClientPolicy, SecondFactor};
use watchword_core::command::AddGroup;
use watchword_core::group::GroupOrigin;
use watchword_core::history::notice::AuditTopic;
use watchword_core::id::GroupId;

use super::*;
use crate::access::revocation::set;
use crate::group::names;

const ADMINS: u16 = 901;
const GUESTS: u16 = 902;
const SALES: u16 = 903;
const KIOSK: u16 = 904;

/// Guests need no MFA at the VPN, unless they are administrators. The kiosk needs none, but only its group may
/// use it.
fn company() -> Replica {
    let mut replica = with_sources();
    for (n, name) in [(ADMINS, "admins"), (GUESTS, "guests"), (SALES, "sales"), (KIOSK, "kiosk")] {
        let dn = format!("cn={name},dc=corp").into();
        let origin = GroupOrigin {
            source: CORP,
            object: object(n),
            name: name.into(),
            dn,
            is_missing: false,
        };
        let group = AddGroup { id: GroupId(object(n).0), name: name.into(), origin: Some(origin) };
        replica.change(&root(), group);
    }
    let usual = ClientPolicy::new(FirstFactor::local());
    let overrides = [("admins".into(), SecondFactor::Any), ("guests".into(), SecondFactor::None)];
    let vpn = ClientPolicy { second_factor_of: overrides.into(), ..usual.clone() };
    replica.change(&root(), AddClient(put_client(1, "vpn", "10.0.0.1/32", vpn)));
    let allowed_groups = names(&["kiosk"]);
    let kiosk = ClientPolicy { second_factor: SecondFactor::None, allowed_groups, ..usual };
    replica.change(&root(), AddClient(put_client(2, "kiosk", "10.0.0.2/32", kiosk)));
    replica.apply(set("alert.mail", "soc@example.org"));
    replica
}

fn members(numbers: impl IntoIterator<Item = u16>, groups: &[u16]) -> Vec<SourcePerson> {
    let member_of: Vec<_> = groups.iter().map(|&group| object(group)).collect();
    let people = crowd(numbers).into_iter();
    people.map(|person| SourcePerson { member_of: member_of.clone(), ..person }).collect()
}

/// The numbers of their audit records.
fn notices(replica: &Replica) -> Vec<u64> {
    let all = replica.state.audit_notices();
    all.filter(|(_, it)| it.topic == AuditTopic::MfaDisabled).map(|(number, _)| number).collect()
}

/// Who gets in where without MFA, by a scan of everything.
fn without_mfa(state: &State) -> Vec<(UserId, Arc<str>)> {
    let mut found = Vec::new();
    for (id, user) in state.users_after(None) {
        for (_, client) in state.clients() {
            if *client.policy.second_factor_for(user) == SecondFactor::None
                && client.is_open_to(user)
            {
                found.push((id, client.name.clone()));
            }
        }
    }
    found
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn sync_is_announced_exactly_if_somebody_needs_no_mfa_who_did(
        reports in prop::collection::vec(
            (1..4_u16, prop::sample::subsequence(vec![ADMINS, GUESTS, SALES, KIOSK], 0..=4)),
            1..12,
        ),
    ) {
        let mut replica = company();
        // The group keeps a member, so nobody's policy is held.
        replica.run(members([9], &[ADMINS]));
        for (number, groups) in reports {
            let known = without_mfa(&replica.state);
            let count = notices(&replica).len();
            replica.run(members([number], &groups));
            let is_wider = without_mfa(&replica.state).iter().any(|it| !known.contains(it));
            prop_assert_eq!(notices(&replica).len() - count, usize::from(is_wider));
        }
    }
}

#[test]
fn large_sync_has_one_notice_which_leads_to_its_first_user() {
    let mut replica = company();
    replica.take_events();
    let run = replica.ticket(CORP);
    replica.outcomes(replica.batch(CORP, run, members(1..=3, &[SALES])));
    let next = replica.state.history().next();
    for first in [10, 60, 110] {
        replica.outcomes(replica.batch(CORP, run, members(first..first + 50, &[GUESTS])));
    }
    assert_eq!(notices(&replica), [next]);
    assert_eq!(replica.take_events()[3].about, "p10");
}

#[test]
fn reports_outside_a_sync_have_one_notice_an_hour() {
    let mut replica = company();
    for (number, minutes, expected) in [(1, 0, 1), (2, 59, 1), (3, 1, 2)] {
        replica.now += minutes * 60_000;
        let fence = BatchFence::Revision(replica.state.source_status(CORP).expect("it").revision);
        let batch = replica.batch(CORP, replica.ticket(CORP), members([number], &[GUESTS]));
        replica.outcomes(SyncPeople { fence, ..batch });
        replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
        assert_eq!(notices(&replica).len(), expected, "report {number}");
    }
}

#[test]
fn held_policy_is_announced_when_its_end_is_approved() {
    let mut replica = company();
    replica.run(members(1..=3, &[ADMINS, GUESTS]));
    replica.run(members(1..=3, &[GUESTS]));
    assert_eq!(notices(&replica).len(), 0, "the policy of the emptied group is held");
    replica.approve(CORP, replica.state.waiting_version(CORP));
    assert_eq!(without_mfa(&replica.state).len(), 3);
    assert_eq!(notices(&replica).len(), 1);
}
