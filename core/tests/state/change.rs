//! The changes of administrators: each refusal, and the effect of each change.

use watchword_core::client::{FirstFactor, RadiusCapabilities, Source};
use watchword_core::command::{
    AddClient, AddDevice, AddDirectory, AddProvider, AssignDevice, BlockUser, ChangeSettings,
    ChangeUser, DeleteUser, EditClient, EditDirectory, EditProvider, EnableFeature, ExportDevices,
    IfUnchanged, LearnClient, LearnServer, NewDevice, NewPassword, PutClient, PutRecording,
    RecordVersion, RemoveClient, RemoveDictionary, RemoveDirectory, RemoveProvider,
    RemoveRecording, RevokeDevice, UserChange,
};
use watchword_core::directory::{
    Bind, DirectoryKind, Ldap, RadiusTarget, RadiusTransport, Search, Trust, Winbind,
};
use watchword_core::factor::Algorithm;
use watchword_core::format::Format;
use watchword_core::id::ProviderId;
use watchword_core::language::Language;
use watchword_core::limits::{
    DICTIONARIES_MAX, DICTIONARY_BYTES_MAX, ENTRY_BYTES_MAX, RECORDING_BYTES_MAX, RECORDINGS_MAX,
    RECOVERY_CODES_MAX, SEALED_BYTES_MAX,
};
use watchword_core::provider::{Body, Gateway, Medium};
use watchword_core::recording::{Prompt, Recording};
use watchword_core::sealed::Sealed;
use watchword_core::settings::{SettingError, Value};
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Export, Kind, Oath, Phone};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Entry, Refusal, State};

use crate::common::*;

pub(crate) fn refuses(replica: &mut Replica, command: Command, refusal: Refusal) {
    let before = replica.state.digest().expect("digest");
    assert_eq!(replica.apply(command), Applied::Refused(refusal));
    assert_eq!(replica.state.digest().expect("digest"), before, "nothing changed");
}

#[test]
fn a_name_belongs_to_one_user_in_any_spelling() {
    let mut replica = Replica::with_alice();
    let again = new_user(2, "CORP\\Alice", vec![]);
    refuses(&mut replica, again, Refusal::UserExists("alice".into()));
    let same_id = new_user(1, "bob", vec![]);
    refuses(&mut replica, same_id, Refusal::IdTaken);
    let same_device = new_user(2, "bob", vec![hotp_device(1)]);
    refuses(&mut replica, same_device, Refusal::IdTaken);
    let twice = new_user(2, "bob", vec![hotp_device(5), hotp_device(5)]);
    refuses(&mut replica, twice, Refusal::IdTaken);
}

#[test]
fn a_renamed_user_keeps_everything_and_frees_the_old_name() {
    let mut replica = Replica::with_alice();
    let name = |text| UserName::canonical(text).expect("a name");
    let rename = |text| {
        ChangeUser {
            user: user_id(1),
            change: UserChange { name: Some(name(text)), ..UserChange::default() },
        }
        .into()
    };
    assert_eq!(replica.apply(rename("alicia")), Applied::Done);
    assert_eq!(replica.state.user_id(&name("alice")), None);
    let (id, user) = replica.state.user_by_name(&name("alicia")).expect("renamed");
    assert_eq!((id, user.devices.len()), (user_id(1), 2));
    assert_eq!(replica.apply(new_user(2, "alice", vec![])), Applied::Done);
    refuses(&mut replica, rename("alice"), Refusal::UserExists("alice".into()));
}

#[test]
fn a_deleted_user_leaves_nothing_behind() {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(DeleteUser { user: user_id(1) }.into()), Applied::Done);
    assert_eq!((replica.state.user_count(), replica.state.device_count()), (0, 0));
    refuses(&mut replica, DeleteUser { user: user_id(1) }.into(), Refusal::UserUnknown);
    assert_eq!(replica.apply(new_user(1, "alice", vec![hotp_device(1)])), Applied::Done);
}

