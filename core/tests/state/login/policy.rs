//! The second factor that a client demands, and everything that can replace it.

use watchword_core::client::reply_rule::{AttributeId, ReplyFilter, ReplyPolicy, ReplyRule};
use watchword_core::client::{
    ClientCertificate, ClientPolicy, Exemptions, FirstFactor, PreviousSecret, RadiusCapabilities,
    RadsecClient, RememberRule, Scope, SecondFactor,
};
use watchword_core::command::{
    AddClient, AddDevice, AddProvider, AnswerChallenge, ChallengeReport, ChangeUser, ClientFields,
    ContactFailure, Countable, DeleteUser, EditClient, Finding, FirstProof, GrantBypass,
    LearnClient, LoginClaim, Proof, PutClient, Refusal, RevokeDevice, StartChallenge, Text,
    UserChange,
};
use watchword_core::data_key::Secret;
use watchword_core::factor::Factor;
use watchword_core::limits::{REPLY_FILTER_MAX, REPLY_RULES_BYTES_MAX, REPLY_RULES_MAX};
use watchword_core::login::attempt::{Acceptance, Asker, Exemption, Reason, Verdict};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Contact;
use watchword_core::{Applied, Command};

use crate::common::{
    Replica, client_id, conclude, device_id, hotp_device, new_user, phone_device, put_client,
    put_provider, put_radsec, questions_device, radius_fields, smpp, user_id,
};
use crate::login::challenge::{CALL, activate, invite, open};

const REMEMBERED: Verdict = Verdict::Accepted(Acceptance::Remembered);

/// A replica whose client 7 has `policy`; alice is user 1.
fn at_client(policy: ClientPolicy) -> Replica {
    let mut replica = Replica::with_alice();
    let put = put_client(7, "vpn", "10.0.0.0/8", policy);
    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    replica
}

fn local() -> ClientPolicy {
    ClientPolicy::new(FirstFactor::local())
}

/// Makes the claim of a node that has examined alice, or an unknown user, at client `client`.
fn claim(replica: &Replica, client: u8, request: u64, second: Proof) -> LoginClaim {
    let first = FirstProof::Password { revision: password_revision(replica) };
    LoginClaim {
        asker: Asker::Client(client_id(client)),
        client_revision: replica.state.client(client_id(client)).expect("added").revision,
        remote: "192.0.2.9".into(),
        ..conclude(request, Finding::proven(first, second))
    }
}

fn password_revision(replica: &Replica) -> u64 {
    let alice = replica.state.user(user_id(1)).expect("alice");
    alice.password.as_ref().expect("has one").revision
}

fn passcode(device: u8, moving_factor: u64) -> Proof {
    Proof::Passcode { device: device_id(device), moving_factor }
}

/// The verdict, or `None` if the node must examine the login again.
fn verdict(replica: &mut Replica, conclude: LoginClaim) -> Option<Verdict> {
    match replica.apply(Command::from(conclude)) {
        Applied::Concluded(decision) => Some(decision.verdict),
        Applied::Stale => None,
        other => panic!("no decision but {other:?}"),
    }
}

#[test]
fn the_first_factor_is_enough_only_where_the_client_says_so() {
    for (second_factor, expected) in [
        (SecondFactor::None, Some(Verdict::Accepted(Acceptance::FirstFactor))),
        (SecondFactor::Any, None),
        (SecondFactor::Only([Factor::Totp].into()), None),
    ] {
        let mut replica = at_client(ClientPolicy { second_factor, ..local() });
        let claimed = claim(&replica, 7, 1, Proof::NotDemanded);
        assert_eq!(verdict(&mut replica, claimed), expected);
    }
    let mut replica = at_client(ClientPolicy { second_factor: SecondFactor::None, ..local() });
    let mut by_nobody = claim(&replica, 7, 1, Proof::NotDemanded);
    by_nobody.user = None;
    assert_eq!(verdict(&mut replica, by_nobody), None, "the password is of a user");
}

