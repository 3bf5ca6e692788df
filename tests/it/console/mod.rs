//! The console, as administrators and help desks use it.

mod journeys;
mod roles;
mod rollout;
mod setup;
mod upload;
