//! Shows sessions.

use watchword_api::{self as api, SessionView};
use watchword_base::clock::{self, rfc3339};
use watchword_core::access::Access;
use watchword_core::id::{AccessId, ClientId, UserId};
use watchword_core::state::State;

/// The sessions of one person.
pub fn sessions_of(state: &State, user: UserId) -> Vec<SessionView> {
    let sessions = state.accesses().sessions_of(user);
    let open = sessions.filter_map(|id| Some((id, state.accesses().get(id)?)));
    open.filter_map(|(id, access)| session_view(state, id, access)).collect()
}

/// `None`: it is a key, or has ended.
pub fn session_view(state: &State, id: AccessId, session: &Access) -> Option<SessionView> {
    let user = state.valid_access(id, clock::now())?.person()?;
    let name = |client: &ClientId| {
        let client = state.client(*client)?;
        let application = &client.policy.application;
        Some(if application.is_empty() { &client.name } else { application }.to_string())
    };
    Some(SessionView {
        id: id.to_string(),
        username: state.own_name(user).to_string(),
        from: session.label.to_string(),
        browser: api::BrowserView::of(session.browser),
        since: rfc3339(session.since),
        expires: session.until.map(rfc3339).unwrap_or_default(),
        applications: session.web.as_ref().map(|web| web.entered.iter().filter_map(name).collect()),
    })
}
