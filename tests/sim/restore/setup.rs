//! Creates the cluster with its backup folders, and starts a RADIUS client and an administrator.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use anyhow::{Context, ensure};
use fastrand::Rng;
use tokio::task::spawn_local;
use watchword_api::{self as api, ClientSpec, DryRun, RowOutcome, SettingsEdit};

use super::folder::WatchedFolder;
use super::{Run, until};
use crate::backup::{BackupFolder, LiveStates};
use crate::cluster_setup::{ClusterSetup, admit};
use crate::driver::Driver;
use crate::environment::host::{Host, all_vote};
use crate::fault::Nemesis;
use crate::fault::membership_changes::{HostAction, MembershipWork};
use crate::history::{Class, SharedHistory};
use crate::invariant;
use crate::observe::NodeObservation;
use crate::scenario::Scenario;
use crate::workload::administrator::{Operator, invent_users, shared_client};
use crate::workload::nas::{Nas, RunFlags, secret};

/// The `hotp.look_ahead` of these runs. No token is used so often in a gap.
pub(super) const LOOK_AHEAD: u64 = 100;
/// How many times longer than in other runs the clients pause.
const SLOWDOWN: u64 = 4;
/// The host of the clients.
const OFFICE: &str = "office";
/// The number of users of each class.
const USERS: [(Class, usize); 4] =
    [(Class::Plain, 4), (Class::Raced, 1), (Class::Managed, 4), (Class::Clocked, 1)];

impl Run {
    /// Creates the cluster, and waits until each node has written a base.
    pub(super) fn set_up(scenario: &Scenario, mut driver: Driver<'static>) -> anyhow::Result<Self> {
        driver.invariants = invariant::of_restores();
        let mut folders = Vec::new();
        for host in &driver.hosts[..scenario.nodes] {
            let folder = BackupFolder::create(&driver.setup)?;
            host.start_backups(&folder);
            folders.push(WatchedFolder::new(folder));
        }
        let flags = Rc::new(RunFlags::default());
        flags.is_over.set(true);
        flags.slowdown.set(SLOWDOWN);
        let office = Rc::new(Office {
            scenario: scenario.clone(),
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
        until(&mut driver, "all nodes vote, and have written a base", |driver| {
            office.is_set_up.get() && all_vote(&driver.hosts) && driver.nodes.iter().all(has_base)
        })?;
        flags.is_over.set(false);
        let founder = driver.hosts[0].running.borrow().clone().context("the founder runs")?;
        let clients = vec![OFFICE.to_owned()];
        let work = driver.membership_work.clone();
        let shown = driver.nodes.iter().map(|seen| (seen.applied, 0));
        Ok(Self {
            nemesis: Nemesis::new(scenario, driver.hosts.clone(), clients, work),
            events_before: shown.collect(),
            driver,
            flags,
            folders,
            key: founder.recovery_key()?,
            live: LiveStates::default(),
            random: Rng::with_seed(scenario.seed ^ 0x666f_6c64_6572),
            counts: BTreeMap::new(),
        })
    }
}

fn has_base(seen: &NodeObservation) -> bool {
    seen.state.backups_of(seen.node).is_some_and(|backups| backups.proved.is_some())
}

/// What the software of the clients' host needs.
struct Office {
    scenario: Scenario,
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
        self.populate(founder).await?;
        let joining = &self.hosts[1..self.scenario.nodes];
        // Nobody else votes before the end of this, so no outcome is unknown.
        for host in joining {
            let node = admit(founder, host, 0).await?.context("the founder admits a node")?;
            self.setup.appoint(host, node)?;
        }
        let starts = joining.iter().map(|host| HostAction::Start(host.number));
        self.membership_work.host_actions.borrow_mut().extend(starts);
        self.is_set_up.set(true);
        let seed = self.scenario.seed;
        let operator =
            Operator::new(0, self.hosts.clone(), self.history.clone(), self.flags.clone(), seed);
        spawn_local(operator.without_rotation().run());
        Nas::run(0, self.hosts.clone(), self.history.clone(), self.flags.clone(), !seed).await
    }

    /// Adds the settings, clients and users.
    async fn populate(&self, founder: &Host) -> anyhow::Result<()> {
        let changes = [
            // The users send their used passcodes again, and must get in afterwards.
            ("lockout.passcode_failures", self.scenario.failures_max),
            ("lockout.guess_budget", 1_000_000),
            ("hotp.look_ahead", LOOK_AHEAD),
        ];
        let changes = changes.map(|(key, value)| (key.to_owned(), Some(value.to_string()))).into();
        let edit = SettingsEdit { changes, ..SettingsEdit::default() };
        let addresses = vec![self.address.clone()];
        let mut client = ClientSpec::radius("nas0".to_owned(), addresses, secret(0, true));
        client.policy.first_factor = Some("none".into());
        let rows = invent_users(&USERS, &self.history, self.scenario.seed)?;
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
}
