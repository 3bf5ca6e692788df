//! The providers that deliver mails, texts, calls and pushes, and the phones that get calls.

pub(super) mod callee;
pub(super) mod mailbox;
pub(super) mod push_clouds;
pub(super) mod smsc;
pub(super) mod voice_service;
