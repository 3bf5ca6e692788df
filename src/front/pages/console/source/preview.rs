//! Shows whom a change of a source would affect, and then saves it.

use axum::extract::Path;
use axum::routing::post;
use serde_json::json;
use watchword_api::{
    AffectedPeople, AffectedPerson, EditSource, GroupTurnover, PreviewSource, PreviewSpec,
    PreviewView, RunSource, RunSpec, SourceEdit,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Impact, Table, Text, Tone, View, counted, headcount,
    sentence,
};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::source::draft::SourceDraft;
use crate::console::source::{namesakes, settings};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/directories/source/{name}/preview", EditSource::NEEDS, post(of_order)),
        Route::new("/directories/source/{name}/save", EditSource::NEEDS, post(save)),
        Route::new("/directories/source/{name}/relink", RunSource::NEEDS, get_or_post(relink)),
    ]
}

async fn of_order(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let draft = SourceDraft::load(&cx, &name).await?;
    let rules = draft.order.is_changed().then(|| draft.rules());
    show(&cx, &draft, SourceEdit { rules, ..SourceEdit::default() }).await
}

/// The page that previews `change`. A change that cannot be previewed is refused, so that the form
/// that it came from is shown again.
pub(super) async fn show(
    cx: &ConsoleRequest,
    draft: &SourceDraft,
    change: SourceEdit,
) -> PageResult {
    let body = PreviewSpec { change: change.clone(), ..PreviewSpec::default() };
    let preview = cx.call(PreviewSource { name: draft.name(), body }).await?;
    if let Some(failure) = preview.failure {
        return Err(PageError::refused(format!("changes not saved. {}", sentence(&failure))));
    }
    let save = |label: &str| save_button(draft, &change, label).confirming(cx);
    let removed: usize = preview.groups.iter().map(|group| group.removed as usize).sum();
    let actions = match (draft.is_new(), preview.left.count + preview.losing_names.count + removed)
    {
        (true, _) => vec![
            save("Save and start initial sync").field("start", "yes").first(),
            save("Save without syncing"),
        ],
        (false, 0) => vec![save("Save").first()],
        (false, _) => vec![save("Save").dangerous()],
    };
    let actions = actions.into_iter().chain([Action::link("Cancel", draft.page(""))]);
    let unchanged = (preview.unchanged > 0).then(|| {
        let people = counted(preview.unchanged as u64, "user", "users");
        Text::quiet(format!("No changes for {people}."))
    });
    let card = Card::of(impact(&preview)).with_all(unchanged).with_all(groups(&preview));
    let card = card.with(Actions::new(actions));
    let view =
        View::new(format!("Preview: {}", draft.name())).lead("No changes have been applied yet.");
    let doubts =
        preview.warnings.iter().map(|it| Text::notice(Tone::Warn, "Review the sync rules.", it));
    let view = view.with_all(settings::deletion_warning(&draft.source, &change));
    cx.show(
        view.with_all(warning(draft, &preview))
            .with_all(namesakes::notice(&preview))
            .with_all(doubts)
            .with(card),
    )
}

/// A button that saves `change`, unless the source has changed meanwhile.
pub(super) fn save_button(draft: &SourceDraft, change: &SourceEdit, label: &str) -> Action {
    let save = Action::post(label, draft.page("/save"));
    save.field("change", json!(change).to_string()).field("version", &draft.version)
}

fn warning(draft: &SourceDraft, preview: &PreviewView) -> Option<Text> {
    let (left, limit) = (preview.left.count, draft.source.leaver_limit);
    let what = match left {
        0 => return None,
        _ if left >= draft.source.people => {
            "All users from this sync source would be deprovisioned.".to_owned()
        }
        _ => format!("{} would be deprovisioned.", headcount(left as u64)),
    };
    let next = match preview.needs_approval {
        true => {
            format!(
                "More than {limit} are no longer visible in the directory, or all of them. These can \
                 sign in without their roles until it is approved, or for a day."
            )
        }
        false => "Deprovisioned users are disabled immediately. Their methods are kept until the \
             users are deleted."
            .into(),
    };
    Some(Text::notice(Tone::Bad, what, next))
}

fn impact(preview: &PreviewView) -> Impact {
    let effects: [(Tone, &AffectedPeople, &'static str); 7] = [
        (Tone::Bad, &preview.left, "would be disabled"),
        (Tone::Bad, &preview.losing_names, "would lose a sign-in name"),
        (Tone::Warn, &preview.linked, "would be linked to existing users"),
        (Tone::Good, &preview.added, "would be added"),
        (Tone::Good, &preview.returned, "would be re-enabled"),
        (Tone::Plain, &preview.changed, "would be updated"),
        (Tone::Warn, &preview.passed_over, "would be skipped"),
    ];
    effects.into_iter().fold(Impact::default(), |impact, (tone, who, what)| {
        impact.with(tone, who.count, what, who.people.iter().map(named))
    })
}

/// The synced groups whose members would change.
fn groups(preview: &PreviewView) -> Option<Table> {
    let row = |group: &GroupTurnover| {
        let held = if group.needs_approval { "Stricter policy stays until approved" } else { "" };
        let removed = Cell::number(group.removed.into()).note(held);
        vec![Cell::text(&group.name), Cell::number(group.added.into()), removed]
    };
    let columns = ["Group", "Members added", "Members removed"];
    (!preview.groups.is_empty()).then(|| Table::new(&columns, preview.groups.iter().map(row)))
}

fn named(person: &AffectedPerson) -> (String, String) {
    let AffectedPerson { username, full_name, detail } = person;
    match (full_name.is_empty(), detail.is_empty()) {
        (true, _) => (username.clone(), detail.clone()),
        (false, true) => (full_name.clone(), username.clone()),
        (false, false) => (full_name.clone(), format!("{username} · {detail}")),
    }
}

async fn save(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, form) = (super::page_of(&name), cx.form());
    let body: SourceEdit = serde_json::from_str(form.get("change"))
        .map_err(|_| PageError::refused("the submitted form was incomplete. Try again"))?;
    // The preview was of this version, and says nothing about another.
    let edit = EditSource { name: name.clone(), body };
    cx.visitor.call_if_unchanged(edit, form.get("version")).await?;
    if !form.has("start") {
        return cx.done(&page, "Changes saved.");
    }
    cx.call(RunSource { name, body: RunSpec { background: true, ..RunSpec::default() } }).await?;
    cx.done(&page, "Changes saved. Initial sync started.")
}

/// Shows which users would get the entries that were created again with their names, and then does it.
async fn relink(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = super::page_of(&name);
    if cx.form().has("relink") {
        let body = RunSpec { relink: true, background: true, ..RunSpec::default() };
        cx.call(RunSource { name, body }).await?;
        return cx.done(&page, "Relinking started.");
    }
    let body = PreviewSpec { relink: true, ..PreviewSpec::default() };
    let preview = cx.call(PreviewSource { name: name.clone(), body }).await?;
    if let Some(failure) = &preview.failure {
        return Err(PageError::refused(sentence(failure)));
    }
    let card = Card::of(impact(&preview));
    let card = match preview.linked.count as u64 {
        0 => card.with(Text::new("No deprovisioned user has a new entry that you can link.")),
        count => {
            let label = format!("Relink {}", headcount(count));
            card.with(Form::new(&cx, label, [Field::hidden("relink", "yes")]).back(&page))
        }
    };
    let lead = "Users are matched by username and keep their methods. Check that each new entry \
                belongs to the same person. Only an owner can relink an administrator.";
    cx.show(View::new(format!("Relink users from {name}")).lead(lead).with(card))
}
