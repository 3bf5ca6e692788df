//! A client's old server, as administrators set and see it.

use watchword_api::{OldServerView, PolicyChange, quoted};
use watchword_base::clock;
use watchword_core::client::{Client, PORTAL};
use watchword_core::login::old_server::OldServer;
use watchword_core::state::State;

use super::invalid;
use super::policy::{date_text, parse_date};
use crate::AdminError;
use crate::directory::find_directory;

/// Returns `old` with these changes.
pub(super) fn changed(
    state: &State,
    change: &PolicyChange,
    old: Option<OldServer>,
) -> Result<Option<OldServer>, AdminError> {
    let date = change.old_server_until.as_deref().map(str::trim);
    let directory = match (change.old_server.as_deref().map(str::trim), old) {
        (Some("none"), _) | (None, None) if date.is_some() => {
            return invalid("this client has no old server that could end on that date");
        }
        (Some("none"), _) | (None, None) => return Ok(None),
        (None, Some(_)) if date.is_none() => return Ok(old),
        (None, Some(old)) => old.directory,
        (Some(name), _) => find_directory(state, name)?.0,
    };
    let Some(until) = date.map(parse_date).transpose()?.or(old.and_then(|old| old.until)) else {
        return invalid("an old server needs the date from which it is no longer asked");
    };
    Ok(Some(OldServer { directory, until: Some(until) }))
}

pub(crate) fn view(state: &State, old: OldServer) -> OldServerView {
    let directory = state.directory(old.directory).map_or("?", |directory| &directory.name);
    OldServerView {
        directory: directory.to_owned(),
        until: old.until.map(date_text),
        is_asked: old.is_asked(clock::now().max(state.time())),
    }
}

/// Warns if people who have not moved cannot get in, or could be moved by somebody else.
pub(super) fn advice(state: &State, client: &Client) -> Option<String> {
    let old = view(state, client.policy.old_server?);
    let Some(day) = old.until.as_ref().filter(|_| old.is_asked) else {
        return Some(format!(
            "the old server is no longer asked ({}), so people without a method are refused: to go on, run \
             watchword application edit {} --old-server-until DATE",
            old.period(),
            quoted(&client.name)
        ));
    };
    let grace = state.client(PORTAL)?.policy.exemptions.unenrolled_until?;
    (grace > clock::now()).then(|| {
        format!(
            "the portal lets anybody who knows a password add that person's first method: to demand the old \
             second factor there, run watchword application edit portal --old-server {} --old-server-until {day}",
            quoted(&old.directory)
        )
    })
}
