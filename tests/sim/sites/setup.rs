//! Creates the cluster with its sites, and starts its clients.
//!
//! One host has them all, because each host makes every tick slower: a RADIUS client that sends
//! only passcodes, and an administrator.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, ensure};
use fastrand::Rng;
use tokio::task::spawn_local;
use watchword_api::{self as api, ClientSpec, DryRun, RowOutcome, SettingsEdit};
use watchword_core::node::VotePolicy;

use super::Run;
use super::plan::{Plan, Site};
use crate::cluster_setup::{ClusterSetup, Placement, admit_as, place_founder};
use crate::driver::Driver;
use crate::environment::entropy;
use crate::environment::host::Host;
use crate::fault::Nemesis;
use crate::fault::membership_changes::{HostAction, MembershipWork};
use crate::history::{Class, SharedHistory};
use crate::workload::administrator::{Operator, invent_users, shared_client};
use crate::workload::nas::{Nas, RunFlags, secret};

/// How many times longer than in other runs the clients pause.
pub(super) const SLOWDOWN: u64 = 10;
/// The host of the clients.
const OFFICE: &str = "office";
/// The number of users of each class.
const USERS: [(Class, usize); 3] = [(Class::Plain, 4), (Class::Raced, 2), (Class::Managed, 1)];

impl<'a> Run<'a> {
    /// Creates the cluster, and waits until it survives the loss of any site.
    pub(super) fn set_up(plan: &'a Plan, mut driver: Driver<'static>) -> anyhow::Result<Self> {
        let flags = Rc::new(RunFlags::default());
        flags.is_over.set(true);
        flags.slowdown.set(SLOWDOWN);
        let office = Rc::new(Office {
            plan: plan.clone(),
            address: driver.sim.lookup(OFFICE).to_string(),
            hosts: driver.hosts.clone(),
            setup: driver.setup.clone(),
            history: driver.history.clone(),
            membership_work: driver.membership_work.clone(),
            flags: flags.clone(),
            is_set_up: Cell::new(false),
        });
        let shared = office.clone();
        driver.sim.host(OFFICE, move || shared.clone().run());
        let (hosts, work) = (driver.hosts.clone(), driver.membership_work.clone());
        let mut nemesis = Nemesis::new(&plan.scenario, hosts, vec![OFFICE.to_owned()], work);
        nemesis.spread(&mut driver.sim);
        for host in plan.hosts(Site::Dublin) {
            entropy::add_skew(host, plan.witness_skew_ms);
        }
        let mut run = Self {
            plan,
            driver,
            nemesis,
            flags,
            random: Rng::with_seed(plan.scenario.seed ^ 0x65_7069_736f_6465),
            counts: BTreeMap::new(),
            longest_stop: Duration::ZERO,
        };
        for site in &plan.outbound_only {
            run.count(&format!("outbound-only-{site:?}"));
        }
        run.until("all nodes are admitted", |_| office.is_set_up.get())?;
        run.repair()?;
        run.flags.is_over.set(false);
        Ok(run)
    }
}

/// What the software of the clients' host needs.
struct Office {
    plan: Plan,
    address: String,
    hosts: Rc<Vec<Rc<Host>>>,
    setup: Rc<ClusterSetup>,
    history: SharedHistory,
    membership_work: Rc<MembershipWork>,
    flags: Rc<RunFlags>,
    is_set_up: Cell<bool>,
}

impl Office {
    async fn run(self: Rc<Self>) -> turmoil::Result {
        let founder = &self.hosts[0];
        self.setup.found(founder).await?;
        place_founder(founder, self.plan.sites[0].placement()).await?;
        self.populate(founder).await?;
        for host in &self.hosts[1..] {
            self.join(founder, host).await?;
        }
        self.is_set_up.set(true);
        let shared = || (self.hosts.clone(), self.history.clone(), self.flags.clone());
        let seed = self.plan.scenario.seed;
        let (hosts, history, flags) = shared();
        spawn_local(
            Operator::new(0, hosts, history, flags, seed ^ 0x6f70).without_rotation().run(),
        );
        let (hosts, history, flags) = shared();
        Nas::run(0, hosts, history, flags, seed ^ 0x6e_6173).await
    }

    /// Adds the settings, clients and users.
    async fn populate(&self, founder: &Host) -> anyhow::Result<()> {
        let scenario = &self.plan.scenario;
        let changes = [
            ("lockout.passcode_failures".to_owned(), Some(scenario.failures_max.to_string())),
            ("hotp.look_ahead".to_owned(), Some("100".to_owned())),
            // With that look-ahead, a few wrong passcodes would use up the default.
            ("lockout.guess_budget".to_owned(), Some("1000000".to_owned())),
        ];
        let edit = SettingsEdit { changes: changes.into(), ..SettingsEdit::default() };
        let addresses = vec![self.address.clone()];
        let mut client = ClientSpec::radius("nas0".to_owned(), addresses, secret(0, true));
        client.policy.first_factor = Some("none".into());
        let rows = invent_users(&USERS, &self.history, scenario.seed)?;
        let populated = founder.run(async move |node| {
            node.admin.call(api::EditSettings { query: DryRun::default(), body: edit }).await?;
            for client in [client, shared_client()] {
                node.admin.call(api::AddApplication { body: client }).await?;
            }
            let outcomes =
                node.admin.call(api::ImportUsers { query: Default::default(), body: rows }).await?;
            ensure!(outcomes.iter().all(|outcome| *outcome == RowOutcome::Added), "{outcomes:?}");
            Ok(())
        });
        populated.await.context("the founder runs")?
    }

    /// Admits the node on `host`, and has it started.
    async fn join(&self, founder: &Host, host: &Host) -> anyhow::Result<()> {
        let site = self.plan.sites[host.number];
        let placement = site.placement();
        let node = loop {
            if let Some(node) = admit_as(founder, host, 0, placement).await? {
                break node;
            }
        };
        match placement.is_witness {
            true => self.setup.appoint_witness(host, node)?,
            false => self.setup.appoint(host, node)?,
        }
        if self.plan.outbound_only.contains(&site) {
            host.put_behind_nat(&self.hosts)?;
        }
        self.membership_work.host_actions.borrow_mut().push(HostAction::Start(host.number));
        Ok(())
    }
}

impl Site {
    fn placement(self) -> Placement {
        match self {
            Self::Frankfurt => Placement::at("Frankfurt"),
            Self::Berlin => Placement::at("Berlin"),
            Self::Dublin => Placement::witness("Dublin"),
            Self::Branch => Placement { vote: VotePolicy::Never, ..Placement::at("Branch") },
        }
    }
}
