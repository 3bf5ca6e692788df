//! Adds people from a table, after a preview. The preview carries the file, so any node can go on.

use data_encoding::BASE64URL_NOPAD;
use watchword_api::{BATCH_ROWS_MAX, DryRun, ImportUsers, RowOutcome};
use watchword_base::text::CodePages;
use watchword_import::{Reading, read_rows};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Table, Text, Tone, View, capital, counted,
};
use crate::console::request::ConsoleRequest;
use crate::console::route::{Route, get_or_post};

/// Longest file, in bytes.
pub(crate) const FILE_BYTES_MAX: usize = 256 * 1024;
/// Rows that the preview lists. Those with a problem come first.
const LISTED: usize = 100;

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/import", ImportUsers::NEEDS, get_or_post(import))]
}

async fn import(cx: ConsoleRequest) -> PageResult {
    let hint = "A CSV file of up to 1,000 rows and 256 KB, with a column username. It may have full_name, mail, groups and phone.";
    let country = Field::text("country", "Country of the telephone numbers")
        .hint("Two letters, such as GB. Needed for numbers without a country's code.");
    let encoding = Field::text("encoding", "Encoding")
        .hint("Only if the preview shows wrong letters, such as windows-1250.");
    let form = Form::new(
        &cx,
        "Show the preview",
        [Field::file("file", "File").hint(hint).required(), country, encoding],
    );
    let view =
        View::new("Import people").lead("Nothing is changed before you have seen a preview.");
    cx.ask(view.with(Card::of(form.back("people"))), read(&cx)).await
}

async fn read(cx: &ConsoleRequest) -> PageResult {
    let refused = |error: &dyn std::fmt::Display| PageError::Refused(error.to_string());
    let (is_preview, country) = (!cx.form().has("content"), cx.form().get("country"));
    let file = match is_preview {
        true => cx.file.to_vec(),
        false => BASE64URL_NOPAD
            .decode(cx.form().get("content").as_bytes())
            .map_err(|error| refused(&error))?,
    };
    let parsed =
        cx.form().given("country").map(str::parse).transpose().map_err(|error| refused(&error))?;
    let named = |name| {
        CodePages::named(name).ok_or_else(|| refused(&format!("no encoding is called {name}")))
    };
    let pages = cx.form().given("encoding").map(named).transpose()?.unwrap_or_default();
    let (mut good, mut results) = (Vec::new(), Vec::new());
    let notes = {
        let mut rows = read_rows(&*file, &Reading { country: parsed, pages })
            .map_err(|error| refused(&error))?;
        for (line, row) in rows.by_ref() {
            match row {
                Ok(row) => good.push((line, row)),
                Err(error) => {
                    results.push((line, Cell::default(), RowOutcome::Refused(error.to_string())))
                }
            }
        }
        let guessed = rows.code_page().map(|page| format!("the file is not Unicode, and was read as {page}. If letters are wrong, go back and name its encoding"));
        [rows.notes(), rows.doubts(), Vec::from_iter(guessed)].concat()
    };
    if file.len() > FILE_BYTES_MAX || good.len() > BATCH_ROWS_MAX {
        return Err(refused(
            &"this file is too long for the console; import it by the command: watchword user import",
        ));
    }
    let body = good.iter().map(|(_, row)| row.clone()).collect();
    let outcomes = cx.call(ImportUsers { query: DryRun { dry_run: is_preview }, body }).await?;
    results.extend(good.into_iter().zip(outcomes).map(|((line, row), outcome)| {
        (line, Cell::text(row.user.username).note(row.user.full_name), outcome)
    }));
    let added =
        results.iter().filter(|(.., outcome)| matches!(outcome, RowOutcome::Added)).count() as u64;
    let (people, others) =
        (counted(added, "person", "people"), counted(results.len() as u64 - added, "row", "rows"));
    let go_on = Action::post(format!("Add {people}"), "people/import").first();
    let go_on = go_on
        .field("content", BASE64URL_NOPAD.encode(&file))
        .field("country", country)
        .field("encoding", cx.form().get("encoding"))
        .when(is_preview && added > 0);
    let view = match is_preview {
        true => {
            View::new("Preview").lead(format!("This would add {people}, and leave out {others}."))
        }
        false => View::new(format!("{people} added")).lead(format!("{others} left out.")),
    };
    let view = view.with_all(notes.iter().map(|note| Text::notice(Tone::Warn, "", capital(note))));
    let actions =
        Actions::new(go_on.into_iter().chain([Action::link("Back to the list", "people")]));
    let more = (results.len() > LISTED).then(|| {
        Text::quiet(format!(
            "These are {LISTED} of {} rows, those with a problem first.",
            results.len()
        ))
    });
    cx.show(view.with(actions).with(Card::of(table(results, is_preview)).with_all(more)))
}

fn table(mut results: Vec<(u64, Cell, RowOutcome)>, is_preview: bool) -> Table {
    results.sort_by_key(|(line, _, outcome)| (!matches!(outcome, RowOutcome::Refused(_)), *line));
    let row = |(line, name, outcome): (u64, Cell, RowOutcome)| {
        let result = match outcome {
            RowOutcome::Added => Cell::pill(Tone::Good, if is_preview { "new" } else { "added" }),
            RowOutcome::Exists => {
                Cell::pill(Tone::Plain, "there already").note("Nothing is changed.")
            }
            RowOutcome::Refused(why) => Cell::pill(Tone::Bad, "left out").note(capital(&why)),
        };
        vec![Cell::number(line), name, result]
    };
    Table::new(&["Line", "Name", "Result"], results.into_iter().take(LISTED).map(row))
}
