//! What the console's pages are made of. Each component has one template, which escapes all that it
//! is given.

mod action;
mod chart;
pub(super) mod end;
mod field;
mod form;
mod impact;
mod ordered_list;
mod progress_chart;
mod refusal;
mod sort;
mod table;
mod tabs;
mod view;

use std::fmt::Display;

use askama::Template;

pub(super) use action::{Action, Actions};
pub(super) use chart::Chart;
pub(super) use field::{Field, FieldOption};
pub(super) use form::{Changes, Form, Mistake, TICKET};
pub(super) use impact::Impact;
pub(super) use ordered_list::{ItemOrder, OrderedItem, OrderedList};
pub(super) use progress_chart::ProgressChart;
pub(super) use refusal::FormRefusal;
pub(super) use sort::{SORTING, is_descending};
pub(super) use table::{Cell, Facts, Table};
pub(super) use tabs::Tabs;
pub(super) use view::View;

/// A part of a page. Only templates are parts, so a page may contain what a part writes as it is.
pub(crate) trait Component: Display + Send + Sync + 'static {}

impl<T: Template + Send + Sync + 'static> Component for T {}

/// How something stands. Each tone has a colour and a shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tone {
    Good,
    Warn,
    Bad,
    Plain,
}

impl Tone {
    pub(super) fn of(is_good: bool) -> Self {
        if is_good { Self::Good } else { Self::Bad }
    }

    fn class(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Warn => "warn",
            Self::Bad => "bad",
            Self::Plain => "",
        }
    }
}

/// A text in which moments are marked, so that a script can put them into the reader's time.
#[derive(Template)]
#[template(path = "console/prose.html")]
pub(super) struct Prose<'a> {
    text: &'a str,
}

impl<'a> Prose<'a> {
    /// How the API writes a moment.
    const MOMENT: &'static [u8] = b"0000-00-00T00:00:00Z";

    pub(super) fn of(text: &'a str) -> Self {
        Self { text }
    }

    /// The pieces of the text, each with whether it is a moment.
    fn pieces(&self) -> Vec<(bool, &'a str)> {
        let fits =
            |(byte, wanted): (&u8, &u8)| byte == wanted || *wanted == b'0' && byte.is_ascii_digit();
        let is_moment = |bytes: &[u8]| bytes.iter().zip(Self::MOMENT).all(fits);
        let (mut pieces, mut rest) = (Vec::new(), self.text);
        while let Some(at) = rest.as_bytes().windows(Self::MOMENT.len()).position(is_moment) {
            let (before, from) = rest.split_at(at);
            let (moment, behind) = from.split_at(Self::MOMENT.len());
            pieces.extend([(false, before), (true, moment)]);
            rest = behind;
        }
        pieces.push((false, rest));
        pieces
    }
}

/// A paragraph.
#[derive(Template, Default)]
#[template(path = "console/text.html")]
pub(super) struct Text {
    class: String,
    strong: String,
    text: String,
    link: Option<(&'static str, String)>,
}

impl Text {
    pub(super) fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    pub(super) fn quiet(text: impl Into<String>) -> Self {
        Self { class: "small quiet".to_owned(), ..Self::new(text) }
    }

    /// Something that must be read across a room.
    pub(super) fn big(text: impl Into<String>) -> Self {
        Self { class: "big".to_owned(), ..Self::new(text) }
    }

    /// A box that says how something stands, and what to do.
    pub(super) fn notice(tone: Tone, strong: impl Into<String>, text: impl Into<String>) -> Self {
        Self { class: format!("notice {}", tone.class()), strong: strong.into(), ..Self::new(text) }
    }

    pub(super) fn link(self, label: &'static str, to: impl Into<String>) -> Self {
        Self { link: Some((label, to.into())), ..self }
    }
}

/// Something that is shown once, to be copied.
#[derive(Template)]
#[template(path = "console/secret.html")]
pub(super) struct SecretBox {
    pub(super) text: String,
}

/// Parts under a heading.
#[derive(Template, Default)]
#[template(path = "console/card.html")]
pub(super) struct Card {
    title: String,
    corner: Option<Actions>,
    parts: Vec<Box<dyn Component>>,
}

impl Card {
    pub(super) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// A card with one part, and no heading.
    pub(super) fn of(part: impl Component) -> Self {
        Self::default().with(part)
    }

    pub(super) fn with(self, part: impl Component) -> Self {
        self.with_all([part])
    }

    pub(super) fn with_all(mut self, parts: impl IntoIterator<Item = impl Component>) -> Self {
        self.parts.extend(boxed(parts));
        self
    }

    /// With actions beside the heading.
    pub(super) fn offering(self, actions: impl IntoIterator<Item = Action>) -> Self {
        Self { corner: Some(Actions::small(actions)), ..self }
    }
}

pub(super) fn boxed(
    parts: impl IntoIterator<Item = impl Component>,
) -> impl Iterator<Item = Box<dyn Component>> {
    parts.into_iter().map(|part| Box::new(part) as Box<dyn Component>)
}

/// Parts below each other, as one part.
#[derive(Template, Default)]
#[template(path = "console/stack.html")]
pub(super) struct Stack {
    parts: Vec<Box<dyn Component>>,
}

impl Stack {
    pub(super) fn with(self, part: impl Component) -> Self {
        self.with_all([part])
    }

