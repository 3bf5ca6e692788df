//! What people see and change of their own accounts.

pub(crate) mod account;
pub(crate) mod application;
mod code_draft;
mod enrolment;
mod help_call;
pub(crate) mod invitation;
pub(crate) mod link;
pub(crate) mod password;
