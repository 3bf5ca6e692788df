//! Clients in the sense of the history: processes that have one operation open at a time.

use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::client::admin::{Admin, Answer};
use crate::client::radius::{Challenge, Flight, Landing, Question, Radius, Reply, Request};
use crate::history::{Event, Kind, Process, Recorder};
use crate::rng::Rng;
use crate::wait;
use crate::workload::{RETRY, Stage};

/// How long a healthy cluster may take to answer.
const ANSWERING: Duration = Duration::from_secs(10);

/// Records the operations of one client.
pub(crate) struct Client<'a> {
    recorder: &'a Recorder,
    process: Process,
}

impl<'a> Client<'a> {
    /// Makes a client with a new process.
    pub(crate) fn new(recorder: &'a Recorder) -> Self {
        Self { recorder, process: recorder.new_process() }
    }

    /// Records an operation that no node was asked for.
    pub(crate) fn happened(&mut self, f: &str, key: &str, value: Value) {
        let key = Some(key.to_owned());
        let begun =
            self.recorder.record(Event { key, ..Event::new(self.process, Kind::Invoke, f) });
        self.end(Event { value, ..begun.completed(Kind::Ok) });
    }

    /// Records the beginning of an operation.
    pub(crate) fn begin(&self, f: &str, key: &str, value: Value, node: &str, via: &str) -> Event {
        self.recorder.record(Event {
            key: Some(key.to_owned()),
            value,
            node: Some(node.to_owned()),
            via: Some(via.to_owned()),
            ..Event::new(self.process, Kind::Invoke, f)
        })
    }

    /// Records the end of an operation. If the outcome is unknown, the client continues as a new
    /// process, because the operation may still be under way.
    pub(crate) fn end(&mut self, event: Event) {
        let is_unknown = event.kind == Kind::Info;
        self.recorder.record(event);
        if is_unknown {
            self.process = self.recorder.new_process();
        }
    }

    /// Records the end of a command that changes something; returns its outcome.
    pub(crate) fn end_change(&mut self, begun: &Event, answer: &Answer) -> Kind {
        let kind = answer.change();
        self.end(Event { error: answer.error(), ..begun.completed(kind) });
        kind
    }
}

/// A client that uses the command lines of several nodes.
pub(crate) struct Operator<'a> {
    stage: &'a Stage<'a>,
    client: Client<'a>,
}

impl<'a> Operator<'a> {
    /// Makes a client.
    pub(crate) fn new(stage: &'a Stage<'a>) -> Self {
        Self { stage, client: Client::new(stage.recorder) }
    }

    /// Changes something with the command line of `host`; returns the outcome.
    ///
    /// # Errors
    /// When the command cannot be started.
    pub(crate) fn change(
        &mut self,
        f: &str,
        key: &str,
        value: Value,
        host: usize,
        arguments: &[&str],
    ) -> Result<Kind> {
        let (begun, answer) = self.run(f, key, value, host, arguments)?;
        Ok(self.client.end_change(&begun, &answer))
    }

    /// The same, but returns the JSON answer if the change has succeeded.
    ///
    /// # Errors
    /// As [`change`](Self::change), and when the answer is no JSON.
    pub(crate) fn make(
        &mut self,
        f: &str,
        key: &str,
        host: usize,
        arguments: &[&str],
    ) -> Result<Option<Value>> {
        let arguments = [arguments, &["--format", "json"]].concat();
        let (begun, answer) = self.run(f, key, Value::Null, host, &arguments)?;
        let kind = self.client.end_change(&begun, &answer);
        (kind == Kind::Ok).then(|| answer.json()).transpose()
    }

