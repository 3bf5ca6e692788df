//! What names mean. No other module decides this.
//!
//! * [`matching`]: which user a typed name means. A gateway trusts the name that was typed, so
//!   Watchword must mean the same account by it.
//! * [`realm`]: further names of a domain, which an administrator lists.
//! * [`application`]: the name under which applications know a user. They key their accounts by
//!   it, so it must not depend on other users.
//!
//! [`name`](super::name) folds spellings, and [`name_index`](super::name_index) says who holds a name.

pub mod application;
pub mod matching;
pub mod realm;
