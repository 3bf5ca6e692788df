//! After an erasure, neither the state nor the archive has the person's data, and namesakes keep theirs.

use proptest::prelude::*;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::command::{
    AddProvider, AddUser, Change, ChangeOrigin, DeleteUser, EnableFeature, ErasePerson, Finding,
    LoginClaim, PutRole, RecordIncidents, Transaction,
};
use watchword_core::directory::Trust;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::history::notice::AuditTopic;
use watchword_core::history::proof::{Mark, SegmentProof};
use watchword_core::history::record::{Record, person_in};
use watchword_core::history::visibility::Visibility;
use watchword_core::id::UserId;
use watchword_core::incident::Incident;
use watchword_core::login::attempt::Reason;
use watchword_core::time::Timestamp;
use watchword_core::user::Profile;
use watchword_core::user::device::Contact;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Refusal};

use crate::access::revocation::{block, bypass, edit, grant, root, set};
use crate::common::*;

const NAMES: [&str; 2] = ["johanna", "jmeier"];
const FULL_NAME: &str = "Jo Zeller";
const MAILS: [&str; 2] = ["zeller@example.org", "private@example.net"];
/// That of [`phone_device`].
const PHONE: &str = "493012345678";
const ADDRESS: &str = "203.0.113.77";
const GATEWAY: &str = "home-office-77";

/// Something that happens to the person, or to a namesake.
#[derive(Clone, Copy, Debug)]
enum Step {
    ImportAndUndo,
    Add,
    Delete,
    SignIn,
    MistypeDomain,
    TypeEmailAddress,
    Rename,
    ChangeEmailAddress,
    Block,
    Bypass,
    RaiseAlert,
    StageTransaction,
    OutliveDeletedUsers,
    NamesakeComesAndGoes,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    use Step::*;
    let all = vec![
        ImportAndUndo,
        Add,
        Add,
        Delete,
        SignIn,
        MistypeDomain,
        TypeEmailAddress,
        Rename,
        ChangeEmailAddress,
        Block,
        Bypass,
        RaiseAlert,
        StageTransaction,
        OutliveDeletedUsers,
        NamesakeComesAndGoes,
    ];
    prop::collection::vec(prop::sample::select(all), 0..24)
}

#[derive(Default)]
struct Life {
    replica: Replica,
    /// The number of the latest user.
    users: u8,
    present: Option<u8>,
    is_renamed: bool,
    was_deleted: bool,
    namesakes: Vec<UserId>,
}

impl Life {
    fn name(&self) -> &'static str {
        NAMES[usize::from(self.is_renamed)]
    }

    fn take(&mut self, step: Step) {
        match (step, self.present) {
            (Step::ImportAndUndo, None) => {
                let addition = self.addition();
                import(&mut self.replica, addition);
                import(&mut self.replica, DeleteUser { user: user_id(self.users) }.into());
            }
            (Step::Add, None) => {
                let addition = self.addition();
                self.replica.change(&root(), addition);
                self.present = Some(self.users);
            }
            (Step::NamesakeComesAndGoes, None) => {
                self.users += 1;
                let namesake = user(self.users, self.name(), "Johanna Other", "other@example.org");
                self.namesakes.push(namesake.id);
                self.replica.change(&root(), namesake);
                self.replica.change(&root(), DeleteUser { user: user_id(self.users) });
            }
            (Step::Delete, Some(n)) => {
                self.replica.change(&root(), DeleteUser { user: user_id(n) });
                self.present = None;
                self.was_deleted = true;
            }
            (Step::SignIn, present) => self.sign_in(self.name(), present),
            (Step::MistypeDomain, None) => {
                self.sign_in(&format!("CROP\\{}", self.name().to_uppercase()), None)
            }
            (Step::TypeEmailAddress, _) => self.sign_in(MAILS[0], None),
            (Step::Rename, Some(n)) if !self.is_renamed => {
                self.is_renamed = true;
                let name = UserName::canonical(self.name()).ok();
                self.replica.change(&root(), edit(n, |it| it.name = name));
            }
            (Step::ChangeEmailAddress, Some(n)) => {
                for mail in [MAILS[1], MAILS[0]] {
                    self.replica.change(&root(), edit(n, |it| it.mail = Some(mail.into())));
                }
            }
            (Step::Block, Some(n)) => self.replica.change(&root(), block(n)),
            (Step::Bypass, Some(n)) => self.replica.change(&root(), bypass(n)),
            (Step::RaiseAlert, Some(_)) => self.raise_alert(),
            (Step::StageTransaction, Some(n)) => {
                self.stage(edit(n, |it| it.full_name = Some(FULL_NAME.into())))
            }
            // Nothing ties the person to a record that was deleted by hand so long ago.
            (Step::OutliveDeletedUsers, _) if !self.was_deleted => self.replica.pass_days(33),
            _ => {}
        }
    }

    fn addition(&mut self) -> Command {
        self.users += 1;
        let devices = vec![phone_device(self.users, Contact::Text)];
        AddUser { devices, ..user(self.users, self.name(), FULL_NAME, MAILS[0]) }.into()
    }

    fn sign_in(&mut self, typed: &str, user: Option<u8>) {
        let reason = if user.is_some() { Reason::PasscodeWrong } else { Reason::UserUnknown };
        let claim = conclude(self.replica.index(), Finding::Failed(reason));
        let gateway = GatewayIdentity::claiming([10, 0, 0, 1].into(), GATEWAY, None);
        self.replica.decide(LoginClaim {
            gateway: self.replica.state.rules().names_gateways.then(|| gateway.into()),
            username: typed.into(),
            user: user.map(user_id),
            remote: ADDRESS.into(),
            ..claim
        });
    }

    fn raise_alert(&mut self) {
        let incident = Incident {
            alert: format!(
                r#"{{"subject":"1","text":"Somebody has the password of {}."}}"#,
                self.name()
            )
            .into(),
            since: Timestamp(self.replica.now),
            occurrences: 1,
            is_active: true,
            deliveries: Vec::new(),
        };
        let changed = vec![(self.replica.index(), incident)];
        self.replica.apply(RecordIncidents { removed: Vec::new(), changed }.into());
    }

    fn stage(&mut self, command: Command) {
        let first_part = Transaction {
            id: request_id(self.replica.index()),
            base: 0,
            part: 0,
            parts: 2,
            changes: vec![self.replica.signed(&root(), command)],
            bindings: Vec::new(),
            records: Vec::new(),
            revision: None,
        };
        assert_eq!(self.replica.apply(first_part.into()), Applied::Done);
    }
}

