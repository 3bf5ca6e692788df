//! The history of a run: the logins of users with their replies, and the changes of administrators.
//!
//! All code outside of the nodes writes it, and the invariants read it. An event's time is its
//! place in the list: a later event stands further back.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use watchword_core::factor::{Algorithm, Generator, totp};
use watchword_core::id::ChallengeId;
use watchword_core::time::Timestamp;
use watchword_radius::packet::Code;

use crate::environment::entropy;
use crate::peer::phone::{Call, Phone};

/// Counters that a token of the simulation can use.
const COUNTERS: usize = 600;
/// Digits of each passcode.
const DIGITS: u8 = 6;
/// Seconds of a time step.
const PERIOD: u32 = 30;

/// Returns the time step of the true time.
pub(crate) fn current_step() -> u64 {
    totp::step(Timestamp(entropy::true_time_ms()), PERIOD)
}

/// The history, shared by all code outside of the nodes.
pub(crate) type SharedHistory = Rc<RefCell<History>>;

/// A history.
#[derive(Default)]
pub(crate) struct History {
    /// The users.
    pub(crate) people: Vec<Person>,
    /// Every login that a client has sent.
    pub(crate) logins: Vec<Login>,
    /// The packets of those that went over RADIUS, by login.
    pub(crate) packets: BTreeMap<usize, Vec<u8>>,
    /// Every change that somebody has requested.
    pub(crate) changes: Vec<Change>,
    /// What happened, in order.
    pub(crate) events: Vec<Event>,
    /// What the nodes have answered to the program, in order.
    pub(crate) replies: Vec<ApiReply>,
    /// Whether the person whom the program has added is erased.
    pub(crate) is_guest_erased: bool,
}

/// The reply to a request of the program.
pub(crate) struct ApiReply {
    /// The name of the request. Its copies have the same.
    pub(crate) request: String,
    /// Whether it has an idempotency key. Otherwise it reads the program's payment.
    pub(crate) is_keyed: bool,
    /// Whether its first answer shows a person who is erased by now.
    pub(crate) is_erased: bool,
    /// When the program began to send it, by the true time.
    pub(crate) sent_ms: u64,
    /// When the reply came.
    pub(crate) received_ms: u64,
    /// The answer, or why the request was refused.
    pub(crate) answer: Result<ApiAnswer, String>,
}

/// An answer of the API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiAnswer {
    /// All that it says.
    pub(crate) text: String,
    /// The id of the confirmation that it shows, if that waits for its user.
    pub(crate) open: Option<String>,
}

/// What happens to a user of the simulation. It decides what may happen at a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// Logs in correctly, one login after the other: no node may refuse this user.
    Plain,
    /// Several clients send the same passcode at once.
    Raced,
    /// An attacker guesses the passcode or password.
    Victim,
    /// An administrator disables or blocks the user, or revokes the token.
    Managed,
    /// An administrator sometimes grants a bypass.
    Bypassed,
    /// Holds a time-based token.
    Clocked,
    /// Approves or declines in an app.
    Asked,
    /// Like `Asked`, at an application that binds several times for one login.
    Bursting,
    /// Gets passcodes by text.
    Texted,
    /// Gets calls.
    Called,
    /// Has a directory that accepts each password once, and several spellings of the name there.
    Known,
}

/// A password that the directory accepts once.
pub(crate) struct OneTimePassword {
    /// The password.
    pub(crate) text: String,
    /// Whether the directory has accepted it.
    pub(crate) is_taken: bool,
    /// The event since which the client has the reply, a challenge. After that no node may send the
    /// password to the directory again.
    pub(crate) answered: Option<usize>,
}

/// A user.
pub(crate) struct Person {
    /// The name.
    pub(crate) name: String,
    /// What happens to the user.
    pub(crate) class: Class,
    /// The token's key.
    pub(crate) key: Vec<u8>,
    /// The user's phone, once there is one.
    pub(crate) phone: Option<Rc<Phone>>,
    /// Passcodes that came by text, the oldest first.
    pub(crate) texts: Vec<String>,
    /// Calls that the user has not answered yet.
    pub(crate) calls: Vec<Call>,
    /// Passwords that the directory accepts once, oldest first.
    pub(crate) once: Vec<OneTimePassword>,
    /// Whether a login is under way, for users who may have only one at a time.
    pub(crate) is_busy: bool,
    /// The next unused counter.
    pub(crate) next: u64,
    generator: Generator,
    passcodes: Vec<String>,
    all: BTreeSet<String>,
}

