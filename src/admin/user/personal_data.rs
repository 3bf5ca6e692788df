//! What the nodes know of one person: to hand it out, and to erase it.

use watchword_api::{
    self as api, AttemptQuery, AttemptView, AuditQuery, AuditView, EventQuery, FormerUser,
    PAGE_MAX, PersonalData,
};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::command::ErasePerson;
use watchword_core::id::UserId;
use watchword_core::state::State;

use crate::history::user_records::RecordOwner;
use crate::user::former_user::former_users;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ShowPersonalData> for Admin {
    async fn handle(&self, op: api::ShowPersonalData) -> Result<PersonalData, AdminError> {
        let name = op.user.as_str();
        let state = self.state_for(api::ShowPersonalData::NEEDS).await?;
        let id = self.person(&state, name).await?;
        let user = match state.user(id) {
            Some(_) => Some(
                self.call(api::ShowUser { user: state.own_name(id).to_string() }).await?.record,
            ),
            None => None,
        };
        // Former users are in no group.
        let namesakes = match user.is_some()
            && op.query.namesakes != Some(false)
            && self.is_permitted(&state, api::ShowPersonalData::NEEDS, None)
        {
            true => self.former_users(state.clone(), name).await?,
            false => Vec::new(),
        };
        let (sessions, owner) = (self.sessions_of(&state, id), id.to_string());
        let query = EventQuery { user: Some(owner.clone()), since: None };
        Ok(PersonalData {
            user,
            last_active: state.habits(id).map(|habits| rfc3339(habits.active)),
            sessions,
            browsers: crate::access::remembered_browser::views(&state, id),
            connections: crate::gateway::connections_of(&state, id),
            entra_accounts: super::entra_link::views(&state, id),
            logins: self.all_attempts(&owner, false).await?,
            confirmations: self.all_attempts(&owner, true).await?,
            changes: self.all_changes(&owner).await?,
            history: self.as_node().call(api::ListUserEvents { query }).await?,
            namesakes,
            id: owner,
        })
    }
}

impl Admin {
    /// The person whom a name or an id means. A present user comes first.
    async fn person(&self, state: &State, name: &str) -> Result<UserId, AdminError> {
        let unknown = || AdminError::NotFound { what: "user", name: name.to_owned() };
        match self.find_visible(state, Permission::EditUsers, name) {
            Ok((id, _)) => return Ok(id),
            Err(AdminError::NotFound { .. }) => {}
            Err(error) => return Err(error),
        }
        match self.former_users(state.clone(), name).await?.as_slice() {
            [] => Err(unknown()),
            [one] => one.id.parse().map_err(|_| unknown()),
            several => {
                let listed =
                    several.iter().map(|FormerUser { id, username, deleted }| {
                        match deleted.is_empty() {
                            true => format!("{id} ({username})"),
                            false => format!("{id} ({username}, deleted {deleted})"),
                        }
                    });
                Err(AdminError::Conflict(format!(
                    "multiple deleted users were named {name}; specify one by ID: {}",
                    listed.collect::<Vec<_>>().join(", ")
                )))
            }
        }
    }

    async fn all_attempts(&self, name: &str, events: bool) -> Result<Vec<AttemptView>, AdminError> {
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

    async fn all_changes(&self, name: &str) -> Result<Vec<AuditView>, AdminError> {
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

    /// Deletes a user, and has the nodes erase their records about the person. The same for somebody
    /// who was deleted earlier.
    pub(super) async fn erase_person(&self, name: &str) -> Result<(), AdminError> {
        let state = self.state_for(api::DeleteUser::NEEDS).await?;
        let user = self.person(&state, name).await?;
        self.propose(ErasePerson { user }.into()).await
    }

    /// Former users who had this name, or this id.
    async fn former_users(&self, state: State, name: &str) -> Result<Vec<FormerUser>, AdminError> {
        let (wanted, id) = (RecordOwner::formerly_called(name)?, name.parse().ok());
        let cluster = self.cluster.clone();
        let read =
            watchword_cluster::off_thread(move || former_users(&cluster, &state, &wanted, id));
        Ok(read.await.map_err(|_| AdminError::UnexpectedResult)??)
    }
}
