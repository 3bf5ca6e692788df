//! Takes a file of people. The nodes read it, and its preview is the page of a job; see [`super::job`].

use data_encoding::BASE64;
use watchword_api::{IMPORT_BYTES_MAX, ImportFile, PrepareImport};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Mistake, View};
use crate::console::people::job;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

/// Longest file, in bytes.
pub(crate) const FILE_BYTES_MAX: usize = IMPORT_BYTES_MAX;

const ENCODINGS: [(&str, &str); 12] = [
    ("", "Detect automatically"),
    ("windows-1252", "Western European (Windows)"),
    ("windows-1250", "Central European (Windows)"),
    ("windows-1257", "Baltic (Windows)"),
    ("windows-1251", "Cyrillic (Windows)"),
    ("windows-1253", "Greek (Windows)"),
    ("windows-1254", "Turkish (Windows)"),
    ("ibm850", "Western European (DOS)"),
    ("macintosh", "Western European (Mac)"),
    ("shift_jis", "Japanese"),
    ("gbk", "Simplified Chinese"),
    ("euc-kr", "Korean"),
];

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/import", PrepareImport::NEEDS, get_or_post(import))]
}

async fn import(cx: ConsoleRequest) -> PageResult {
    let hint = "CSV file, up to 250,000 rows and 32 MB. The header row must include username. Optional \
     columns: full_name, given_name, surname, mail, groups, phone, valid_until, state and attribute:NAME.";
    let fields = [
        Field::file("table", "File").hint(hint).required(),
        Field::country("country", "Default country", "None (all numbers include a country code)")
            .hint("Used for phone numbers without a country code."),
        Field::check("update_only", "Update existing users only", false)
            .hint("Rows that match no user are skipped, so a typing error adds nobody."),
    ];
    let encoding = Field::choice("encoding", "Encoding", ENCODINGS)
        .hint("Change this only if characters appear incorrectly in the preview.");
    let overwrite = Field::check("overwrite", "Overwrite later restrictions", false).hint(
        "Adds deleted users again, and gives back groups, end dates and phones that were taken away.",
    );
    let fields = fields.into_iter().chain(Field::folded("Advanced options", [encoding, overwrite]));
    let mistake = check(&cx.file).err();
    let form = Form::new(&cx, "Preview import", fields).marking(mistake.as_ref()).back("people");
    let view =
        View::new("Import users").lead("You can review a preview before any changes are made.");
    cx.ask(view.with(Card::of(form)), async {
        check(&cx.file).map_err(PageError::from)?;
        let (country, encoding) = (cx.form().text("country"), cx.form().text("encoding"));
        let update_only = cx.form().has("update_only");
        let overwrite = cx.form().has("overwrite");
        let table = BASE64.encode(&cx.file);
        let body = ImportFile { table, country, encoding, update_only, overwrite };
        let id = cx.call(PrepareImport { body }).await?.id;
        Ok(cx.visitor.redirect(&job::page_of(&id)))
    })
    .await
}

fn check(file: &[u8]) -> Result<(), Mistake> {
    let text = match file.len() {
        0 => "the file is missing or empty. Select a file to import",
        1..=FILE_BYTES_MAX => return Ok(()),
        _ => "the file exceeds the 32 MB limit. Split the file or remove unused columns",
    };
    Err(Mistake { field: "table", text })
}
