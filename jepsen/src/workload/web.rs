//! A web application redeems one code, or one refresh token, at several nodes. At most one gives tokens.
//! With a grace period, several may answer a refresh, but all with the same tokens.
//!
//! The requests leave at the same moment, or one after the other. The first finds a gap between check
//! and use, and the second a node that has missed a use.

use std::sync::OnceLock;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use serde_json::{Value, json};

use super::actor::client::Client;
use super::actor::users::Pool;
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::client::web::{Cookies, Credentials, Granted, REDIRECT_URI, Said, WebNode};
use crate::db::SECRET;
use crate::generator::Generator;
use crate::history::{Event, Kind};
use crate::rng::Rng;

pub(super) const NAME: &str = "web";
pub(super) const WITH_GRACE: &str = "web-grace";
const CLIENTS: usize = 3;
const GAP: Duration = Duration::from_millis(50);
/// How many nodes get each code or token.
const COPIES: usize = 3;
/// With fewer codes, or fewer refresh tokens, that have won a race, a run proves nothing.
const RACES_MIN: usize = 10;
/// The grace period, and when a repeat is surely past it. The nodes measure with other clocks than ours.
const GRACE: &str = "1s";
const LATE_MS: u64 = 1_500;

/// The workloads of this module.
pub(super) struct Web {
    repeat: Repeat,
    pool: Pool,
    application: OnceLock<Credentials>,
}

/// Whether the application may repeat a refresh.
#[derive(Clone, Copy)]
pub(super) enum Repeat {
    Refused,
    Allowed,
}

/// What is shown several times.
#[derive(Clone, Copy)]
enum Grant {
    Code,
    RefreshToken,
}

#[derive(Clone, Copy)]
enum Pace {
    AtOnce,
    InTurn,
    /// The copies come after the grace period.
    Late,
    /// They come after the successor was used.
    Overtaken,
}

impl Repeat {
    fn workload(self) -> &'static str {
        match self {
            Self::Refused => NAME,
            Self::Allowed => WITH_GRACE,
        }
    }
}

impl Web {
    pub(super) fn new(rng: &Rng, repeat: Repeat) -> Self {
        Self {
            repeat,
            pool: Pool::new(repeat.workload(), CLIENTS, rng),
            application: OnceLock::new(),
        }
    }

    /// Asks a node, and records that as the operation `f` with the result `value`.
    fn ask<T>(
        &self,
        stage: &Stage<'_>,
        (f, key, host): (&str, &str, usize),
        question: impl FnOnce(&WebNode) -> Result<Said<T>>,
        value: impl FnOnce(&T) -> Value,
    ) -> Result<Option<T>> {
        let application = self.application.get().context("the application was not added")?;
        let node = WebNode::new(stage.db.https(host)?, stage.db.certificate(), application.clone());
        let mut client = Client::new(stage.recorder);
        let begun = client.begin(f, key, Value::Null, stage.db.name(host), "https");
        let said = question(&node)?;
        client.end(match &said {
            Ok(said) => Event { value: value(said), ..begun.completed(Kind::Ok) },
            Err(error) => Event { error: Some(error.clone()), ..begun.completed(Kind::Info) },
        });
        Ok(said.ok())
    }

    /// Shows `secret` to one node, as the operation `f`.
    fn show(
        &self,
        stage: &Stage<'_>,
        (f, grant, round): (&str, Grant, &str),
        secret: &str,
        host: usize,
    ) -> Result<Option<Granted>> {
        let question = |node: &WebNode| match grant {
            Grant::Code => node.redeem(secret),
            Grant::RefreshToken => node.refresh(secret),
        };
        let value = |granted: &Granted| match granted {
            Granted::Tokens(token) => json!({ "verdict": "accept", "successor": token }),
            Granted::Refused => json!({ "verdict": "reject" }),
            Granted::Strange(what) => json!({ "verdict": what }),
        };
        self.ask(stage, (f, &self.key(grant, round), host), question, value)
    }

    fn key(&self, grant: Grant, round: &str) -> String {
        match grant {
            Grant::Code => format!("{}/code/{round}", self.name()),
            Grant::RefreshToken => format!("{}/refresh/{round}", self.name()),
        }
    }
}