#[test]
fn texts_and_numbers_are_bounded() {
    let mut replica = Replica::with_alice();
    let add = |device| AddDevice { user: Some(user_id(1)), device }.into();
    let key = || Sealed::new(&[9; 49]);
    let phone = |number: &str, extension: &str| {
        let (number, extension) = (number.into(), extension.into());
        Kind::Phone(Phone { number, extension, contact: Contact::Call })
    };
    let bad = [
        Kind::hotp(key(), Algorithm::Sha1, 5, 0),
        Kind::hotp(key(), Algorithm::Sha1, 9, 0),
        Kind::totp(key(), Algorithm::Sha512, 0, 30),
        Kind::totp(key(), Algorithm::Sha1, 6, 0),
        Kind::hotp(Sealed::new(&[9; SEALED_BYTES_MAX + 1]), Algorithm::Sha1, 6, 0),
        Kind::Codes([].into()),
        Kind::Codes([[0; 32]; RECOVERY_CODES_MAX + 1].into()),
        phone("+493012", ""),
        phone("+4930123456789012", ""),
        phone("03012345678", ""),
        phone("+49 30 12345678", ""),
        phone("+493012345678", "12w3"),
        phone("+493012345678", &"1".repeat(33)),
    ];
    for kind in bad {
        let device = NewDevice { kind, ..hotp_device(9) };
        refuses(&mut replica, add(device), Refusal::DeviceMalformed);
    }
    let dials = NewDevice { kind: phone("+493012345678", ",,42*1#"), ..hotp_device(3) };
    assert_eq!(replica.apply(add(dials.clone())), Applied::Done);
    refuses(&mut replica, add(NewDevice { id: device_id(9), ..dials }), Refusal::NumberTaken);
    assert_eq!(replica.apply(RevokeDevice { device: device_id(3) }.into()), Applied::Done);
    for n in 3..=16 {
        assert_eq!(replica.apply(add(hotp_device(n))), Applied::Done);
    }
    let applied = replica.apply(add(hotp_device(17)));
    assert!(matches!(applied, Applied::Refused(Refusal::TooMany { max: 16, .. })), "{applied:?}");
    for reason in ["", "  ", "a\nb", &"x".repeat(257)] {
        let block =
            BlockUser { user: user_id(1), reason: reason.into(), by: "test".into(), for_ms: None }
                .into();
        assert!(matches!(replica.apply(block), Applied::Refused(Refusal::TextMalformed(_))));
    }
}

#[test]
fn groups_are_sorted_and_single() {
    let mut replica = Replica::with_alice();
    let groups = ["vpn".into(), "staff".into(), "vpn".into()].into();
    let change = UserChange { groups: Some(groups), ..UserChange::default() };
    let command = ChangeUser { user: user_id(1), change }.into();
    assert_eq!(replica.apply(command), Applied::Done);
    let user = replica.state.user(user_id(1)).expect("alice");
    assert_eq!(*user.profile.groups, ["staff".into(), "vpn".into()]);
}

#[test]
fn radius_clients_share_an_address_if_all_but_one_say_so() {
    let mut replica = Replica::default();
    let put = |n, name, shared_address, names: &[&str]| {
        let mut put = put_client(n, name, "10.0.0.5/32", policy(FirstFactor::local(), true));
        let radius = radius_fields(&mut put);
        radius.shared_address = shared_address;
        radius.nas_identifiers = names.iter().copied().map(Into::into).collect();
        put
    };
    for new in [put(1, "a", false, &[]), put(2, "b", true, &[]), put(3, "c", false, &["gw-c"])] {
        assert_eq!(replica.apply(AddClient(new).into()), Applied::Done);
    }
    let taken = Refusal::AddressTaken { address: "10.0.0.5/32".into(), client: "a".into() };
    refuses(&mut replica, AddClient(put(4, "d", false, &[])).into(), taken.clone());
    refuses(&mut replica, EditClient(put(3, "c", false, &[])).into(), taken);
    let blank = replica.apply(EditClient(put(3, "c", false, &[" "])).into());
    assert!(matches!(blank, Applied::Refused(_)), "{blank:?}");
}

