//! Buttons and links.

use askama::Template;

use crate::console::component::TICKET;
use crate::console::shared::request::ConsoleRequest;

/// Something that somebody can do.
pub(crate) struct Action {
    label: String,
    /// The page, behind the path of the console.
    to: String,
    is_link: bool,
    class: String,
    /// What it is about, for people who cannot see the row in which it stands.
    about: String,
    fields: Vec<(&'static str, String)>,
}

impl Action {
    /// Leads to a page.
    pub(crate) fn link(label: impl Into<String>, to: impl Into<String>) -> Self {
        let (about, fields) = Default::default();
        Self {
            label: label.into(),
            to: to.into(),
            is_link: true,
            class: "plain".to_owned(),
            about,
            fields,
        }
    }

    /// Does something at once. `console.js` gives its page a field for the ticket.
    pub(crate) fn post(label: impl Into<String>, to: impl Into<String>) -> Self {
        Self { is_link: false, ..Self::link(label, to) }
    }

    pub(crate) fn field(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.fields.push((name, value.into()));
        self
    }

    /// Confirms what the request `cx` has asked for, and keeps its ticket.
    pub(crate) fn confirming(self, cx: &ConsoleRequest) -> Self {
        match cx.form().get(TICKET) {
            "" => self,
            ticket => self.field(TICKET, ticket),
        }
    }

    pub(crate) fn about(self, about: impl Into<String>) -> Self {
        Self { about: about.into(), ..self }
    }

    /// The one that most people want on this page.
    pub(crate) fn first(self) -> Self {
        Self { class: String::new(), ..self }
    }

    pub(crate) fn dangerous(self) -> Self {
        Self { class: "danger".to_owned(), ..self }
    }

    pub(crate) fn when(self, is_offered: bool) -> Option<Self> {
        is_offered.then_some(self)
    }
}

/// Actions in a row.
#[derive(Template)]
#[template(path = "console/actions.html")]
pub(crate) struct Actions {
    class: &'static str,
    actions: Vec<Action>,
    menu: Option<Menu>,
}

/// Rare actions, folded behind one button.
struct Menu {
    label: &'static str,
    /// What they are about, for people who cannot see the row in which it stands.
    about: String,
    actions: Vec<Action>,
}

impl Actions {
    pub(crate) fn new(actions: impl IntoIterator<Item = Action>) -> Self {
        Self { class: "actions", actions: actions.into_iter().collect(), menu: None }
    }

    /// Beside a heading, or in a table.
    pub(crate) fn small(actions: impl IntoIterator<Item = Action>) -> Self {
        let small = |action: Action| Action { class: action.class + " tight", ..action };
        Self { class: "row", actions: actions.into_iter().map(small).collect(), menu: None }
    }

    /// With a menu at their end, unless that would be empty.
    pub(crate) fn with_menu(
        self,
        label: &'static str,
        about: impl Into<String>,
        actions: impl IntoIterator<Item = Action>,
    ) -> Self {
        let menu = Menu { label, about: about.into(), actions: Self::small(actions).actions };
        Self { menu: Some(menu).filter(|menu| !menu.actions.is_empty()), ..self }
    }
}
