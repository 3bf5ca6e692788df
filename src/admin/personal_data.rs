//! What the nodes know of one person: to hand it out, and to erase it.

use watchword_admin_kit::access::session::sessions_of;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, AttemptQuery, AttemptView, AuditQuery, AuditView, EventQuery, PAGE_MAX,
    PersonalData,
};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_domain_applications::gateway::connection::connections_of;
use watchword_domain_users::session::remembered_browser;
use watchword_domain_users::user::entra_link;
use watchword_domain_users::user::former_user::{find_former_users, person};

use crate::{Admin, Dispatcher};

#[compiled_here]
impl Handler<api::ShowPersonalData> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::ShowPersonalData) -> Result<PersonalData> {
        let admin = &self.admin(caller);
        let name = op.user.as_str();
        let state = admin.state_for(api::ShowPersonalData::NEEDS).await?;
        let id = person(admin, &state, name).await?;
        let user = match state.user(id) {
            Some(_) => Some(
                admin.call(api::ShowUser { user: state.own_name(id).to_string() }).await?.record,
            ),
            None => None,
        };
        // Former users are in no group.
        let namesakes = match user.is_some()
            && op.query.namesakes != Some(false)
            && admin.is_permitted(&state, api::ShowPersonalData::NEEDS, None)
        {
            true => find_former_users(admin, state.clone(), name).await?,
            false => Vec::new(),
        };
        let (sessions, owner) = (sessions_of(&state, id), id.to_string());
        let query = EventQuery { user: Some(owner.clone()), since: None };
        Ok(PersonalData {
            user,
            last_active: state.habits(id).map(|habits| rfc3339(habits.active)),
            sessions,
            browsers: remembered_browser::views(&state, id),
            connections: connections_of(&state, id),
            entra_accounts: entra_link::views(&state, id),
            logins: admin.all_attempts(&owner, false).await?,
            confirmations: admin.all_attempts(&owner, true).await?,
            changes: admin.all_changes(&owner).await?,
            history: admin.as_node().call(api::ListUserEvents { query }).await?,
            namesakes,
            id: owner,
        })
    }
}

impl Admin {
    async fn all_attempts(&self, name: &str, events: bool) -> Result<Vec<AttemptView>> {
        let (mut all, mut from) = (Vec::new(), 0);
        loop {
            let query = AttemptQuery {
                user: Some(name.to_owned()),
                events,
                from: Some(from),
                limit: Some(PAGE_MAX),
                ..AttemptQuery::default()
            };
            let page = self.as_node().call(api::ListAttempts { query }).await?;
            all.extend(page.items);
            let Some(next) = page.next else { return Ok(all) };
            from = next;
        }
    }

    async fn all_changes(&self, name: &str) -> Result<Vec<AuditView>> {
        let (mut all, mut from) = (Vec::new(), 0);
        loop {
            let query = AuditQuery {
                user: Some(name.to_owned()),
                from: Some(from),
                limit: Some(PAGE_MAX),
                ..AuditQuery::default()
            };
            let page = self.as_node().call(api::ListChanges { query }).await?;
            all.extend(page.items);
            let Some(next) = page.next else { return Ok(all) };
            from = next;
        }
    }
}