#[test]
fn two_clients_cannot_share_a_name_or_a_range() {
    let mut replica = Replica::default();
    let put = |n, name, address| put_client(n, name, address, policy(FirstFactor::local(), true));
    let add = |n, name, address| AddClient(put(n, name, address)).into();
    assert_eq!(replica.apply(add(1, "vpn", "10.0.0.1/8")), Applied::Done);
    refuses(&mut replica, add(2, "vpn", "10.1.0.0/16"), Refusal::ClientExists("vpn".into()));
    let taken = Refusal::AddressTaken { address: "10.0.0.0/8".into(), client: "vpn".into() };
    refuses(&mut replica, add(2, "wifi", "10.9.9.9/8"), taken);
    assert_eq!(replica.apply(add(2, "wifi", "10.1.0.0/16")), Applied::Done);
    refuses(&mut replica, add(1, "x", "10.2.0.0/16"), Refusal::IdTaken);
    let edit = EditClient(put(3, "x", "10.2.0.0/16")).into();
    refuses(&mut replica, edit, Refusal::ClientUnknown);
}

#[test]
fn a_directory_stays_while_a_client_asks_it() {
    let mut replica = Replica::default();
    let sources = FirstFactor::Sources([Source::Local, Source::Directory(directory_id(5))].into());
    let put = put_client(1, "vpn", "10.0.0.0/8", policy(sources, true));
    refuses(&mut replica, AddClient(put.clone()).into(), Refusal::DirectoryUnknown);
    let add = |n, name| AddDirectory(put_directory(n, name)).into();
    assert_eq!(replica.apply(add(5, "corp")), Applied::Done);
    refuses(&mut replica, add(6, "corp"), Refusal::DirectoryExists("corp".into()));
    refuses(&mut replica, add(6, "local"), Refusal::DirectoryNameReserved);
    refuses(&mut replica, add(6, "a,b"), Refusal::DirectoryNameReserved);
    refuses(&mut replica, add(5, "other"), Refusal::IdTaken);
    let edit = EditDirectory(put_directory(6, "other")).into();
    refuses(&mut replica, edit, Refusal::DirectoryUnknown);

    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    let remove = || RemoveDirectory { directory: directory_id(5) }.into();
    refuses(&mut replica, remove(), Refusal::DirectoryInUse("vpn".into()));
    assert_eq!(replica.apply(RemoveClient { client: client_id(1) }.into()), Applied::Done);
    assert_eq!(replica.apply(remove()), Applied::Done);
    refuses(&mut replica, remove(), Refusal::DirectoryUnknown);
}

#[test]
fn a_directory_that_could_not_be_asked_is_refused() {
    let broken: [fn(&mut Ldap); 7] = [
        |ldap| ldap.servers = [].into(),
        |ldap| ldap.timeout_ms = 99,
        |ldap| ldap.timeout_ms = 30_001,
        |ldap| ldap.trust = Trust::Authorities([].into()),
        |ldap| ldap.trust = Trust::Authorities([vec![0; 4_096].into()].into()),
        // A template without the user's name is the same for all users, so one known password would
        // let in anybody.
        |ldap| ldap.bind = Bind::Template("cn=reader,dc=example,dc=org".into()),
        |ldap| {
            let (base, filter) = ("".into(), "(uid=*)".into());
            ldap.bind = Bind::Search(Search { base, filter, account: None });
        },
    ];
    for breaks in broken {
        let mut put = put_directory(5, "corp");
        let DirectoryKind::Ldap(ldap) = &mut put.kind else { panic!("asked by LDAP") };
        breaks(ldap);
        let add = AddDirectory(put).into();
        refuses(&mut Replica::default(), add, Refusal::DirectoryMalformed);
    }
}

#[test]
fn a_target_that_could_not_be_asked_is_refused() {
    let broken: [fn(&mut RadiusTarget); 5] = [
        |target| target.servers = [].into(),
        |target| target.timeout_ms = 99,
        |target| target.timeout_ms = 120_001,
        |target| target.transport = RadiusTransport::Udp(Sealed::new(&[1; SEALED_BYTES_MAX + 1])),
        |target| target.transport = RadiusTransport::Tls(Trust::Fingerprints([].into())),
    ];
    for breaks in broken {
        let mut put = put_target(5, "nps");
        let DirectoryKind::Radius(target) = &mut put.kind else { panic!("asked by RADIUS") };
        breaks(target);
        let add = AddDirectory(put).into();
        refuses(&mut Replica::default(), add, Refusal::DirectoryMalformed);
    }
}