fn user(n: u8, name: &str, full_name: &str, mail: &str) -> AddUser {
    let Command::AddUser(user) = new_user(n, name, Vec::new()) else { panic!("another command") };
    AddUser {
        profile: Profile { full_name: full_name.into(), mail: mail.into(), ..Profile::default() },
        ..user
    }
}

fn import(replica: &mut Replica, command: Command) {
    let Command::Change(change) = replica.signed(&root(), command) else {
        panic!("another command")
    };
    let change = Change { origin: ChangeOrigin::OverwritingImport, ..change };
    assert_eq!(replica.apply(change.into()), Applied::Done);
}

fn held<'a>(bytes: &[u8], texts: &[&'a str]) -> Vec<&'a str> {
    let is_held = |text: &&str| {
        bytes.windows(text.len()).any(|part| part.eq_ignore_ascii_case(text.as_bytes()))
    };
    texts.iter().copied().filter(is_held).collect()
}

/// The records as a node's archive keeps them. They must still be proved, and none may be hidden from readers
/// that is not erased.
fn archive(replica: &Replica) -> Vec<Vec<u8>> {
    let state = &replica.state;
    let erasures = state.erasures(|_| None).expect("no key is needed");
    let (segments, end) = state.history().marks();
    let mut records = Vec::new();
    for record in state.clone().take_records() {
        let tombstone = erasures.tombstone(Mark { number: record.number, ..end }, &record.bytes);
        let decoded = Record::decode(&record.bytes).expect("a record");
        assert_eq!(
            Visibility::of(state).shows(record.number, &decoded),
            tombstone.is_none(),
            "{decoded:?}"
        );
        records.push(tombstone.unwrap_or(record.bytes));
    }
    for (start, end) in segments.iter().zip(segments.iter().skip(1).chain([&end])) {
        let mut proof = SegmentProof::new(*start, &erasures);
        records[start.number as usize..end.number as usize]
            .iter()
            .for_each(|record| proof.add(record));
        assert!(
            proof.finish(*end, &|_| true).is_some(),
            "the segment from record {} on",
            start.number
        );
    }
    records
}

proptest! {
    #[test]
    fn erasure_leaves_nothing_of_the_person_and_all_of_a_namesake(steps in steps(), is_deleted_first: bool) {
        let mut life = Life::default();
        life.replica.apply(set("history.days", "3650"));
        for step in steps.into_iter().chain([Step::Add]) {
            life.take(step);
        }
        let user = user_id(life.present.expect("added"));
        if is_deleted_first {
            life.take(Step::Delete);
        }
        let Life { mut replica, namesakes, is_renamed, .. } = life;
        let is_of_namesake = |record: &Vec<u8>| person_in(record).is_some_and(|id| namesakes.contains(&id));
        let of_namesakes: Vec<_> = archive(&replica).into_iter().filter(is_of_namesake).collect();
        let deleted = |replica: &Replica| replica.state.deleted_users().map(|(id, _)| id).collect::<Vec<_>>();
        let mut deleted_namesakes = deleted(&replica);
        deleted_namesakes.retain(|id| namesakes.contains(id));

        replica.change(&root(), ErasePerson { user });

        let details = [FULL_NAME, MAILS[0], MAILS[1], PHONE, ADDRESS, GATEWAY];
        let all = [&NAMES[..=usize::from(is_renamed)], &details[..]].concat();
        let (kept, others): (Vec<_>, Vec<_>) = archive(&replica).into_iter().partition(is_of_namesake);
        prop_assert_eq!(held(&others.concat(), &all), [""; 0]);
        prop_assert_eq!(kept, of_namesakes);
        let gone = if deleted_namesakes.is_empty() { &all[..] } else { &details[..] };
        prop_assert_eq!(held(&replica.state.encode().expect("encodes"), gone), [""; 0]);
        prop_assert_eq!(deleted(&replica), deleted_namesakes);
        prop_assert!(replica.state.erasure_count() > 0);
    }
}

