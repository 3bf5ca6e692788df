//! Policies that clients share, exemptions that expire, and users who have an end.

use watchword_core::client::{
    CONSOLE, ClientPolicy, ExemptionScope, Exemptions, Expiring, Expiry, FirstFactor, PORTAL,
    PolicyRules, SecondFactor, SharedPolicy, UserExemption,
};
use watchword_core::command::{
    AddClient, Checkpoint, EditClient, ExemptUser, Finding, LoginClaim, PutClient, PutPolicy,
    RemovePolicy, StartChallenge,
};
use watchword_core::id::PolicyId;
use watchword_core::login::access::{Access, Denial, Origin, Situation, Waiver};
use watchword_core::login::attempt::{Asker, Reason, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Applied, Command, Refusal, State};

use crate::access::revocation::{edit, grant, root};
use crate::change::refuses;
use crate::common::*;
use crate::group::names;
use crate::login::challenge::{open, with_app};

const REMOTE: PolicyId = PolicyId([1; 16]);
const TOMORROW: Timestamp = Timestamp(START + DAY_MS);
const ANY: Access = Access::SecondFactor { group: None, allowed: SecondFactor::Any };

fn put_policy(rules: PolicyRules) -> Command {
    PutPolicy { id: REMOTE, policy: SharedPolicy { name: "remote".into(), rules } }.into()
}

/// Clients 1 and 2 share a policy. The first checks passwords here, and the second has `first_factor`.
fn sharing(first_factor: FirstFactor) -> Replica {
    let mut replica = Replica::with_alice();
    replica.change(&root(), put_policy(PolicyRules::default()));
    for (n, first_factor) in [(1, FirstFactor::local()), (2, first_factor)] {
        let policy = ClientPolicy { shared: Some(REMOTE), ..ClientPolicy::new(first_factor) };
        let put = put_client(n, &format!("gateway {n}"), &format!("10.0.0.{n}/32"), policy);
        replica.change(&root(), AddClient(put));
    }
    replica
}

fn access(replica: &Replica, client: u8) -> Access {
    let (origin, now) = (Origin::signed("192.0.2.9"), Timestamp(replica.now));
    let situation = Situation::at(&replica.state, client_id(client), Some(user_id(1)), origin, now);
    situation.expect("a client").decide()
}

#[test]
fn a_policy_changes_all_of_its_clients_or_none() {
    let mut replica = sharing(FirstFactor::None);
    let password_only = PolicyRules { second_factor: SecondFactor::None, ..PolicyRules::default() };
    let why = Refusal::NothingDemanded.to_string().into();
    refuses(
        &mut replica,
        put_policy(password_only),
        Refusal::PolicyUnfit { client: "gateway 2".into(), why },
    );
    refuses(
        &mut replica,
        RemovePolicy { policy: REMOTE }.into(),
        Refusal::PolicyInUse("gateway 1".into()),
    );

    // This edit was made on a node that does not know the policy's change.
    let late = PutClient::of(client_id(1), replica.state.client(client_id(1)).expect("added"));
    let network = "192.0.2.0/24".parse().expect("a range");
    replica.change(
        &root(),
        put_policy(PolicyRules { denied_networks: [network].into(), ..PolicyRules::default() }),
    );
    replica.change(&root(), EditClient(late));
    let denied = Access::Denied(Denial::Network(network));
    assert_eq!([access(&replica, 1), access(&replica, 2)], [denied.clone(), denied]);
}