#[test]
fn a_node_runs_no_other_program_for_winbind() {
    let mut replica = Replica::default();
    assert_eq!(replica.apply(AddDirectory(put_winbind(5, "corp")).into()), Applied::Done);
    let broken: [fn(&mut Winbind); 8] = [
        |winbind| winbind.program = "/bin/sh".into(),
        |winbind| winbind.program = "ntlm_auth".into(),
        |winbind| winbind.program = "/usr/bin/not_ntlm_auth".into(),
        |winbind| winbind.program = "/usr/bin/ntlm_auth/".into(),
        |winbind| winbind.program = "/usr/bin/ntlm_auth --help".into(),
        |winbind| winbind.helpers = 0,
        |winbind| winbind.helpers = 65,
        |winbind| winbind.timeout_ms = 30_001,
    ];
    for breaks in broken {
        let mut put = put_winbind(5, "corp");
        let DirectoryKind::Winbind(winbind) = &mut put.kind else { panic!("asked by winbind") };
        breaks(winbind);
        let add = AddDirectory(put).into();
        refuses(&mut Replica::default(), add, Refusal::DirectoryMalformed);
    }
}

#[test]
fn what_a_server_has_shown_lasts_as_long_as_its_address_and_secret() {
    let mut replica = Replica::default();
    let mut put = put_target(5, "nps");
    assert_eq!(replica.apply(AddDirectory(put.clone()).into()), Applied::Done);
    let signs = |replica: &Replica| {
        let directory = replica.state.directory(directory_id(5)).expect("there");
        let DirectoryKind::Radius(target) = &directory.kind else { panic!("asked by RADIUS") };
        (directory.revision, target.servers.iter().map(|server| server.signs).collect::<Vec<_>>())
    };
    let learn =
        |revision, server| LearnServer { directory: directory_id(5), revision, server }.into();
    let (revision, _) = signs(&replica);
    for (revision, server) in [(revision + 1, 0), (revision, 1), (revision, 7)] {
        assert_eq!(replica.apply(learn(revision, server)), Applied::Done);
    }
    assert_eq!(signs(&replica), (revision, vec![false, true]), "one of them, in its revision");
    let DirectoryKind::Radius(target) = &mut put.kind else { panic!("asked by RADIUS") };
    let mut servers = target.servers.to_vec();
    servers.reverse();
    target.servers = servers.into();
    assert_eq!(replica.apply(EditDirectory(put.clone()).into()), Applied::Done);
    assert_eq!(signs(&replica).1, [true, false], "wherever it stands");
    let DirectoryKind::Radius(target) = &mut put.kind else { panic!("asked by RADIUS") };
    target.transport = RadiusTransport::Udp(Sealed::new(b"another"));
    assert_eq!(replica.apply(EditDirectory(put).into()), Applied::Done);
    assert_eq!(signs(&replica).1, [false, false]);
    refuses(
        &mut replica,
        LearnServer { directory: directory_id(9), revision, server: 0 }.into(),
        Refusal::DirectoryUnknown,
    );
}

#[test]
fn dictionaries_are_bounded_and_change_only_at_the_expected_revision() {
    let mut replica = Replica::default();
    assert_eq!(replica.apply(put_dictionary("acme", "one", 0)), Applied::Done);
    let revision = replica.state.dictionaries_revision();
    refuses(&mut replica, put_dictionary("acme", "two", 0), Refusal::DictionariesChanged);
    let remove =
        |name: &str, if_revision| RemoveDictionary { name: name.into(), if_revision }.into();
    refuses(&mut replica, remove("acme", 0), Refusal::DictionariesChanged);
    refuses(&mut replica, remove("other", revision), Refusal::DictionaryUnknown);
    let nameless = Refusal::TextMalformed(watchword_core::command::Text::DictionaryName);
    refuses(&mut replica, put_dictionary(" ", "", revision), nameless);
    let long = "x".repeat(DICTIONARY_BYTES_MAX + 1);
    refuses(&mut replica, put_dictionary("acme", &long, revision), Refusal::DictionaryTooLong);
    let whole = put_dictionary("acme", &long[1..], revision);
    assert_eq!(replica.apply(whole), Applied::Done);
    let held = replica.state.dictionary("acme").expect("there");
    assert_eq!(held.text.len(), DICTIONARY_BYTES_MAX);
    for number in 1..DICTIONARIES_MAX {
        let revision = replica.state.dictionaries_revision();
        let put = put_dictionary(&format!("acme{number}"), "", revision);
        assert_eq!(replica.apply(put), Applied::Done);
    }
    let revision = replica.state.dictionaries_revision();
    let many = Refusal::TooMany {
        what: watchword_core::command::Countable::Dictionaries,
        max: DICTIONARIES_MAX as u64,
    };
    refuses(&mut replica, put_dictionary("more", "", revision), many);
    assert_eq!(replica.apply(put_dictionary("acme", "again", revision)), Applied::Done);
    let revision = replica.state.dictionaries_revision();
    assert_eq!(replica.apply(remove("acme", revision)), Applied::Done);
    assert!(replica.state.dictionary("acme").is_none());
}

