//! Users from a table.
//!
//! The administrator's program reads the file, and sends the rows to the node in batches. Adding a
//! row that exists already changes nothing, so an interrupted import can be run again. A batch that
//! is repeated under its idempotency key also reports the rows that it has added before as added.

use std::collections::BTreeMap;

use watchword_admin_kit::caller::entry_size::fitting;
use watchword_admin_kit::error::done;
use watchword_admin_kit::{ActorContext, AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ImportRow, RowOutcome};
use watchword_base::compiled_here;
use watchword_core::user::name::{NameError, UserName};
use watchword_core::user::name_index::FullName;
use watchword_core::{Command, Refusal, State};

use super::import_row::{is_about_row, rehearse, row_addition, without_token};
use crate::Users;

/// Adds the users of the rows, in order, each on its own. With `dry_run`, only finds out what the
/// result would be. Answers in order.
#[compiled_here]
impl Handler<api::ImportUsers> for Users {
    async fn handle(&self, caller: &Caller, op: api::ImportUsers) -> Result<Vec<RowOutcome>> {
        let rows = op.body;
        let importer = caller.with_context(caller.context.importing(op.query.overwrite));
        caller.fingerprinter.catch_up().await?;
        let state = caller.state().await?;
        // A role for some groups adds nobody, and must not learn from the rows who exists.
        state.check_permission(&caller.context.actor, api::ImportUsers::NEEDS, None)?;
        let names: Vec<_> = rows.iter().map(|row| bare_name(&row.user.username)).collect();
        let mut prepared = Vec::with_capacity(rows.len());
        let mut earlier = EarlierRows::default();
        for (place, row) in rows.into_iter().enumerate() {
            let row_caller = importer.with_context(importer.context.for_row(place));
            prepared.push(match earlier.add(&row) {
                Ok(is_shared) => row_addition(&row_caller, &state, row, is_shared).await,
                Err(error) => Err(error),
            });
        }
        // The refusal may also be about an alias that is somebody else's.
        let is_there = |row: usize, refusal: &Refusal| {
            let taken = match refusal {
                Refusal::UserExists(name) => &**name,
                Refusal::NameShared { name, .. } => name.as_str(),
                _ => return false,
            };
            names.get(row) == Some(&bare_name(taken))
        };
        propose_rows(&importer, &state, prepared, is_there, op.query.dry_run).await
    }

    fn repetition(op: &api::ImportUsers) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

fn bare_name(name: &str) -> Result<UserName, NameError> {
    Ok(FullName::canonical(name)?.bare().clone())
}

/// The first row about each user of a batch, by the name without the domain.
#[derive(Default)]
struct EarlierRows(BTreeMap<UserName, Vec<FirstRow>>);

struct FirstRow {
    name: FullName,
    token_key: Option<String>,
}

impl EarlierRows {
    /// Returns whether an earlier row has the same name without its domain.
    fn add(&mut self, row: &ImportRow) -> Result<bool> {
        let name = FullName::canonical(&row.user.username)?;
        let token_key = row.device.as_ref().and_then(|device| device.key.clone());
        let namesakes = self.0.entry(name.bare().clone()).or_default();
        let is_shared = !namesakes.is_empty();
        match namesakes.iter().find(|first| first.name.may_be(&name)) {
            None => namesakes.push(FirstRow { name, token_key }),
            // The log would only answer that the user exists, and the second key would be lost.
            Some(first) if token_key.is_some() && first.token_key != token_key => {
                return Err(without_token(&row.user.username));
            }
            Some(_) => {}
        }
        Ok(is_shared)
    }
}

/// Proposes the commands that were made of rows, and answers in order. `is_there` recognises
/// the refusal of a row, by its place, that was imported before. A bad row does not stop the others; any other
/// error is returned before anything is proposed. With `dry_run`, the commands are
/// applied to a copy of `state`, and nothing is proposed.
pub(crate) async fn propose_rows(
    caller: &Caller,
    state: &State,
    prepared: impl IntoIterator<Item = Result<Command>>,
    is_there: impl Fn(usize, &Refusal) -> bool,
    dry_run: bool,
) -> Result<Vec<RowOutcome>> {
    // `None`: the row has a command, whose result is still to come.
    let mut results = Vec::new();
    let mut commands = Vec::new();
    for (row, command) in prepared.into_iter().enumerate() {
        let context = caller.context.for_row(row);
        results.push(match command.and_then(|command| fitting(state, command)) {
            _ if context.is_repeated(state) => Some(Ok(())),
            Ok(command) => {
                commands.push((context, command));
                None
            }
            Err(error) if is_about_row(&error) => Some(Err(error)),
            Err(error) => return Err(error),
        });
    }
    let applied = if dry_run {
        rehearse_all(caller, state, commands)?
    } else {
        propose_all(caller, commands).await?
    };
    let mut applied = applied.into_iter();
    let mut outcomes = Vec::new();
    for (row, result) in results.into_iter().enumerate() {
        outcomes.push(
            match result.or_else(|| applied.next()).ok_or(AdminError::UnexpectedResult)? {
                Ok(()) => RowOutcome::Added,
                Err(AdminError::Refused(refusal)) if is_there(row, &refusal) => RowOutcome::Exists,
                Err(AdminError::Refused(refusal)) => RowOutcome::Refused(refusal.to_string()),
                Err(error) if is_about_row(&error) => RowOutcome::Refused(error.to_string()),
                Err(error) => return Err(error),
            },
        );
    }
    Ok(outcomes)
}

/// What became of the command of each row.
type RowResults = Vec<Result<()>>;

async fn propose_all(
    caller: &Caller,
    commands: Vec<(ActorContext, Command)>,
) -> Result<RowResults> {
    let signed = commands.into_iter().map(|(context, one)| context.sign(&caller.cluster, one));
    let signed = signed.collect::<Result<Vec<_>, _>>()?;
    let is_signed = signed.iter().all(|one| matches!(one, Command::Change(_)));
    let applied = caller.until_known(is_signed, || caller.cluster.propose_many(signed.clone()));
    Ok(applied.await?.into_iter().map(done).collect())
}

fn rehearse_all(
    caller: &Caller,
    state: &State,
    commands: Vec<(ActorContext, Command)>,
) -> Result<RowResults> {
    let mut copy = state.clone();
    let mut results = Vec::new();
    for (_, command) in commands {
        caller.check(state, &command)?;
        results.push(rehearse(&mut copy, command).map(drop));
    }
    Ok(results)
}
