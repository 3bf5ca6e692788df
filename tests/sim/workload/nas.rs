//! RADIUS clients. They send each request to any node, repeat it at another one, and write every
//! verdict into the history.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};
use turmoil::net::UdpSocket;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_radius::request::{MessageAuthenticatorRule, Request, SentRequest};
use watchword_radius::secret::Secret;

use crate::environment::host::{Host, RADIUS};
use crate::history::{Class, Event, Login, PasscodeEntry, Person, SharedHistory};
use crate::peer::directory;
use crate::scenario::{CLOCK_ERROR_SECONDS_MAX, challenge_seconds};
use crate::workload::application::Application;

/// How long a client waits before it sends a request again.
const RETRY: Duration = Duration::from_millis(700);
/// How often a client sends a request.
const TRIES: usize = 5;
/// Number of logins that one client has under way at the same time.
const LANES: usize = 3;
/// By how many seconds a user is late who answers a challenge too late. It is enough even if the
/// node that asked has a clock that is ahead, and the node that decides has one that is behind.
const LATE_SECONDS: u64 = 2 * CLOCK_ERROR_SECONDS_MAX + 1;

/// Logins of a hundred for whose session the client has a number, and of which it loses an answer,
/// so that it asks by a new request.
const NUMBERED: u8 = 75;
const LOST: u8 = 15;
/// Logins of a hundred in which a new passcode races over LDAP and RADIUS.
const RACES: u8 = 20;
/// Requests of a hundred that go to a host of [`RunFlags::focus`].
const FOCUSED: u8 = 80;

/// How a client logs users in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LoginStyle {
    /// It has checked the password, and sends only the passcode.
    PasscodeOnly,
    /// It sends the password and the passcode in one field. Its host also has the LDAP application,
    /// which makes about half of these logins, and races with it for passcodes.
    Inline,
    /// It sends the password first, and the passcode as the answer to the challenge.
    Challenged,
    /// Like `PasscodeOnly`, and an administrator rotates its secret.
    Rotated,
    /// Like `Challenged`, for users of a directory that accepts each password once. Some replies
    /// are lost.
    Directory,
}

impl LoginStyle {
    /// All of them. There is one client of each.
    pub(crate) const ALL: [Self; 5] =
        [Self::PasscodeOnly, Self::Inline, Self::Challenged, Self::Rotated, Self::Directory];

    /// Whether the node checks the password.
    pub(crate) fn has_password(self) -> bool {
        matches!(self, Self::Inline | Self::Challenged | Self::Directory)
    }
}

/// What the simulation tells the clients during a run.
#[derive(Default)]
pub(crate) struct RunFlags {
    /// Whether there are no more faults, so that the clients make only logins that must succeed.
    pub(crate) is_calm: Cell<bool>,
    /// Whether the clients make no logins at all.
    pub(crate) is_over: Cell<bool>,
    /// Whether an administrator has requested the rotation of the secret.
    pub(crate) is_rotated: Cell<bool>,
    /// How many times longer than usual the pauses between two requests are, if it is above 1.
    pub(crate) slowdown: Cell<u64>,
    /// The hosts that get most logins, if there are any.
    pub(crate) focus: RefCell<Vec<usize>>,
}

impl RunFlags {
    /// Returns the length of a pause that usually takes `ms`.
    pub(crate) fn pause(&self, ms: u64) -> Duration {
        Duration::from_millis(ms * self.slowdown.get().max(1))
    }
}

/// Returns the secret of a client, before or after the rotation.
pub(crate) fn secret(nas: usize, is_old: bool) -> String {
    format!("{} secret of client {nas}", if is_old { "old" } else { "new" })
}

/// A client.
pub(crate) struct Nas {
    number: usize,
    login_style: LoginStyle,
    application: Application,
    hosts: Rc<Vec<Rc<Host>>>,
    history: SharedHistory,
    flags: Rc<RunFlags>,
    random: RefCell<fastrand::Rng>,
    /// What it says of its sessions, and which answers it loses: drawn apart, as it came later.
    sessions: RefCell<fastrand::Rng>,
    next_session: Cell<u32>,
    socket: UdpSocket,
    next_identifier: Cell<u8>,
    open: RefCell<BTreeMap<u8, OpenRequest>>,
}