#[test]
fn the_longest_texts_and_recordings_fit_into_an_entry() {
    let name = "n".repeat(watchword_core::limits::TEXT_BYTES_MAX);
    let dictionary = put_dictionary(&name, &"x".repeat(DICTIONARY_BYTES_MAX), u64::MAX);
    for command in [dictionary, put_recording("de", Prompt::UnfitPin, RECORDING_BYTES_MAX)] {
        let entry = Entry { time: Timestamp(START), command };
        assert!(entry.encode(Format::NEWEST).expect("encodes").len() <= ENTRY_BYTES_MAX);
    }
}

fn put_recording(language: &str, prompt: Prompt, bytes: usize) -> Command {
    let language = language.parse().expect("a language");
    PutRecording { spoken: (language, prompt), sound: Recording::new(vec![0xff; bytes]) }.into()
}

#[test]
fn a_recording_is_replaced_and_removed_and_there_are_not_too_many() {
    let mut replica = Replica::default();
    let german = (Language::GERMAN, Prompt::Again);
    let length =
        |replica: &Replica| replica.state.recording(german).map(|sound| sound.as_ref().len());
    for bytes in [0, RECORDING_BYTES_MAX + 1] {
        refuses(&mut replica, put_recording("de", Prompt::Again, bytes), Refusal::RecordingLength);
    }
    for bytes in [8, 16] {
        assert_eq!(replica.apply(put_recording("de", Prompt::Again, bytes)), Applied::Done);
        assert_eq!(length(&replica), Some(bytes));
    }
    for language in ["fr", "es", "it", "pl", "nl", "da", "cs", "pt"] {
        for prompt in Prompt::ALL {
            replica.apply(put_recording(language, prompt, 1));
        }
    }
    let many = Refusal::TooMany {
        what: watchword_core::command::Countable::Recordings,
        max: RECORDINGS_MAX as u64,
    };
    refuses(&mut replica, put_recording("sv", Prompt::Again, 1), many);
    assert_eq!(replica.apply(put_recording("de", Prompt::Again, 8)), Applied::Done);
    let remove = Command::from(RemoveRecording { spoken: german });
    assert_eq!(replica.apply(remove.clone()), Applied::Done);
    assert_eq!(length(&replica), None);
    refuses(&mut replica, remove, Refusal::RecordingUnknown);
}

#[test]
fn a_clients_habits_last_as_long_as_its_secret() {
    let mut replica = Replica::default();
    let mut put = put_client(1, "vpn", "10.0.0.0/8", policy(FirstFactor::local(), true));
    assert_eq!(replica.apply(AddClient(put.clone()).into()), Applied::Done);
    let capabilities = RadiusCapabilities { signs: true, is_no_proxy: false };
    let learn = LearnClient { client: client_id(1), capabilities, gateway: 0, origin: None }.into();
    assert_eq!(replica.apply(learn), Applied::Done);
    let habits_now = |replica: &Replica| {
        let client = replica.state.client(client_id(1)).expect("client");
        client.radius().expect("RADIUS").capabilities
    };
    put.name = "gateway".into();
    assert_eq!(replica.apply(EditClient(put.clone()).into()), Applied::Done);
    assert_eq!(habits_now(&replica), capabilities);
    radius_fields(&mut put).secret = Sealed::new(b"another");
    assert_eq!(replica.apply(EditClient(put).into()), Applied::Done);
    assert_eq!(habits_now(&replica), RadiusCapabilities::default());
}

