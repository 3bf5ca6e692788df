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
//! * `driver`: the ticks of a run of any kind
//! * [`host`], [`net`], [`cluster_setup`]: a host with its node, the network, and the creation of
//!   the cluster
//! * `workload`: clients, users, administrators and programs; [`ldap`]: connections over LDAP
//! * [`maintenance`]: a new data key, and backups
//! * [`phone`], [`provider`], [`directory`]: the phones, a provider of SMS and calls, a directory
//! * `archive_check`: what must be true of the archives
//! * `fault`: causes faults; [`distance`]: the delays and rates of links
//! * `history`: the logins and changes of a run; `observe`: the nodes as they are after a tick
//! * `invariant`: what must be true; `progress`: what must happen
//! * [`entropy`], [`panics`]: time and randomness for all code of the process, and panics
//! * [`seeds`]: runs many seeds, each in a process of its own
//!
//! The modules with a link are public, because the tests in `tests/flow` use them, too.

mod alone;
mod archive_check;
pub mod cluster_setup;
pub mod directory;
pub mod distance;
mod driver;
pub mod entropy;
mod fault;
mod history;
pub mod host;
mod invariant;
pub mod ldap;
pub mod maintenance;
pub mod net;
mod observe;
pub mod panics;
pub mod phone;
mod progress;
pub mod provider;
mod scenario;
pub mod seeds;
mod sites;
mod workload;
mod world;
