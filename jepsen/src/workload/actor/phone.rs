//! Users with the app on their phones: they enrol, approve and decline.

use std::thread;

use anyhow::{Context, Result, anyhow};
use serde_json::Value;

use super::client::{Client, Operator};
use crate::client::admin::Answer;
use crate::client::phone::Phone;
use crate::history::Kind;
use crate::workload::Stage;

/// How long an app waits for the login, because its node may lag behind.
const WAIT: &str = "2s";
/// For a login that was answered already, the app does not wait.
const AT_ONCE: &str = "0s";

/// A user with a phone.
pub(in crate::workload) struct Owner<'a> {
    stage: &'a Stage<'a>,
    key: &'a str,
    phone: Phone,
}

/// The user's answer to a login.
#[derive(Clone, Copy)]
pub(in crate::workload) enum Act {
    Approve,
    Decline,
    /// Both at the same time.
    Both,
}

impl<'a> Owner<'a> {
    /// The owner of the phone of `user`.
    pub(in crate::workload) fn of(stage: &'a Stage<'a>, key: &'a str, user: &str) -> Self {
        Self { stage, key, phone: stage.db.phone(user) }
    }

    /// Enrols a phone of `user` at a node. Returns its owner if that has certainly succeeded.
    ///
    /// # Errors
    /// When a command cannot be started.
    pub(in crate::workload) fn enrol(
        stage: &'a Stage<'a>,
        operator: &mut Operator<'_>,
        key: &'a str,
        user: &str,
        host: usize,
    ) -> Result<Option<Self>> {
        let invited = operator.make("invite", key, host, &["method", "invite", user])?;
        let Some(invited) = invited else { return Ok(None) };
        let code = invited.get("code").and_then(Value::as_str).context("a code")?;
        let owner = Self::of(stage, key, user);
        let certificate = stage.db.certificate().display().to_string();
        let activated = owner.run(host, &["activate", code, "--ca-file", &certificate])?;
        Ok((activated == Kind::Ok).then_some(owner))
    }

    /// Has a push service at `woken_at` wake the phone.
    ///
    /// # Errors
    /// As [`enrol`](Self::enrol).
    pub(in crate::workload) fn subscribe(&self, host: usize, woken_at: &str) -> Result<Kind> {
        let certificate = self.stage.db.certificate();
        self.tell("subscribe", host, |url| self.phone.subscribe(url, certificate, woken_at))
    }

    /// Answers the login, which may show a `number`: approves at the first node, declines at the
    /// second. Returns the outcome of both. What the user did not do has failed.
    ///
    /// # Errors
    /// As [`enrol`](Self::enrol).
    pub(in crate::workload) fn answer(
        &self,
        act: Act,
        number: Option<&str>,
        [here, there]: [usize; 2],
    ) -> Result<(Kind, Kind)> {
        let mut approval = vec!["approve", "--wait", WAIT];
        approval.extend(number.into_iter().flat_map(|number| ["--number", number]));
        let approve = || self.run(here, &approval);
        let decline = || self.run(there, &["decline", "--wait", WAIT]);
        match act {
            Act::Approve => Ok((approve()?, Kind::Fail)),
            Act::Decline => Ok((Kind::Fail, decline()?)),
            Act::Both => thread::scope(|scope| {
                let approved = scope.spawn(approve);
                let declined = decline()?;
                let approved = approved.join();
                Ok((approved.map_err(|_| anyhow!("a thread panicked"))??, declined))
            }),
        }
    }

    /// Approves a login that was answered already.
    ///
    /// # Errors
    /// As [`enrol`](Self::enrol).
    pub(in crate::workload) fn approve_late(&self, number: &str, host: usize) -> Result<Kind> {
        self.run(host, &["approve", "--number", number, "--wait", AT_ONCE])
    }

    fn run(&self, host: usize, arguments: &[&str]) -> Result<Kind> {
        let f = arguments.first().copied().unwrap_or_default();
        self.tell(f, host, |url| self.phone.run(url, arguments))
    }

    /// Runs a command of the app at a node; returns its outcome.
    fn tell(&self, f: &str, host: usize, ask: impl FnOnce(&str) -> Result<Answer>) -> Result<Kind> {
        let (stage, mut client) = (self.stage, Client::new(self.stage.recorder));
        let begun = client.begin(f, self.key, Value::Null, stage.db.name(host), "https");
        let answer = ask(&stage.db.https(host)?)?;
        Ok(client.end_change(&begun, &answer))
    }
}
