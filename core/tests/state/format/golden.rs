//! Old bytes keep their meaning.
//!
//! `tests/golden` has every shape of entry that was ever released, as hexadecimal text. If a test
//! here fails, a released encoding was changed: restore it, and add to the open format instead. To add the file of a
//! new shape, run the tests once with `WATCHWORD_WRITE_GOLDEN=1`. Files that exist are never
//! rewritten.

use std::path::PathBuf;

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Grant;
use watchword_core::client::reply_rule::{AttributeId, ReplyFilter, ReplyPolicy, ReplyRule};
use watchword_core::client::{
    CONSOLE, ClientPolicy, Exemptions, FirstFactor, Pace, PreviousSecret, RadiusCapabilities,
    RememberRule, Scope, SecondFactor,
};
use watchword_core::command::{
    AddClient, AddDevice, AddDirectory, AddProvider, AddUser, AnswerChallenge, AssignDevice,
    BeginEnrolment, BlockUser, CancelEnrolment, ChallengeReport, Change, ChangeNames,
    ChangeSettings, ChangeUser, Checkpoint, Conclude, ConcludeAll, ContactFailure, CorrectTime,
    Decision, DeleteUser, DisownLogin, DisputeChange, EditClient, EditDirectory, EditNode,
    EditProvider, EnableFeature, EndAccess, EndSessions, ErasePerson, ExportDevices, Finding,
    FirstProof, GiveAppKey, GrantBypass, GrantRoles, HoldReply, IfUnchanged, InviteApp,
    LearnClient, LearnServer, LoginOrigin, LoseDevice, NewDevice, NewMethod, NewPassword,
    NodeChange, NoteForwarded, NoteNotified, NoteUse, OpenSession, OpenedChallenge, PinLogin,
    Proof, PutClient, PutRecording, PutRole, RecordVersion, Recover, RemoveClient,
    RemoveDictionary, RemoveDirectory, RemoveNode, RemoveProvider, RemoveRecording, RemoveRole,
    RenewPin, ReplaceCodes, Reseal, ResyncDevice, RetireKeys, RevokeDevice, RevokeToken,
    SignHistory, StartChallenge, StepUp, SubscribeApp, UnsubscribeApp, UserChange,
    WithdrawInvitation,
};
use watchword_core::data_key::Secret;
use watchword_core::directory::Trust;
use watchword_core::factor::Factor;
use watchword_core::format::Format;
use watchword_core::format::codec;
use watchword_core::history::Digest;
use watchword_core::history::record::SignedDigest;
use watchword_core::id::{ChallengeId, EnrolmentId, ProviderId};
use watchword_core::language::Language;
use watchword_core::limits::ENTRY_BYTES_MAX;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::{Approval, ChallengeMethod};
use watchword_core::provider::{Body, Gateway};
use watchword_core::recording::{Prompt, PromptKey, Recording};
use watchword_core::sealed::Sealed;
use watchword_core::settings::Value;
use watchword_core::time::Timestamp;
use watchword_core::user::Method;
use watchword_core::user::device::{Contact, Kind, Passkey};
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, Command, Entry, Refusal, State};

use crate::common::*;

