//! What people see and change of their own accounts.

pub(crate) mod account;
mod application;
mod code_draft;
pub(crate) mod enrolment;
mod link;
mod notice;
pub(crate) mod password;
