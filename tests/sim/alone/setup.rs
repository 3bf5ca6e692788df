//! Creates the cluster with its users, and makes the deputies.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use anyhow::{Context, ensure};
use fastrand::Rng;
use watchword_api::{self as api, ClientSpec, DryRun, RowOutcome, SettingsEdit};
use watchword_core::Applied;
use watchword_core::alone::Terms;
use watchword_core::command::SetDeputy;
use watchword_core::node::VotePolicy;

use super::Run;
use super::office::{self, Office};
use super::plan::{APP_USERS, FOUNDER, Plan, TOKEN_USERS};
use crate::cluster_setup::{ClusterSetup, admit_as, place_founder};
use crate::driver::Driver;
use crate::environment::host::Host;
use crate::fault::link::Links;
use crate::fault::membership_changes::{HostAction, MembershipWork};
use crate::history::{Class, SharedHistory};
use crate::invariant;
use crate::observe::NodeObservation;
use crate::peer::phone::Phone;
use crate::peer::provider::APP_URL;
use crate::workload::administrator::invent_users;
use crate::workload::nas::secret;

/// The host of the client and the phones. It reaches all nodes at all times.
const OFFICE: &str = "office";

impl<'a> Run<'a> {
    /// Creates the cluster, and waits until the deputies hold their leases.
    pub(super) fn set_up(plan: &'a Plan, mut driver: Driver<'static>) -> anyhow::Result<Self> {
        driver.invariants = invariant::of_deputies();
        driver.hosts.iter().for_each(|host| host.relax());
        let seed = plan.scenario.seed;
        let office = Rc::new(Office::new(driver.hosts.clone(), driver.history.clone(), seed));
        let founding = Rc::new(Founding {
            plan: plan.clone(),
            address: driver.sim.lookup(OFFICE).to_string(),
            hosts: driver.hosts.clone(),
            setup: driver.setup.clone(),
            history: driver.history.clone(),
            membership_work: driver.membership_work.clone(),
            is_done: Cell::new(false),
        });
        let shared = (founding.clone(), office.clone());
        driver.sim.host(OFFICE, move || {
            let (founding, office) = shared.clone();
            async move {
                founding.run().await?;
                office.run().await
            }
        });
        let mut run = Self {
            plan,
            driver,
            office,
            links: Links::new(plan.scenario.latency),
            random: Rng::with_seed(seed ^ 0x63_7574),
            skews: Vec::new(),
            dead_holders: Vec::new(),
            lost_before: 0,
            counts: BTreeMap::new(),
        };
        run.until("all nodes are ready, and the deputies hold their tokens", |run| {
            founding.is_done.get()
                && run.driver.hosts.iter().all(|host| host.is_ready.get())
                && run.driver.nodes.iter().all(|seen| run.is_settled(seen))
        })?;
        Ok(run)
    }

    /// Whether a node knows all voters, and holds the tokens of its site if it is a deputy.
    fn is_settled(&self, seen: &NodeObservation) -> bool {
        let votes = |host: &usize| self.plan.placement(*host).vote != VotePolicy::Never;
        let voters = self.plan.hosts().filter(votes).count();
        let tokens = TOKEN_USERS.filter(|person| self.plan.deputy_of(*person) == seen.host).count();
        matches!(&seen.configurations[..], [known] if known.len() == voters)
            && seen.state.leases().token_count(seen.node) == tokens
    }
}

/// What it takes to create the cluster.
struct Founding {
    plan: Plan,
    /// The address of the client.
    address: String,
    hosts: Rc<Vec<Rc<Host>>>,
    setup: Rc<ClusterSetup>,
    history: SharedHistory,
    membership_work: Rc<MembershipWork>,
    is_done: Cell<bool>,
}

impl Founding {
    async fn run(&self) -> anyhow::Result<()> {
        let founder = &self.hosts[FOUNDER];
        self.setup.found(founder).await?;
        place_founder(founder, self.plan.placement(FOUNDER)).await?;
        self.populate(founder).await?;
        // Nobody else votes before the end of this, so no outcome is unknown.
        for host in &self.hosts[1..] {
            let admitted = admit_as(founder, host, 0, self.plan.placement(host.number)).await?;
            self.setup.appoint(host, admitted.context("the founder admits a node")?)?;
        }
        for &deputy in &self.plan.deputies {
            let node = self.hosts[deputy].node().context("the deputy is admitted")?;
            let groups = Arc::from([Arc::<str>::from(self.plan.site(deputy))]);
            let terms = Some(Terms { hours: 1, clients: [].into(), groups });
            let allow = SetDeputy { node, terms };
            let allowed = founder.run(async move |at| at.cluster.propose(allow.into()).await);
            let applied = allowed.await.context("the founder runs")??;
            ensure!(applied == Applied::Done, "{applied:?}");
        }
        let starts = self.plan.hosts().skip(1).map(HostAction::Start);
        self.membership_work.host_actions.borrow_mut().extend(starts);
        self.is_done.set(true);
        Ok(())
    }

    /// Adds the settings, the client and the users.
    async fn populate(&self, founder: &Host) -> anyhow::Result<()> {
        let changes = [
            // Approvals that cannot arrive count as failures.
            ("lockout.passcode_failures", "0".to_owned()),
            ("lockout.guess_budget", "1000000".to_owned()),
            ("totp.window_steps", office::WINDOW_STEPS.to_string()),
            ("totp.drift_steps_max", "0".to_owned()),
            ("clock.error_seconds_max", self.plan.clock_error_seconds_max.to_string()),
            ("app.url", APP_URL.to_owned()),
        ];
        let changes = changes.map(|(key, value)| (key.to_owned(), Some(value))).into();
        let edit = SettingsEdit { changes, ..SettingsEdit::default() };
        let addresses = vec![self.address.clone()];
        let mut client = ClientSpec::radius("nas0".to_owned(), addresses, secret(0, true));
        client.policy.first_factor = Some("none".into());
        client.policy.timeout_ms = Some(office::TIMEOUT_MS);
        let users = [(Class::Clocked, TOKEN_USERS.len()), (Class::Asked, APP_USERS.len())];
        let mut rows = invent_users(&users, &self.history, self.plan.scenario.seed)?;
        for (person, row) in rows.iter_mut().enumerate() {
            row.user.groups = vec![self.plan.site(self.plan.deputy_of(person)).to_owned()];
        }
        let names: Vec<_> = rows[APP_USERS].iter().map(|row| row.user.username.clone()).collect();
        let populated = founder.run(async move |node| {
            node.admin.call(api::EditSettings { query: DryRun::default(), body: edit }).await?;
            node.admin.call(api::AddApplication { body: client }).await?;
            let outcomes =
                node.admin.call(api::ImportUsers { query: Default::default(), body: rows }).await?;
            ensure!(outcomes.iter().all(|outcome| *outcome == RowOutcome::Added), "{outcomes:?}");
            let mut phones = Vec::new();
            for name in names {
                phones.push(Rc::new(Phone::enrol(&node, &name).await?));
            }
            Ok(phones)
        });
        let phones = populated.await.context("the founder runs")??;
        for (person, phone) in self.history.borrow_mut().people[APP_USERS].iter_mut().zip(phones) {
            person.phone = Some(phone);
        }
        Ok(())
    }
}