#[test]
fn only_the_kinds_of_device_that_the_client_allows_count() {
    let second_factor = SecondFactor::Only([Factor::Totp].into());
    let mut replica = at_client(ClientPolicy { second_factor, ..local() });
    let not_allowed = Some(Verdict::Refused(Reason::FactorNotAllowed));
    let by_counter = claim(&replica, 7, 1, passcode(1, 0));
    assert_eq!(verdict(&mut replica, by_counter), not_allowed);
    let by_time = claim(&replica, 7, 2, passcode(2, replica.step()));
    let accepted = Some(Verdict::Accepted(Acceptance::Passcode(device_id(2))));
    assert_eq!(verdict(&mut replica, by_time), accepted);

    // A node that is behind finds no device of the right kind. It must examine the login again.
    let mut behind = claim(&replica, 7, 3, Proof::NotDemanded);
    behind.finding = Finding::Failed(Reason::FactorNotAllowed);
    assert_eq!(verdict(&mut replica, behind.clone()), None);
    let revoked = RevokeDevice { device: device_id(2) }.into();
    assert_eq!(replica.apply(revoked), Applied::Done);
    assert_eq!(verdict(&mut replica, behind), not_allowed);
}

#[test]
fn users_of_a_group_show_what_is_demanded_of_them() {
    let staff = ("staff".into(), SecondFactor::Only([Factor::Totp].into()));
    let second_factor_of = [staff, ("guests".into(), SecondFactor::None)].into();
    let mut replica = at_client(ClientPolicy { second_factor_of, ..local() });
    let by_counter = claim(&replica, 7, 1, passcode(1, 0));
    let accepted = Some(Verdict::Accepted(Acceptance::Passcode(device_id(1))));
    assert_eq!(verdict(&mut replica, by_counter), accepted);
    let join = |replica: &mut Replica, groups: &[&str]| {
        let groups = groups.iter().map(|group| (*group).into()).collect();
        let change = UserChange { groups: Some(groups), ..UserChange::default() };
        let change = ChangeUser { user: user_id(1), change }.into();
        assert_eq!(replica.apply(change), Applied::Done);
    };
    join(&mut replica, &["guests", "staff"]);
    let by_counter = claim(&replica, 7, 2, passcode(1, 1));
    let not_allowed = Some(Verdict::Refused(Reason::FactorNotAllowed));
    assert_eq!(verdict(&mut replica, by_counter), not_allowed);
    let without = claim(&replica, 7, 3, Proof::NotDemanded);
    assert_eq!(verdict(&mut replica, without), None, "the first rule that fits counts");
    join(&mut replica, &["guests"]);
    let without = claim(&replica, 7, 4, Proof::NotDemanded);
    assert_eq!(verdict(&mut replica, without), Some(Verdict::Accepted(Acceptance::FirstFactor)));
}

#[test]
fn answers_to_questions_count_only_where_the_client_names_them() {
    for (second_factor, expected) in [
        (SecondFactor::Any, Verdict::Refused(Reason::FactorNotAllowed)),
        (
            SecondFactor::Only([Factor::Questions].into()),
            Verdict::Accepted(Acceptance::Answered(device_id(15))),
        ),
    ] {
        let mut replica = at_client(ClientPolicy { second_factor, ..local() });
        let device = questions_device(15);
        replica.apply(AddDevice { user: Some(user_id(1)), device }.into());
        let claimed = claim(&replica, 7, 1, Proof::Answered { device: device_id(15) });
        assert_eq!(verdict(&mut replica, claimed), Some(expected));
        let token = claim(&replica, 7, 2, Proof::Answered { device: device_id(1) });
        assert!(matches!(verdict(&mut replica, token), Some(Verdict::Refused(_))), "it is none");
    }
}

#[test]
fn a_trusted_network_stands_in_for_the_second_factor() {
    let trusted_networks = ["192.0.2.0/24", "2001:db8::/32"];
    let trusted_networks = trusted_networks.iter().map(|net| net.parse().expect("net")).collect();
    let mut replica = at_client(ClientPolicy { trusted_networks, ..local() });
    let accepted = Some(Verdict::Accepted(Acceptance::TrustedNetwork));
    for (request, (remote, expected)) in (1..).zip([
        ("192.0.2.9", accepted),
        ("::ffff:192.0.2.9", accepted),
        ("2001:db8::1", accepted),
        ("198.51.100.1", None),
        ("192.0.2.9 ", None),
        ("aa-bb-cc-dd-ee-ff", None),
        ("", None),
    ]) {
        let claimed = LoginClaim {
            remote: remote.into(),
            ..claim(&replica, 7, request, Proof::TrustedNetwork)
        };
        let unsigned = LoginClaim { is_remote_signed: false, ..claimed.clone() };
        assert_eq!(verdict(&mut replica, unsigned), None, "{remote:?} is anybody's word");
        assert_eq!(verdict(&mut replica, claimed), expected, "{remote:?}");
    }
}

