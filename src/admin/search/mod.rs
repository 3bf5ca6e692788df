//! Finds users by what people know of them: a name, a mail address, a phone number or the serial
//! number of a token.

mod cohort;
mod coverage;
mod group_count;
mod index;
mod index_text;
mod inventory;
mod name_list;
mod order;
mod selection;
mod term;
mod user_count;
mod user_flag;

pub(crate) use cohort::{Cohort, cohorts};
pub(crate) use group_count::Headcounts;
pub(crate) use index::SearchIndex;
pub(crate) use inventory::Activity;
use order::{Order, SortKey};
use selection::Selection;
use term::SearchTerm;
use user_count::FlagReader;
pub(crate) use user_count::covered;
pub(crate) use user_flag::is_unreachable;
use watchword_api::{self as api, Page, UserFilter, UserOrder, UserStatus, UserView, page_size};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::state::State;
use watchword_core::user::UserEntry;

use super::history::statistics::StatisticsCache;
use super::sync::handler::find_source;
use super::user::name::first_after;
use super::user::view;
use super::{Admin, AdminError, Handler};
use crate::campaign::find_campaign;

#[compiled_here]
impl Handler<api::ListUsers> for Admin {
    async fn handle(&self, op: api::ListUsers) -> Result<Page<UserView>, AdminError> {
        let filter = op.query;
        let state = self.state_for(api::ListUsers::NEEDS).await?;
        let reach = state.reach(&self.context.actor, api::ListUsers::NEEDS)?;
        check_names(&state, &filter)?;
        let reads_sign_ins =
            filter.inactive_days.is_some() || filter.sort == Some(UserOrder::LastSignIn);
        if reads_sign_ins {
            state.check_some(&self.context.actor, api::ListAttempts::NEEDS)?;
        }
        let reads_activity = reads_sign_ins
            || filter.unused_days.is_some()
            || filter.sort == Some(UserOrder::LastUse);
        let needs_index = is_selective(&filter, &reach) || order_of(&filter) != Order::default();
        // It may have to be written, which takes the runtime.
        let index = if reads_activity {
            self.index.with_activity(&state)
        } else {
            needs_index.then(|| self.index.of(&state)).flatten()
        };
        let needs_logins = filter.status == Some(UserStatus::Inactive);
        let listed = state.clone();
        let find = move |statistics: Option<&StatisticsCache>| {
            if needs_logins && statistics.is_none() {
                let reason = "this node is still loading the sign-in log; try again in a moment";
                return Err(AdminError::Conflict(reason.to_owned()));
            }
            let flags = FlagReader::new(&state, statistics);
            let selection = Selection::new(&state, index.as_deref(), (&filter, &reach), flags);
            page(&selection, &filter, &state, &reach)
        };
        let mut page = if needs_logins {
            self.history.with_statistics(find).await?
        } else {
            let page = watchword_cluster::off_thread(move || find(None));
            page.await.map_err(|_| AdminError::UnexpectedResult)??
        };
        // The list is of use without them, and the sign-in log reports its own errors.
        if let Err(error) = self.add_last_sign_ins(&listed, &mut page.items).await {
            tracing::debug!(error = chain(&error), "cannot list the users' last sign-ins");
        }
        Ok(page)
    }
}

impl Admin {
    /// Fills in `last_sign_in` for those users whose sign-ins the caller may see.
    async fn add_last_sign_ins(
        &self,
        state: &State,
        users: &mut [UserView],
    ) -> Result<(), AdminError> {
        let visible = |user: &UserView| {
            let id = user.id.parse().ok()?;
            self.is_permitted(state, api::ListAttempts::NEEDS, Some(id)).then_some(id)
        };
        let ids: Vec<_> = users.iter().map(visible).collect();
        if ids.iter().all(Option::is_none) {
            return Ok(());
        }
        let totals = state.totals().clone();
        let times = self.history.with_statistics(move |statistics| {
            let last = |id| statistics.map(|it| it.last_login(id)).or(totals.last_sign_in(id));
            Ok(Vec::from_iter(ids.into_iter().map(|id| last(id?))))
        });
        for (user, time) in users.iter_mut().zip(times.await?) {
            user.last_sign_in = time.filter(|time| time.0 > 0).map(rfc3339);
        }
        Ok(())
    }
}

