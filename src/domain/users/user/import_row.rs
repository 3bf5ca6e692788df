//! What every import does with one row, whether it comes in a batch, a job or a token file.

use watchword_admin_kit::error::done;
use watchword_admin_kit::group::name_check::check_group_names;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{DeviceSpec, ImportRow};
use watchword_auth::HashError;
use watchword_base::clock;
use watchword_core::command::{ChangeOrigin, Entry, NewDevice};
use watchword_core::id::{DeviceId, UserId};
use watchword_core::user::name_index::FullName;
use watchword_core::{Command, Refusal, State};

use super::addition;
use super::device::{holds, new_device, new_phone};

/// Applies a command to a `copy` of the state, so that the next row is checked against this one, too.
pub(crate) fn rehearse(copy: &mut State, command: Command) -> Result<Command> {
    let entry = Entry { time: clock::now(), command };
    done(copy.apply(u64::MAX, &entry))?;
    Ok(entry.command)
}

/// Whether `error` concerns one row only, so that the others can go on. A failure of the node does not.
pub(crate) fn is_about_row(error: &AdminError) -> bool {
    matches!(
        error,
        AdminError::Refused(_)
            | AdminError::Invalid(_)
            | AdminError::Conflict(_)
            | AdminError::Name(_)
            | AdminError::Hash(HashError::Malformed | HashError::Keyed | HashError::TooExpensive)
            | AdminError::NotFound { .. }
    )
}

/// The command that adds the user of a row. `is_shared`: an earlier row has the same name, with
/// another domain.
pub(crate) async fn row_addition(
    caller: &Caller,
    state: &State,
    row: ImportRow,
    is_shared: bool,
) -> Result<Command> {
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

fn row_token(caller: &Caller, state: &State, spec: DeviceSpec) -> Result<NewDevice> {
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
pub(crate) fn user_of_row(state: &State, username: &str) -> Result<Option<UserId>> {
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
pub(super) fn without_token(name: &str) -> AdminError {
    AdminError::invalid(format!(
        "user {name:?} already exists but has no token with this secret key; use the token \
         import to add it"
    ))
}
