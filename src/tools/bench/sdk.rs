//! Logins through the API for programs: one thread with one kept connection for each login in
//! flight.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use futures::future::join_all;
use hyper::StatusCode;
use hyper::header::HeaderValue;
use tokio::runtime::Runtime;
use tokio::time::timeout;
use watchword_api::{Authenticate, CallError, Client, LoginSpec, LoginState, ProblemCode};
use watchword_cli::client::transport::{Endpoint, HttpTransport, TransportError};
use watchword_core::directory::Trust;

use super::BenchError;
use super::generator::{PendingLogin, Run, Target};
use super::totals::{Totals, Verdict};
use super::user_pool::Login;

mod paced;

pub(super) use paced::PacedSdk;

/// How long to wait before a node that was unreachable or overloaded is asked again.
const PAUSE: Duration = Duration::from_millis(50);

/// Nodes that serve the API, and how to ask them.
pub(super) struct Sdk {
    servers: Vec<Endpoint>,
    key: String,
    password: Option<String>,
    timeout: Duration,
}

/// The connections of the only thread.
pub(super) struct Lane {
    runtime: Runtime,
    connections: Vec<HttpTransport>,
}

impl Sdk {
    /// `servers` are addresses as for `watchword login`. `key` is one from `watchword key add`.
    pub(super) fn new(
        servers: &[String],
        trust: &Trust,
        key: &str,
        password: Option<String>,
        timeout: Duration,
    ) -> Result<Self, BenchError> {
        let servers = servers.iter().map(|server| Endpoint::https(server, trust));
        let servers = servers.collect::<Result<_, _>>().map_err(api)?;
        let key = key.trim().to_owned();
        HeaderValue::from_str(&key).map_err(|_| BenchError::Key)?;
        Ok(Self { servers, key, password, timeout })
    }

    fn request(&self, run: &Run<'_>, login: Login) -> Authenticate {
        let user = run.users.all.get(login.user as usize);
        let body = LoginSpec {
            username: user.map(|user| user.name.to_string()).unwrap_or_default(),
            password: self.password.clone(),
            passcode: user.map(|user| user.passcode(login.moving_factor)),
            remote: String::new(),
            text: String::new(),
            require_user_match: false,
        };
        Authenticate { body }
    }

    /// Keeps one login going.
    async fn log_in(&self, run: &Run<'_>, totals: &RefCell<Totals>, connection: HttpTransport) {
        let client = Client::new(connection).with_secret(&self.key);
        while !run.interrupt.is_raised() {
            let next = run.next(&mut totals.borrow_mut(), Instant::now());
            // There are at least as many users as connections: nobody waits for a free one.
            let Some(flight) = next else { break };
            if self.ask(run, totals, &client, flight).await == Availability::Unavailable {
                tokio::time::sleep(PAUSE).await;
            }
        }
    }

    /// Sends one login, and counts its result.
    async fn ask(
        &self,
        run: &Run<'_>,
        totals: &RefCell<Totals>,
        client: &Client<HttpTransport>,
        flight: PendingLogin,
    ) -> Availability {
        let answer = timeout(self.timeout, client.call(self.request(run, flight.login))).await;
        run.give_back(flight.login);
        let mut totals = totals.borrow_mut();
        match answer {
            Ok(Ok(login)) => run.count(&mut totals, flight, verdict(login.status), Instant::now()),
            Ok(Err(CallError::Transport(TransportError::Unreachable(_)))) => {
                totals.counts(flight.is_measured).unknown += 1;
                totals.unreachable += 1;
                return Availability::Unavailable;
            }
            // As over RADIUS, where such a request is dropped.
            Ok(Err(CallError::Refused(problem)))
                if problem.code == Some(ProblemCode::Overloaded) =>
            {
                let counts = totals.counts(flight.is_measured);
                counts.unknown += 1;
                counts.overloaded += 1;
                return Availability::Unavailable;
            }
            Ok(Err(CallError::Transport(TransportError::Broken(_)))) | Err(_) => {
                totals.counts(flight.is_measured).unknown += 1;
            }
            Ok(Err(error)) => totals.wrong(describe(error.status())),
        }
        Availability::Available
    }
}

/// Whether a node is worth another request at once.
#[derive(PartialEq, Eq)]
enum Availability {
    Available,
    Unavailable,
}

impl Target for Sdk {
    type Lane = Lane;

    fn prepare(&self, in_flight: u32) -> Result<Vec<Lane>, BenchError> {
        let runtime = runtime()?;
        let connections = runtime.block_on(async {
            let mut connections = Vec::new();
            for (_, server) in (0..in_flight).zip(self.servers.iter().cycle()) {
                let connection = HttpTransport::connect(server.clone()).await;
                connections.push(connection.map_err(|error| api(error.into()))?);
            }
            Ok::<_, BenchError>(connections)
        })?;
        Ok(vec![Lane { runtime, connections }])
    }

    fn work(&self, run: &Run<'_>, lane: Lane) -> Result<Totals, BenchError> {
        let totals = RefCell::new(Totals::new());
        let logins =
            lane.connections.into_iter().map(|connection| self.log_in(run, &totals, connection));
        lane.runtime.block_on(join_all(logins));
        let mut totals = totals.into_inner();
        totals.stopped.get_or_insert_with(Instant::now);
        Ok(totals)
    }
}

fn runtime() -> Result<Runtime, BenchError> {
    tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(BenchError::Thread)
}

fn verdict(status: LoginState) -> Verdict {
    match status {
        LoginState::Accepted => Verdict::Accepted,
        LoginState::Refused => Verdict::Refused,
        LoginState::Open => Verdict::Asked,
    }
}

/// What is wrong with an answer that is not a login.
fn describe(status: Option<StatusCode>) -> &'static str {
    match status {
        Some(StatusCode::OK | StatusCode::CREATED) => "the response is not a sign-in result",
        Some(StatusCode::UNAUTHORIZED) => "invalid API key (401)",
        Some(StatusCode::FORBIDDEN) => "the API key lacks the required permission (403)",
        Some(StatusCode::TOO_MANY_REQUESTS) => "too many requests (429)",
        Some(StatusCode::SERVICE_UNAVAILABLE) => "service unavailable (503)",
        _ => "unexpected HTTP status (expected 200 or 201)",
    }
}

fn api(failure: watchword_cli::Failure) -> BenchError {
    BenchError::Api(failure.0)
}
