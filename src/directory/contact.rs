//! What has passed between one request and a directory's servers.
//!
//! A directory counts wrong passwords, so a request may go to another node only while no server can
//! have its password. Each protocol reports here at the one place where it sends a password. The record
//! belongs to the task, so that its owner can also read it while the request still waits.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

tokio::task_local! {
    static CONTACT: Contact;
}

/// The record of one request. Clones share it.
#[derive(Clone, Default)]
pub struct Contact(Arc<Flags>);

#[derive(Default)]
struct Flags {
    has_sent_password: AtomicBool,
    has_answer: AtomicBool,
}

impl Contact {
    /// Runs `request`, and records what it does.
    pub fn record<F: Future>(&self, request: F) -> impl Future<Output = F::Output> + use<F> {
        CONTACT.scope(self.clone(), request)
    }

    /// Whether a server may have the user's password.
    pub fn has_sent_password(&self) -> bool {
        self.0.has_sent_password.load(Ordering::Relaxed)
    }

    /// Whether a server has answered. Some requests end without one, such as that for an empty password.
    pub fn has_answer(&self) -> bool {
        self.0.has_answer.load(Ordering::Relaxed)
    }
}

/// Call this before a user's password, or what stands for it, can leave the node.
pub(crate) fn note_password_sent() {
    with_flags(|flags| flags.has_sent_password.store(true, Ordering::Relaxed));
}

/// Takes that back, if the request's only server has certainly not got the password.
pub(crate) fn note_password_undelivered() {
    with_flags(|flags| flags.has_sent_password.store(false, Ordering::Relaxed));
}

pub(crate) fn note_answer() {
    with_flags(|flags| flags.has_answer.store(true, Ordering::Relaxed));
}

fn with_flags(change: impl FnOnce(&Flags)) {
    // Nobody records an administrator's test or a sync.
    let _ = CONTACT.try_with(|contact| change(&contact.0));
}
