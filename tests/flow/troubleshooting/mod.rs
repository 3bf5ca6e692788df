//! `diagnose` as administrators use it: on a cluster under traffic, in the console and in a terminal.

mod fault;
mod injection;
mod page;
mod site;
mod traffic;
