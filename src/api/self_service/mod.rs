//! Operations of people on their own accounts.

pub(crate) mod account;
pub(crate) mod enrolment;
