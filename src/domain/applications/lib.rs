//! Applications with their policies, API keys and gateways.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

pub mod api_key;
pub mod client;
pub mod gateway;
pub mod impact;
pub mod logout;
mod passkey_root;
mod policy;

pub use client::requests::RequestLog;
pub use impact::scan::Previews;

/// Applications, and the catalogue.
pub struct Applications;

/// Shared policies, and the roots of passkeys.
pub struct Policies;

/// The API keys of applications.
pub struct ApiKeys;

/// RADIUS gateways, their connections and drills.
pub struct Gateways;
