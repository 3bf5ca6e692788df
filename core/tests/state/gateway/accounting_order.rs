//! No order or spelling of accounting loses a live session.
//!
//! Two users connect devices to two access points. Reports come late, twice or never, from another address, and with
//! the name and the MAC address in any spelling. IDs repeat among devices, and the users swap their names.

use std::sync::Arc;

use proptest::prelude::*;
use proptest::sample::Index;
use proptest::test_runner::RngSeed;
use watchword_core::command::{ChangeUser, LoginClaim, NoteAccounting, UserChange};
use watchword_core::gateway::SessionAttribute::{CallingStation, EapIdentity, SessionId};
use watchword_core::gateway::{
    AccountingEvent, AccountingReport, SessionAttribute, SessionDescription, SessionStatus,
};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::user::name::UserName;

use super::session::with_disconnect;
use super::{done, gateway, restart};
use crate::common::{Replica, client_id, conclude, hotp_device, new_user, passcode, user_id};

#[derive(Clone, Debug)]
enum Step {
    /// Devices 0 and 1 are the first user's, 2 and 3 the second's.
    SignIn {
        device: usize,
        at: u32,
        is_new_id_sent: bool,
    },
    /// The device goes to the other access point without a sign-in.
    Roam(Index),
    Leave(Index),
    /// About any session so far. Only one that has ended gets a Stop.
    Report {
        session: Index,
        event: AccountingEvent,
        spelling: Spelling,
    },
    /// An access point starts one more network. Its sessions stay up.
    AccountingOn(u32),
    SwapNames,
}

#[derive(Clone, Copy, Debug)]
struct Spelling {
    name: usize,
    device: usize,
    is_from_other_address: bool,
}

#[derive(Clone)]
struct Session {
    device: usize,
    at: u32,
    id: String,
    name: &'static str,
    is_up: bool,
    is_reported: bool,
}

struct World {
    replica: Replica,
    names: [&'static str; 2],
    passcodes_used: [u64; 2],
    sessions: Vec<Session>,
}

fn step() -> impl Strategy<Value = Step> {
    let events = [AccountingEvent::Start, AccountingEvent::Interim, AccountingEvent::Stop];
    let spelling = (0..6_usize, 0..4_usize, prop::bool::weighted(0.2)).prop_map(
        |(name, device, is_from_other_address)| Spelling { name, device, is_from_other_address },
    );
    prop_oneof![
        4 => (0..4_usize, 1..=2_u32, any::<bool>())
            .prop_map(|(device, at, is_new_id_sent)| Step::SignIn { device, at, is_new_id_sent }),
        1 => any::<Index>().prop_map(Step::Roam),
        2 => any::<Index>().prop_map(Step::Leave),
        12 => (any::<Index>(), prop::sample::select(events.to_vec()), spelling)
            .prop_map(|(session, event, spelling)| Step::Report { session, event, spelling }),
        1 => (1..=2_u32).prop_map(Step::AccountingOn),
        1 => Just(Step::SwapNames),
    ]
}

fn describe(at: u32, values: &[(SessionAttribute, &str)]) -> SessionDescription {
    let mut description = SessionDescription { gateway: gateway(at).address, values: Vec::new() };
    for (attribute, value) in values {
        description.set(*attribute, value.as_bytes());
    }
    description
}

fn mac_address(device: usize, spelling: usize) -> String {
    let spellings = ["00-10-A4-23-19-C", "00:10:a4:23:19:c", "0010.a423.19c", "0010A42319C"];
    format!("{}{device}", spellings[spelling])
}

impl Session {
    fn user(&self) -> u8 {
        1 + u8::from(self.device >= 2)
    }
}

impl World {
    fn new() -> Self {
        let mut replica = with_disconnect();
        done(&mut replica, new_user(2, "bob", vec![hotp_device(3)]));
        Self { replica, names: ["alice", "bob"], passcodes_used: [0; 2], sessions: Vec::new() }
    }

    fn take(&mut self, step: Step) {
        self.replica.now += 1_000;
        let count = self.sessions.len();
        match step {
            Step::SignIn { device, at, is_new_id_sent } => self.sign_in(device, at, is_new_id_sent),
            Step::AccountingOn(at) => self.accounting_on(at),
            Step::SwapNames => self.swap_names(),
            _ if count == 0 => {}
            Step::Roam(session) => {
                let old = self.sessions[session.index(count)].clone();
                let latest = self.sessions.iter().rfind(|it| it.device == old.device);
                let name = latest.expect("a session").name;
                self.open(old.device, 3 - old.at, name);
            }
            Step::Leave(session) => self.sessions[session.index(count)].is_up = false,
            Step::Report { session, event, spelling } => {
                self.report(session.index(count), event, spelling);
            }
        }
    }