/// One sample of every command, named.
fn commands() -> Vec<(&'static str, Command)> {
    let by_password = Finding::Proven {
        first: FirstProof::Password { revision: 3 },
        second: Proof::Passcode { device: device_id(2), moving_factor: START / 30_000 },
        pin: Some(4),
    };
    let by_directory = Finding::proven(
        FirstProof::Directory { directory: directory_id(5), revision: 3 },
        Proof::UnknownUser,
    );
    let recovering = Proof::Recovery { device: device_id(12), code: [1; 32] };
    let answered = Proof::Answered { device: device_id(15) };
    let mut texted =
        conclude(6, Finding::proven(FirstProof::Client, Proof::Texted { passcode: [3; 16] }));
    texted.challenge = Some(challenge(2, START + 60_000));
    let http = Gateway::Http {
        url: "https://texts.example.org/send".into(),
        body: Body::Form("to={to}&text={text}".into()),
        trust: Trust::System,
    };
    let sip = Gateway::Sip { host: "pbx.example.org".into(), port: 5060, registers: true };
    let add_device = |device| AddDevice { user: Some(user_id(1)), device }.into();
    let mut answer = conclude(2, Finding::Failed(Reason::PasscodeWrong));
    answer.asker = Asker::Client(client_id(7));
    answer.client_revision = 4;
    answer.challenge = Some(challenge(9, START + 60_000));
    let learn_server = LearnServer { directory: directory_id(6), revision: 14, server: 1 }.into();
    let mut saying = conclude(4, by_directory);
    saying.reply = Some(b"sealed"[..].into());
    let put = || {
        let rule = |group: Option<&str>| ReplyRule {
            group: group.map(Into::into),
            attributes: [11, 3, b'v'].into(),
        };
        let passed = [AttributeId::Standard(11), AttributeId::Vendor { vendor: 9, kind: 1 }];
        let mut put = put_client(7, "vpn", "2001:db8::/32", policy(FirstFactor::local(), false));
        radius_fields(&mut put).reply = ReplyPolicy {
            rules: [rule(None), rule(Some("staff"))].into(),
            filter: ReplyFilter::Only(passed.into()),
        };
        put
    };
    let change =
        NodeChange { address: Some("b:7401".into()), priority: Some(200), ..NodeChange::default() };
    let edit_node = EditNode { node: 1, change }.into();
    vec![
        ("add_user", new_user(1, "alice", vec![hotp_device(1), totp_device(2)])),
        (
            "change_user",
            ChangeUser {
                user: user_id(1),
                change: UserChange {
                    confirmed_group: None,
                    attributes: None,
                    name: Some(UserName::canonical("Alice B").expect("a name")),
                    full_name: Some("Alice B.".into()),
                    mail: Some("alice@example.org".into()),
                    groups: Some(["staff".into(), "vpn".into()].into()),
                    language: Some(Some(Language::GERMAN)),
                    enabled: Some(true),
                    password: Some(Some(NewPassword {
                        is_temporary: false,
                        hash: Sealed::new(b"sealed"),
                        nt_hash: Some(Sealed::new(b"sealed")),
                    })),
                    forget_nt_hash: true,
                    pin: Some(Some(new_pin())),
                    method: Some(Some(Method::Text)),
                    valid_until: None,
                },
            }
            .into(),
        ),
        (
            "block_user",
            BlockUser {
                user: user_id(1),
                reason: "lost".into(),
                by: "local uid 0".into(),
                for_ms: Some(86_400_000),
            }
            .into(),
        ),
        ("unblock_user", unblock(1)),
        (
            "grant_bypass",
            GrantBypass {
                user: user_id(1),
                reason: "forgot".into(),
                by: "local uid 0".into(),
                for_ms: 300_000,
            }
            .into(),
        ),
        ("add_device", AddDevice { user: Some(user_id(1)), device: hotp_device(3) }.into()),
        ("add_phone", add_device(phone_device(10, Contact::Text))),
        ("add_telephone", add_device(phone_device(11, Contact::Call))),
        ("add_replying", add_device(phone_device(14, Contact::Reply))),
        ("add_codes", add_device(codes_device(12))),
        ("add_stock", AddDevice { user: None, device: numbered(13, "1001") }.into()),
        ("assign_device", AssignDevice { device: device_id(13), user: Some(user_id(1)) }.into()),
        ("resync_device", ResyncDevice { device: device_id(3), first: 77 }.into()),
        ("revoke_device", RevokeDevice { device: device_id(3) }.into()),
        ("add_client", AddClient(put()).into()),
        ("edit_client", EditClient(edited_client()).into()),
        ("invite_app", crate::login::challenge::invite(1)),
        ("activate_app", crate::login::challenge::activate(1, 9)),
        ("open_challenge", Command::StartChallenge(crate::login::challenge::open(1, 2))),
        (
            "answer_challenge",
            AnswerChallenge {
                challenge: ChallengeId([1; 16]),
                answer: ChallengeReport::Approved(Approval { device: device_id(9), pin: Some(4) }),
                sms: None,
            }
            .into(),
        ),
        (
            "subscribe_app",
            SubscribeApp { device: device_id(9), push: Sealed::new(b"sealed") }.into(),
        ),
        (
            "unsubscribe_app",
            UnsubscribeApp { device: device_id(9), push: Sealed::new(b"other") }.into(),
        ),
        ("renew_pin", renew_pin(PinLogin::Attempt(2))),
        (
            "renew_pin_in_call",
            renew_pin(PinLogin::Call { challenge: ChallengeId([3; 16]), phone: device_id(9) }),
        ),
        (
            "put_recording",
            PutRecording { spoken: SPOKEN, sound: Recording::new([0xff, 0x7f]) }.into(),
        ),
        ("remove_recording", RemoveRecording { spoken: SPOKEN }.into()),
        ("open_text", Command::StartChallenge(crate::login::challenge::texted(2, 3))),
        (
            "answer_unreached",
            AnswerChallenge {
                challenge: ChallengeId([3; 16]),
                answer: ChallengeReport::Unreached(ContactFailure::Busy),
                sms: None,
            }
            .into(),
        ),
        (
            "answer_turned",
            AnswerChallenge {
                challenge: ChallengeId([3; 16]),
                answer: ChallengeReport::Turned {
                    from: crate::login::challenge::CALL,
                    to: crate::login::challenge::texted(2, 3).asked,
                    for_ms: 300_000,
                },
                sms: None,
            }
            .into(),
        ),
        ("add_provider", AddProvider(put_provider(1, "smsc", smpp())).into()),
        ("add_http_provider", AddProvider(put_provider(2, "texts", http)).into()),
        ("add_questions", add_device(questions_device(15))),
        ("export_devices", ExportDevices { devices: vec![device_id(1)], by: "root".into() }.into()),
        ("add_voice_provider", AddProvider(put_provider(6, "voice", voice())).into()),
        ("add_mail_provider", AddProvider(put_provider(5, "mail", smtp(Trust::System))).into()),
        ("add_push_provider", AddProvider(put_provider(4, "browsers", push())).into()),
        ("add_apple_provider", AddProvider(put_provider(7, "iphones", apns())).into()),
        ("add_google_provider", AddProvider(put_provider(8, "androids", fcm())).into()),
        ("edit_provider", EditProvider(put_provider(2, "pbx", sip)).into()),
        ("remove_provider", RemoveProvider { provider: ProviderId([3; 16]) }.into()),
        ("add_radsec", AddClient(put_radsec(8, "proxy.example.org")).into()),
        (
            "learn_client",
            LearnClient {
                client: client_id(7),
                capabilities: RadiusCapabilities { signs: true, is_no_proxy: false },
                gateway: 0,
                origin: None,
            }
            .into(),
        ),
        (
            "change_settings",
            ChangeSettings {
                by: "local uid 0".into(),
                if_revision: Some(0),
                changes: vec![
                    ("lockout.minutes".into(), Some(Value::Integer(30))),
                    ("oath.issuer".into(), Some(Value::Text("Example".into()))),
                    ("totp.window_steps".into(), None),
                ],
            }
            .into(),
        ),
        ("add_directory", AddDirectory(put_directory(5, "corp")).into()),
        ("edit_directory", EditDirectory(put_directory(5, "corp")).into()),
        ("add_target", AddDirectory(put_target(6, "nps")).into()),
        ("add_winbind", AddDirectory(put_winbind(7, "corp")).into()),
        ("learn_server", learn_server),
        ("remove_directory", RemoveDirectory { directory: directory_id(5) }.into()),
        ("put_dictionary", put_dictionary("acme", "VENDOR Acme 99999\n", 0)),
        ("remove_dictionary", RemoveDictionary { name: "acme".into(), if_revision: 1 }.into()),
        ("enable_feature", EnableFeature { level: 1 }.into()),
        ("conclude_passcode", Command::from(conclude(1, by_password))),
        ("conclude_directory", Command::from(conclude(3, by_directory))),
        ("conclude_answer", Command::from(answer)),
        ("conclude_saying", Command::from(saying)),
        ("conclude_texted", Command::from(texted)),
        ("conclude_renewed", Command::from(conclude(7, Finding::Renewed { attempt: 1, pin: 4 }))),
        (
            "conclude_answered",
            Command::from(conclude(9, Finding::proven(FirstProof::Client, answered))),
        ),
        (
            "conclude_all",
            ConcludeAll(vec![conclude(8, Finding::Failed(Reason::PasscodeWrong)); 2]).into(),
        ),
        (
            "conclude_recovery",
            Command::from(conclude(5, Finding::proven(FirstProof::Client, recovering))),
        ),
        ("hold_reply", HoldReply(held_reply(7, b"sealed")).into()),
        ("remove_client", RemoveClient { client: client_id(8) }.into()),
        ("delete_user", DeleteUser { user: user_id(2) }.into()),
        ("found", found()),
        ("create_token", create_token(1, 2)),
        ("admit_node", admit(1, 2, "node2.example.org:7400")),
        ("revoke_token", RevokeToken { token: token_id(9) }.into()),
        ("remove_node", RemoveNode { node: 2 }.into()),
        ("edit_node", edit_node),
        ("recover", Recover { node: 1 }.into()),
        ("checkpoint", Checkpoint.into()),
        ("use_key", use_key(1, 1, &[1])),
        (
            "reseal",
            Reseal {
                items: vec![
                    resealed(Secret::DeviceKey(device_id(1)), &[1; 49], 1),
                    resealed(Secret::UserPassword(user_id(1)), b"sealed", 1),
                    resealed(Secret::ClientSecret(client_id(7)), b"other", 1),
                    resealed(Secret::AuthorityKey, b"sealed", 1),
                    resealed(Secret::DirectorySecret(directory_id(5)), b"sealed", 1),
                    resealed(Secret::UserNtHash(user_id(1)), b"sealed", 1),
                    resealed(Secret::UserPin(user_id(1), 0), b"sealed", 1),
                    resealed(Secret::Answer(device_id(15), 0), b"sealed", 1),
                    resealed(Secret::ProviderPassword(ProviderId([1; 16])), b"sealed", 1),
                ],
            }
            .into(),
        ),
        ("retire_keys", RetireKeys { generation: 1 }.into()),
    ]
}

