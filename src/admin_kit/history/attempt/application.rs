//! The names under which logs and reports show an application, also after it was removed.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use watchword_core::client::{CONSOLE, PORTAL};
use watchword_core::id::ClientId;
use watchword_core::state::State;

use super::TestLabel;
use crate::find::find_client;
use crate::{AdminError, Result};

/// Follows the last name of a removed application, which another one may have by now.
const REMOVED: &str = " (removed)";
const NAMELESS: &str = "Removed application";
const NO_APPLICATION: &str = "No application";
const UNKNOWN: &str = "Unknown application";
/// The `client` of a test without a known application, as it was released.
const TEST_CLIENT: &str = "console";

/// What a sign-in shows as its application.
pub struct ShownApplication {
    /// The present name.
    pub client: String,
    /// The display name, or else the same.
    pub application: String,
}

impl ShownApplication {
    pub fn of(state: &State, id: ClientId) -> Self {
        let Some(client) = state.client(id) else {
            let name = last_client_name(state, id);
            let name = name.map_or_else(|| NAMELESS.to_owned(), |name| format!("{name}{REMOVED}"));
            return Self { client: name.clone(), application: name };
        };
        let display_name = &client.policy.application;
        let application = if display_name.is_empty() { &client.name } else { display_name };
        Self { client: client.name.to_string(), application: application.to_string() }
    }

    pub(super) fn of_test(state: &State, label: Option<TestLabel<'_>>) -> Self {
        match label.and_then(|label| label.client) {
            Some(id) => Self::of(state, id),
            None => Self {
                client: TEST_CLIENT.to_owned(),
                application: without_client(label).to_owned(),
            },
        }
    }
}

/// The name of an application, or the last one if it was removed. Before feature level 6, only the
/// totals of the reports keep that.
pub fn last_client_name(state: &State, id: ClientId) -> Option<&str> {
    let present = state.client(id).map(|client| &client.name);
    let name = present.or_else(|| state.removed_client_name(id));
    name.or_else(|| state.totals().application_name(id)).map(|name| &**name)
}

/// The application that has this name, or else a removed one that had it last.
pub fn find_logged_client(state: &State, name: &str) -> Result<ClientId> {
    find_client(state, name)
        .map(|(id, _)| id)
        .or_else(|error| removed_as(state, name).next().ok_or(error))
}

/// Each application that sign-ins can name.
pub fn askers(state: &State) -> impl Iterator<Item = ClientId> {
    let own = [CONSOLE, PORTAL].into_iter().filter(|id| state.client(*id).is_some());
    state.clients().map(|(id, _)| id).chain(own).chain(state.removed_clients())
}

/// The sign-ins of the applications with one name.
pub(super) struct ApplicationFilter<'a> {
    state: &'a State,
    name: &'a str,
    clients: BTreeSet<ClientId>,
}

impl<'a> ApplicationFilter<'a> {
    /// Those with this name of their own.
    pub(super) fn named(state: &'a State, name: &'a str) -> Result<Self> {
        find_logged_client(state, name)?;
        Ok(Self { state, name, clients: called(state, name) })
    }

    /// Those that show `name`. Tables show an application's own name, so that counts if none does.
    pub(super) fn shown_as(state: &'a State, name: &'a str) -> Result<Self> {
        let shows_it = |id: &ClientId| ShownApplication::of(state, *id).application == name;
        let mut clients: BTreeSet<_> = askers(state).filter(shows_it).collect();
        if clients.is_empty() {
            clients = called(state, name);
        }
        // The log also shows names that belong to no application which the state can list.
        let is_unlisted =
            name.ends_with(REMOVED) || [NAMELESS, NO_APPLICATION, UNKNOWN].contains(&name);
        if clients.is_empty() && !is_unlisted {
            return Err(AdminError::NotFound { what: "application", name: name.to_owned() });
        }
        Ok(Self { state, name, clients })
    }

    pub(super) fn takes(&self, id: ClientId) -> bool {
        if self.clients.contains(&id) {
            return true;
        }
        // The state cannot list all removed applications.
        let last_name = self.name.strip_suffix(REMOVED);
        (last_name.is_some() || self.name == NAMELESS)
            && self.state.client(id).is_none()
            && last_client_name(self.state, id) == last_name
    }

    pub(super) fn takes_test(&self, label: Option<TestLabel<'_>>) -> bool {
        match label.and_then(|label| label.client) {
            Some(id) => self.takes(id),
            None => self.name == without_client(label),
        }
    }
}

pub(super) fn parse_id(hex: &str) -> Option<ClientId> {
    HEXLOWER.decode(hex.as_bytes()).ok()?.try_into().ok().map(ClientId)
}

/// What stands in place of the application of a test that names none.
fn without_client(label: Option<TestLabel<'_>>) -> &'static str {
    if label.is_some() { NO_APPLICATION } else { UNKNOWN }
}

fn called(state: &State, name: &str) -> BTreeSet<ClientId> {
    match state.client_by_name(name) {
        Some((id, _)) => BTreeSet::from([id]),
        None => removed_as(state, name).collect(),
    }
}

fn removed_as(state: &State, name: &str) -> impl Iterator<Item = ClientId> {
    let name = name.strip_suffix(REMOVED).unwrap_or(name);
    state.removed_clients().filter(move |id| last_client_name(state, *id) == Some(name))
}