impl Admin {
    /// The name of the one user whose full name is `typed`, for a filter that has found no records
    /// under that name. `None` if `typed` is a user name. Changes never guess so.
    ///
    /// # Errors
    /// When several users have this full name.
    pub(crate) async fn by_full_name(
        &self,
        state: &State,
        permission: Permission,
        typed: Option<&str>,
    ) -> Result<Option<String>, AdminError> {
        let reach = state.reach(&self.context.actor, permission)?;
        let is_known = |name: &str| state.named(name).is_some_and(|(_, it)| reach.covers(Some(it)));
        let Some(typed) = typed.filter(|name| !is_known(name)) else { return Ok(None) };
        let (state, typed) = (state.clone(), typed.to_owned());
        let index = self.index.of(&state);
        let names = watchword_cluster::off_thread(move || {
            let term = SearchTerm::new(&typed);
            let filter = UserFilter { q: Some(typed), ..UserFilter::default() };
            let flags = FlagReader::new(&state, None);
            let selection = Selection::new(&state, index.as_deref(), (&filter, &reach), flags);
            let found =
                selection.by_name(None).filter(|(_, it)| term.is_whole(&it.profile.full_name));
            found.take(5).map(|(id, _)| state.own_name(id).to_string()).collect::<Vec<_>>()
        });
        match &*names.await.map_err(|_| AdminError::UnexpectedResult)? {
            [] => Ok(None),
            [name] => Ok(Some(name.clone())),
            names => Err(AdminError::invalid(format!(
                "multiple users have this name, including {}; specify the username",
                names.join(", ")
            ))),
        }
    }
}

/// Blocks.
fn page(
    selection: &Selection<'_>,
    filter: &UserFilter,
    state: &State,
    reach: &UserScope,
) -> Result<Page<UserView>, AdminError> {
    let after = filter.after.as_deref().map(|name| first_after(state, reach, name)).transpose()?;
    let (order, size) = (order_of(filter), page_size(filter.limit));
    // One more shows whether there is a next page.
    let found: Vec<UserEntry<'_>> = match (order.by, &filter.after) {
        _ if order == Order::default() => {
            selection.by_name(after.as_ref()).take(size + 1).collect()
        }
        (Some(_), Some(name)) => {
            let last = state.named(name).filter(|(_, user)| reach.covers(Some(user)));
            let last = last.ok_or_else(|| {
                AdminError::Conflict(format!(
                    "the list changed and no longer includes {name}; return to the first page"
                ))
            })?;
            selection.sorted(order, Some(&selection.key(order, last)), size + 1)
        }
        _ => selection.sorted(order, after.as_ref().map(SortKey::of_name).as_ref(), size + 1),
    };
    let items: Vec<_> = found.iter().take(size).map(|(id, user)| view(state, *id, user)).collect();
    let next = items.last().filter(|_| found.len() > size).map(|last| last.username.clone());
    let total = filter.count.then(|| match is_selective(filter, reach) {
        true => selection.count(),
        false => state.user_count(),
    });
    Ok(Page { items, next, total })
}

/// Refuses a filter that names something which does not exist.
fn check_names(state: &State, filter: &UserFilter) -> Result<(), AdminError> {
    if let Some(name) = filter.source.as_deref().filter(|name| *name != "local") {
        find_source(state, name)?;
    }
    match &filter.campaign {
        Some(name) => find_campaign(state, name).map(drop),
        None if filter.progress.is_some() || filter.sort == Some(UserOrder::Campaign) => {
            Err(AdminError::field("campaign", "select a campaign to filter or sort by progress"))
        }
        None => Ok(()),
    }
}

fn order_of(filter: &UserFilter) -> Order {
    Order { by: filter.sort, is_descending: filter.descending }
}

/// Whether some users may be left out.
fn is_selective(filter: &UserFilter, reach: &UserScope) -> bool {
    let UserFilter {
        q, group, source, status, campaign, method, unused_days, inactive_days, ..
    } = filter;
    [q, group, source, campaign].into_iter().any(Option::is_some)
        || [unused_days, inactive_days].into_iter().any(Option::is_some)
        || method.is_some()
        || status.is_some()
        || *reach != UserScope::Everybody
}