impl Person {
    /// Makes a user whose token shows no passcode twice, so that each passcode belongs to one
    /// counter.
    pub(crate) fn new(name: &str, class: Class, random: &mut fastrand::Rng) -> Self {
        loop {
            let mut key = vec![0; 20];
            random.fill(&mut key);
            let generator = Generator::new(&key, Algorithm::Sha1, DIGITS);
            let counters = if class == Class::Clocked { 0 } else { COUNTERS as u64 };
            let passcodes: Vec<_> =
                (0..counters).map(|counter| generator.passcode(counter)).collect();
            let all: BTreeSet<_> = passcodes.iter().cloned().collect();
            if all.len() == passcodes.len() {
                let name = name.to_owned();
                return Self {
                    name,
                    class,
                    key,
                    phone: None,
                    texts: Vec::new(),
                    calls: Vec::new(),
                    once: Vec::new(),
                    is_busy: false,
                    next: 0,
                    generator,
                    passcodes,
                    all,
                };
            }
        }
    }

    /// Returns the telephone number for texts or calls. It is unique within a class.
    pub(crate) fn number(&self) -> String {
        let (_, number) = self.name.rsplit_once('-').unwrap_or_default();
        format!("493022730{number:0>3}")
    }

    /// Returns the password.
    pub(crate) fn password(&self) -> String {
        format!("{} horse", self.name)
    }

    /// Makes another password that the directory accepts once; returns its number and text.
    pub(crate) fn password_once(&mut self) -> (usize, String) {
        let (number, text) = (self.once.len(), format!("{} {}", self.password(), self.once.len()));
        self.once.push(OneTimePassword { text: text.clone(), is_taken: false, answered: None });
        (number, text)
    }

    /// Returns the time step and passcode that a token shows whose clock is `ahead` steps ahead.
    pub(crate) fn timed_passcode(&self, ahead: i64) -> (u64, String) {
        let step = current_step().saturating_add_signed(ahead);
        (step, self.passcode_of_step(step))
    }

    /// Returns the passcode of a time step.
    pub(crate) fn passcode_of_step(&self, step: u64) -> String {
        self.generator.passcode(step)
    }

    /// Returns the next counter and its passcode; `None` if the token has no more.
    pub(crate) fn passcode(&mut self) -> Option<(u64, String)> {
        let counter = self.next;
        self.next += 1;
        self.passcode_of(counter)
    }

    /// Returns `counter` and its passcode.
    pub(crate) fn passcode_of(&self, counter: u64) -> Option<(u64, String)> {
        let passcode = self.passcodes.get(usize::try_from(counter).ok()?)?;
        Some((counter, passcode.clone()))
    }

    /// Returns digits that are none of the user's passcodes.
    pub(crate) fn wrong_passcode(&self, random: &mut fastrand::Rng) -> String {
        loop {
            let guess = format!("{:06}", random.u32(0..1_000_000));
            if !self.all.contains(&guess) {
                return guess;
            }
        }
    }
}

/// The passcode of a login.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PasscodeEntry {
    /// The passcode of this counter or time step.
    Right(u64),
    /// Something else.
    Wrong,
    /// No passcode.
    Nothing,
}

/// One request. All its copies have the same bytes.
#[derive(Clone, Debug)]
pub(crate) struct Login {
    /// Number of the user.
    pub(crate) person: usize,
    /// Number of the client.
    pub(crate) nas: usize,
    /// Whether it is an LDAP bind, and no RADIUS request.
    pub(crate) is_bind: bool,
    /// Whether the password is right. `None` if the client has checked it.
    pub(crate) password: Option<bool>,
    /// The passcode.
    pub(crate) typed: PasscodeEntry,
    /// What the client says of the session that it is for: another number for each, if it says
    /// anything.
    pub(crate) session: Option<u32>,
    /// The request before, which the client has heard nothing of: this one is of the same login.
    pub(crate) repeats: Option<usize>,
    /// Whether the client uses the secret from before its rotation.
    pub(crate) under_old_secret: bool,
    /// For an answer to an expired challenge: the number of events when the client asked for that
    /// challenge.
    pub(crate) late_for: Option<usize>,
    /// Place of the event at which the client sent the first copy.
    pub(crate) sent: usize,
}

/// A place where only one administrator changes the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Field {
    /// This user's full name.
    Name(usize),
    /// This administrator's own field of a client. The other administrators change other fields of
    /// it.
    Client(usize),
}