/// One sample of every command that came with feature level 2, and of each value that older
/// commands can have since then.
fn exact_commands() -> Vec<(&'static str, Command)> {
    let second = Proof::Passcode { device: device_id(1), moving_factor: 7 };
    let signed = Finding::proven(FirstProof::Signed, second);
    let guarded = |seen| {
        let command = RevokeDevice { device: device_id(1) }.into();
        IfUnchanged { seen, command: Box::new(command) }.into()
    };
    vec![
        ("conclude_signed", Command::from(conclude(20, signed))),
        ("if_client", guarded(RecordVersion::Client(client_id(7), Some([1; 16])))),
        ("if_directory", guarded(RecordVersion::Directory(directory_id(5), Some([2; 16])))),
        ("if_provider", guarded(RecordVersion::Provider(ProviderId([1; 16]), None))),
        ("if_devices", guarded(RecordVersion::Devices(user_id(1), Some([device_id(1)].into())))),
        (
            "answer_by_text",
            AnswerChallenge {
                challenge: ChallengeId([3; 16]),
                answer: ChallengeReport::WrongPin(device_id(10)),
                sms: Some([5; 16]),
            }
            .into(),
        ),
        ("abandoned", Command::from(conclude(21, Finding::Failed(Reason::Abandoned)))),
        ("correct_time", CorrectTime.into()),
        (
            "conclude_login",
            Conclude { claim: conclude(22, passcode(1, 8)), mark: Some([6; 16]) }.into(),
        ),
        (
            "learn_address",
            LearnClient {
                client: client_id(7),
                capabilities: RadiusCapabilities { signs: true, is_no_proxy: false },
                gateway: 0,
                origin: Some(LoginOrigin {
                    revision: 1_000,
                    address: [0x2001, 0xdb8, 0, 0, 0, 0, 0, 7].into(),
                }),
            }
            .into(),
        ),
        ("add_named_user", {
            let Command::AddUser(user) = new_user(30, "ann", vec![]) else {
                panic!("another command");
            };
            AddUser { aliases: vec![full_name("ann@a.example")], ..user }.into()
        }),
        (
            "change_names",
            ChangeNames {
                user: user_id(30),
                add: vec![full_name("A\\annie"), full_name("a.smith")],
                remove: vec![full_name("ann@a.example")],
            }
            .into(),
        ),
        (
            "put_role",
            PutRole {
                name: "reader".into(),
                permissions: vec![Permission::SeeUsers, Permission::SeeLogins],
            }
            .into(),
        ),
        (
            "grant_roles",
            GrantRoles {
                user: user_id(30),
                grants: vec![Grant {
                    role: "reader".into(),
                    groups: ["staff".into()].into(),
                    via: None,
                }],
            }
            .into(),
        ),
        (
            "change",
            Change {
                request: request_id(40),
                since: 0,
                actor: Actor::Local { node: 1, name: "root".into() },
                from: "192.0.2.7".into(),
                command: Box::new(GrantRoles { user: user_id(30), grants: Vec::new() }.into()),
                origin: Default::default(),
                file: None,
                job: None,
                ticket: None,
            }
            .into(),
        ),
        (
            "sign_history",
            SignHistory(SignedDigest {
                records: 1,
                digest: Digest([7; 32]),
                signatures: vec![(1, [8; 64].into())],
            })
            .into(),
        ),
        ("remove_role", RemoveRole { name: "reader".into() }.into()),
        ("add_sdk", AddClient(put_program(41)).into()),
        ("add_key", Command::AddKey(new_key(42, 41, vec![Permission::SeeUsers]))),
        ("note_use", NoteUse { access: access_id(42) }.into()),
        (
            "open_session",
            OpenSession {
                id: access_id(43),
                digest: [43; 32],
                user: user_id(30),
                attempt: 0,
                from: "192.0.2.7".into(),
                for_ms: 60_000,
                client: CONSOLE,
                replaces: None,
            }
            .into(),
        ),
        ("end_access", EndAccess { access: access_id(43) }.into()),
        ("end_sessions", EndSessions { user: user_id(30) }.into()),
        (
            "cancel",
            AnswerChallenge {
                challenge: ChallengeId([1; 16]),
                answer: ChallengeReport::Cancelled,
                sms: None,
            }
            .into(),
        ),
        (
            "open_explained",
            StartChallenge {
                explanation: Some("Pay 12 EUR".into()),
                ..crate::login::confirmation::payment(1)
            }
            .into(),
        ),
        ("erase_person", ErasePerson { user: user_id(9) }.into()),
        ("begin_enrolment", begin_enrolment(hotp_device(60))),
        (
            "begin_passkey",
            begin_enrolment(NewDevice {
                kind: Kind::Passkey(Box::new(Passkey {
                    credential: [1; 16].into(),
                    public_key: [2; 77].into(),
                    counter: 4,
                    transports: [].into(),
                    traits: None,
                })),
                ..totp_device(61)
            }),
        ),
        ("cancel_enrolment", CancelEnrolment { enrolment: EnrolmentId([60; 16]) }.into()),
        ("lose_device", LoseDevice { device: device_id(62) }.into()),
        ("renew_sheet", ReplaceCodes { user: user_id(1), device: codes_device(63) }.into()),
        ("show_again", StepUp { session: access_id(43), attempt: 7 }.into()),
        ("note_told", NoteNotified { notice: 8 }.into()),
        ("note_forwarded", NoteForwarded { next: 5 }.into()),
        (
            "invite_instead",
            InviteApp {
                digest: [64; 32],
                user: user_id(1),
                by: "root".into(),
                for_ms: 600_000,
                replaces: Some(device_id(63)),
                chooses_password: false,
                seed: None,
                email: None,
            }
            .into(),
        ),
        ("object", DisputeChange { notice: 8 }.into()),
        ("give_app_key", GiveAppKey { device: device_id(9), key: Sealed::new(b"sealed") }.into()),
        (
            "disown_login",
            DisownLogin { user: user_id(99), session: access_id(43), reason: "login 7".into() }
                .into(),
        ),
    ]
}

