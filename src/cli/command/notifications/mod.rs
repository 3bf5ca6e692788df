//! Commands about SMS, calls, push notifications and email.

pub mod mails;
pub mod outbox;
pub mod providers;
pub mod recordings;