    /// Reads something with the command line of `host`. `value` finds it in the answer.
    ///
    /// # Errors
    /// When the command cannot be started, or the answer has no such value.
    pub(crate) fn read<T>(
        &mut self,
        f: &str,
        key: &str,
        host: usize,
        arguments: &[&str],
        value: impl FnOnce(&Value) -> Option<(Value, T)>,
    ) -> Result<Option<T>> {
        let arguments = [arguments, &["--format", "json"]].concat();
        let (begun, answer) = self.run(f, key, Value::Null, host, &arguments)?;
        if answer.read() != Kind::Ok {
            self.client.end(Event { error: answer.error(), ..begun.completed(Kind::Fail) });
            return Ok(None);
        }
        let found = value(&answer.json()?);
        let (value, found) = found.with_context(|| format!("{arguments:?}: {}", answer.stdout))?;
        self.client.end(Event { value, ..begun.completed(Kind::Ok) });
        Ok(Some(found))
    }

    /// Reads something from a healthy cluster, which must answer.
    ///
    /// # Errors
    /// As [`read`](Self::read), and when there is no answer after some tries.
    pub(crate) fn read_at_last(
        &mut self,
        f: &str,
        key: &str,
        host: usize,
        arguments: &[&str],
        value: impl Fn(&Value) -> Option<Value>,
    ) -> Result<()> {
        wait::until(ANSWERING, || {
            let found = self.read(f, key, host, arguments, |said| Some((value(said)?, ())))?;
            found.with_context(|| format!("{} does not answer", self.stage.db.name(host)))
        })
    }

    fn run(
        &mut self,
        f: &str,
        key: &str,
        value: Value,
        host: usize,
        arguments: &[&str],
    ) -> Result<(Event, Answer)> {
        let admin: Admin = self.stage.db.admin(host)?;
        let admin = if self.stage.phase.is_over() { admin.without_timeout() } else { admin };
        let begun = self.client.begin(f, key, value, self.stage.db.name(host), "cli");
        Ok((begun, admin.run(arguments)?))
    }
}

/// One request of several that start at the same time, with its data for the history.
pub(crate) struct Racer<'r> {
    /// The name of the operation.
    pub(crate) f: &'r str,
    /// The key of the operation.
    pub(crate) key: &'r str,
    /// Its value. The verdict is added to an object or to `null`; a number stays as it is.
    pub(crate) value: Value,
    /// The request and its route.
    pub(crate) flight: Flight,
}

impl<'r> Racer<'r> {
    /// Makes a request for one node. If the node does not answer, it gets `count` copies in all.
    pub(crate) fn copies(key: &'r str, request: &Request, host: usize, count: usize) -> Self {
        let flight = Flight { request: request.clone(), route: vec![host; count] };
        Self { f: "request", key, value: Value::Null, flight }
    }
}

/// Clients that share a thread and a socket, so that all of them can ask at the same moment.
pub(crate) struct Party<'a> {
    stage: &'a Stage<'a>,
    radius: Radius,
    clients: Vec<Client<'a>>,
    /// Random numbers for the requests.
    pub(crate) rng: Rng,
}

impl<'a> Party<'a> {
    /// Makes the party of thread `number` of a workload.
    ///
    /// # Errors
    /// When the socket cannot be opened.
    pub(crate) fn new(stage: &'a Stage<'a>, workload: &str, number: usize) -> Result<Self> {
        Self::with_retry(stage, workload, number, RETRY)
    }

    /// The same, for clients that turn to the next node after `retry`.
    ///
    /// # Errors
    /// When the socket cannot be opened.
    pub(crate) fn with_retry(
        stage: &'a Stage<'a>,
        workload: &str,
        number: usize,
        retry: Duration,
    ) -> Result<Self> {
        let rng = stage.rng_of(workload, number);
        Ok(Self { stage, radius: stage.radius(&rng, retry)?, clients: Vec::new(), rng })
    }

    /// Makes a new request with this route.
    pub(crate) fn flight(&mut self, question: &Question<'_>, route: Vec<usize>) -> Flight {
        Flight { request: self.radius.request(question), route }
    }

    /// Makes a new request that goes to one node after the other until one answers.
    pub(crate) fn flight_anywhere(&mut self, question: &Question<'_>) -> Flight {
        let route = self.route();
        self.flight(question, route)
    }

    /// Returns all nodes in random order, as a route.
    pub(crate) fn route(&mut self) -> Vec<usize> {
        let mut route: Vec<usize> = (0..self.stage.db.size()).collect();
        self.rng.shuffle(&mut route);
        route
    }

