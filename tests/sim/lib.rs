//! Simulates whole nodes of Watchword: hosts, network, clocks and disks are simulated, and the
//! software on the hosts is the product, from the RADIUS and LDAP fronts to the replicated log.
//!
//! One process simulates one seed, from which all faults follow. After every tick each file in
//! `invariant` checks its rule. In reading order:
//!
//! * `scenario`: what follows from a seed
//! * `world`: one run, from the creation of the cluster to its healing
//! * `sites`: another kind of run, with two sites and a witness
//! * `alone`: a third kind, in which a site is cut off and goes on alone
//! * `restore`: a fourth kind, in which all nodes are lost and the cluster is restored
//! * `driver`: the ticks of a run of these kinds
//! * `bootstrap`: a kind without logins, in which nodes without data form a cluster
//! * [`environment`]: hosts with their nodes, the network and its delays, time and randomness
//! * [`cluster_setup`]: the creation of the cluster
//! * `workload`: clients, users, administrators and programs
//! * [`maintenance`]: a new data key, and backups
//! * [`backup`]: backup folders, their comparison with the live states, and a restore from them
//! * [`peer`]: the phones, a provider of SMS and calls, a directory, connections over LDAP
//! * `archive_check`: what must be true of the archives
//! * `fault`: causes faults
//! * `history`: the logins and changes of a run; `observe`: the nodes as they are after a tick
//! * `invariant`: what must be true; `progress`: what must happen
//! * [`panics`]: remembers the panics of all tasks; [`spin`]: notices a task that never waits
//! * [`seeds`]: runs many seeds, each in a process of its own
//!
//! The modules with a link are public, because the tests in `tests/flow` use them, too.

mod alone;
mod archive_check;
pub mod backup;
mod bootstrap;
pub mod cluster_setup;
mod driver;
pub mod environment;
mod fault;
mod history;
mod invariant;
pub mod maintenance;
mod observe;
pub mod panics;
pub mod peer;
mod progress;
mod restore;
mod scenario;
pub mod seeds;
mod sites;
pub mod spin;
mod workload;
mod world;