#[test]
fn every_exemption_ends_with_the_first_entry_after_its_time() {
    let network = "192.0.2.0/24".parse().expect("a range");
    let all = [
        Expiring::PasswordOnly,
        Expiring::Group("robots".into()),
        Expiring::TrustedNetwork(network),
        Expiring::UnknownUsers,
        Expiring::DisabledUsers,
        Expiring::Undelivered,
    ];
    let lax = PolicyRules {
        require_user_match: false,
        second_factor: SecondFactor::None,
        second_factor_of: [("robots".into(), SecondFactor::None)].into(),
        trusted_networks: [network].into(),
        exemptions: Exemptions { disabled: true, undelivered: true, unenrolled_until: None },
        expiries: all.map(|of| Expiry { of, until: TOMORROW }).into(),
        ..PolicyRules::default()
    };
    let mut replica = sharing(FirstFactor::local());
    replica.change(&root(), put_policy(lax.clone()));
    replica.change(&root(), AddClient(put_client(3, "own", "10.0.0.3/32", lax.to_policy())));
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    replica.now = TOMORROW.0 - 1;
    replica.apply(Checkpoint.into());
    assert_eq!(access(&replica, 3), Access::Waived(Waiver::NotDemanded(None)));

    replica.now += 1;
    replica.apply(Checkpoint.into());
    assert_eq!(replica.state.policy(REMOTE).expect("it stays").rules, PolicyRules::default());
    assert!(replica.state.clients().all(|(_, it)| it.policy.rules() == PolicyRules::default()));
    assert!(!replica.state.has_expired_exemptions(Timestamp(u64::MAX)));
}

#[test]
fn a_user_is_exempt_at_each_client_of_a_policy_until_the_end() {
    let mut replica = sharing(FirstFactor::None);
    let exempt = |scope| {
        let exemption =
            UserExemption { until: Some(TOMORROW), reason: "backup job".into(), by: "".into() };
        Command::from(ExemptUser { user: user_id(1), scope, exemption: Some(exemption) })
    };
    for (id, name) in [(CONSOLE, "console"), (PORTAL, "portal")] {
        refuses(
            &mut replica,
            exempt(ExemptionScope::Client(id)),
            Refusal::ExemptionImpossible(name.into()),
        );
    }
    replica.change(&root(), exempt(ExemptionScope::Policy(REMOTE)));
    assert_eq!(access(&replica, 2), Access::Waived(Waiver::User(ExemptionScope::Policy(REMOTE))));
    replica.now = TOMORROW.0;
    assert_eq!(access(&replica, 2), ANY);
}

#[test]
fn an_end_date_ends_sign_ins_and_sessions_and_no_owner_has_one() {
    let mut replica = sharing(FirstFactor::None);
    let ends = |time| edit(1, |it| it.valid_until = Some(time));
    replica.change(&root(), ends(Some(Timestamp(START + 1_000))));
    refuses(&mut replica, grant(1, "owner", &[]), Refusal::OwnerEnds);
    replica.sign_in(PORTAL, 50);
    let has_session =
        |it: &Replica| it.state.valid_access(access_id(50), Timestamp(it.now)).is_some();
    assert!(access(&replica, 1) == ANY && has_session(&replica));

    replica.now += 1_000;
    assert!(!has_session(&replica));
    assert_eq!(
        replica.verdict(conclude(9, passcode(1, 5))),
        Verdict::Refused(Reason::AccountEnded)
    );
    replica.change(&root(), ends(None));
    assert!(access(&replica, 1) == ANY && !has_session(&replica));
    replica.change(&root(), grant(1, "owner", &[]));
    refuses(&mut replica, ends(Some(TOMORROW)), Refusal::OwnerEnds);
}

#[test]
fn an_outsider_gets_no_push_from_a_node_that_is_behind() {
    let mut replica = with_app();
    let policy =
        ClientPolicy { allowed_groups: names(&["vpn"]), ..ClientPolicy::new(FirstFactor::None) };
    replica.change(&root(), AddClient(put_client(1, "vpn", "10.0.0.1/32", policy)));
    let unanswered = LoginClaim {
        asker: Asker::Client(client_id(1)),
        client_revision: replica.index(),
        ..conclude(1, Finding::Failed(Reason::Unanswered))
    };
    let Applied::Concluded(decision) =
        replica.apply(StartChallenge { unanswered, ..open(1, 1) }.into())
    else {
        panic!("the user is asked");
    };
    assert_eq!(decision.verdict, Verdict::Refused(Reason::NotInGroup));
}
