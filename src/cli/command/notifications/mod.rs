//! Commands about SMS, calls, push notifications and email.

pub mod mails;
pub mod providers;
pub mod recordings;
