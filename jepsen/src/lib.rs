//! Injects faults into real Watchword processes, and proves what the processes did.
//!
//! A run creates five hosts in private namespaces and starts a cluster on them. Clients use the
//! cluster while a nemesis causes faults, and the run records every invocation and completion.
//! Afterwards checkers read only this history. In reading order:
//!
//! * [`history`]: the record of a run.
//! * [`rng`]: random numbers that follow from the run's seed.
//! * [`wait`]: waits for other processes.
//! * [`lab`]: hosts, with everything that can break.
//! * [`site`]: the sites of a cluster, and the turns in which they fail.
//! * [`branch`]: a site that may go on alone, and the ways in which it is cut off.
//! * [`nemesis`]: the faults, their schedule, and their evidence.
//! * [`client`]: the protocols of the product's users.
//! * [`db`]: the cluster under test.
//! * [`generator`], [`workload`]: the operations of the clients.
//! * [`drill`]: disasters, and the restores after them.
//! * [`operation`]: pairs of invocations and completions.
//! * [`fault`]: the faults of a history, as periods of time.
//! * [`checker`]: from a history to a verdict.
//! * [`edn`]: the history in Jepsen's format, for other checkers.
//! * [`report`]: the verdict with its evidence, for people.
//! * [`run`]: one run, from its options to its verdict.
//! * [`suite`], [`runner`]: many runs, each in a process of its own.
//! * [`cli`]: the commands.

pub mod branch;
pub mod checker;
pub mod cli;
pub mod client;
pub mod db;
pub mod drill;
pub mod edn;
pub mod fault;
pub mod generator;
pub mod history;
pub mod lab;
pub mod nemesis;
pub mod operation;
pub mod report;
pub mod rng;
pub mod run;
pub mod runner;
#[cfg(test)]
mod sample;
pub mod site;
pub mod suite;
pub mod wait;
pub mod workload;
