//! Users and groups, their methods and sessions, and what is done to many of them at once.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

pub mod campaign;
pub mod group;
pub mod job;
mod login;
mod mail;
pub mod outbox;
pub mod recovery;
pub mod role;
mod search;
pub mod self_service;
pub mod session;
pub mod user;

pub use job::Jobs;

/// Users and their methods.
pub struct Users;

/// Groups.
pub struct Groups;

/// Roles and administrators.
pub struct Roles;

/// Lists and counts of users.
pub struct Search;

/// Enrolment campaigns.
pub struct Campaigns;

/// Previews of the emails to users.
pub struct Emails;

/// Access passes, and the verification of callers.
pub struct Recovery;

/// What users do to their own accounts.
pub struct SelfService;

/// Sessions of the console and the portal.
pub struct Sessions;

/// Sign-ins through the API.
pub struct SignIns;
