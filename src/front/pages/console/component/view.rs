//! The content of one page of the console.

use crate::console::component::{Action, Actions, Cell, Component, boxed};
use crate::console::manual::Chapter;

/// What a page says.
#[derive(Default)]
pub(crate) struct View {
    pub(crate) title: String,
    pub(crate) state: Option<Cell>,
    pub(crate) lead: String,
    pub(crate) corner: Option<Box<dyn Component>>,
    pub(crate) form_error: Option<String>,
    /// What would fix that error.
    pub(crate) form_remedy: Option<Actions>,
    /// `None`: the path of the page decides where "Help" leads.
    pub(crate) chapter: Option<Chapter>,
    pub(crate) parts: Vec<Box<dyn Component>>,
}

impl View {
    pub(crate) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// With a line below the title.
    pub(crate) fn lead(self, lead: impl Into<String>) -> Self {
        Self { lead: lead.into(), ..self }
    }

    /// With a pill behind the title.
    pub(crate) fn state(self, pill: Cell) -> Self {
        Self { state: Some(pill), ..self }
    }

    pub(crate) fn explained_in(self, chapter: Chapter) -> Self {
        Self { chapter: Some(chapter), ..self }
    }

    /// With something beside the title.
    pub(crate) fn beside(self, part: impl Component) -> Self {
        Self { corner: Some(Box::new(part)), ..self }
    }

    pub(crate) fn offering(self, actions: impl IntoIterator<Item = Action>) -> Self {
        self.beside(Actions::small(actions))
    }

    pub(crate) fn with(self, part: impl Component) -> Self {
        self.with_all([part])
    }

    pub(crate) fn with_all(mut self, parts: impl IntoIterator<Item = impl Component>) -> Self {
        self.parts.extend(boxed(parts));
        self
    }
}
