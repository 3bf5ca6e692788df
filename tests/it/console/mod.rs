//! The console, as administrators and help desks use it.

mod erasure;
mod journeys;
mod roles;
mod rollout;
mod setup;
mod upload;