#[test]
fn out_of_reach_is_who_has_only_telephones_that_no_provider_reaches() {
    let exemptions = Exemptions { undelivered: true, ..Exemptions::default() };
    let mut replica = at_client(ClientPolicy { exemptions, ..local() });
    let out_of_reach = |replica: &Replica, request| {
        let mut replica = replica.clone();
        let claimed = claim(&replica, 7, request, Proof::OutOfReach);
        let mut failed = claimed.clone();
        failed.finding = Finding::Failed(Reason::Undelivered);
        let found = verdict(&mut replica.clone(), claimed);
        let refused = verdict(&mut replica, failed);
        assert_eq!(found.is_some(), refused.is_some(), "one holds where the other does");
        found == Some(Verdict::Accepted(Acceptance::Exempt(Exemption::Undelivered)))
    };
    for (n, contact) in [(11, Contact::Text), (12, Contact::Call)] {
        let device = phone_device(n, contact);
        replica.apply(AddDevice { user: Some(user_id(1)), device }.into());
    }
    assert!(!out_of_reach(&replica, 1), "alice has tokens");
    for n in [1, 2] {
        replica.apply(RevokeDevice { device: device_id(n) }.into());
    }
    assert!(out_of_reach(&replica, 1));
    replica.apply(AddProvider(put_provider(1, "smsc", smpp())).into());
    assert!(!out_of_reach(&replica, 1), "alice can be texted");
    replica.apply(RevokeDevice { device: device_id(11) }.into());
    assert!(out_of_reach(&replica, 1), "but not called");
}

#[test]
fn the_first_factor_is_enough_for_those_whom_the_client_exempts() {
    let accepted = |why| Some(Verdict::Accepted(Acceptance::Exempt(why)));
    let at = |exemptions| at_client(ClientPolicy { exemptions, ..local() });
    let exempt = |replica: &mut Replica, why| {
        let claimed = claim(replica, 7, 1, Proof::Exempt(why));
        verdict(replica, claimed)
    };
    let disable = || {
        ChangeUser {
            user: user_id(1),
            change: UserChange { enabled: Some(false), ..UserChange::default() },
        }
        .into()
    };
    for (disabled, expected) in [
        (true, accepted(Exemption::Disabled)),
        (false, Some(Verdict::Refused(Reason::UserDisabled))),
    ] {
        let mut replica = at(Exemptions { disabled, ..Exemptions::default() });
        if disabled {
            assert_eq!(exempt(&mut replica, Exemption::Disabled), None, "alice is enabled");
        }
        replica.apply(disable());
        assert_eq!(exempt(&mut replica, Exemption::Disabled), expected);
    }
    let until = crate::common::START + 60_000;
    let grace = Exemptions { unenrolled_until: Some(Timestamp(until)), ..Exemptions::default() };
    let mut replica = at(grace);
    for n in [1, 2] {
        assert_eq!(exempt(&mut replica, Exemption::Unenrolled), None, "alice has had tokens");
        replica.apply(RevokeDevice { device: device_id(n) }.into());
    }
    assert_eq!(exempt(&mut replica, Exemption::Unenrolled), None, "alice has had tokens");
    replica.apply(new_user(2, "bob", Vec::new()));
    let first = FirstProof::Password { revision: replica.index() };
    let claimed = LoginClaim {
        user: Some(user_id(2)),
        username: "bob".into(),
        finding: Finding::proven(first, Proof::Exempt(Exemption::Unenrolled)),
        ..claim(&replica, 7, 2, Proof::NotDemanded)
    };
    let mut late = replica.clone();
    late.now = until;
    assert_eq!(verdict(&mut late, claimed.clone()), None);
    assert_eq!(verdict(&mut replica, claimed), accepted(Exemption::Unenrolled));
    // A user who cannot get a text, and has no token.
    let undelivered = Exemptions { undelivered: true, ..Exemptions::default() };
    let mut replica = at(undelivered);
    assert_eq!(exempt(&mut replica, Exemption::Undelivered), None, "alice has tokens");
    for n in [1, 2] {
        replica.apply(RevokeDevice { device: device_id(n) }.into());
    }
    assert_eq!(exempt(&mut at(Exemptions::default()), Exemption::Undelivered), None);
    assert_eq!(exempt(&mut replica, Exemption::Undelivered), accepted(Exemption::Undelivered));
}

