//! A client's old server, as administrators set and see it.

use watchword_admin_kit::Result;
use watchword_admin_kit::find::find_directory;
use watchword_api::{Advice, OldServerView, PolicyChange, Remedy};
use watchword_base::clock;
use watchword_core::client::{Client, PORTAL};
use watchword_core::login::access::old_server::OldServer;
use watchword_core::state::State;

use super::invalid;
use super::policy::{date_text, parse_date};

/// Returns `old` with these changes.
pub(super) fn changed(
    state: &State,
    change: &PolicyChange,
    old: Option<OldServer>,
) -> Result<Option<OldServer>> {
    let date = change.old_server_until.as_deref().map(str::trim);
    let directory = match (change.old_server.as_deref().map(str::trim), old) {
        (Some("none"), _) | (None, None) if date.is_some() => {
            return invalid("cannot set an end date: this application has no legacy MFA server");
        }
        (Some("none"), _) | (None, None) => return Ok(None),
        (None, Some(_)) if date.is_none() => return Ok(old),
        (None, Some(old)) => old.directory,
        (Some(name), _) => find_directory(state, name)?.0,
    };
    let old_until = old.and_then(|old| old.until);
    let until = date.map(|date| parse_date(state, date, old_until)).transpose()?;
    let Some(until) = until.or(old_until) else {
        return invalid("a legacy MFA server requires an end date");
    };
    Ok(Some(OldServer { directory, until: Some(until) }))
}

pub(crate) fn view(state: &State, old: OldServer) -> OldServerView {
    let directory = state.directory(old.directory).map_or("?", |directory| &directory.name);
    OldServerView {
        directory: directory.to_owned(),
        until: old.until.map(|until| date_text(state, until)),
        is_asked: old.is_asked(clock::now().max(state.time())) && !state.is_under_review(),
    }
}

/// Warns if people who have not moved cannot get in, or could be moved by somebody else.
pub(super) fn advice(state: &State, client: &Client) -> Option<Advice> {
    let old = view(state, client.policy.old_server?);
    let Some(day) = old.until.as_ref().filter(|_| old.is_asked) else {
        let text = format!(
            "the legacy MFA server is no longer used ({}), so unenrolled users are denied; to continue \
             the migration, set a later end date",
            old.period()
        );
        let remedy = Remedy::edit_application(&client.name, &[("old-server-until", "DATE")]);
        return Some(Advice::new(text, remedy));
    };
    let grace = state.client(PORTAL)?.policy.exemptions.unenrolled_until?;
    (grace > clock::now()).then(|| {
        let text = "anyone who knows a user's password can enrol that user's first method in the portal; \
         require the legacy MFA server for the portal as well";
        let values = [("old-server", old.directory.as_str()), ("old-server-until", day)];
        Advice::new(text, Remedy::edit_application("portal", &values))
    })
}
