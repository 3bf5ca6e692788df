//! The RADIUS client and the users' phones. They do what the run tells them, in its next tick.
//!
//! Each request goes to one node, once, and has its number as its Calling-Station-Id. So the run
//! knows who has answered it, and finds it in the record.

use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use anyhow::Context;
use fastrand::Rng;
use futures::future::join_all;
use tokio::sync::Notify;
use tokio::task::spawn_local;
use turmoil::net::UdpSocket;
use watchword_auth::{AlonePeriod, AppAnswer};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;
use watchword_radius::request::{MessageAuthenticatorRule, Request};
use watchword_radius::secret::Secret;

use crate::environment::host::{Host, RADIUS};
use crate::history::{ChangeRequest, Event, Login, PasscodeEntry, SharedHistory, current_step};
use crate::workload::app_users::end_of;
use crate::workload::nas::secret;

/// The setting `totp.window_steps`. It is so large that no run has to wait for a new passcode.
pub(super) const WINDOW_STEPS: u64 = 10;
/// How long a node lets a request wait: long enough for an approval across the beginning of a cut.
pub(super) const TIMEOUT_MS: u64 = 20_000;

/// A request. Its number is that of its login in the history.
pub(super) struct Try {
    /// The host that got it.
    pub(super) host: usize,
    pub(super) reply: Option<Code>,
    /// Whether that host was alone all the time from the request to the reply.
    pub(super) was_alone: bool,
}

enum Job {
    LogIn { person: usize, typed: PasscodeEntry, host: usize },
    Approve { person: usize },
}

pub(super) struct Office {
    hosts: Rc<Vec<Rc<Host>>>,
    history: SharedHistory,
    random: RefCell<Rng>,
    jobs: RefCell<Vec<Job>>,
    has_jobs: Notify,
    tries: RefCell<Vec<Try>>,
    /// The latest time step that each user has typed.
    steps: RefCell<BTreeMap<usize, u64>>,
}

impl Office {
    pub(super) fn new(hosts: Rc<Vec<Rc<Host>>>, history: SharedHistory, seed: u64) -> Self {
        Self {
            hosts,
            history,
            random: RefCell::new(Rng::with_seed(seed ^ 0x6f66_6669_6365)),
            jobs: RefCell::default(),
            has_jobs: Notify::new(),
            tries: RefCell::default(),
            steps: RefCell::default(),
        }
    }