#[test]
fn the_first_factor_is_enough_only_when_nobody_could_reach_the_user() {
    let exemptions = Exemptions { undelivered: true, ..Exemptions::default() };
    let accepted = Verdict::Accepted(Acceptance::Exempt(Exemption::Undelivered));
    let refused = Verdict::Refused(Reason::Undelivered);
    for (has_app, exempts_undelivered, why, expected) in [
        (false, true, ContactFailure::Undelivered, accepted),
        (false, true, ContactFailure::Refused, refused),
        (false, false, ContactFailure::Undelivered, refused),
        (true, true, ContactFailure::Undelivered, refused),
    ] {
        let mut replica = at_client(ClientPolicy { exemptions, ..local() });
        for n in [1, 2] {
            replica.apply(RevokeDevice { device: device_id(n) }.into());
        }
        if has_app {
            replica.allow_code_alone();
            replica.apply(invite(1));
            assert_eq!(replica.apply(activate(1, 9)), Applied::Done);
        }
        let mut unanswered = claim(&replica, 7, 1, Proof::NotDemanded);
        unanswered.finding = Finding::Failed(Reason::Unanswered);
        let first = FirstProof::Password { revision: password_revision(&replica) };
        let asked = CALL;
        let open = StartChallenge { unanswered, first, asked, exempts_undelivered, ..open(1, 1) };
        let challenge = open.id;
        replica.apply(Command::StartChallenge(open));
        let answer =
            AnswerChallenge { challenge, answer: ChallengeReport::Unreached(why), sms: None }
                .into();
        let Applied::Concluded(decision) = replica.apply(answer) else { panic!("decided") };
        assert_eq!(decision.verdict, expected, "{has_app} {exempts_undelivered} {why:?}");
    }
}

fn remembering(scope: Scope) -> ClientPolicy {
    ClientPolicy { remembering: Some(RememberRule { for_ms: 60_000, scope }), ..local() }
}

/// Logs alice in at client 7 with both factors, and then claims that this is remembered at
/// `client`, from `remote`.
fn remembered(scope: Scope, client: u8, remote: &str, after_ms: u64) -> Option<Verdict> {
    let mut replica = at_client(remembering(scope));
    let put = put_client(8, "wifi", "10.8.0.0/16", remembering(scope));
    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    let login = claim(&replica, 7, 1, passcode(1, 0));
    assert!(verdict(&mut replica, login).is_some());
    replica.now += after_ms;
    let mut again = claim(&replica, client, 2, Proof::Remembered);
    again.remote = remote.into();
    verdict(&mut replica, again)
}

#[test]
fn a_login_is_remembered_as_far_as_the_clients_rule_goes() {
    let here = "192.0.2.9";
    for (scope, client, remote, after_ms, expected) in [
        (Scope::Address, 7, here, 0, true),
        (Scope::Address, 7, here, 59_999, true),
        (Scope::Address, 7, here, 60_000, false),
        (Scope::Address, 7, "192.0.2.10", 0, false),
        (Scope::Address, 8, here, 0, false),
        (Scope::Client, 7, "192.0.2.10", 0, true),
        (Scope::Client, 8, here, 0, false),
        (Scope::User, 8, "192.0.2.10", 0, true),
        (Scope::User, 8, here, 60_000, false),
    ] {
        let found = remembered(scope, client, remote, after_ms);
        let expected = expected.then_some(REMEMBERED);
        assert_eq!(found, expected, "{scope:?} at {client} from {remote} after {after_ms} ms");
    }
}

#[test]
fn nobody_is_remembered_who_has_shown_no_passcode() {
    let mut replica = at_client(remembering(Scope::User));
    let grant = GrantBypass {
        user: user_id(1),
        reason: "forgot".into(),
        by: "test".into(),
        for_ms: 60_000,
    }
    .into();
    assert_eq!(replica.apply(grant), Applied::Done);
    let bypass = claim(&replica, 7, 1, Proof::Bypass { revision: replica.index() });
    assert_eq!(verdict(&mut replica, bypass), Some(Verdict::Accepted(Acceptance::Bypass)));
    let again = claim(&replica, 7, 2, Proof::Remembered);
    assert_eq!(verdict(&mut replica, again), None);

    // A remembered login does not extend the time in which later ones count.
    let login = claim(&replica, 7, 3, passcode(1, 0));
    assert!(verdict(&mut replica, login).is_some());
    replica.now += 59_000;
    let again = claim(&replica, 7, 4, Proof::Remembered);
    assert_eq!(verdict(&mut replica, again), Some(REMEMBERED));
    replica.now += 2_000;
    let again = claim(&replica, 7, 5, Proof::Remembered);
    assert_eq!(verdict(&mut replica, again), None);
}

