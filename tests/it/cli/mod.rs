//! The commands of administrators.

pub(crate) mod administrators;
mod demo;
mod devices;
mod stock;
mod usage;
mod web_clients;
