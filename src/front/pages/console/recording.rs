//! Recordings that calls play in place of the built-in words.

use axum::routing::get;
use data_encoding::BASE64;
use watchword_api::{ListRecordings, PutRecording, RecordingSpec, RecordingView, RemoveRecording};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Card, Cell, Field, Form, Table, View};
use crate::console::setting::LANGUAGES;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

const PAGE: &str = "providers/recordings";

/// Each prompt, and what it must say.
const PROMPTS: [(&str, &str); 10] = [
    ("greeting", "Press # to sign in, or 0# to report fraud"),
    ("greeting_pin", "Enter your PIN, then press # to sign in"),
    ("again", "Incorrect entry, try again"),
    ("approved", "Sign-in approved"),
    ("refused", "Sign-in denied"),
    ("confirm_fraud", "Press 1# to confirm the fraud report"),
    ("fraud", "Fraud report submitted"),
    ("new_pin", "Enter a new PIN, then press #"),
    ("new_pin_again", "Re-enter the new PIN, then press #"),
    ("unfit_pin", "That PIN is not allowed; enter a different PIN"),
];
pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/providers/recordings", ListRecordings::NEEDS, get(list)),
        Route::new("/providers/recordings/add", PutRecording::NEEDS, get_or_post(add)),
        Route::new("/providers/recordings/remove", RemoveRecording::NEEDS, get_or_post(remove)),
    ]
}

fn label<'a>(table: &[(&str, &'a str)], key: &'a str) -> &'a str {
    table.iter().find(|(one, _)| *one == key).map_or(key, |(_, label)| label)
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListRecordings {}).await?;
    let row = |RecordingView { prompt, language, milliseconds }: &RecordingView| {
        let (says, spoken) = (label(&PROMPTS, prompt), label(LANGUAGES, language));
        let to =
            address(&format!("{PAGE}/remove"), [("prompt", &**prompt), ("language", language)]);
        let remove = Action::link("Remove", to).about(format!("{says}, {spoken}"));
        vec![
            Cell::text(says),
            Cell::text(spoken),
            Cell::text(format!("{}.{} seconds", milliseconds / 1000, milliseconds % 1000 / 100)),
            Cell::actions(remove.when(cx.may::<RemoveRecording>())),
        ]
    };
    let table = Table::new(&["Prompt", "Language", "Duration", "Actions"], all.iter().map(row))
        .sortable(&cx);
    let add = Action::link("Add recording", format!("{PAGE}/add")).first();
    let view = View::new("Voice recordings")
        .lead("Custom recordings replace the default prompts in voice calls.");
    cx.show(view.offering(add.when(cx.may::<PutRecording>())).with(Card::of(table)))
}

async fn add(cx: ConsoleRequest) -> PageResult {
    let fields = [
        Field::choice("prompt", "Prompt", PROMPTS),
        Field::choice("spoken", "Language", LANGUAGES.iter().copied()),
        Field::file("file", "File")
            .sent_as(&["wav"])
            .hint("WAV file, 8 kHz, 16-bit, mono. Maximum 12 seconds.")
            .required(),
    ];
    let view = View::new("Add recording")
        .lead("Replaces any existing recording for the same prompt and language.");
    cx.ask(view.with(Card::of(Form::new(&cx, "Add recording", fields).back(PAGE))), async {
        let form = cx.form();
        let body = RecordingSpec {
            prompt: form.get("prompt").to_owned(),
            language: form.get("spoken").to_owned(),
            wav: BASE64.encode(&cx.file),
        };
        cx.call(PutRecording { body }).await?;
        cx.done(PAGE, "Recording added. Voice calls will now use it.")
    })
    .await
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let [prompt, language] = ["prompt", "language"].map(|name| cx.query.get(name).to_owned());
    let question = format!("Remove “{}”?", label(&PROMPTS, &prompt));
    let view = cx.warning(
        question,
        "Voice calls will use the default prompt again.",
        "Remove recording",
        PAGE,
    );
    cx.ask(view, async {
        cx.call(RemoveRecording { language, prompt }).await?;
        cx.done(PAGE, "Recording removed.")
    })
    .await
}
