//! Imports a whole file of tokens.
//!
//! ```text
//!   read the files ─► plan each entry on a copy of the state ─► nothing is bad ─► propose
//! ```
//!
//! So a bad entry is found before anything is changed. Each entry is then one change. If the node dies
//! between two of them, the same import adds the rest.

mod advice;
mod disabled_user;
mod empty_pin;
mod entry;
mod plan;
pub(crate) mod token;

use std::collections::BTreeSet;

use data_encoding::BASE64;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, BATCH_ROWS_MAX, EntryOutcome, IMPORT_BYTES_MAX, RowOutcome, TokenImport,
    TokenImportReport,
};
use watchword_base::text::CodePages;
use watchword_base::{clock, compiled_here};
use watchword_core::{Command, State};
use watchword_import::token_file::{
    NamedFile, TokenFile, TokenFileError, TokenFileOptions, read_token_files,
};
use zeroize::Zeroizing;

use self::plan::{PinHashing, Planner};
use super::import::propose_rows;
use crate::Users;

/// The changes of an import, each with the number of its entry.
type Changes = Vec<(usize, Command)>;

#[compiled_here]
impl Handler<api::ImportTokenFiles> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ImportTokenFiles,
    ) -> Result<TokenImportReport> {
        caller.fingerprinter.catch_up().await?;
        let state = caller.state_for(api::ImportTokenFiles::NEEDS).await?;
        let worker = caller.clone();
        let before = state.clone();
        let preparing = move || prepare_files(&worker, &before, &op.body, op.query.dry_run);
        let prepared = watchword_cluster::off_thread(preparing).await;
        let (report, changes) = prepared.map_err(|_| AdminError::UnexpectedResult)??;
        // The import goes on if its caller hangs up.
        let worker = caller.clone();
        let making =
            tokio::spawn(async move { make_changes(&worker, &state, report, changes).await });
        making.await.map_err(|_| AdminError::UnexpectedResult)?
    }

    /// A report is too long to be kept, and a second import adds nothing twice.
    fn repetition(_: &api::ImportTokenFiles) -> Repetition {
        Repetition::Anew
    }
}

/// The report, and the changes that are to be made.
fn prepare_files(
    caller: &Caller,
    state: &State,
    import: &TokenImport,
    dry_run: bool,
) -> Result<(TokenImportReport, Changes)> {
    let file = read(import)?;
    let is_makers = file.source.is_from_maker();
    let plan = |hashing| Planner::new(caller, state, &file, import, hashing)?.plan();
    let mut planned = plan(PinHashing::default())?;
    let bad = planned.entries.iter().filter(|entry| entry.outcome == EntryOutcome::Bad).count();
    let takes_part = is_makers || import.skip_bad;
    let may_revive = file.source.hides_state() && !import.assume_active;
    let refusal = match bad {
        _ if may_revive => Some(
            "cannot import the file because lost tokens could be reactivated; use an export \
             that includes token status, or confirm that all tokens in this file are active"
                .to_owned(),
        ),
        1 if !takes_part => Some("cannot import the file because 1 entry is invalid".to_owned()),
        2.. if !takes_part => {
            Some(format!("cannot import the file because {bad} entries are invalid"))
        }
        _ if planned.changes.len() == planned.step_changes && !is_makers => {
            Some("nothing to import: all entries already exist or are skipped".to_owned())
        }
        _ => None,
    };
    let is_made = !dry_run && !may_revive && (bad == 0 || takes_part);
    let hashes = match import.without_pins {
        true => Vec::new(),
        false => empty_pin::hashes(&file, &planned.entries),
    };
    let tries_hashes = is_made || hashes.len() <= empty_pin::PREVIEW_HASHES_MAX;
    let empty = if tries_hashes { empty_pin::among(&hashes)? } else { BTreeSet::new() };
    if !empty.is_empty() || (is_made && planned.lacks_hashes) {
        planned = plan(PinHashing { is_done: is_made, empty })?;
    }
    if !is_made {
        planned.changes.clear();
    }
    let mut warnings = advice::warnings(state, &file, import, &planned);
    warnings.extend((!tries_hashes).then(|| {
        format!(
            "some of the {} PINs may be empty; the import checks each one, which takes \
             about half a second per PIN",
            hashes.len()
        )
    }));
    let (source, realms, entries) = (file.source.to_string(), planned.realms, planned.entries);
    Ok((TokenImportReport { source, refusal, warnings, realms, entries }, planned.changes))
}

async fn make_changes(
    caller: &Caller,
    state: &State,
    mut report: TokenImportReport,
    changes: Changes,
) -> Result<TokenImportReport> {
    for batch in changes.chunks(BATCH_ROWS_MAX) {
        let commands: Vec<_> = batch.iter().map(|(_, command)| Ok(command.clone())).collect();
        let outcomes = propose_rows(caller, state, commands, |_, _| false, false).await?;
        for ((number, _), outcome) in batch.iter().zip(outcomes) {
            // Somebody else has changed something since the plan was made.
            if let RowOutcome::Refused(reason) = outcome
                && let Some(entry) = report.entries.get_mut(*number)
            {
                entry.outcome = EntryOutcome::Bad;
                entry.remarks = vec![reason, "import the file again".to_owned()];
            }
        }
    }
    Ok(report)
}

fn read(import: &TokenImport) -> Result<TokenFile> {
    let contents = import.files.iter().map(|file| BASE64.decode(file.content.as_bytes()));
    let contents: Result<Vec<_>, _> = contents.map(|bytes| bytes.map(Zeroizing::new)).collect();
    let contents =
        contents.map_err(|_| AdminError::field("files", "the file is not base64-encoded"))?;
    if contents.iter().map(|bytes| bytes.len()).sum::<usize>() > IMPORT_BYTES_MAX {
        return Err(AdminError::field(
            "files",
            "the file is larger than 32 MB; split it into smaller files",
        ));
    }
    let files = import.files.iter().zip(&contents);
    let files: Vec<_> = files.map(|(file, bytes)| NamedFile { name: &file.path, bytes }).collect();
    let pages = match &import.encoding {
        Some(name) => CodePages::named(name)
            .ok_or_else(|| AdminError::field("encoding", format!("unknown encoding {name:?}")))?,
        None => CodePages::default(),
    };
    let options = TokenFileOptions {
        secret: import.password.as_deref().map(String::as_str),
        pages,
        now_seconds: clock::now().seconds(),
        into_stock: import.into_stock,
    };
    let file = read_token_files(&files, &options).map_err(|error| match error {
        TokenFileError::Encrypted => {
            let reason = "the file is encrypted; enter the password or key supplied with it";
            AdminError::field("password", reason)
        }
        TokenFileError::WrongKey => AdminError::field("password", error.to_string()),
        TokenFileError::Unusable(why) => {
            AdminError::field("files", format!("import failed: {why}"))
        }
    })?;
    match file.entries.is_empty() {
        true => {
            let hints = file.warnings.iter().map(|warning| format!("; {warning}"));
            Err(AdminError::field(
                "files",
                format!("no tokens found in the file{}", hints.collect::<String>()),
            ))
        }
        false => Ok(file),
    }
}
