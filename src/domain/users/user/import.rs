//! Users from a table.
//!
//! The administrator's program reads the file, and sends the rows to the node in batches. Adding a
//! row that exists already changes nothing, so an interrupted import can be run again. A batch that
//! is repeated under its idempotency key also reports the rows that it has added before as added.

use std::collections::BTreeMap;

use watchword_admin_kit::caller::entry_size::fitting;
use watchword_admin_kit::group::name_check::check_group_names;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition};
use watchword_api::{self as api, DeviceSpec, ImportRow, RowOutcome};
use watchword_base::{clock, compiled_here};
use watchword_core::command::{ChangeOrigin, Entry, NewDevice};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;
use watchword_core::{Applied, Command, Refusal, State};

use super::addition;
use super::device::{holds, new_device, new_phone};
use crate::Users;

/// Adds the users of the rows, in order, each on its own. With `dry_run`, only finds out what the
/// result would be. Answers in order.
#[compiled_here]
impl Handler<api::ImportUsers> for Users {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ImportUsers,
    ) -> Result<Vec<RowOutcome>, AdminError> {
        let rows = op.body;
        let importer = caller.with_context(caller.context.importing(op.query.overwrite));
        caller.fingerprinter.catch_up().await?;
        let state = caller.state().await?;
        // A role for some groups adds nobody, and must not learn from the rows who exists.
        state.check_permission(&caller.context.actor, api::ImportUsers::NEEDS, None)?;
        let bare = |name: &str| FullName::canonical(name).map(|name| name.bare().clone());
        let names: Vec<_> = rows.iter().map(|row| bare(&row.user.username)).collect();
        let mut prepared = Vec::with_capacity(rows.len());
        // The key that the first row of each user holds, by the name without the domain.
        let mut keys: BTreeMap<UserName, Vec<(FullName, Option<String>)>> = BTreeMap::new();
        for (place, row) in rows.into_iter().enumerate() {
            let key = row.device.as_ref().and_then(|device| device.key.clone());
            let mut is_shared = false;
            let is_other = FullName::canonical(&row.user.username).is_ok_and(|name| {
                let namesakes = keys.entry(name.bare().clone()).or_default();
                is_shared = !namesakes.is_empty();
                let first = namesakes.iter().find(|(other, _)| other.may_be(&name));
                let is_other = first.is_some_and(|(_, first)| key.is_some() && *first != key);
                if first.is_none() {
                    namesakes.push((name, key));
                }
                is_other
            });
            // The log would only answer that the user exists, and the second key would be lost.
            prepared.push(match is_other {
                true => Err(without_token(&row.user.username)),
                false => {
                    row_addition(
                        &caller.with_context(importer.context.for_row(place)),
                        &state,
                        row,
                        is_shared,
                    )
                    .await
                }
            });
        }
        // The refusal may also be about an alias that is somebody else's.
        let is_there = |row: usize, refusal: &Refusal| {
            let taken = match refusal {
                Refusal::UserExists(name) => &**name,
                Refusal::NameShared { name, .. } => name.as_str(),
                _ => return false,
            };
            names.get(row) == Some(&bare(taken))
        };
        propose_rows(&importer, &state, prepared, is_there, op.query.dry_run).await
    }

    fn repetition(op: &api::ImportUsers) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