/// A change that an administrator or a user requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ChangeRequest {
    /// Add a user of this name.
    Add(String),
    /// Write this version of the text into the field.
    Write(Field, u64),
    /// Keep this user out: disable, block, or revoke the token.
    Shut(usize),
    /// Allow this user to log in again.
    Open(usize),
    /// Allow this user one login without a passcode.
    Bypass(usize),
    /// Set another secret for this client.
    Rotate(usize),
    /// Read which version of the text the field has.
    Read(Field),
    /// This user's answer to a login.
    Answer {
        /// The user.
        person: usize,
        /// The challenge.
        challenge: ChallengeId,
        /// Whether the user approves.
        approves: bool,
    },
}

/// A requested change.
pub(crate) struct Change {
    /// The change.
    pub(crate) wish: ChangeRequest,
    /// The number of the host that was asked.
    pub(crate) host: usize,
    /// Place of the event at which it was requested.
    pub(crate) invoked: usize,
    /// How it ended, once it has.
    pub(crate) ended: Option<End>,
    /// Place of the event at which it ended.
    pub(crate) ended_at: Option<usize>,
}

/// How a change ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// It succeeded. A read returned this version.
    Done(Option<u64>),
    /// It was refused.
    Refused,
    /// Its outcome is unknown: it may have happened, or may still happen.
    Unknown,
}

/// Something that happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// A client sent the first copy of a login.
    Sent(usize),
    /// A client received the reply to a login. The result of a bind is given in the terms of RADIUS.
    Replied(usize, Code),
    /// Somebody requested a change.
    Invoked(usize),
    /// A change ended.
    Ended(usize),
    /// This user got a text, a call or a push. Only for a call the login is known.
    Reached(usize, Option<ChallengeId>),
    /// A node sent the password with this number of this user to the directory.
    Shown(usize, usize),
    /// All faults are over.
    Healed,
}

impl History {
    /// Adds an event; returns its place.
    pub(crate) fn note(&mut self, event: Event) -> usize {
        self.events.push(event);
        self.events.len() - 1
    }

    /// From now on no node may send the password with this number of this user to the directory.
    pub(crate) fn note_answered(&mut self, person: usize, number: usize) {
        let now = self.events.len();
        self.people[person].once[number].answered = Some(now);
    }

    /// Adds a login that a client sends now; returns its number.
    pub(crate) fn send(&mut self, mut login: Login) -> usize {
        let number = self.logins.len();
        login.sent = self.note(Event::Sent(number));
        self.logins.push(login);
        number
    }

    /// Adds a change that somebody requests now; returns its number.
    pub(crate) fn invoke(&mut self, wish: ChangeRequest, host: usize) -> usize {
        let number = self.changes.len();
        let invoked = self.note(Event::Invoked(number));
        self.changes.push(Change { wish, host, invoked, ended: None, ended_at: None });
        number
    }

    /// Ends a change.
    pub(crate) fn end(&mut self, number: usize, end: End) {
        let at = self.note(Event::Ended(number));
        let change = &mut self.changes[number];
        (change.ended, change.ended_at) = (Some(end), Some(at));
    }

    /// Describes an event with its login or change, for the trace.
    pub(crate) fn describe(&self, event: Event) -> String {
        match event {
            Event::Sent(number) => format!("{event:?} {:?}", self.logins[number]),
            Event::Invoked(number) => format!("{event:?} {:?}", self.changes[number].wish),
            Event::Ended(number) => format!("{event:?} {:?}", self.changes[number].ended),
            Event::Replied(..) | Event::Reached(..) | Event::Shown(..) | Event::Healed => {
                format!("{event:?}")
            }
        }
    }

    /// Counts the accepted binds, or else RADIUS requests, whose passcode was also sent over the other
    /// protocol.
    pub(crate) fn races_won(&self, is_bind: bool) -> usize {
        let has_rival = |won: &&Login| {
            let is_rival = |other: &Login| {
                other.is_bind != is_bind && (other.person, other.typed) == (won.person, won.typed)
            };
            matches!(won.typed, PasscodeEntry::Right(_)) && self.logins.iter().any(is_rival)
        };
        let accepted = self.events.iter().filter_map(|event| match event {
            Event::Replied(login, Code::AccessAccept) => Some(&self.logins[*login]),
            _ => None,
        });
        let won = accepted.filter(|login| login.is_bind == is_bind).filter(has_rival);
        // Copies and repetitions of a RADIUS request are accepted, too.
        won.map(|login| (login.person, login.typed)).collect::<BTreeSet<_>>().len()
    }

    /// Returns the user name of a login.
    pub(crate) fn name(&self, login: &Login) -> &str {
        &self.people[login.person].name
    }
}
