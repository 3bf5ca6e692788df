//! A source, with the order of its rules that the page's address proposes.

use watchword_api::{RuleSpec, RuleView, ShowSource, SourceState, SourceView, Versioned};
use watchword_sign_in::PageError;

use crate::console::component::ItemOrder;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::source::page_of;

/// A source that an administrator is looking at, or changing.
pub(super) struct SourceDraft {
    pub(super) source: SourceView,
    pub(super) version: String,
    pub(super) order: ItemOrder,
}

impl SourceDraft {
    /// Addresses name rules by their numbers. So this refuses an address that was made for another
    /// version of the source.
    pub(super) async fn load(cx: &ConsoleRequest, name: &str) -> Result<Self, PageError> {
        let Versioned { version, record } = cx.call(ShowSource { name: name.into() }).await?;
        if cx.query.given("version").is_some_and(|seen| seen != version) {
            return Err(PageError::refused(format!(
                "changes not saved: {name} was modified after you opened this page. Reopen it \
                 from the Directories page and review its sync rules"
            )));
        }
        let order = ItemOrder::read(cx.query.get("order"), record.rules.len())?;
        Ok(Self { source: record, version, order })
    }

    pub(super) fn name(&self) -> String {
        self.source.name.clone()
    }

    /// The source's own page, or one below it such as `/settings`.
    pub(super) fn page(&self, below: &str) -> String {
        page_of(&self.source.name) + below
    }

    /// The same, for this version and with the rules in `order`.
    pub(super) fn page_in(&self, below: &str, order: &ItemOrder, rule: Option<usize>) -> String {
        // An address that names no rule by its number fits every version.
        let version = if order.is_changed() || rule.is_some() { &*self.version } else { "" };
        let (order, rule) = (order.to_string(), rule.map(|number| number.to_string()));
        let rule = rule.as_deref().unwrap_or_default();
        address(&self.page(below), [("rule", rule), ("order", &order), ("version", version)])
    }

    pub(super) fn rule_views(&self) -> Vec<&RuleView> {
        self.order.apply(&self.source.rules)
    }

    pub(super) fn rules(&self) -> Vec<RuleSpec> {
        self.rule_views().into_iter().map(|view| view.rule.clone()).collect()
    }

    /// Whether it waits for an administrator to start its first run.
    pub(super) fn is_new(&self) -> bool {
        self.source.state == SourceState::New
    }
}