#[test]
fn settings_change_all_or_none_and_only_at_the_expected_revision() {
    let mut replica = Replica::default();
    let change = |if_revision, changes: &[(&str, u64)]| {
        ChangeSettings {
            by: "test".into(),
            if_revision,
            changes: changes
                .iter()
                .map(|&(key, value)| (key.into(), Some(Value::Integer(value))))
                .collect(),
        }
        .into()
    };
    let bad = change(None, &[("lockout.minutes", 30), ("hotp.look_ahead", 0)]);
    let error = SettingError::OutOfRange { key: "hotp.look_ahead".into(), min: 1, max: 100 };
    refuses(&mut replica, bad, Refusal::Setting(error));
    let unknown = change(None, &[("lockout.hours", 1)]);
    refuses(&mut replica, unknown, Refusal::Setting(SettingError::Unknown("lockout.hours".into())));
    assert_eq!(replica.apply(change(Some(0), &[("lockout.minutes", 30)])), Applied::Done);
    assert_eq!(replica.state.settings().lockout_minutes(), 30);
    let revision = replica.state.settings().revision();
    let late = change(Some(0), &[("lockout.minutes", 40)]);
    refuses(&mut replica, late, Refusal::RevisionPassed(revision));
}

#[test]
fn a_feature_level_rises_and_never_falls() {
    let mut replica = Replica::at_level(0);
    assert_eq!(replica.state.feature_level(), 1);
    // Whether this release understands the level does not matter to the state.
    for (level, then) in [(9, 9), (2, 9)] {
        assert_eq!(replica.apply(EnableFeature { level }.into()), Applied::Done);
        assert_eq!(replica.state.feature_level(), then);
    }
}

#[test]
fn the_nt_hash_goes_with_its_password_or_before_it() {
    let mut replica = Replica::with_alice();
    let password = |replica: &Replica| {
        let user = replica.state.user(user_id(1)).expect("alice is there");
        user.password.clone().expect("a password")
    };
    let change = |change| ChangeUser { user: user_id(1), change }.into();
    let first = password(&replica);
    assert!(first.nt_hash.is_some());
    let forget = || change(UserChange { forget_nt_hash: true, ..UserChange::default() });
    assert_eq!(replica.apply(forget()), Applied::Done);
    let second = password(&replica);
    assert_eq!((&second.hash, &second.nt_hash), (&first.hash, &None));
    assert_eq!(second.revision, replica.index(), "what relied on it counts no more");
    assert_eq!(replica.apply(forget()), Applied::Done);
    assert_eq!(password(&replica), second, "there is nothing left to forget");

    let mut replica = Replica::with_alice();
    let new = NewPassword::new(Sealed::new(b"new"));
    let set = UserChange { password: Some(Some(new)), ..UserChange::default() };
    assert_eq!(replica.apply(change(set)), Applied::Done);
    assert_eq!(password(&replica).nt_hash, None, "it was the earlier password's");
}

#[test]
fn providers_are_tried_in_the_order_in_which_they_were_added() {
    let mut replica = Replica::default();
    let sip = Gateway::Sip { host: "pbx".into(), port: 5060, registers: false };
    for (n, name, gateway) in [(3, "first", smpp()), (1, "second", smpp()), (2, "pbx", sip)] {
        let added = replica.apply(AddProvider(put_provider(n, name, gateway)).into());
        assert_eq!(added, Applied::Done);
    }
    let names = |replica: &Replica, medium| -> Vec<_> {
        let carriers = replica.state.carriers(medium);
        carriers.iter().map(|(_, provider)| provider.fields.name.to_string()).collect()
    };
    assert_eq!(names(&replica, Medium::Text), ["first", "second"]);
    assert_eq!(names(&replica, Medium::Call), ["pbx"]);
    // An edited provider keeps its place in the order.
    let edited = replica.apply(EditProvider(put_provider(3, "renamed", smpp())).into());
    assert_eq!(edited, Applied::Done);
    assert_eq!(names(&replica, Medium::Text), ["renamed", "second"]);
    let taken = EditProvider(put_provider(3, "second", smpp())).into();
    refuses(&mut replica, taken, Refusal::ProviderExists("second".into()));
    refuses(&mut replica, AddProvider(put_provider(3, "third", smpp())).into(), Refusal::IdTaken);
    let silent = Gateway::Http {
        url: "https://texts.example.org/?to={to}".into(),
        body: Body::None,
        trust: Trust::System,
    };
    let silent = AddProvider(put_provider(4, "silent", silent)).into();
    refuses(&mut replica, silent, Refusal::ProviderMalformed);
    // Without such texts, no answer could mean success.
    let mute = Gateway::HttpSaying {
        url: "https://texts.example.org/?to={to}&text={text}".into(),
        body: Body::None,
        trust: Trust::System,
        taken: [].into(),
    };
    let mute = AddProvider(put_provider(4, "mute", mute)).into();
    refuses(&mut replica, mute, Refusal::ProviderMalformed);
    // The push service could not know who sends the push.
    let mut unsigned = put_provider(4, "browsers", push());
    unsigned.fields.account = None;
    refuses(&mut replica, AddProvider(unsigned).into(), Refusal::ProviderMalformed);
    let pinned = smtp(Trust::Fingerprints([[7; 32]].into()));
    let pinned: Command = AddProvider(put_provider(4, "mail", pinned)).into();
    refuses(&mut Replica::at_level(2), pinned.clone(), Refusal::ProviderMalformed);
    assert_eq!(replica.apply(pinned), Applied::Done);
    let unknown = RemoveProvider { provider: ProviderId([9; 16]) }.into();
    refuses(&mut replica, unknown, Refusal::ProviderUnknown);
    replica.apply(RemoveProvider { provider: ProviderId([3; 16]) }.into());
    assert_eq!(names(&replica, Medium::Text), ["second"]);
}

