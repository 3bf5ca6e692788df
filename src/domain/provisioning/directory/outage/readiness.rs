//! Who could sign in during an emergency. It asks the rule that a sign-in asks, and counts what it lists.

use watchword_admin_kit::find::{find_client, find_outage_plan};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, ApplicationReadiness, OutageObstacleView, OutageReadiness, OutageUser,
    OutageUserStatus, Page, page_size,
};
use watchword_auth::EarlierErrors;
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::access::role::UserScope;
use watchword_core::id::{ClientId, DirectoryId, UserId};
use watchword_core::outage::{OutagePlan, StoredPassword};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::Directories;

/// A plan, as far as one caller may see its users.
struct Forecast {
    state: State,
    directory: DirectoryId,
    plan: OutagePlan,
    scope: UserScope,
    /// The applications that are considered, by name.
    applications: Vec<Application>,
    now: Timestamp,
}

struct Application {
    name: String,
    id: ClientId,
    earlier: EarlierErrors,
}

#[compiled_here]
impl Handler<api::ShowOutageReadiness> for Directories {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ShowOutageReadiness,
    ) -> Result<OutageReadiness> {
        let forecast = Forecast::new(caller, &op.name, None).await?;
        off_thread(move || forecast.counts()).await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::ListOutageUsers> for Directories {
    async fn handle(&self, caller: &Caller, op: api::ListOutageUsers) -> Result<Page<OutageUser>> {
        let query = op.query;
        let forecast = Forecast::new(caller, &op.name, query.application.as_deref()).await?;
        let listing = off_thread(move || {
            let mut users = forecast.users();
            users.retain(|user| query.status.is_none_or(|status| status == user.status));
            let total = Some(users.len());
            users.retain(|user| query.after.as_ref().is_none_or(|after| user.username > *after));
            users.sort_unstable_by(|one, other| one.username.cmp(&other.username));
            let size = page_size(query.limit);
            let has_more = users.len() > size;
            users.truncate(size);
            let next = users.last().filter(|_| has_more).map(|user| user.username.clone());
            Page { items: users, next, total }
        });
        listing.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

impl Forecast {
    async fn new(caller: &Caller, directory: &str, application: Option<&str>) -> Result<Self> {
        let state = caller.state_for(api::ListOutageUsers::NEEDS).await?;
        let scope = state.reach(&caller.context.actor, api::ListUsers::NEEDS)?;
        let (directory, plan) = find_outage_plan(&state, directory)?;
        let ids = match application {
            Some(name) => vec![find_client(&state, name)?.0],
            None => plan.clients.to_vec(),
        };
        let mut applications = Vec::new();
        for id in ids {
            let Some(client) = state.client(id) else { continue };
            let directories = caller.logins.directories.clone();
            let earlier = EarlierErrors::probe(directories, client.policy.clone(), directory).await;
            applications.push(Application { name: client.name.to_string(), id, earlier });
        }
        applications.sort_unstable_by(|one, other| one.name.cmp(&other.name));
        let plan = plan.clone();
        let now = super::now(&state);
        Ok(Self { state, directory, plan, scope, applications, now })
    }

    /// Blocks.
    fn counts(&self) -> OutageReadiness {
        let users = self.users();
        let ready = users.iter().filter(|user| user.status == OutageUserStatus::Ready).count();
        let of_application = |Application { name, .. }: &Application| {
            let ready = users.iter().filter(|user| user.applications.contains(name)).count();
            ApplicationReadiness {
                application: name.clone(),
                ready,
                not_ready: users.len() - ready,
            }
        };
        OutageReadiness {
            ready,
            not_ready: users.len() - ready,
            applications: self.applications.iter().map(of_application).collect(),
        }
    }

    /// Blocks.
    fn users(&self) -> Vec<OutageUser> {
        let members = self.state.outage_users(self.directory).into_iter();
        members.filter_map(|id| self.user(id)).collect()
    }

    /// `None`: the caller may not see this user.
    fn user(&self, id: UserId) -> Option<OutageUser> {
        let user = self.state.user(id).filter(|user| self.scope.covers(Some(user)))?;
        let mut view = OutageUser {
            username: self.state.own_name(id).to_string(),
            full_name: user.profile.full_name.to_string(),
            status: OutageUserStatus::NotReady,
            applications: Vec::new(),
            obstacles: Vec::new(),
            password_expires: None,
        };
        for application in &self.applications {
            let name = &application.name;
            match self.access(id, application) {
                Ok(stored) => {
                    view.status = OutageUserStatus::Ready;
                    view.applications.push(name.clone());
                    view.password_expires = Some(rfc3339(self.plan.expiry_of(stored)));
                }
                Err(reason) => {
                    view.obstacles.push(OutageObstacleView { application: name.clone(), reason });
                }
            }
        }
        Some(view)
    }

    fn access(
        &self,
        user: UserId,
        application: &Application,
    ) -> std::result::Result<&StoredPassword, String> {
        let access = self.state.outage_access(self.directory, user, application.id, self.now);
        let stored = access.map_err(|obstacle| obstacle.to_string())?;
        application.earlier.obstacle(&self.state, user).map_or(Ok(stored), Err)
    }
}
