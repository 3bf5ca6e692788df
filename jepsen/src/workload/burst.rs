//! Bursts of LDAP binds. Several nodes get a bind of one user at the same time, and another bind
//! follows the answer, but the user's phone is woken only once. The user approves at one node,
//! declines at another, or does both at the same time. All binds wait for that answer, and share it.
//!
//! The harness is the push service. Each user has only one burst, so that a second push to the same
//! phone is an anomaly.

use std::thread;
use std::time::Duration;

use anyhow::{Context, Result};

use super::actor::application::Application;
use super::actor::client::Operator;
use super::actor::phone::{Act, Owner};
use super::actor::provider::Provider;
use super::actor::users::Pool;
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::db::Directory;
use crate::generator::Generator;
use crate::history::Kind;
use crate::rng::Rng;

pub(super) const NAME: &str = "burst";
const CLIENTS: usize = 3;
const GAP: Duration = Duration::from_millis(150);
/// How long the application waits for the answer to a bind.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The arguments that add the harness as a push service.
const PROVIDER: [&str; 4] = ["webpush", "bursts", "--contact", "mailto:jepsen@example.org"];

/// The workload of this module.
pub(super) struct Burst {
    pool: Pool,
    provider: Provider,
}

impl Burst {
    pub(super) fn new(rng: &Rng) -> Self {
        Self { pool: Pool::new(NAME, 2_500, rng), provider: Provider::of_pushes() }
    }
}

impl Workload for Burst {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a burst of LDAP binds wakes a phone once, and all binds wait for that one answer"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn directory_users(&self) -> Vec<&str> {
        self.pool.names()
    }

    fn prepare(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.serve(stage, &PROVIDER).map(drop)
    }

    fn clients(&self) -> usize {
        CLIENTS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let service = self.provider.serve(stage, &PROVIDER)?;
        let mut operator = Operator::new(stage);
        let mix = [(2, Act::Approve), (1, Act::Decline), (1, Act::Both)];
        let mut generator = Generator::new(stage.phase, stage.rng_of(NAME, number), GAP, &mix);
        while let Some(act) = generator.draw() {
            let user = &self.pool.take()?.name;
            let (key, password) = (format!("{NAME}/user/{user}"), Directory::password(user));
            let mut hosts: Vec<usize> = (0..stage.db.size()).collect();
            generator.rng().shuffle(&mut hosts);
            let (&here, &there) = hosts.first().zip(hosts.last()).context("a node")?;
            let phone = Owner::enrol(stage, &mut operator, &key, user, here)?;
            let Some(phone) = phone else { continue };
            phone.subscribe(here, &format!("{service}/{user}"))?;
            let bind = |mut application: Application<'_>| {
                application.bind("bind", &key, user, &password);
            };
            let applications = Application::connect(stage, &hosts, TIMEOUT)?;
            thread::scope(|scope| -> Result<()> {
                let bind = &bind;
                for application in applications {
                    scope.spawn(move || bind(application));
                }
                // If the push is lost, the user opens the app anyway.
                self.provider.wait_for_push(user);
                let (approved, declined) = phone.answer(act, None, [here, there])?;
                if approved == Kind::Ok || declined == Kind::Ok {
                    // Applications bind twice in a row.
                    Application::connect(stage, &[there], TIMEOUT)?.into_iter().for_each(bind);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        self.provider.write_down(stage, NAME);
        Ok(())
    }

    fn checks(&self, _nodes: usize) -> Vec<Check> {
        vec![
            Check::new("burst/user/", Checker::Answers),
            Check::new("burst/user/", Checker::Burst),
            Check::new("burst/sent/", Checker::Consume { budget: 1 }),
        ]
    }
}