/// Commands of feature level 2 that came after the golden snapshot of that level.
fn latest_commands() -> Vec<(&'static str, Command)> {
    let saying = Gateway::HttpSaying {
        url: "https://texts.example.org/send".into(),
        body: Body::Json("{\"to\": \"{to}\", \"text\": \"{text}\"}".into()),
        trust: Trust::System,
        taken: ["\"code\": 0".into()].into(),
    };
    vec![
        ("add_saying_provider", AddProvider(put_provider(9, "checked", saying)).into()),
        ("withdraw_invitation", WithdrawInvitation { user: user_id(1) }.into()),
    ]
}

fn begin_enrolment(device: NewDevice) -> Command {
    let (user, session, replaces) = (user_id(30), access_id(43), Vec::new());
    let method = NewMethod::Device(device);
    BeginEnrolment { user, session, method, replaces }.into()
}

fn full_name(name: &str) -> FullName {
    FullName::canonical(name).expect("a name")
}

const SPOKEN: PromptKey = (Language::GERMAN, Prompt::Greeting);

fn renew_pin(shown_by: PinLogin) -> Command {
    RenewPin { user: user_id(1), old: 4, shown_by, pin: new_pin() }.into()
}

/// A client whose fields all differ from the defaults.
fn edited_client() -> PutClient {
    let policy = ClientPolicy {
        application: "the VPN".into(),
        second_factor: SecondFactor::Only([Factor::Totp].into()),
        second_factor_of: [("staff".into(), SecondFactor::Any)].into(),
        trusted_networks: ["192.0.2.0/24".parse().expect("a range")].into(),
        remembering: Some(RememberRule { for_ms: 60_000, scope: Scope::Client }),
        exemptions: Exemptions {
            disabled: true,
            undelivered: true,
            unenrolled_until: Some(Timestamp(START)),
        },
        ..policy(FirstFactor::local(), false)
    };
    let mut put = put_client(7, "vpn", "2001:db8::/32", policy);
    put.pace = Pace { timeout_ms: 30_000, rate_per_second: Some(100) };
    let radius = radius_fields(&mut put);
    let previous = Sealed::new(b"sealed before");
    let until = Timestamp(START + 3_600_000);
    radius.previous_secret = Some(PreviousSecret { secret: previous, until });
    put
}