#[test]
fn a_device_shows_when_its_key_was_handed_out_and_to_whom() {
    let mut replica = Replica::with_alice();
    let export = |n: &[u8]| {
        let devices = n.iter().map(|n| device_id(*n)).collect();
        ExportDevices { devices, by: "root".into() }.into()
    };
    refuses(&mut replica, export(&[1, 9]), Refusal::DeviceUnknown);
    assert_eq!(replica.apply(export(&[1])), Applied::Done);
    let exported =
        |n| replica.state.device(device_id(n)).and_then(|device| device.exported.clone());
    let expected = Export { at: Timestamp(replica.now), by: "root".into() };
    assert_eq!([exported(1), exported(2)], [Some(expected.into()), None]);
}

#[test]
fn a_token_with_a_serial_number_goes_from_hand_to_hand_and_is_never_twice() {
    let mut replica = Replica::with_alice();
    replica.apply(new_user(2, "bob", vec![]));
    let stock = |n, serial| AddDevice { user: None, device: numbered(n, serial) }.into();
    assert_eq!(replica.apply(stock(5, "1001")), Applied::Done);
    refuses(&mut replica, stock(6, "1001"), Refusal::SerialTaken("1001".into()));
    refuses(&mut replica, stock(6, ""), Refusal::SerialMissing);
    let assign =
        |user: Option<u8>| AssignDevice { device: device_id(5), user: user.map(user_id) }.into();
    let owner = |replica: &Replica| replica.state.device(device_id(5)).expect("there").user;
    assert_eq!(replica.apply(assign(Some(1))), Applied::Done);
    assert_eq!(replica.apply(assign(Some(1))), Applied::Done, "asked twice, it is still so");
    refuses(&mut replica, assign(Some(2)), Refusal::DeviceTaken);
    assert!(matches!(
        replica.verdict(conclude(1, passcode(5, 3))),
        watchword_core::login::attempt::Verdict::Accepted(_)
    ));
    assert_eq!(replica.apply(assign(None)), Applied::Done);
    assert_eq!((owner(&replica), replica.state.stock().count()), (None, 1));
    let refused = replica.verdict(conclude(2, passcode(5, 4)));
    assert!(
        matches!(refused, watchword_core::login::attempt::Verdict::Refused(_)),
        "it is nobody's"
    );
    // The token remembers its used passcodes, even if it gets another owner.
    assert_eq!(replica.apply(assign(Some(2))), Applied::Done);
    let token = replica.state.device(device_id(5)).and_then(|token| token.oath()).cloned();
    assert!(matches!(token, Some(Oath::Hotp(hotp)) if hotp.next_counter == 4));
    replica.apply(DeleteUser { user: user_id(2) }.into());
    assert_eq!((owner(&replica), replica.state.stock().count()), (None, 1), "not thrown away");
    let copy = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    assert_eq!(copy.device_by_serial("1001").map(|(id, _)| id), Some(device_id(5)));
    assert_eq!(replica.apply(RevokeDevice { device: device_id(5) }.into()), Applied::Done);
    assert_eq!(replica.apply(stock(6, "1001")), Applied::Done, "the number is free again");
    let other = AssignDevice { device: device_id(1), user: None }.into();
    refuses(&mut replica, other, Refusal::SerialMissing);
}

