//! The page of a preview: its progress, its result or why there is none, and the buttons.

use askama::Template;
use watchword_api::{AccessChange, ImpactReport, ImpactStatus};

use super::{INTENT, Intent, POSITION, invitation, summary};
use crate::console::component::{Card, ProgressBar, Text, Tone, View, sentence};
use crate::console::shared::request::ConsoleRequest;

/// Each page gives its forms a new one.
const FORM_ID: &str = "form-id";

/// `notice` says what the request has done besides.
pub(super) fn view(
    cx: &ConsoleRequest,
    change: &AccessChange,
    report: &ImpactReport,
    intent: Intent,
    notice: Option<Text>,
) -> View {
    let card = Card::new("Impact of this change");
    let card = if report.status == ImpactStatus::Running {
        let label = format!("Reading the sign-in log: {} %", report.percent);
        let skip = Button::of("Save without preview", Intent::Confirm);
        let draft = Draft::new(cx, report, "Continue", intent, [skip]);
        card.with(ProgressBar { label, percent: report.percent }).with(draft)
    } else if let Some(obstacle) = report.status.obstacle() {
        card.with(Text::notice(Tone::Warn, "No preview available.", sentence(obstacle)))
            .with(Draft::new(cx, report, "Save without preview", Intent::Confirm, []))
    } else {
        let invite = invitation::label(cx, report).map(|label| Button::of(label, Intent::Invite));
        let has_names = report.effects.iter().any(|group| !group.users.is_empty());
        let export = has_names.then(|| Button::of("Export CSV", Intent::Export));
        let buttons = invite.into_iter().chain(export);
        let draft = Draft::new(cx, report, "Save changes", Intent::Confirm, buttons);
        card.with(summary::of(report)).with(draft)
    };
    let (AccessChange::Application { name, .. }
    | AccessChange::Policy { name, .. }
    | AccessChange::Assignment { name, .. }) = change;
    View::new(format!("Review changes to {name}"))
        .lead("These changes have not been saved yet.")
        .with_all(notice)
        .with(card)
}

/// The form that was sent, in hidden fields.
#[derive(Template)]
#[template(path = "console/draft.html")]
struct Draft {
    to: String,
    /// They follow the buttons. So the intent of a button comes before that of `main_button`, which is
    /// among these.
    fields: Vec<(String, String)>,
    main_button: &'static str,
    /// Whether a script presses the main button.
    is_running: bool,
    buttons: Vec<Button>,
}

impl Draft {
    fn new(
        cx: &ConsoleRequest,
        report: &ImpactReport,
        main_button: &'static str,
        intent: Intent,
        buttons: impl IntoIterator<Item = Button>,
    ) -> Self {
        let position = report.log_position.to_string();
        let sent =
            cx.form().pairs().filter(|(name, _)| ![INTENT, POSITION, FORM_ID].contains(name));
        let mut fields: Vec<_> =
            sent.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        fields.push((INTENT.to_owned(), intent.word().to_owned()));
        fields.push((POSITION.to_owned(), position));
        // A form that a picker has sent is shown again with its values, and is not saved.
        let back = Button { label: "Back to form".to_owned(), name: "picker", value: INTENT };
        Self {
            to: cx.here(),
            fields,
            main_button,
            is_running: report.status == ImpactStatus::Running,
            buttons: [back].into_iter().chain(buttons).collect(),
        }
    }
}

struct Button {
    label: String,
    name: &'static str,
    value: &'static str,
}

impl Button {
    fn of(label: impl Into<String>, intent: Intent) -> Self {
        Self { label: label.into(), name: INTENT, value: intent.word() }
    }
}
