//! Single sign-on for web applications: one session in the browser, and what each application has
//! got from it.
//!
//! ```text
//!   sign-in at the pages ──► WebSession ──► a login at each client ──► redeemed once ──► ClientSession
//! ```
//!
//! Each arrow is an entry of the log. A session opens no application by itself: it is a proof in a
//! login, which `apply` checks against the policy of that client like any other. Only [`claims`]
//! knows a protocol.

mod audience;
pub mod claims;
mod client_session;
mod entra_link;
mod identifier;
mod identity;
mod logout;
mod session;
mod signing_key;

pub use client_session::{ClientSession, ClientSessions, TokenDigest, Tokens};
pub use entra_link::{EntraAccount, EntraLink, EntraLinks, EntraMatch};
pub use identifier::{IdentifierIndex, Ownership, WithheldIdentifier};
pub use identity::Identity;
pub(crate) use logout::Entered;
pub use logout::{Logouts, PendingLogout};
pub use session::{Assurance, ShownFactor, ShownPassword, WebSession};
pub use signing_key::{KeyPurpose, SigningKey};