#[test]
fn what_is_remembered_ends_with_the_device_the_rule_and_the_user() {
    let logged_in = || {
        let mut replica = at_client(remembering(Scope::User));
        let login = claim(&replica, 7, 1, passcode(1, 0));
        assert!(verdict(&mut replica, login).is_some());
        replica
    };
    let mut replica = logged_in();
    let revoke = RevokeDevice { device: device_id(1) }.into();
    assert_eq!(replica.apply(revoke), Applied::Done);
    let again = claim(&replica, 7, 2, Proof::Remembered);
    assert_eq!(verdict(&mut replica, again), None, "the device was revoked");

    for policy in [
        local(),
        ClientPolicy {
            second_factor: SecondFactor::Only([Factor::Totp].into()),
            ..remembering(Scope::User)
        },
    ] {
        let mut replica = logged_in();
        let put = put_client(7, "vpn", "10.0.0.0/8", policy);
        assert_eq!(replica.apply(EditClient(put).into()), Applied::Done);
        let again = claim(&replica, 7, 2, Proof::Remembered);
        assert_eq!(verdict(&mut replica, again), None, "the client wants something else");
    }

    let mut replica = logged_in();
    let delete = DeleteUser { user: user_id(1) }.into();
    assert_eq!(replica.apply(delete), Applied::Done);
    let add = new_user(1, "alice", vec![hotp_device(3)]);
    assert_eq!(replica.apply(add), Applied::Done);
    let again = claim(&replica, 7, 2, Proof::Remembered);
    assert_eq!(verdict(&mut replica, again), None, "another user of the same name");
}

#[test]
fn failures_are_forgiven_to_those_who_show_the_factor() {
    let mut replica = at_client(ClientPolicy { second_factor: SecondFactor::None, ..local() });
    for (request, reason) in [(1, Reason::PasswordWrong), (2, Reason::PasscodeWrong)] {
        let mut failed = claim(&replica, 7, request, Proof::NotDemanded);
        failed.finding = Finding::Failed(reason);
        assert_eq!(verdict(&mut replica, failed), Some(Verdict::Refused(reason)));
    }
    let login = claim(&replica, 7, 3, Proof::NotDemanded);
    assert!(verdict(&mut replica, login).is_some());
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert!(alice.password_lockout.is_clear());
    assert!(!alice.passcode_lockout.is_clear(), "no passcode was shown");
}

#[test]
fn a_client_that_makes_no_sense_is_refused() {
    let put = |policy: ClientPolicy, change: fn(&mut PutClient)| {
        let mut put = put_client(7, "vpn", "10.0.0.0/8", policy);
        change(&mut put);
        put
    };
    let nothing: fn(&mut PutClient) = |_| {};
    let too_long = RememberRule { for_ms: 25 * 3_600_000, scope: Scope::User };
    let only = |factors: &[Factor]| SecondFactor::Only(factors.into());
    let cases: [(PutClient, Refusal); 8] = [
        (
            put(
                ClientPolicy {
                    second_factor: SecondFactor::None,
                    ..ClientPolicy::new(FirstFactor::None)
                },
                nothing,
            ),
            Refusal::NothingDemanded,
        ),
        (
            put(ClientPolicy { remembering: Some(too_long), ..local() }, nothing),
            Refusal::RememberingTooLong,
        ),
        (
            put(ClientPolicy { second_factor: only(&[]), ..local() }, nothing),
            Refusal::ClientMalformed,
        ),
        (
            put(ClientPolicy { second_factor: only(&[Factor::Hotp; 2]), ..local() }, nothing),
            Refusal::ClientMalformed,
        ),
        (put(local(), |put| put.pace.timeout_ms = 999), Refusal::ClientPace),
        (put(local(), |put| put.pace.timeout_ms = 120_001), Refusal::ClientPace),
        (put(local(), |put| put.pace.rate_per_second = Some(0)), Refusal::ClientPace),
        (
            put(local(), |put| {
                let until = Timestamp(crate::common::START + 91 * 24 * 3_600_000);
                let secret = Sealed::new(b"old");
                radius_fields(put).previous_secret = Some(PreviousSecret { secret, until });
            }),
            Refusal::PreviousSecretTooLong,
        ),
    ];
    for (put, refusal) in cases {
        let mut replica = Replica::with_alice();
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Refused(refusal));
    }
}