fn results() -> Vec<(&'static str, Applied)> {
    let decision = |verdict| Decision { verdict, attempt: 300, repeated: false, has_reply: false };
    let accepted = Verdict::Accepted(Acceptance::Passcode(device_id(2)));
    vec![
        ("nothing", Applied::Nothing),
        ("done", Applied::Done),
        ("stale", Applied::Stale),
        ("concluded_all", Applied::ConcludedAll(vec![None, Some(decision(accepted))])),
        ("admitted", Applied::Admitted(7)),
        (
            "opened",
            Applied::Opened(OpenedChallenge {
                id: ChallengeId([1; 16]),
                expires: Timestamp(START),
                asked: ChallengeMethod::App { number: Some(42) },
            }),
        ),
        ("refused", Applied::Refused(Refusal::UserExists("alice".into()))),
        ("accepted", Applied::Concluded(decision(accepted))),
        ("rejected", Applied::Concluded(decision(Verdict::Refused(Reason::PasscodeUsed)))),
    ]
}

/// Returns the bytes of the golden file `name`. Writes `bytes` there first, if the environment asks
/// for it.
fn golden(name: &str, bytes: &[u8]) -> Vec<u8> {
    let path: PathBuf = [env!("CARGO_MANIFEST_DIR"), "tests", "golden", name].iter().collect();
    if !path.exists() && std::env::var_os("WATCHWORD_WRITE_GOLDEN").is_some() {
        let lines: Vec<String> = bytes
            .chunks(48)
            .map(|line| line.iter().map(|byte| format!("{byte:02x}")).collect())
            .collect();
        std::fs::write(&path, lines.join("\n") + "\n").expect("writes");
    }
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path:?}: {error}"));
    let digits: Vec<u8> = text.bytes().filter(u8::is_ascii_hexdigit).collect();
    digits
        .chunks(2)
        .map(|pair| {
            let pair = std::str::from_utf8(pair).expect("ASCII");
            u8::from_str_radix(pair, 16).expect("hexadecimal")
        })
        .collect()
}

