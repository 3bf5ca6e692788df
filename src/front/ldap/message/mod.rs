//! LDAP on the wire, as a server sees it (RFC 4511 section 4): it reads requests, and writes
//! responses.

mod filter;
pub(crate) mod oid;
mod request;
pub(crate) mod response;
mod scanner;

pub use filter::{Filter, Filters};
pub use request::{Authentication, Bind, Control, Operation, Request, Scope, Search};
pub use scanner::{ResponseHead, ResponseScanner};