#[test]
fn users_get_the_names_that_directories_know_them_by() {
    let name = |text: &str| UserName::first_canonical(text).expect("a name");
    let add = |replica: &mut Replica, n: u8, text: &str| {
        let Command::AddUser(mut new) = new_user(n, "somebody", Vec::new()) else { panic!("adds") };
        new.name = name(text);
        assert_eq!(replica.apply(Command::AddUser(new)), Applied::Done);
    };
    let found = |replica: &Replica, text: &str| {
        replica.state.user_id(&UserName::canonical(text).expect("a name"))
    };
    let mut replica = Replica::at_level(0);
    add(&mut replica, 1, "jo  doe");
    assert_eq!(found(&replica, "JO DOE"), Some(user_id(1)), "before and after a start");
    let copy = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    assert_eq!(copy.user_id(&name("jo doe")), Some(user_id(1)));
    let mut two = replica.clone();
    add(&mut two, 2, "jo doe");
    let enable = || EnableFeature { level: 2 }.into();
    let (one, other) = ("jo doe".into(), "jo  doe".into());
    assert_eq!(two.apply(enable()), Applied::Refused(Refusal::OnePerson { name: one, other }));
    assert_eq!((two.state.feature_level(), found(&two, "jo doe")), (1, Some(user_id(2))));
    add(&mut two, 3, "jo   doe");
    add(&mut two, 4, "mo  ro");
    add(&mut two, 5, "mo   ro");
    let raise = two.state.raise();
    assert_eq!(raise.notes.len(), 3, "{raise:?}");
    for command in raise.commands {
        assert_eq!(two.apply(command), Applied::Done);
    }
    assert!(!two.state.is_outdated() && two.state.user_count() == 5);
    assert_eq!([found(&two, "jo  doe"), found(&two, "mo ro")], [2, 4].map(|n| Some(user_id(n))));
    assert_eq!(replica.apply(enable()), Applied::Done);
    assert_eq!(replica.state.user(user_id(1)).expect("jo").name.as_str(), "jo doe");
    assert_eq!(found(&replica, "jo   doe"), Some(user_id(1)));
}

#[test]
fn a_change_that_somebody_has_overtaken_is_made_anew() {
    let mut replica = Replica::with_alice();
    let put = put_client(7, "vpn", "10.0.0.0/8", policy(FirstFactor::local(), true));
    assert_eq!(replica.apply(AddClient(put.clone()).into()), Applied::Done);
    assert_eq!(replica.apply(AddDirectory(put_directory(5, "corp")).into()), Applied::Done);
    assert_eq!(replica.apply(AddProvider(put_provider(1, "smsc", smpp())).into()), Applied::Done);
    let renamed = PutClient { name: "gateway".into(), ..put };
    let provider = || put_provider(1, "centre", smpp());
    let add = |n| AddDevice { user: Some(user_id(1)), device: hotp_device(n) }.into();
    let state = replica.state.clone();
    for (seen, command) in [
        (RecordVersion::client(&state, client_id(7)), EditClient(renamed).into()),
        (
            RecordVersion::directory(&state, directory_id(5)),
            EditDirectory(put_target(5, "nps")).into(),
        ),
        (RecordVersion::provider(&state, ProviderId([1; 16])), EditProvider(provider()).into()),
        (RecordVersion::devices(&state, user_id(1)), add(3)),
    ] {
        let guarded = |command: &Command| {
            let (seen, command) = (seen.clone(), command.clone());
            IfUnchanged { seen, command: Box::new(command) }.into()
        };
        assert_eq!(replica.apply(guarded(&command)), Applied::Done);
        // The other administrator has read the same record.
        refuses(&mut replica, guarded(&command), Refusal::ChangedMeanwhile);
        refuses(&mut replica, guarded(&guarded(&command)), Refusal::ChangedMeanwhile);
    }
}