    /// Each device counts its sessions from zero.
    fn open(&mut self, device: usize, at: u32, name: &'static str) -> Session {
        let id = self.sessions.iter().filter(|it| it.device == device).count().to_string();
        let session = Session { device, at, id, name, is_up: true, is_reported: false };
        self.sessions.push(session.clone());
        session
    }

    fn sign_in(&mut self, device: usize, at: u32, is_new_id_sent: bool) {
        let person = device / 2;
        let session = self.open(device, at, self.names[person]);
        let id = if is_new_id_sent { session.id.as_str() } else { "" };
        let station = mac_address(device, 0);
        let values = [(EapIdentity, session.name), (SessionId, id), (CallingStation, &*station)];
        let proof = passcode([1, 3][person], self.passcodes_used[person]);
        self.passcodes_used[person] += 1;
        let claim = LoginClaim {
            asker: Asker::Client(client_id(1)),
            client_revision: self.replica.state.client(client_id(1)).expect("a client").revision,
            user: Some(user_id(session.user())),
            username: session.name.into(),
            gateway_session: Some(Arc::new(describe(at, &values))),
            ..conclude(self.replica.index(), proof)
        };
        assert!(matches!(self.replica.verdict(claim), Verdict::Accepted(_)));
    }

    fn report(&mut self, number: usize, event: AccountingEvent, spelling: Spelling) {
        let session = &mut self.sessions[number];
        if event == AccountingEvent::Stop && session.is_up {
            return;
        }
        session.is_reported = true;
        let name = match spelling.name {
            0 => session.name.to_owned(),
            1 => session.name.to_uppercase(),
            2 => format!("CORP\\{}", session.name),
            3 => format!("{}@corp.example", session.name),
            4 => "anonymous".to_owned(),
            _ => String::new(),
        };
        let at = if spelling.is_from_other_address { session.at + 10 } else { session.at };
        let station = mac_address(session.device, spelling.device);
        let values =
            [(EapIdentity, &*name), (SessionId, &*session.id), (CallingStation, &*station)];
        let description = describe(at, &values);
        let state = &self.replica.state;
        let named = state.named(&name).map(|(user, _)| user);
        let user = state.accounted_user(client_id(1), &description, named).expect("a user");
        assert_eq!(user, user_id(session.user()), "{name} at {station}");
        let report = AccountingReport { client: client_id(1), user, event, description };
        done(&mut self.replica, NoteAccounting(vec![report]));
    }

    fn accounting_on(&mut self, at: u32) {
        let gateway = describe(at, &[]);
        let sessions = self.replica.state.sessions_at(client_id(1), &gateway);
        let reports = sessions.map(|session| AccountingReport {
            client: client_id(1),
            user: session.key.user,
            event: AccountingEvent::Restart,
            description: SessionDescription::clone(&session.description),
        });
        let command = NoteAccounting(reports.collect());
        done(&mut self.replica, command);
    }

    fn swap_names(&mut self) {
        self.names.reverse();
        for (user, name) in [(1, "nobody"), (2, self.names[1]), (1, self.names[0])] {
            let change =
                UserChange { name: UserName::canonical(name).ok(), ..UserChange::default() };
            done(&mut self.replica, ChangeUser { user: user_id(user), change });
        }
    }

    /// Whether a Disconnect-Request for the user would have this session's ID and device.
    fn has_record(&self, session: &Session) -> bool {
        let stations = [0, 1, 2, 3].map(|spelling| mac_address(session.device, spelling));
        self.replica.state.gateways().sessions.of(user_id(session.user())).any(|record| {
            let station = record.description.get(CallingStation);
            record.status == SessionStatus::Connected
                && record.description.get(SessionId) == Some(session.id.as_bytes())
                && stations.iter().any(|one| station == Some(one.as_bytes()))
        })
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(9), ..ProptestConfig::with_cases(500) })]

    #[test]
    fn reported_session_stays_on_its_users_record_while_it_is_up(
        steps in prop::collection::vec(step(), 1..30),
    ) {
        let mut world = World::new();
        for step in steps {
            world.take(step);
            for session in world.sessions.iter().filter(|it| it.is_up && it.is_reported) {
                prop_assert!(world.has_record(session), "session {} of device {}", session.id, session.device);
            }
        }
        restart(&mut world.replica);
    }
}
