//! The providers that deliver mails, texts, calls and pushes, and the phones that get calls.

pub(crate) mod callee;
pub(crate) mod mailbox;
pub(crate) mod push_clouds;
pub(crate) mod smsc;
pub(crate) mod voice_service;
