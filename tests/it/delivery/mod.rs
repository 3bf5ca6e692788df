//! Apps, SMS, calls and mail, with real providers.

pub(crate) mod app;
mod call;
pub(crate) mod mail;
mod outbox;
pub(crate) mod pending_login;
mod push;
mod relay;
pub(crate) mod sms;
mod voice;
