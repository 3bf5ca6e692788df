//! A web application redeems one code, or one refresh token, at several nodes. At most one gives tokens.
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
const CLIENTS: usize = 3;
const GAP: Duration = Duration::from_millis(50);
/// How many nodes get each code or token.
const COPIES: usize = 3;
/// With fewer codes, or fewer refresh tokens, that have won a race, a run proves nothing.
const RACES_MIN: usize = 10;

/// The workload of this module.
pub(super) struct Web {
    pool: Pool,
    application: OnceLock<Credentials>,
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
}

impl Web {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, CLIENTS, rng), application: OnceLock::new() }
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

    /// Shows `secret` to one node.
    fn consume(
        &self,
        stage: &Stage<'_>,
        (grant, round): (Grant, &str),
        secret: &str,
        host: usize,
    ) -> Result<Option<Granted>> {
        let question = |node: &WebNode| match grant {
            Grant::Code => node.redeem(secret),
            Grant::RefreshToken => node.refresh(secret),
        };
        let value = |granted: &Granted| match granted {
            Granted::Tokens(_) => json!({ "verdict": "accept" }),
            Granted::Refused => json!({ "verdict": "reject" }),
            Granted::Strange(what) => json!({ "verdict": what }),
        };
        self.ask(stage, ("consume", &grant.key(round), host), question, value)
    }
}

impl Grant {
    fn key(self, round: &str) -> String {
        match self {
            Self::Code => format!("{NAME}/code/{round}"),
            Self::RefreshToken => format!("{NAME}/refresh/{round}"),
        }
    }
}

impl Workload for Web {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a code or a refresh token of a web application counts once, at any node"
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
        let add = ["client", "add", "oidc", "wiki", "--redirect-uri", REDIRECT_URI];
        let policy = ["--first-factor", "local", "--second-factor", "none"];
        let added = admin.json(&[&add[..], &policy].concat())?;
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
        let mix = [
            (3, (Grant::Code, Pace::AtOnce)),
            (1, (Grant::Code, Pace::InTurn)),
            (3, (Grant::RefreshToken, Pace::AtOnce)),
            (1, (Grant::RefreshToken, Pace::InTurn)),
        ];
        let mut generator = Generator::new(stage.phase, stage.rng_of(NAME, number), GAP, &mix);
        let (user, mut cookies, mut rounds) = (self.pool.at(number)?, Cookies::new(), 0_u64);
        while let Some((grant, pace)) = generator.draw() {
            rounds += 1;
            let round = format!("{}/{rounds}", user.name);
            let first = generator.rng().below(stage.db.size());
            let authorize = |node: &WebNode| node.authorize(&mut cookies, [&user.name, SECRET]);
            let key = Grant::Code.key(&round);
            let code = self.ask(stage, ("authorize", &key, first), authorize, |_| Value::Null)?;
            let Some(code) = code else { continue };
            let secret = match grant {
                Grant::Code => code,
                Grant::RefreshToken => {
                    match self.consume(stage, (Grant::Code, &round), &code, first)? {
                        Some(Granted::Tokens(token)) => token,
                        Some(Granted::Refused | Granted::Strange(_)) | None => continue,
                    }
                }
            };
            let mut hosts: Vec<usize> = (0..stage.db.size()).collect();
            generator.rng().shuffle(&mut hosts);
            let mut hosts = hosts.into_iter().cycle().take(COPIES);
            let show = &|host: usize| self.consume(stage, (grant, &round), &secret, host).map(drop);
            match pace {
                Pace::InTurn => hosts.try_for_each(show)?,
                Pace::AtOnce => thread::scope(|scope| {
                    let racers: Vec<_> =
                        hosts.map(|host| scope.spawn(move || show(host))).collect();
                    let mut ends = racers.into_iter().map(|racer| racer.join());
                    ends.try_for_each(|end| end.map_err(|_| anyhow!("a thread panicked"))?)
                })?,
            }
        }
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        let once =
            |grant: Grant| Check::new(&grant.key(""), Checker::Once { races_min: RACES_MIN });
        vec![Check::new("web/", Checker::Answers), once(Grant::Code), once(Grant::RefreshToken)]
    }
}