/// Proposes the commands that were made of rows, and answers in order. `is_there` recognises
/// the refusal of a row, by its place, that was imported before. A bad row does not stop the others; any other
/// error is returned before anything is proposed. With `dry_run`, the commands are
/// applied to a copy of `state`, and nothing is proposed.
pub(crate) async fn propose_rows(
    caller: &Caller,
    state: &State,
    prepared: impl IntoIterator<Item = Result<Command, AdminError>>,
    is_there: impl Fn(usize, &Refusal) -> bool,
    dry_run: bool,
) -> Result<Vec<RowOutcome>, AdminError> {
    let refused = |row: usize, refusal: &Refusal| match is_there(row, refusal) {
        true => RowOutcome::Exists,
        false => RowOutcome::Refused(refusal.to_string()),
    };
    let (mut outcomes, mut commands) = (Vec::new(), Vec::new());
    for (row, command) in prepared.into_iter().enumerate() {
        let context = caller.context.for_row(row);
        outcomes.push(match command.and_then(|command| fitting(state, command)) {
            _ if context.is_repeated(state) => Some(RowOutcome::Added),
            Ok(command) => {
                commands.push((context, command));
                None
            }
            Err(AdminError::Refused(refusal)) => Some(refused(row, &refusal)),
            Err(
                error @ (AdminError::Invalid(_)
                | AdminError::Name(_)
                | AdminError::Hash(_)
                | AdminError::NotFound { .. }),
            ) => Some(RowOutcome::Refused(error.to_string())),
            Err(error) => return Err(error),
        });
    }
    let applied = match dry_run {
        false => {
            let signed =
                commands.into_iter().map(|(context, one)| context.sign(&caller.cluster, one));
            let signed = signed.collect::<Result<Vec<_>, _>>()?;
            let is_signed = signed.iter().all(|one| matches!(one, Command::Change(_)));
            caller.until_known(is_signed, || caller.cluster.propose_many(signed.clone())).await?
        }
        true => {
            commands.iter().try_for_each(|(_, command)| caller.check(state, command))?;
            let (time, mut state) = (clock::now(), state.clone());
            let entries = commands.into_iter().map(|(_, command)| Entry { time, command });
            entries.map(|entry| state.apply(u64::MAX, &entry)).collect()
        }
    };
    let mut applied = applied.into_iter();
    let outcomes = outcomes.into_iter().enumerate().map(|(row, outcome)| match outcome {
        Some(outcome) => Ok(outcome),
        None => match applied.next() {
            Some(Applied::Done) => Ok(RowOutcome::Added),
            Some(Applied::Refused(refusal)) => Ok(refused(row, &refusal)),
            _ => Err(AdminError::UnexpectedResult),
        },
    });
    outcomes.collect()
}

/// The command that adds the user of a row. `is_shared`: an earlier row has the same name, with
/// another domain.
pub(crate) async fn row_addition(
    caller: &Caller,
    state: &State,
    row: ImportRow,
    is_shared: bool,
) -> Result<Command, AdminError> {
    let name = FullName::canonical(&row.user.username)?;
    // Look the user up first, so that running an import again does not hash every password
    // again.
    if let Some(user) = user_of_row(state, &row.user.username)?.and_then(|id| state.user(id)) {
        let is_held = |spec| holds(caller, state, user, spec);
        return match row.device.map(is_held).transpose()? {
            Some(false) => Err(without_token(user.name.as_str())),
            _ => Err(Refusal::UserExists(name.bare().as_str().into()).into()),
        };
    }
    if caller.context.origin == ChangeOrigin::Import {
        state.check_imported_name(&name)?;
    }
    let device = row.device.map(|spec| row_token(caller, state, spec)).transpose()?;
    let phone = row.phone.map(|spec| new_phone(&spec)).transpose()?;
    let phone =
        phone.map(|one| NewDevice { id: DeviceId(caller.context.record_id(one.id.0)), ..one });
    let devices = device.into_iter().chain(phone).collect();
    let (_, command) = addition(caller, state, row.user, devices, is_shared).await?;
    check_group_names(state, &command)?;
    Ok(command)
}

fn row_token(caller: &Caller, state: &State, spec: DeviceSpec) -> Result<NewDevice, AdminError> {
    let spec = spec.resolved()?;
    let (device, key) = new_device(caller, &spec)?;
    if spec.key.is_some() {
        caller.fingerprinter.check_token_key(state, &key, spec.algorithm, false)?;
    }
    Ok(device)
}

/// The existing user whom a row with this `username` is about.
///
/// # Errors
/// When a user has that name only without its domain, or only as an email address, and may be somebody else.
pub(crate) fn user_of_row(state: &State, username: &str) -> Result<Option<UserId>, AdminError> {
    let name = FullName::canonical(username)?;
    match state.namesake(&name) {
        Some(id) if !state.has_domain_of(id, username) => Err(AdminError::invalid(format!(
            "{name} may be a different person than the existing user {}. If the domain is yours, \
             add it to the user.realms setting; otherwise, give that user an alias with their own domain",
            state.own_name(id)
        ))),
        Some(id) if state.is_only_mail_of(id, &name) => Err(AdminError::invalid(format!(
            "{name} is only the email address of user {}; if that is the same person, use the username",
            state.own_name(id)
        ))),
        found => Ok(found),
    }
}

/// The user exists, so the row is skipped; but then its key must not be lost silently.
fn without_token(name: &str) -> AdminError {
    AdminError::invalid(format!(
        "user {name:?} already exists but has no token with this secret key; use the token \
         import to add it"
    ))
}
