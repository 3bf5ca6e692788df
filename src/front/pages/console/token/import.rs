//! Imports tokens from a maker's file, or from the export of another MFA server.
//!
//! Neither a node nor a page keeps the file between the preview and the import, because it has the
//! keys. So the browser sends it twice.

use data_encoding::BASE64;
use watchword_api::{
    DryRun, EntryOutcome, EntryReport, IMPORT_BYTES_MAX, ImportTokenFiles, TokenImport,
    TokenImportReport, UploadedFile,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View, counted, figure, sentence,
};
use crate::console::shared::request::ConsoleRequest;

/// Entries that each card of a report lists.
const ENTRIES_MAX: usize = 50;

pub(super) async fn import(cx: ConsoleRequest) -> PageResult {
    let is_preview = cx.sent.is_none() || cx.form().has("check");
    let view = View::new("Import tokens")
        .lead("From their maker, or from the MFA server that you are leaving. The format is recognised.")
        .with(Card::of(form(&cx, None, is_preview)));
    cx.ask(view, async {
        let query = DryRun { dry_run: is_preview };
        let report = cx.call(ImportTokenFiles { query, body: request(&cx)? }).await?;
        cx.show(report_view(&cx, &report, is_preview))
    })
    .await
}

/// The form, with the choices that the `report` on its file calls for.
fn form(cx: &ConsoleRequest, report: Option<&TokenImportReport>, is_preview: bool) -> Form {
    let mut fields = vec![
        Field::files("file", "File")
            .sent_as(&["files"])
            .hint("PSKC, CSV, or an export of privacyIDEA, eduMFA, Keycloak, Authelia or FreeIPA."),
        Field::folder("folder", "Or a folder")
            .hint("With a file for each person, as google-authenticator and multiOTP keep them."),
        Field::secret("password", "Password or key of the file")
            .hint("Only if the file is encrypted."),
    ];
    if let Some(report) = report {
        let realms = report.realms.iter().map(|realm| (realm.as_str(), realm.as_str()));
        let realm = Field::choice("realm", "Realm", [("", "All")].into_iter().chain(realms));
        fields.extend((report.realms.len() > 1).then_some(realm));
        let barred = report.entries.iter().filter_map(|entry| entry.revive_as.as_deref());
        let mut names: Vec<_> = cx.form().all("revive").chain(barred.take(ENTRIES_MAX)).collect();
        names.sort_unstable();
        names.dedup();
        let revive = Field::ticks("revive", "Bring back", names.iter().map(|name| (*name, *name)))
            .hint("These were deleted here, or were switched off in an earlier file.");
        fields.extend((!names.is_empty()).then_some(revive));
    }
    let options = [
        Field::switch("skip", "Skip bad entries", false)
            .hint("Otherwise one bad entry stops the import of another server’s export."),
        Field::switch("short", "Allow short keys", false)
            .hint("Old versions of google-authenticator made keys of only 80 bits."),
        Field::switch("active", "All tokens in the file are active", false).hint(
            "Lists of URIs, and privacyIDEA’s CSV and PSKC files, do not say which are disabled.",
        ),
        Field::switch("no-pins", "Leave the PINs behind", false),
        Field::switch("stock", "Put all tokens into stock", false)
            .hint("Otherwise a token goes to the person whom the file names."),
        Field::country("country", "Country of the phone numbers", "None: all numbers have one"),
    ];
    fields.extend(Field::folded("More options", options));
    let preview = Field::switch("check", "Only show a preview", is_preview);
    let button = if is_preview { "Continue" } else { "Import" };
    Form::new(cx, button, fields).with([preview]).back("tokens")
}

