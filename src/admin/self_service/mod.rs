//! What people see and change of their own accounts.

pub(crate) mod account;
pub(crate) mod application;
mod code_draft;
pub(crate) mod enrolment;
mod help_call;
pub(crate) mod invitation;
mod link;
mod notice;
pub(crate) mod password;