#[test]
fn what_a_client_is_known_by_belongs_to_no_other() {
    let mut replica = Replica::default();
    let digest = |n: u8, digests: &[u8]| {
        let digests = digests.iter().map(|digest| [*digest; 32]).collect();
        let certificate = ClientCertificate::Fingerprints(digests);
        PutClient {
            fields: ClientFields::Radsec(RadsecClient::new(certificate)),
            ..put_radsec(n, "")
        }
    };
    let taken = |n: u8| Applied::Refused(Refusal::CertificateTaken(format!("client {n}").into()));
    let malformed = || Applied::Refused(Refusal::CertificateMalformed);
    for (put, expected) in [
        (put_radsec(1, "proxy.example.org"), Applied::Done),
        (put_radsec(2, "PROXY.example.org"), taken(1)),
        (put_radsec(2, "other.example.org"), Applied::Done),
        (digest(3, &[1, 2]), Applied::Done),
        (digest(4, &[2]), taken(3)),
        (digest(4, &[]), malformed()),
        (put_client(5, "all", "::/0", local()), Applied::Done),
    ] {
        assert_eq!(replica.apply(AddClient(put).into()), expected);
    }
    let nobody = ClientCertificate::Names { authorities: [].into(), names: ["a".into()].into() };
    let put =
        PutClient { fields: ClientFields::Radsec(RadsecClient::new(nobody)), ..put_radsec(6, "") };
    assert_eq!(replica.apply(AddClient(put).into()), malformed());
    // TLS protects this client. So the state learns nothing about its signatures, and it has no
    // shared secret.
    let capabilities = RadiusCapabilities { signs: true, is_no_proxy: true };
    let learn = LearnClient { client: client_id(1), capabilities, gateway: 0, origin: None }.into();
    assert_eq!(replica.apply(learn), Applied::Refused(Refusal::ClientUnknown));
    assert!(replica.state.secret(Secret::ClientSecret(client_id(1))).is_none());
}

#[test]
fn reply_rules_and_filters_are_bounded_and_say_what_may_be_said() {
    let rule = |group: Option<&str>, attributes: &[u8]| ReplyRule {
        group: group.map(Into::into),
        attributes: attributes.into(),
    };
    let rules =
        |rules: Vec<ReplyRule>| ReplyPolicy { rules: rules.into(), ..ReplyPolicy::default() };
    let long = [&[11, 255][..], &[b'x'; 253]].concat();
    let filter = |count: usize| ReplyPolicy {
        filter: ReplyFilter::Only(vec![AttributeId::Standard(11); count].into()),
        ..ReplyPolicy::default()
    };
    let add = |reply| {
        let mut put = put_client(7, "vpn", "10.0.0.0/8", local());
        radius_fields(&mut put).reply = reply;
        Replica::with_alice().apply(AddClient(put).into())
    };
    let too_many = |what, max: usize| Refusal::TooMany { what, max: max as u64 };
    for (reply, refusal) in [
        (rules(vec![rule(None, &[24, 3, 1])]), Refusal::ReplyRuleMalformed),
        (rules(vec![rule(None, &[11, 3, 1]), rule(None, &[])]), Refusal::ReplyRuleMalformed),
        (rules(vec![rule(Some(" "), &[11, 3, 1])]), Refusal::TextMalformed(Text::Profile)),
        (
            rules(vec![rule(None, &[11, 3, 1]); REPLY_RULES_MAX + 1]),
            too_many(Countable::ReplyRules, REPLY_RULES_MAX),
        ),
        (
            rules(vec![rule(None, &long); REPLY_RULES_BYTES_MAX / 255 + 1]),
            too_many(Countable::ReplyBytes, REPLY_RULES_BYTES_MAX),
        ),
        (filter(REPLY_FILTER_MAX + 1), too_many(Countable::FilteredAttributes, REPLY_FILTER_MAX)),
    ] {
        assert_eq!(add(reply), Applied::Refused(refusal));
    }
    assert_eq!(add(rules(vec![rule(Some("staff"), &[11, 3, 1]); REPLY_RULES_MAX])), Applied::Done);
    assert_eq!(add(filter(REPLY_FILTER_MAX)), Applied::Done);
}