fn request(cx: &ConsoleRequest) -> Result<TokenImport, PageError> {
    let (form, uploads) = (cx.form(), cx.uploads());
    match uploads.iter().map(|(_, bytes)| bytes.len()).sum::<usize>() {
        0 => return Err(PageError::refused("choose a file that is not empty").in_field("file")),
        1..=IMPORT_BYTES_MAX => {}
        _ => return Err(PageError::refused("this file has more than 32 MB").in_field("file")),
    }
    let file = |(path, bytes): (&str, &[u8])| UploadedFile {
        path: path.to_owned(),
        content: BASE64.encode(bytes).into(),
    };
    Ok(TokenImport {
        files: uploads.into_iter().map(file).collect(),
        password: form.secret("password").map(Into::into),
        encoding: None,
        country: form.text("country"),
        realm: form.text("realm"),
        into_stock: form.has("stock"),
        allow_short_keys: form.has("short"),
        skip_bad: form.has("skip"),
        assume_active: form.has("active"),
        without_pins: form.has("no-pins"),
        revive: form.all("revive").map(str::to_owned).collect(),
    })
}

fn report_view(cx: &ConsoleRequest, report: &TokenImportReport, is_preview: bool) -> View {
    let count = |outcome| report.count(outcome) as u64;
    let is_made = !is_preview && report.refusal.is_none();
    let added = counted(count(EntryOutcome::Added), "method", "methods");
    let title = match (&report.refusal, is_preview) {
        (Some(_), _) => "Nothing is imported".to_owned(),
        (None, true) => format!("This would add {added}"),
        (None, false) => format!("{added} added"),
    };
    let there = count(EntryOutcome::Exists) + count(EntryOutcome::Updated);
    let [there, left_out, bad] =
        [there, count(EntryOutcome::LeftOut), count(EntryOutcome::Bad)].map(figure);
    let source = &report.source;
    let lead = format!("Read as {source}: {there} there already, {left_out} left out, {bad} bad.");
    let refusal = report.refusal.iter().map(|why| {
        let advice = match count(EntryOutcome::Bad) {
            0 => "",
            _ => " Correct that, or skip bad entries below.",
        };
        Text::notice(Tone::Bad, "", sentence(why) + advice)
    });
    let warnings = report.warnings.iter().map(|text| Text::notice(Tone::Warn, "", sentence(text)));
    let cards = [
        ("Bad", EntryOutcome::Bad),
        ("Left out", EntryOutcome::LeftOut),
        (if is_made { "Added" } else { "Comes along" }, EntryOutcome::Added),
        ("There already, and used further in the file", EntryOutcome::Updated),
        ("There already", EntryOutcome::Exists),
    ];
    let cards = cards.into_iter().filter_map(|(title, outcome)| card(title, report, outcome));
    let view = View::new(title).lead(lead).with_all(refusal.chain(warnings)).with_all(cards);
    // The list of tokens has only those with a serial number.
    let (label, page) = match report.entries.iter().any(|entry| entry.serial.is_some()) {
        true => ("See the tokens", "tokens"),
        false => ("See the people", "people"),
    };
    match is_made {
        true => view.with(Actions::new([
            Action::link(label, page).first(),
            Action::link("Import another file", "tokens/import"),
        ])),
        false => {
            let form = form(cx, Some(report), report.refusal.is_some()).after_preview();
            view.with(Card::new("Import the file").with(form))
        }
    }
}

/// The entries with one outcome. Those with remarks come first, because a long list is cut.
fn card(title: &str, report: &TokenImportReport, outcome: EntryOutcome) -> Option<Card> {
    let mut entries: Vec<_> = report.entries.iter().filter(|it| it.outcome == outcome).collect();
    entries.sort_by_key(|entry| entry.remarks.is_empty());
    let rows = entries.iter().take(ENTRIES_MAX).map(|entry| row(entry));
    let table = Table::new(&["Owner", "What", "Remarks"], rows);
    let more = (entries.len() > ENTRIES_MAX).then(|| {
        Text::quiet(format!("These are {ENTRIES_MAX} of {}.", figure(entries.len() as u64)))
    });
    (!entries.is_empty()).then(|| Card::new(title).with(table).with_all(more))
}

fn row(entry: &EntryReport) -> Vec<Cell> {
    let remarks: Vec<_> = entry.remarks.iter().map(|remark| sentence(remark)).collect();
    vec![
        Cell::text(entry.owner.as_deref().unwrap_or("Nobody")).note(&entry.place),
        Cell::text(&entry.description).note(entry.serial.as_deref().unwrap_or_default()),
        Cell::text(remarks.join(" ")),
    ]
}