    pub(super) fn with_all(mut self, parts: impl IntoIterator<Item = impl Component>) -> Self {
        self.parts.extend(boxed(parts));
        self
    }
}

/// How far something has got.
#[derive(Template)]
#[template(path = "console/progress.html")]
pub(super) struct ProgressBar {
    pub(super) label: String,
    pub(super) percent: u64,
}

/// Cards side by side, where there is room.
#[derive(Template)]
#[template(path = "console/columns.html")]
pub(super) struct CardColumns {
    pub(super) wide: Vec<Card>,
    pub(super) narrow: Vec<Card>,
}

/// Figures, each of which opens its list.
#[derive(Template)]
#[template(path = "console/counts.html")]
pub(super) struct Counters {
    pub(super) counts: Vec<Count>,
}

pub(super) struct Count {
    pub(super) figure: String,
    pub(super) label: &'static str,
    pub(super) note: String,
    pub(super) to: String,
}

/// Figures with their labels, side by side.
#[derive(Template)]
#[template(path = "console/figures.html")]
pub(super) struct Figures {
    pub(super) figures: Vec<(String, &'static str)>,
}

/// Parts of a whole, as one bar with a legend.
#[derive(Template)]
#[template(path = "console/shares.html")]
pub(super) struct Shares {
    label: &'static str,
    total: u64,
    parts: Vec<Share>,
}

struct Share {
    label: &'static str,
    start: u64,
    count: u64,
    to: Option<String>,
}

impl Shares {
    /// Up to four parts, the best first.
    pub(super) fn new(
        label: &'static str,
        counts: impl IntoIterator<Item = (&'static str, u64)>,
    ) -> Self {
        let mut shares = Self { label, total: 0, parts: Vec::new() };
        for (label, count) in counts {
            shares.parts.push(Share { label, start: shares.total, count, to: None });
            shares.total += count;
        }
        shares
    }

    /// With the list of each part, in their order.
    pub(super) fn linking(mut self, pages: impl IntoIterator<Item = String>) -> Self {
        self.parts.iter_mut().zip(pages).for_each(|(part, page)| part.to = Some(page));
        self
    }
}

/// A part that a script keeps up to date; see [`super::shared::live`].
#[derive(Template)]
#[template(path = "console/live.html")]
pub(super) struct Live {
    from: String,
    part: Box<dyn Component>,
    /// A part that changes all the time can be stopped. One that changes once is read aloud.
    can_pause: bool,
}

impl Live {
    pub(super) fn new(from: impl Into<String>, part: impl Component) -> Self {
        Self { from: from.into(), part: Box::new(part), can_pause: true }
    }

    pub(super) fn once(from: impl Into<String>, part: impl Component) -> Self {
        Self { can_pause: false, ..Self::new(from, part) }
    }
}

/// A number with commas between its thousands.
pub(super) fn figure(number: u64) -> String {
    match number {
        ..1_000 => number.to_string(),
        _ => format!("{},{:03}", figure(number / 1_000), number % 1_000),
    }
}

/// "1 node" or "2 nodes".
pub(super) fn counted(number: u64, one: &str, many: &str) -> String {
    format!("{} {}", figure(number), if number == 1 { one } else { many })
}

/// "1 user" or "2 users".
pub(super) fn headcount(number: u64) -> String {
    counted(number, "user", "users")
}

/// A time with its unit. An audit must not round: 150 seconds are not 2 minutes.
pub(super) fn duration(ms: u64) -> String {
    let units = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "minutes")];
    match units.into_iter().find(|(unit, _)| ms >= 2 * unit && ms.is_multiple_of(*unit)) {
        Some((unit, name)) => format!("{} {name}", ms / unit),
        None if ms == 1000 => "1 second".to_owned(),
        None if ms.is_multiple_of(1000) => format!("{} seconds", ms / 1000),
        None => format!("{ms} ms"),
    }
}

/// The text with a capital at its beginning. The nodes begin without one.
pub(super) fn capital(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// What the nodes say, as a sentence. A setting at its beginning keeps its spelling.
pub(super) fn sentence(text: &str) -> String {
    let text = text.trim_end_matches('.');
    match text.split(' ').next().is_some_and(|word| word.contains(['.', '/'])) {
        true => format!("{text}."),
        false => format!("{}.", capital(text)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_escaped_and_its_moments_are_marked() {
        assert_eq!(
            Prose::of("<b>ö until 2026-12-22T01:36:00Z.").to_string(),
            "&#60;b&#62;ö until <time datetime=\"2026-12-22T01:36:00Z\">2026-12-22 01:36:00 UTC</time>."
        );
        assert_eq!(headcount(1_002_030), "1,002,030 users");
    }
}