/// A request whose replies the client recognises.
struct OpenRequest {
    login: usize,
    expected: SentRequest,
    secret: Secret,
    reply: Option<oneshot::Sender<Reply>>,
}

/// A request on its way.
struct PendingRequest {
    login: usize,
    identifier: u8,
    bytes: Vec<u8>,
    reply: oneshot::Receiver<Reply>,
}

struct Reply {
    code: Code,
    state: Option<Vec<u8>>,
}

/// The input for one login.
struct LoginInput {
    person: usize,
    typed: PasscodeEntry,
    passcode: String,
    right_password: bool,
}

impl Nas {
    /// The software of a client's host.
    pub(crate) async fn run(
        number: usize,
        hosts: Rc<Vec<Rc<Host>>>,
        history: SharedHistory,
        flags: Rc<RunFlags>,
        seed: u64,
    ) -> turmoil::Result {
        let nas = Rc::new(Self {
            number,
            login_style: LoginStyle::ALL[number],
            application: Application::new(hosts.clone(), history.clone(), seed ^ 0x6c64_6170),
            hosts,
            history,
            flags,
            random: RefCell::new(fastrand::Rng::with_seed(seed)),
            sessions: RefCell::new(fastrand::Rng::with_seed(seed ^ 0x7365_7373)),
            // Zero would mean that the client has no number for the session.
            next_session: Cell::new(1),
            socket: UdpSocket::bind(("0.0.0.0", 1645)).await?,
            next_identifier: Cell::default(),
            open: RefCell::default(),
        });
        for _ in 0..LANES {
            let nas = nas.clone();
            spawn_local(async move { nas.log_in_again_and_again().await });
        }
        let mut buffer = vec![0; 4096];
        loop {
            let (length, _) = nas.socket.recv_from(&mut buffer).await?;
            nas.receive(&buffer[..length]);
        }
    }

    /// Writes a verdict into the history, whichever copy of the request it answers.
    fn receive(&self, bytes: &[u8]) {
        let mut open = self.open.borrow_mut();
        let Some(one) = bytes.get(1).and_then(|identifier| open.get_mut(identifier)) else {
            return;
        };
        let rule = MessageAuthenticatorRule::Required;
        let Ok(packet) = one.expected.verify_reply(bytes, &one.secret, rule) else { return };
        self.history.borrow_mut().note(Event::Replied(one.login, packet.code));
        if let Some(reply) = one.reply.take() {
            let state = packet.first(AttributeType::STATE).map(<[u8]>::to_vec);
            // If the reply came too late, nobody waits for it.
            drop(reply.send(Reply { code: packet.code, state }));
        }
    }

    async fn log_in_again_and_again(&self) {
        loop {
            let pause = self.random.borrow_mut().u64(5..80);
            sleep(self.flags.pause(pause)).await;
            if self.flags.is_over.get() {
                continue;
            }
            let Some(choice) = self.choose() else { continue };
            self.log_in(&choice).await;
            self.history.borrow_mut().people[choice.person].is_busy = false;
        }
    }

