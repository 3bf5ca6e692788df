//! Remembers panics, wherever they were caught: nothing waits for most of a node's tasks, so their
//! panics would go unnoticed.
//!
//! A run has one thread, and `cargo test` has several runs in one process. So each thread remembers
//! its own panics.

use std::cell::RefCell;
use std::panic;
use std::sync::Once;

static HOOK: Once = Once::new();

thread_local! {
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Forgets an earlier panic of this thread, and remembers its next one.
pub fn watch() {
    FIRST.set(None);
    HOOK.call_once(|| {
        let before = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            FIRST.set(first().or_else(|| Some(info.to_string())));
            before(info);
        }));
    });
}

/// Returns the first panic of this thread since then.
pub fn first() -> Option<String> {
    FIRST.with_borrow(Clone::clone)
}
