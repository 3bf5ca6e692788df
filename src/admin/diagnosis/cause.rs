//! A cause that a rule has found.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::net::IpAddr;

use watchword_admin_kit::history::audit;
use watchword_api::{AlertView, CauseCode, CauseView, Medium, Permission, Remedy};
use watchword_base::output::escaped;
use watchword_core::gateway::RadiusGateway;
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::time::Timestamp;

use super::changes::Change;
use super::facts::Facts;

/// Which sign-ins a cause makes fail. By this, a user's failure is known as its consequence.
pub(super) enum Effect {
    /// None by itself, or only those of the user whom it names.
    None,
    /// All of them.
    Cluster,
    /// Those that need this directory.
    Directory(DirectoryId),
    /// Those that need this kind of message.
    Delivery(Medium),
    /// Those through these gateways.
    Gateways(Vec<FailingGateway>),
    /// All of these users' sign-ins.
    Users(BTreeSet<UserId>),
    /// The sign-ins with these numbers.
    SignIns(BTreeSet<u64>),
}

impl Effect {
    /// Whether requests from `address` fail by it.
    pub(super) fn drops_from(&self, address: IpAddr) -> bool {
        let Self::Gateways(all) = self else { return false };
        all.iter().any(|it| it.gateway.address == address || it.new_address == Some(address))
    }
}

pub(super) struct FailingGateway {
    pub(super) gateway: RadiusGateway,
    /// Where its requests come from now, if it has moved.
    pub(super) new_address: Option<IpAddr>,
    pub(super) since: Timestamp,
}

/// Its sentences may quote users, gateways and servers, so it escapes them all.
pub(super) struct Cause {
    view: CauseView,
    pub(super) effect: Effect,
}

impl Cause {
    pub(super) fn new(code: CauseCode, subject: impl Display, text: &str) -> Self {
        let view = CauseView {
            code,
            subject: escaped(&subject.to_string()).into_owned(),
            text: sentence(text),
            details: Vec::new(),
            remedy: None,
            change: None,
        };
        Self { view, effect: Effect::None }
    }

    /// A cause in the words of `alert`.
    pub(super) fn of_alert(code: CauseCode, subject: impl Display, alert: &AlertView) -> Self {
        let (first, rest) = alert.text.split_once(". ").unwrap_or((&alert.text, ""));
        Self::new(code, subject, first).with_detail(rest)
    }

    pub(super) fn with_effect(self, effect: Effect) -> Self {
        Self { effect, ..self }
    }

    pub(super) fn with_detail(mut self, text: &str) -> Self {
        self.add_detail(text);
        self
    }

    pub(super) fn with_remedy(mut self, remedy: Remedy) -> Self {
        self.view.remedy = Some(remedy);
        self
    }

    /// Adds when and by whom `what` happened, if there is such a change and the reader may see it.
    pub(super) fn with_change(
        mut self,
        facts: &Facts<'_>,
        what: &str,
        change: Option<&Change>,
    ) -> Self {
        let is_visible = |it: &&Change| facts.permits_for(Permission::SeeChanges, it.event.user);
        let Some(change) = change.filter(is_visible) else { return self };
        let entry = audit::view(change.number, &change.event);
        let ticket = entry.ticket().map(|ticket| format!(" ({ticket})")).unwrap_or_default();
        self.view.change = Some(change.number);
        self.with_detail(&format!("{what} at {} by {}{ticket}", entry.time, entry.initiator()))
    }

    pub(super) fn add_detail(&mut self, text: &str) {
        if !text.is_empty() {
            self.view.details.push(sentence(text));
        }
    }

    /// Says first how it affects the user who was asked about.
    pub(super) fn add_user_detail(&mut self, text: &str) {
        self.view.details.insert(0, sentence(text));
    }

    pub(super) fn code(&self) -> CauseCode {
        self.view.code
    }

    pub(super) fn text(&self) -> &str {
        &self.view.text
    }

    pub(super) fn change(&self) -> Option<u64> {
        self.view.change
    }

    pub(super) fn into_view(self) -> CauseView {
        self.view
    }
}

fn sentence(text: &str) -> String {
    let end = if text.ends_with(['.', '?']) { "" } else { "." };
    format!("{}{end}", escaped(text))
}