    /// All requests so far.
    pub(super) fn tries(&self) -> Ref<'_, Vec<Try>> {
        self.tries.borrow()
    }

    /// Returns an odd or even time step of `person` that is later than all that were typed. If the
    /// window has none left, the nodes refuse it.
    pub(super) fn new_step(&self, person: usize, is_odd: bool) -> u64 {
        let mut steps = self.steps.borrow_mut();
        let latest = steps.entry(person).or_default();
        // The oldest steps of the window may leave it before the run has sent them again.
        let next = (*latest + 1).max(current_step() + 3 - WINDOW_STEPS);
        *latest = next + u64::from(next.is_multiple_of(2) == is_odd);
        *latest
    }

    /// From now on no user types a new step that is not in the future.
    pub(super) fn skip_past_steps(&self) {
        self.steps.borrow_mut().values_mut().for_each(|step| *step = current_step().max(*step));
    }

    /// Returns the latest odd and the latest even step of `person` that a node has accepted.
    pub(super) fn accepted_steps(&self, person: usize) -> Vec<u64> {
        let (history, tries) = (self.history.borrow(), self.tries());
        let mut latest = [None; 2];
        for (login, tried) in history.logins.iter().zip(tries.iter()) {
            if let PasscodeEntry::Right(step) = login.typed
                && (login.person, tried.reply) == (person, Some(Code::AccessAccept))
            {
                let of_parity = &mut latest[usize::from(step.is_multiple_of(2))];
                *of_parity = Some(step).max(*of_parity);
            }
        }
        latest.into_iter().flatten().collect()
    }

    /// Sends the passcode of `step` to each of `hosts`.
    pub(super) fn send(&self, person: usize, step: u64, hosts: impl IntoIterator<Item = usize>) {
        let typed = PasscodeEntry::Right(step);
        hosts.into_iter().for_each(|host| self.add(Job::LogIn { person, typed, host }));
    }

    /// Begins a login at `host` that waits for an approval.
    pub(super) fn ask(&self, person: usize, host: usize) {
        self.add(Job::LogIn { person, typed: PasscodeEntry::Nothing, host });
    }

    /// Has the phone of `person` fetch its logins from all nodes, and approve each at all nodes.
    pub(super) fn approve(&self, person: usize) {
        self.add(Job::Approve { person });
    }

    fn add(&self, job: Job) {
        self.jobs.borrow_mut().push(job);
        self.has_jobs.notify_one();
    }

    /// The software of the office's host.
    pub(super) async fn run(self: Rc<Self>) -> turmoil::Result {
        loop {
            self.has_jobs.notified().await;
            for job in self.jobs.take() {
                let office = self.clone();
                spawn_local(async move {
                    let done = match job {
                        Job::LogIn { person, typed, host } => {
                            office.log_in(person, typed, host).await
                        }
                        Job::Approve { person } => office.approve_everywhere(person).await,
                    };
                    // A panic ends the run.
                    done.expect("the office works");
                });
            }
        }
    }

    /// Some users who are asked for the next passcode type it.
    async fn log_in(&self, person: usize, typed: PasscodeEntry, host: usize) -> anyhow::Result<()> {
        let state = self.exchange(person, typed, host, None).await?;
        if let (Some(state), PasscodeEntry::Right(step)) = (state, typed)
            && self.random.borrow_mut().u8(0..100) < 25
        {
            self.steps.borrow_mut().entry(person).and_modify(|it| *it = (step + 1).max(*it));
            self.exchange(person, PasscodeEntry::Right(step + 1), host, Some(&state)).await?;
        }
        Ok(())
    }

    /// Sends a request, and waits for its reply. Returns the State of a challenge.
    async fn exchange(
        &self,
        person: usize,
        typed: PasscodeEntry,
        host: usize,
        state: Option<&[u8]>,
    ) -> anyhow::Result<Option<Vec<u8>>> {
        let Some((name, passcode)) = self.input(person, typed) else { return Ok(None) };
        let number = self.note_request(person, typed, host);
        let secret = Secret::new(secret(0, true).as_bytes())?;
        let (mut bytes, mut authenticator) = (Vec::new(), [0; 16]);
        self.random.borrow_mut().fill(&mut authenticator);
        let mut request = Request::access(&mut bytes, 0, authenticator, true);
        request.attributes.push_text(AttributeType::USER_NAME, &name)?;
        request.attributes.push_text(AttributeType::CALLING_STATION_ID, &number.to_string())?;
        request.push_password(passcode.as_bytes(), &secret)?;
        if let Some(state) = state {
            request.attributes.push(AttributeType::STATE, state)?;
        }
        let (sent, expected) = request.sign(&secret);
        let period = self.alone_period(host);
        let socket = UdpSocket::bind(("0.0.0.0", 0)).await?;
        socket.send_to(sent, (self.hosts[host].name.as_str(), RADIUS)).await?;
        let mut buffer = vec![0; 4096];
        let (length, _) = socket.recv_from(&mut buffer).await?;
        let rule = MessageAuthenticatorRule::Required;
        let reply = expected.verify_reply(&buffer[..length], &secret, rule)?;
        let was_alone = period.is_some() && period == self.alone_period(host);
        self.tries.borrow_mut()[number] = Try { host, reply: Some(reply.code), was_alone };
        self.history.borrow_mut().note(Event::Replied(number, reply.code));
        let state = reply.first(AttributeType::STATE).map(<[u8]>::to_vec);
        Ok(state.filter(|_| reply.code == Code::AccessChallenge))
    }

    /// Returns the name and the passcode. `None` if another step has the same digits by chance, so
    /// that a node might take one for the other.
    fn input(&self, person: usize, typed: PasscodeEntry) -> Option<(String, String)> {
        let history = self.history.borrow();
        let one = &history.people[person];
        let PasscodeEntry::Right(step) = typed else {
            return Some((one.name.clone(), String::new()));
        };
        let passcode = one.passcode_of_step(step);
        let mut near = step - 2 * WINDOW_STEPS..=step + 2 * WINDOW_STEPS;
        let has_twin = near.any(|other| other != step && one.passcode_of_step(other) == passcode);
        (!has_twin).then(|| (one.name.clone(), passcode))
    }

    fn note_request(&self, person: usize, typed: PasscodeEntry, host: usize) -> usize {
        self.tries.borrow_mut().push(Try { host, reply: None, was_alone: false });
        self.history.borrow_mut().send(Login {
            person,
            nas: 0,
            is_bind: false,
            password: None,
            typed,
            session: None,
            repeats: None,
            under_old_secret: false,
            late_for: None,
            sent: 0,
        })
    }

    fn alone_period(&self, host: usize) -> Option<AlonePeriod> {
        self.hosts[host].running.borrow().as_ref()?.logins.deputy.deputy_status().alone
    }

    async fn approve_everywhere(&self, person: usize) -> anyhow::Result<()> {
        let phone = self.history.borrow().people[person].phone.clone();
        let phone = phone.context("the user has the app")?;
        let fetched = join_all(self.hosts.iter().map(|host| phone.clone().ask(host))).await;
        let questions: BTreeMap<_, _> =
            fetched.into_iter().flatten().map(|question| (question.challenge, question)).collect();
        let mut answers = Vec::new();
        for (challenge, question) in questions {
            for host in self.hosts.iter() {
                let wish = ChangeRequest::Answer { person, challenge, approves: true };
                let number = self.history.borrow_mut().invoke(wish, host.number);
                let said = phone.clone().answer(host, question.clone(), AppAnswer::Approve.into());
                answers.push(async move {
                    let end = end_of(said.await);
                    self.history.borrow_mut().end(number, end);
                });
            }
        }
        join_all(answers).await;
        Ok(())
    }
}