    /// Returns routes for requests that race. Each begins at another node, as long as there are
    /// enough nodes.
    pub(crate) fn routes(&mut self, count: usize) -> Vec<Vec<usize>> {
        let route = self.route();
        let from = |start: usize| {
            let mut route = route.clone();
            route.rotate_left(start % self.stage.db.size().max(1));
            route
        };
        (0..count).map(from).collect()
    }

    /// Begins a login with only a user name; returns the challenge, if there is one. The request
    /// goes to `nodes` nodes at the same time.
    ///
    /// # Errors
    /// As [`race`](Self::race).
    pub(crate) fn begin_login(
        &mut self,
        key: &str,
        user: &str,
        nodes: usize,
    ) -> Result<Option<Challenge>> {
        let request = self.radius.request(&Question::of(user, ""));
        let copy = |route| {
            let flight = Flight { request: request.clone(), route };
            Racer { f: "issue", key, value: Value::Null, flight }
        };
        let copies = self.routes(nodes).into_iter().map(copy).collect();
        let mut replies = self.race(copies)?.into_iter().flatten();
        Ok(replies.find_map(|reply| match reply {
            Reply::Challenge(challenge) => Some(challenge),
            Reply::Accept | Reply::Reject => None,
        }))
    }

    /// Answers the challenge of a login at several nodes at the same time, at each with another of
    /// `passcodes`.
    ///
    /// # Errors
    /// As [`race`](Self::race).
    pub(crate) fn end_login(
        &mut self,
        key: &str,
        user: &str,
        challenge: &Challenge,
        passcodes: &[String],
    ) -> Result<Vec<Option<Reply>>> {
        let routes = self.routes(passcodes.len());
        let racers = routes.into_iter().zip(passcodes).map(|(route, passcode)| {
            let question =
                Question { state: Some(&challenge.state), ..Question::of(user, passcode) };
            let flight = self.flight(&question, route);
            Racer { f: "consume", key, value: Value::Null, flight }
        });
        let racers = racers.collect();
        self.race(racers)
    }

    /// Sends all requests at the same time, each as a client of its own, and records their
    /// outcomes.
    ///
    /// # Errors
    /// When the socket fails.
    pub(crate) fn race(&mut self, racers: Vec<Racer<'_>>) -> Result<Vec<Option<Reply>>> {
        while self.clients.len() < racers.len() {
            self.clients.push(Client::new(self.stage.recorder));
        }
        let begun: Vec<Event> = racers
            .iter()
            .zip(&self.clients)
            .map(|(racer, client)| {
                let first =
                    racer.flight.route.first().map_or("?", |&host| self.stage.db.name(host));
                client.begin(racer.f, racer.key, racer.value.clone(), first, "radius")
            })
            .collect();
        let flights: Vec<Flight> = racers.into_iter().map(|racer| racer.flight).collect();
        let mut replies = vec![None; flights.len()];
        let (db, clients) = (self.stage.db, &mut self.clients);
        self.radius.fly(&flights, |number, Landing { reply }| {
            let (Some(begun), Some(client)) = (begun.get(number), clients.get_mut(number)) else {
                return;
            };
            client.end(match &reply {
                Some((host, reply)) => Event {
                    value: with_verdict(&begun.value, reply),
                    node: Some(db.name(*host).to_owned()),
                    ..begun.completed(Kind::Ok)
                },
                None => {
                    Event { error: Some("no answer".to_owned()), ..begun.completed(Kind::Info) }
                }
            });
            if let Some(place) = replies.get_mut(number) {
                *place = reply.map(|(_, reply)| reply);
            }
        })?;
        Ok(replies)
    }
}

fn with_verdict(value: &Value, reply: &Reply) -> Value {
    let mut value = value.clone();
    match &mut value {
        Value::Null => json!({ "verdict": reply.verdict() }),
        Value::Object(fields) => {
            fields.insert("verdict".to_owned(), reply.verdict().into());
            value
        }
        _ => value,
    }
}
