//! The pages to which alerts and advice lead.

use watchword_api::{self as api, Permission};

use crate::console::component::Action;
use crate::console::shared::request::ConsoleRequest;
use crate::console::{node, sign_ins, source};

/// A page on which a problem can be fixed.
pub(super) struct Destination {
    pub(super) label: &'static str,
    pub(super) page: String,
    pub(super) needs: Permission,
}

impl Destination {
    pub(super) fn new(label: &'static str, page: &str, needs: Permission) -> Self {
        Self { label, page: page.to_owned(), needs }
    }

    pub(super) fn disconnects() -> Self {
        Self::new("Review disconnects", super::gateway::DISCONNECTS, api::ListDisconnects::NEEDS)
    }

    pub(super) fn offline_mode() -> Self {
        Self::new("View offline mode", node::alone::PAGE, api::ShowLeases::NEEDS)
    }

    pub(super) fn objected_sign_ins() -> Self {
        Self::new("View sign-ins", sign_ins::OBJECTED, api::ListAttempts::NEEDS)
    }

    pub(super) fn sync_source(name: &str) -> Self {
        Self::new("View directory sync", &source::page_of(name), api::ShowSource::NEEDS)
    }

    /// `None`: the administrator may not open the page, or is on it already.
    pub(super) fn link(self, cx: &ConsoleRequest) -> Option<Action> {
        let is_useful = cx.caller.has(self.needs) && cx.path != self.page;
        Action::link(self.label, self.page).when(is_useful)
    }
}
