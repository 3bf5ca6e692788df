//! The security check. `core` lists the gaps; this adds what the logs say about each, and recommends fixes.

mod author;
mod exposed;
mod line;
mod recommendation;

use std::collections::BTreeMap;

use watchword_admin_kit::history::NodeHistory;
use watchword_admin_kit::history::statistics::by_hour::HourlyCounts;
use watchword_admin_kit::search::covered;
use watchword_admin_kit::search::index::SearchIndex;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, Proportion, SECURITY_CHECK_DAYS, SecurityReport};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::command::Checkpoint;
use watchword_core::login::access::gap::Cover;
use watchword_core::node::FOUNDER;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

use self::author::changes_that_open_gaps;
use self::line::Line;
use self::recommendation::Review;
use crate::Dispatcher;

/// The accepted sign-ins of the period, by what covers them.
type Usage = BTreeMap<Cover, u64>;

/// One run of the check.
#[derive(Clone)]
struct Check {
    state: State,
    actor: Actor,
    now: Timestamp,
}

#[compiled_here]
impl Handler<api::CheckSecurity> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::CheckSecurity) -> Result<SecurityReport> {
        let mut state = caller.state_for(api::CheckSecurity::NEEDS).await?;
        let now = clock::now().max(state.time());
        let check = Check { state: state.clone(), actor: caller.context.actor.clone(), now };
        let usage = gap_usage(&caller.history, &check, &caller.index).await?;
        // The state drops an expired exemption only with its next entry.
        if state.has_expired_exemptions(now) {
            state = state.foresee(now, Checkpoint.into())?;
        }
        let changes = changes_that_open_gaps(&caller.history).await?;
        let (check, cluster) = (Check { state, ..check }, caller.cluster.clone());
        let report = off_thread(move || {
            let users = check.reach(Permission::SeeUsers);
            let gaps = check.state.gaps(&users, now);
            let mut lines: Vec<_> =
                gaps.into_iter().map(|gap| Line::new(&check, gap, usage.as_ref())).collect();
            if let Some(changes) = &changes {
                author::find(&check, &cluster, changes, &mut lines)?;
            }
            let is_counted = usage.is_some() || !check.may(Permission::SeeLogins);
            let is_complete = is_counted && changes.is_some();
            Ok::<_, AdminError>(SecurityReport {
                is_complete,
                ..check.report(lines, usage.as_ref())
            })
        });
        report.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

/// `None`: the caller may see no sign-ins, or this node has not read all of them yet.
async fn gap_usage(
    history: &NodeHistory,
    check: &Check,
    index: &SearchIndex,
) -> Result<Option<Usage>> {
    if !check.may(Permission::SeeLogins) {
        return Ok(None);
    }
    let (reach, since) = (check.reach(Permission::SeeLogins), check.since());
    let sum_up = move |counts: &HourlyCounts| counts.gaps.since(since);
    if reach == UserScope::Everybody {
        return history.with_statistics(move |all| Ok(all.map(|all| sum_up(&all.hours)))).await;
    }
    let (history, state, index) = (history.clone(), check.state.clone(), index.of(&check.state));
    let counted = off_thread(move || {
        let users = covered(&state, index.as_deref(), &reach);
        let groups = &history.shared_statistics.of_groups;
        groups.look((&history.replica.cluster, &state), (&reach, &users), since.0, sum_up)
    });
    Ok(counted.await.map_err(|_| AdminError::UnexpectedResult)??)
}

impl Check {
    fn may(&self, permission: Permission) -> bool {
        self.state.check_some(&self.actor, permission).is_ok()
    }

    /// The users for whom the caller has `permission`. There may be none.
    fn reach(&self, permission: Permission) -> UserScope {
        let nobody = UserScope::Groups(Default::default());
        self.state.reach(&self.actor, permission).unwrap_or(nobody)
    }

    fn sees_all(&self, permission: Permission) -> bool {
        self.reach(permission) == UserScope::Everybody
    }

    /// When the period would begin if the log had all of it. Sign-ins are counted by whole days.
    fn period_start(&self) -> Timestamp {
        Timestamp((self.now.0 / DAY_MS + 1).saturating_sub(SECURITY_CHECK_DAYS) * DAY_MS)
    }

    /// From when sign-ins are counted.
    fn since(&self) -> Timestamp {
        let kept = self.state.history_since().0.next_multiple_of(DAY_MS);
        let founded = self.state.nodes().get(FOUNDER).map_or(0, |node| node.admitted.0);
        self.period_start().max(Timestamp(kept.max(founded - founded % DAY_MS)))
    }

    /// Blocks.
    fn report(&self, lines: Vec<Line>, usage: Option<&Usage>) -> SecurityReport {
        let mfa_sign_ins = usage.map(|usage| Proportion {
            count: usage.get(&Cover::SecondFactor).copied().unwrap_or(0),
            total: usage.values().sum(),
        });
        let listed_uses: u64 = lines.iter().filter_map(|line| line.view.uses).sum();
        let review = Review::of(self, &lines);
        let sees_all = [Permission::SeeUsers, Permission::SeeLogins, Permission::SeeChanges]
            .into_iter()
            .all(|permission| self.sees_all(permission));
        SecurityReport {
            time: rfc3339(self.now),
            since: rfc3339(self.since()),
            is_complete: true,
            is_limited: !sees_all || review.is_limited,
            mfa_sign_ins,
            passkey_users: self.may(Permission::SeeUsers).then(|| self.passkey_users()),
            exceptions: lines.into_iter().map(|line| line.view).collect(),
            // Hidden lines would count as ended.
            ended_exception_uses: mfa_sign_ins
                .filter(|_| self.sees_all(Permission::SeeUsers))
                .map(|all| (all.total - all.count).saturating_sub(listed_uses)),
            recommendations: review.failed,
            passed: review.passed,
        }
    }

    fn passkey_users(&self) -> Proportion {
        let (reach, mut share) = (self.reach(Permission::SeeUsers), Proportion::default());
        let users = self.state.users_after(None);
        let enabled = users.filter(|user| self.state.counts_as_enabled(*user, self.now));
        for (_, user) in enabled.filter(|(_, user)| reach.covers(Some(user))) {
            let mut devices = self.state.devices_of(user);
            share.total += 1;
            share.count += u64::from(devices.any(|(_, device)| device.passkey().is_some()));
        }
        share
    }
}
