//! People: the list, the page of one person, and what administrators and help desks do for them.

pub(super) mod access;
pub(super) mod access_pass;
pub(super) mod account;
pub(super) mod annotation;
mod attribute;
pub(super) mod browsers;
pub(super) mod bulk;
pub(super) mod deleted;
pub(super) mod entra;
pub(super) mod exemption;
mod finding;
mod groups;
pub(super) mod guesses;
pub(super) mod help_call;
pub(super) mod help_desk;
pub(super) mod import;
pub(super) mod job;
mod job_rows;
mod job_words;
pub(super) mod list;
pub(super) mod memberships;
pub(super) mod name_list;
pub(super) mod person;
pub(super) mod personal_data;
pub(super) mod rare_changes;
pub(super) mod recovery_request;
pub(super) mod verification;