#[test]
fn every_released_entry_still_decodes_and_encodes_to_the_same_bytes() {
    let later = exact_commands().into_iter().chain(latest_commands());
    for (name, command) in commands().into_iter().chain(later) {
        let entry = Entry { time: Timestamp(START), command };
        let bytes = entry.encode(Format::of_level(2)).expect("encodes");
        let old = golden(&format!("entry_{name}_v1.hex"), &bytes);
        let decoded = Entry::decode(&old).expect("decodes");
        assert_eq!(decoded, entry, "{name}");
        assert_eq!(bytes, old, "{name}");
    }
}

#[test]
fn every_released_result_still_decodes() {
    for (name, applied) in results() {
        let bytes = codec::encode(&applied).expect("encodes");
        let old = golden(&format!("applied_{name}_v1.hex"), &bytes);
        let decoded: Applied = codec::decode::<_, ENTRY_BYTES_MAX>(&old).expect("decodes");
        assert_eq!(decoded, applied, "{name}");
        assert_eq!(bytes, old, "{name}");
    }
}

#[test]
fn the_released_snapshot_still_decodes_to_the_same_state() {
    for (level, file) in [(0, "snapshot_v1.hex"), (2, "snapshot_v2.hex")] {
        let mut replica = Replica::at_level(level);
        let later = if level == 2 { exact_commands() } else { Vec::new() };
        for (_, command) in commands().into_iter().chain(later) {
            replica.apply(command);
        }
        let bytes = replica.state.encode().expect("encodes");
        let old = golden(file, &bytes);
        let decoded = State::decode(&old).expect("decodes");
        assert_eq!(decoded.encode().expect("encodes"), old);
        assert_eq!(bytes, old, "the same log still leads to the same state: {file}");
    }
}