    /// Chooses a user and the input.
    fn choose(&self) -> Option<LoginInput> {
        // The nodes drop what has the wrong one of the two secrets, and its user would wait for
        // seconds. There are only a few users whose logins show that the cluster has healed.
        let may_be_dropped = self.login_style == LoginStyle::Rotated && self.flags.is_rotated.get();
        if may_be_dropped && self.flags.is_calm.get() {
            return None;
        }
        let mut history = self.history.borrow_mut();
        let mut random = self.random.borrow_mut();
        let has_application = self.login_style == LoginStyle::Inline;
        let wants_race = has_application && random.u8(0..100) < RACES;
        let is_here = |one: &Person| match one.class {
            class if wants_race => class == Class::Raced,
            Class::Bursting => has_application,
            class => (class == Class::Known) == (self.login_style == LoginStyle::Directory),
        };
        let people = history.people.iter().enumerate().filter(|(_, one)| is_here(one));
        let person = random.choice(people.map(|(person, _)| person).collect::<Vec<_>>())?;
        let one = &mut history.people[person];
        if one.class == Class::Plain {
            if one.is_busy {
                return None;
            }
            one.is_busy = true;
        } else if self.flags.is_calm.get() {
            return None;
        }
        let mut choice = LoginInput {
            person,
            typed: PasscodeEntry::Nothing,
            passcode: String::new(),
            right_password: true,
        };
        let passcode = match one.class {
            Class::Bypassed | Class::Bursting => return Some(choice),
            // Only this client fits: the others show a challenge, or send a password alone instead
            // of one with a passcode.
            Class::Asked | Class::Texted | Class::Called => {
                return (self.login_style == LoginStyle::PasscodeOnly).then_some(choice);
            }
            // Also passcodes of the steps before and after: a node accepts each step only once.
            Class::Clocked => Some(one.timed_passcode(random.i64(-2..3))),
            Class::Known if random.u8(0..100) < 4 => {
                choice.typed = PasscodeEntry::Wrong;
                choice.passcode = one.wrong_passcode(&mut random);
                return Some(choice);
            }
            Class::Victim if random.u8(0..100) < 70 => {
                if self.login_style.has_password() && random.bool() {
                    choice.right_password = false;
                    one.passcode()
                } else {
                    choice.typed = PasscodeEntry::Wrong;
                    choice.passcode = one.wrong_passcode(&mut random);
                    return Some(choice);
                }
            }
            // Other clients may have used the current counter, so take the one after it.
            Class::Raced if wants_race => {
                one.next += 1;
                one.passcode_of(one.next)
            }
            // The counter moves on only sometimes, so that several clients send the same passcode.
            Class::Raced if random.u8(0..100) < 75 => one.passcode_of(one.next),
            _ => one.passcode(),
        };
        let Some((moving_factor, passcode)) = passcode else {
            one.is_busy = false;
            return None;
        };
        choice.typed = PasscodeEntry::Right(moving_factor);
        choice.passcode = passcode;
        Some(choice)
    }

    async fn log_in(&self, choice: &LoginInput) {
        let (name, password) = {
            let history = self.history.borrow();
            let one = &history.people[choice.person];
            // The same wrong password would count only once.
            let wrong = || format!("{}.{} is wrong", self.number, self.next_session.get());
            let password = if choice.right_password { one.password() } else { wrong() };
            (one.name.clone(), password)
        };
        let session = self.next_session.get();
        self.next_session.set(session + 1);
        let is_numbered = self.sessions.borrow_mut().u8(0..100) < NUMBERED;
        let login = |typed| Login {
            person: choice.person,
            nas: self.number,
            is_bind: false,
            password: self.login_style.has_password().then_some(choice.right_password),
            typed,
            session: is_numbered.then_some(session),
            repeats: None,
            under_old_secret: self.is_under_old_secret(),
            late_for: None,
            sent: 0,
        };
        let passcode = &choice.passcode;
        match self.login_style {
            LoginStyle::Directory => self.log_in_by_directory(choice, login).await,
            LoginStyle::PasscodeOnly | LoginStyle::Rotated => {
                let asked = self.ask(login(choice.typed), &name, passcode, None).await;
                let is_texted = self.history.borrow().people[choice.person].class == Class::Texted;
                if let Some(Reply { code: Code::AccessChallenge, state: Some(state) }) = asked
                    && is_texted
                {
                    let (typed, passcode) = self.read_text(choice.person).await;
                    self.ask(login(typed), &name, &passcode, Some(&state)).await;
                }
            }
            LoginStyle::Inline => {
                self.log_in_inline(login(choice.typed), &name, &password, passcode).await;
            }
            LoginStyle::Challenged => {
                let before = self.history.borrow().events.len();
                let asked = self.ask(login(PasscodeEntry::Nothing), &name, &password, None).await;
                let Some(Reply { code: Code::AccessChallenge, state: Some(state) }) = asked else {
                    return;
                };
                let is_late = self.random.borrow_mut().u8(0..100) < 3;
                if is_late {
                    sleep(Duration::from_secs(challenge_seconds() + LATE_SECONDS)).await;
                }
                if choice.typed != PasscodeEntry::Nothing && !self.flags.is_over.get() {
                    let late_for = is_late.then_some(before);
                    let login = Login { late_for, ..login(choice.typed) };
                    self.ask(login, &name, passcode, Some(&state)).await;
                }
            }
        }
    }