impl Workload for Web {
    fn name(&self) -> &'static str {
        self.repeat.workload()
    }

    fn about(&self) -> &'static str {
        match self.repeat {
            Repeat::Refused => {
                "a code or a refresh token of a web application counts once, at any node"
            }
            Repeat::Allowed => {
                "a repeated refresh gets the same tokens, and only in its grace period"
            }
        }
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn prepare(&self, stage: &Stage<'_>) -> Result<()> {
        let admin = stage.db.admin(0)?.without_timeout();
        for name in self.pool.names() {
            let set = admin.run_with(&["user", "edit", name, "--password"], SECRET)?;
            set.error().map_or(Ok(()), |error| Err(anyhow!("user edit: {error}")))?;
        }
        let add = ["application", "add", "oidc", self.name(), "--redirect-uri", REDIRECT_URI];
        let policy = ["--first-factor", "local", "--second-factor", "none"];
        let grace = match self.repeat {
            Repeat::Refused => ["--refresh-grace", "0"],
            Repeat::Allowed => ["--refresh-grace", GRACE],
        };
        let added = admin.json(&[&add[..], &policy, &grace].concat())?;
        let text = |pointer: &str| {
            let text = added.pointer(pointer).and_then(Value::as_str).map(str::to_owned);
            text.with_context(|| format!("no {pointer} in {added}"))
        };
        let application =
            Credentials { id: text("/oidc/client_id")?, secret: text("/oidc/secret")? };
        self.application.set(application).map_err(|_| anyhow!("the application was added twice"))
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mix = match self.repeat {
            Repeat::Refused => [
                (3, (Grant::Code, Pace::AtOnce)),
                (1, (Grant::Code, Pace::InTurn)),
                (3, (Grant::RefreshToken, Pace::AtOnce)),
                (1, (Grant::RefreshToken, Pace::InTurn)),
            ],
            Repeat::Allowed => [
                (6, (Grant::RefreshToken, Pace::AtOnce)),
                (1, (Grant::RefreshToken, Pace::InTurn)),
                (1, (Grant::RefreshToken, Pace::Late)),
                (1, (Grant::RefreshToken, Pace::Overtaken)),
            ],
        };
        let rng = stage.rng_of(self.name(), number);
        let mut generator = Generator::new(stage.phase, rng, GAP, &mix);
        let (user, mut cookies, mut rounds) = (self.pool.at(number)?, Cookies::new(), 0_u64);
        while let Some((grant, pace)) = generator.draw() {
            rounds += 1;
            let round = format!("{}/{rounds}", user.name);
            let first = generator.rng().below(stage.db.size());
            let authorize = |node: &WebNode| node.authorize(&mut cookies, [&user.name, SECRET]);
            let key = self.key(Grant::Code, &round);
            let code = self.ask(stage, ("authorize", &key, first), authorize, |_| Value::Null)?;
            let Some(code) = code else { continue };
            let secret = match grant {
                Grant::Code => code,
                Grant::RefreshToken => {
                    match self.show(stage, ("consume", Grant::Code, &round), &code, first)? {
                        Some(Granted::Tokens(token)) => token,
                        Some(Granted::Refused | Granted::Strange(_)) | None => continue,
                    }
                }
            };
            let mut hosts: Vec<usize> = (0..stage.db.size()).collect();
            generator.rng().shuffle(&mut hosts);
            let mut hosts = hosts.into_iter().cycle().take(COPIES);
            let consume = |host: usize| self.show(stage, ("consume", grant, &round), &secret, host);
            let show = &|host: usize| consume(host).map(drop);
            match pace {
                Pace::InTurn => hosts.try_for_each(show)?,
                Pace::AtOnce => thread::scope(|scope| {
                    let racers: Vec<_> =
                        hosts.map(|host| scope.spawn(move || show(host))).collect();
                    let mut ends = racers.into_iter().map(|racer| racer.join());
                    ends.try_for_each(|end| end.map_err(|_| anyhow!("a thread panicked"))?)
                })?,
                Pace::Late => {
                    show(first)?;
                    if stage.phase.wait(Duration::from_millis(LATE_MS)) {
                        hosts.try_for_each(show)?;
                    }
                }
                Pace::Overtaken => {
                    if let Some(Granted::Tokens(successor)) = consume(first)? {
                        self.show(stage, ("advance", grant, &round), &successor, first)?;
                        hosts.try_for_each(show)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        let answers = Check::new(&format!("{}/", self.name()), Checker::Answers);
        let once = Checker::Once { races_min: RACES_MIN };
        let on = |grant: Grant, checker: Checker| Check::new(&self.key(grant, ""), checker);
        match self.repeat {
            Repeat::Refused => {
                vec![answers, on(Grant::Code, once.clone()), on(Grant::RefreshToken, once)]
            }
            Repeat::Allowed => {
                let grace = Checker::Grace { grace_ms: LATE_MS, races_min: RACES_MIN };
                vec![answers, on(Grant::RefreshToken, grace)]
            }
        }
    }
}
