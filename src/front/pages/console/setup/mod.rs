//! The first steps with a new cluster: the first owner, and the list that leads on from there.

pub(super) mod first_owner;
mod list;
mod self_enrolment;

pub(super) use list::{Guidance, guidance, live_part, routes, view};