#[test]
fn earlier_record_is_told_from_a_namesake() {
    let mail = MAILS[0];
    let cases = [
        ("deleted", "johanna", FULL_NAME, mail, true),
        ("deleted", "johanna", "", mail, true),
        ("deleted", "johanna", "Johanna Other", mail, false),
        ("deleted", "johanna", FULL_NAME, "other@example.org", false),
        ("deleted", "johanna", "", "", false),
        ("deleted", "kimberly", FULL_NAME, mail, false),
        ("undone", "johanna", "", "", true),
        ("undone", "johanna", FULL_NAME, "wrong@example.org", true),
        ("undone", "johanna", "Zeller, Jo", mail, true),
        ("undone", "johanna", "Johanna Other", "other@example.org", false),
        ("undone", "kimberly", "", "", false),
    ];
    for case @ (how, name, full_name, earlier_mail, is_erased) in cases {
        let mut replica = Replica::default();
        replica.change(&root(), user(1, name, full_name, earlier_mail));
        let deletion = DeleteUser { user: user_id(1) };
        if how == "undone" {
            import(&mut replica, deletion.into());
        } else {
            replica.change(&root(), deletion);
        }
        replica.change(&root(), user(2, "johanna", FULL_NAME, mail));
        replica.change(&root(), ErasePerson { user: user_id(2) });
        assert_eq!(replica.state.is_erased(user_id(1)), is_erased, "{case:?}");
        assert_eq!(replica.state.restorable_user(user_id(1)).is_none(), is_erased, "{case:?}");
    }
}

#[test]
fn role_for_some_groups_erases_no_deleted_user() {
    let mut replica = Replica::default();
    replica.change(&root(), user(1, "johanna", FULL_NAME, MAILS[0]));
    replica.change(&root(), DeleteUser { user: user_id(1) });
    for (n, name) in [(2, "johanna"), (3, "kimberly"), (4, "desk")] {
        replica.change(&root(), user(n, name, FULL_NAME, MAILS[0]));
        replica.change(&root(), edit(n, |it| it.groups = Some(["sales".into()].into())));
    }
    replica
        .change(&root(), PutRole { name: "desk".into(), permissions: vec![Permission::EditUsers] });
    replica.change(&root(), grant(4, "desk", &["sales"]));
    let desk = Actor::Administrator { user: user_id(4), through: "".into() };
    let erasure = replica.signed(&desk, ErasePerson { user: user_id(2) });
    assert_eq!(
        replica.apply(erasure),
        Applied::Refused(Refusal::NotPermitted(Permission::EditUsers))
    );
    replica.change(&desk, ErasePerson { user: user_id(3) });
}

#[test]
fn waiting_notice_loses_an_erased_owner_but_no_named_recipient() {
    let mut replica = Replica::default();
    replica.apply(AddProvider(put_provider(1, "mail", smtp(Trust::System))).into());
    for (n, name, mail) in [(1, "johanna", MAILS[0]), (2, "olga", "olga@example.org")] {
        replica
            .change(&root(), AddUser { devices: vec![hotp_device(n)], ..user(n, name, "", mail) });
        replica.change(&root(), grant(n, "owner", &[]));
    }
    replica.change(&root(), set("history.days", "30"));
    assert!(replica.state.audit_notices().any(|(_, it)| it.routes.mail.contains(&MAILS[0].into())));
    replica.change(&root(), ErasePerson { user: user_id(1) });
    assert_eq!(held(&replica.state.encode().expect("encodes"), &MAILS), [""; 0]);

    replica.change(&root(), set("alert.mail", "soc@example.org"));
    replica.change(&root(), set("alert.mail", "nobody@example.org"));
    replica.change(&root(), user(3, "decoy", "", "soc@example.org"));
    replica.change(&root(), ErasePerson { user: user_id(3) });
    let silenced = replica.state.audit_notices().find(|(_, it)| it.topic == AuditTopic::Silenced);
    assert_eq!(silenced.expect("a notice").1.routes.mail, ["soc@example.org".into()]);
}

#[test]
fn upgrade_has_the_stores_rewritten_for_earlier_erasures() {
    let mut replica = Replica::with_alice_at(5);
    replica.change(&root(), ErasePerson { user: user_id(1) });
    assert_eq!(replica.state.erasure_count(), 0);
    replica.apply(EnableFeature { level: FEATURE_LEVEL }.into());
    assert_eq!(replica.state.erasure_count(), 1);
    assert_eq!(Replica::default().state.erasure_count(), 0);
}