    /// Sends the password and the passcode in one field: over RADIUS, over LDAP, or over both at once.
    async fn log_in_inline(&self, login: Login, name: &str, password: &str, passcode: &str) {
        let class = self.history.borrow().people[login.person].class;
        let joined = format!("{password}{passcode}");
        let separated = match passcode {
            "" => password.to_owned(),
            _ => format!("{password},{passcode}"),
        };
        let over_radius = self.ask(login.clone(), name, &joined, None);
        let is_over_ldap = self.random.borrow_mut().bool();
        match class {
            Class::Bursting => self.application.burst(login, password).await,
            Class::Raced | Class::Clocked => {
                self.application.race(login, &separated, over_radius).await;
            }
            _ if is_over_ldap => self.application.log_in(login, &separated).await,
            _ => drop(over_radius.await),
        }
    }

    /// Logs in a user of the directory, with any spelling of the name.
    async fn log_in_by_directory(
        &self,
        choice: &LoginInput,
        login: impl Fn(PasscodeEntry) -> Login,
    ) {
        let (number, password, name) = {
            let mut history = self.history.borrow_mut();
            let one = &mut history.people[choice.person];
            let (number, password) = one.password_once();
            let name = self.random.borrow_mut().choice(directory::spellings(&one.name));
            (number, password, name.unwrap_or_default())
        };
        let Some(mut sent) = self.prepare(login(PasscodeEntry::Nothing), &name, &password, None)
        else {
            return;
        };
        // Only one copy: if two nodes ask the directory at the same moment, both are right to do
        // so.
        self.send(&sent.bytes).await;
        let mut asked = timeout(RETRY, &mut sent.reply).await.ok().and_then(Result::ok);
        let is_asked = |asked: &Option<Reply>| {
            asked.as_ref().is_some_and(|reply| reply.code == Code::AccessChallenge)
        };
        if asked.is_none() {
            asked = self.exchange(&mut sent).await;
        } else if is_asked(&asked) && self.random.borrow_mut().bool() {
            // As if the reply was lost: the client asks again.
            self.history.borrow_mut().note_answered(choice.person, number);
            self.expect_again(&mut sent);
            asked = self.exchange(&mut sent).await;
        }
        if let Some(Reply { code: Code::AccessChallenge, state: Some(state) }) = asked
            && choice.typed != PasscodeEntry::Nothing
        {
            self.ask(login(choice.typed), &name, &choice.passcode, Some(&state)).await;
        }
    }

    /// Returns the passcode that a user types who waits for a text. Usually it is the latest one.
    async fn read_text(&self, person: usize) -> (PasscodeEntry, String) {
        let pause = self.random.borrow_mut().u64(50..1_500);
        sleep(Duration::from_millis(pause)).await;
        let history = self.history.borrow();
        let texts = &history.people[person].texts;
        let mut random = self.random.borrow_mut();
        match texts.len().checked_sub(1) {
            Some(latest) if random.u8(0..100) < 85 => {
                let read = if random.u8(0..100) < 80 { latest } else { random.usize(0..=latest) };
                (PasscodeEntry::Right(read as u64), texts[read].clone())
            }
            // The same wrong passcode would count only once.
            _ => (PasscodeEntry::Wrong, format!("{:06}", history.logins.len())),
        }
    }

    /// Whether the client uses the secret from before the rotation for its next request.
    fn is_under_old_secret(&self) -> bool {
        let is_new = self.flags.is_rotated.get() && self.random.borrow_mut().bool();
        self.login_style == LoginStyle::Rotated && !is_new
    }

