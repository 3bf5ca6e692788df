//! Who has moved from the old MFA server, and who still depends on it.

use std::cmp::Reverse;

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, MoveReport, MoveStatus, MovingApplication, MovingUser};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use super::old_server;
use crate::Applications;

#[compiled_here]
impl Handler<api::ShowMove> for Applications {
    async fn handle(&self, caller: &Caller, op: api::ShowMove) -> Result<MoveReport> {
        let (query, actor) = (op.query, &caller.context.actor);
        let state = caller.state_for(api::ShowMove::NEEDS).await?;
        let reach = state.reach(actor, api::ShowMove::NEEDS)?;
        let login_reach = state.reach(actor, Permission::SeeLogins).ok();
        let now = clock::now().max(state.time());
        let is_asked = state.old_servers().any(|(_, old)| old.is_asked(now));
        let applications = match state.check_permission(actor, Permission::SeeClients, None) {
            Ok(()) => applications(&state),
            Err(_) => Vec::new(),
        };
        let counted = caller.history.with_statistics(move |statistics| {
            let is_complete = statistics.is_some();
            let mut report = MoveReport { applications, is_complete, ..MoveReport::default() };
            let mut listed = Vec::new();
            for (id, user) in
                state.users_after(None).filter(|(_, it)| it.enabled && reach.covers(Some(it)))
            {
                let (status, detail) = status_of(&state, user, is_asked);
                let (rank, count) = match status {
                    MoveStatus::Waiting => (0, &mut report.waiting),
                    MoveStatus::Stranded => (1, &mut report.stranded),
                    MoveStatus::Moved => (2, &mut report.moved),
                };
                *count += 1;
                if query.status.is_none_or(|wanted| wanted == status) {
                    let may_see = login_reach.as_ref().is_some_and(|it| it.covers(Some(user)));
                    let last = statistics.filter(|_| may_see).map(|it| it.last_login(id));
                    let last = last.filter(|time| *time != Timestamp(0));
                    listed.push(((rank, Reverse(last), &user.name), id, user, status, detail));
                }
            }
            listed.sort_unstable_by(|one, other| one.0.cmp(&other.0));
            listed.truncate(query.limit.map_or(usize::MAX, |limit| limit as usize));
            for ((_, Reverse(last), _), id, user, status, detail) in listed {
                report.users.push(MovingUser {
                    username: state.own_name(id).to_string(),
                    full_name: user.profile.full_name.to_string(),
                    mail: user.profile.mail.to_string(),
                    status,
                    detail: detail.to_owned(),
                    last_login: last.map(rfc3339),
                });
            }
            Ok(report)
        });
        counted.await
    }
}

fn applications(state: &State) -> Vec<MovingApplication> {
    let all = state.old_servers().map(|(client, old)| MovingApplication {
        name: client.name.to_string(),
        old_server: old_server::view(state, old),
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by(|one, other| one.name.cmp(&other.name));
    all
}

/// `is_asked` says whether any client asks an old server.
fn status_of(state: &State, user: &User, is_asked: bool) -> (MoveStatus, &'static str) {
    let stranded = |why| (MoveStatus::Stranded, why);
    if !user.devices.is_empty() {
        (MoveStatus::Moved, "")
    } else if user.has_enrolled {
        stranded("has moved, and has no method left")
    } else if !is_asked {
        stranded("no old server is asked")
    } else if !state.may_use_old_server(user, user.name.as_str()) {
        stranded("somebody else has or had this name")
    } else {
        (MoveStatus::Waiting, "")
    }
}
