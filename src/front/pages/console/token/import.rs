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
        .lead("Import a seed file from the token vendor or an export from your legacy MFA server. The \
         format is detected automatically.")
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
        Field::files("file", "File").sent_as(&["files"]).hint(
            "PSKC, CSV, or an export from privacyIDEA, eduMFA, Keycloak, Authelia or FreeIPA.",
        ),
        Field::folder("folder", "Folder").hint(
            "Alternatively, select a folder with one file per user, as used by \
             google-authenticator and multiOTP.",
        ),
        Field::secret("password", "File password or key")
            .hint("Required only for encrypted files."),
    ];
    if let Some(report) = report {
        let realms = report.realms.iter().map(|realm| (realm.as_str(), realm.as_str()));
        let realm = Field::choice("realm", "Realm", [("", "All")].into_iter().chain(realms));
        fields.extend((report.realms.len() > 1).then_some(realm));
        let barred = report.entries.iter().filter_map(|entry| entry.revive_as.as_deref());
        let mut names: Vec<_> = cx.form().all("revive").chain(barred.take(ENTRIES_MAX)).collect();
        names.sort_unstable();
        names.dedup();
        let revive = Field::ticks("revive", "Restore", names.iter().map(|name| (*name, *name)))
            .hint("These entries were deleted in Watchword or disabled in a previously imported file.");
        fields.extend((!names.is_empty()).then_some(revive));
    }
    let options = [
        Field::switch("skip", "Skip invalid entries", false)
            .hint("By default, an import from another MFA server fails if any entry is invalid."),
        Field::switch("short", "Allow short keys", false)
            .hint("Older versions of google-authenticator generated 80-bit keys."),
        Field::switch("active", "Treat all tokens as active", false).hint(
            "URI lists and privacyIDEA CSV and PSKC files do not indicate which tokens are \
             disabled.",
        ),
        Field::switch("no-pins", "Do not import PINs", false),
        Field::switch("stock", "Leave all tokens unassigned", false)
            .hint("By default, each token is assigned to the user specified in the file."),
        Field::country(
            "country",
            "Default country for phone numbers",
            "None (all numbers include a country code)",
        ),
    ];
    fields.extend(Field::folded("Advanced options", options));
    let preview = Field::switch("check", "Preview only", is_preview);
    let button = if is_preview { "Continue" } else { "Import" };
    Form::new(cx, button, fields).with([preview]).back("tokens")
}

fn request(cx: &ConsoleRequest) -> Result<TokenImport, PageError> {
    let (form, uploads) = (cx.form(), cx.uploads());
    match uploads.iter().map(|(_, bytes)| bytes.len()).sum::<usize>() {
        0 => {
            return Err(PageError::refused(
                "the file is missing or empty. Select a file to import",
            )
            .in_field("file"));
        }
        1..=IMPORT_BYTES_MAX => {}
        _ => return Err(PageError::refused("the file exceeds the 32 MB limit").in_field("file")),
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
        (Some(_), _) => "Nothing imported".to_owned(),
        (None, true) => format!("Preview: {added} will be added"),
        (None, false) => format!("{added} added"),
    };
    let there = count(EntryOutcome::Exists) + count(EntryOutcome::Updated);
    let [there, left_out, bad] =
        [there, count(EntryOutcome::LeftOut), count(EntryOutcome::Bad)].map(figure);
    let source = &report.source;
    let lead = format!(
        "Detected format: {source}. Entries: {there} existing, {left_out} skipped, {bad} invalid."
    );
    let refusal = report.refusal.iter().map(|why| {
        let advice = match count(EntryOutcome::Bad) {
            0 => "",
            _ => " Fix the file, or select “Skip invalid entries” below.",
        };
        Text::notice(Tone::Bad, "", sentence(why) + advice)
    });
    let warnings = report.warnings.iter().map(|text| Text::notice(Tone::Warn, "", sentence(text)));
    let cards = [
        ("Invalid", EntryOutcome::Bad),
        ("Skipped", EntryOutcome::LeftOut),
        (if is_made { "Added" } else { "To be added" }, EntryOutcome::Added),
        ("Already imported (newer usage data in file)", EntryOutcome::Updated),
        ("Already imported", EntryOutcome::Exists),
    ];
    let cards = cards.into_iter().filter_map(|(title, outcome)| card(title, report, outcome));
    let view = View::new(title).lead(lead).with_all(refusal.chain(warnings)).with_all(cards);
    // The list of tokens has only those with a serial number.
    let (label, page) = match report.entries.iter().any(|entry| entry.serial.is_some()) {
        true => ("View tokens", "tokens"),
        false => ("View users", "people"),
    };
    match is_made {
        true => view.with(Actions::new([
            Action::link(label, page).first(),
            Action::link("Import another file", "tokens/import"),
        ])),
        false => {
            let form = form(cx, Some(report), report.refusal.is_some()).after_preview();
            view.with(Card::new("Import file").with(form))
        }
    }
}

/// The entries with one outcome. Those with remarks come first, because a long list is cut.
fn card(title: &str, report: &TokenImportReport, outcome: EntryOutcome) -> Option<Card> {
    let mut entries: Vec<_> = report.entries.iter().filter(|it| it.outcome == outcome).collect();
    entries.sort_by_key(|entry| entry.remarks.is_empty());
    let rows = entries.iter().take(ENTRIES_MAX).map(|entry| row(entry));
    let table = Table::new(&["User", "Method", "Notes"], rows);
    let more = (entries.len() > ENTRIES_MAX).then(|| {
        Text::quiet(format!("Showing {ENTRIES_MAX} of {}.", figure(entries.len() as u64)))
    });
    (!entries.is_empty()).then(|| Card::new(title).with(table).with_all(more))
}

fn row(entry: &EntryReport) -> Vec<Cell> {
    let remarks: Vec<_> = entry.remarks.iter().map(|remark| sentence(remark)).collect();
    vec![
        Cell::text(entry.owner.as_deref().unwrap_or("Unassigned")).note(&entry.place),
        Cell::text(&entry.description).note(entry.serial.as_deref().unwrap_or_default()),
        Cell::text(remarks.join(" ")),
    ]
}