    /// Sends a request and its copies, each to any node, until a reply arrives.
    async fn ask(
        &self,
        login: Login,
        name: &str,
        credential: &str,
        state: Option<&[u8]>,
    ) -> Option<Reply> {
        let mut sent = self.prepare(login.clone(), name, credential, state)?;
        let reply = self.exchange(&mut sent).await;
        let is_guess = login.typed == PasscodeEntry::Wrong || login.password == Some(false);
        let is_lost = self.sessions.borrow_mut().u8(0..100) < LOST;
        let is_known = login.session.is_some() && login.late_for.is_none();
        if is_guess || !is_known || !is_lost || self.flags.is_over.get() {
            return reply;
        }
        // The client has not heard that.
        let login = Login { repeats: Some(sent.login), ..login };
        let mut sent = self.prepare(login, name, credential, state)?;
        self.exchange(&mut sent).await
    }

    /// Makes a request. From now on the client recognises its replies.
    fn prepare(
        &self,
        login: Login,
        name: &str,
        credential: &str,
        state: Option<&[u8]>,
    ) -> Option<PendingRequest> {
        let is_old = self.login_style != LoginStyle::Rotated || login.under_old_secret;
        let secret = Secret::new(secret(self.number, is_old).as_bytes()).ok()?;
        let identifier = self.next_identifier.get();
        self.next_identifier.set(identifier.wrapping_add(1));
        let mut authenticator = [0; 16];
        self.random.borrow_mut().fill(&mut authenticator);
        let mut bytes = Vec::new();
        let mut request = Request::access(&mut bytes, identifier, authenticator, true);
        request.attributes.push_text(AttributeType::USER_NAME, name).ok()?;
        request.push_password(credential.as_bytes(), &secret).ok()?;
        if let Some(state) = state {
            request.attributes.push(AttributeType::STATE, state).ok()?;
        }
        if let Some(session) = login.session {
            let session = session.to_string();
            request.attributes.push_text(AttributeType::ACCT_SESSION_ID, &session).ok()?;
        }
        let (_, expected) = request.sign(&secret);
        let number = self.history.borrow_mut().send(login);
        self.history.borrow_mut().packets.insert(number, bytes.clone());
        let (to, reply) = oneshot::channel();
        let open = OpenRequest { login: number, expected, secret, reply: Some(to) };
        self.open.borrow_mut().insert(identifier, open);
        Some(PendingRequest { login: number, identifier, bytes, reply })
    }

    async fn exchange(&self, sent: &mut PendingRequest) -> Option<Reply> {
        for _ in 0..TRIES {
            // A load balancer may duplicate a packet, too.
            let copies = if self.random.borrow_mut().u8(0..100) < 20 { 2 } else { 1 };
            for _ in 0..copies {
                self.send(&sent.bytes).await;
            }
            if let Ok(reply) = timeout(RETRY, &mut sent.reply).await {
                return reply.ok();
            }
        }
        None
    }

    /// Waits for another reply to the same request.
    fn expect_again(&self, sent: &mut PendingRequest) {
        let (to, reply) = oneshot::channel();
        sent.reply = reply;
        if let Some(open) = self.open.borrow_mut().get_mut(&sent.identifier) {
            open.reply = Some(to);
        }
    }

    async fn send(&self, bytes: &[u8]) {
        let serves = |host: &&Rc<Host>| host.node().is_some() && !host.is_witness();
        let mut hosts: Vec<_> = self.hosts.iter().filter(serves).collect();
        let focus = self.flags.focus.borrow().clone();
        if !focus.is_empty() && self.random.borrow_mut().u8(0..100) < FOCUSED {
            hosts.retain(|host| focus.contains(&host.number));
        }
        let host = self.random.borrow_mut().choice(&hosts).map(|host| host.name.clone());
        if let Some(host) = host {
            // A host that is down does not answer.
            drop(self.socket.send_to(bytes, (host.as_str(), RADIUS)).await);
        }
    }
}
