//! Finds users by what people know of them: a name, a mail address, a phone number or the serial
//! number of a token.

mod coverage;
pub(crate) mod group_count;
mod user_count;
mod user_match;

use watchword_admin_kit::find::{find_client, find_source};
use watchword_admin_kit::history::statistics::StatisticsCache;
use watchword_admin_kit::search::order::{Order, SortKey};
use watchword_admin_kit::search::selection::Selection;
use watchword_admin_kit::search::user_flag::FlagReader;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, Page, UserFilter, UserOrder, UserStatus, UserView, page_size};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::access::role::UserScope;
use watchword_core::state::State;
use watchword_core::user::UserEntry;

use crate::Search;
use crate::campaign::find_campaign;
use crate::user::name::first_after;
use crate::user::view;

#[compiled_here]
impl Handler<api::ListUsers> for Search {
    async fn handle(&self, caller: &Caller, op: api::ListUsers) -> Result<Page<UserView>> {
        let filter = op.query;
        let state = caller.state_for(api::ListUsers::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListUsers::NEEDS)?;
        check_names(caller, &state, &filter)?;
        let reads_sign_ins =
            filter.inactive_days.is_some() || filter.sort == Some(UserOrder::LastSignIn);
        if reads_sign_ins {
            state.check_some(&caller.context.actor, api::ListAttempts::NEEDS)?;
        }
        let reads_activity = reads_sign_ins
            || filter.unused_days.is_some()
            || filter.sort == Some(UserOrder::LastUse);
        let needs_index = is_selective(&filter, &reach) || order_of(&filter) != Order::default();
        // It may have to be written, which takes the runtime.
        let index = if reads_activity {
            caller.index.with_activity(&state)
        } else {
            needs_index.then(|| caller.index.of(&state)).flatten()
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
            caller.history.with_statistics(find).await?
        } else {
            let page = watchword_cluster::off_thread(move || find(None));
            page.await.map_err(|_| AdminError::UnexpectedResult)??
        };
        // The list is of use without them, and the sign-in log reports its own errors.
        if let Err(error) = add_last_sign_ins(caller, &listed, &mut page.items).await {
            tracing::debug!(error = chain(&error), "cannot list the users' last sign-ins");
        }
        Ok(page)
    }
}

/// Fills in `last_sign_in` for those users whose sign-ins the caller may see.
async fn add_last_sign_ins(caller: &Caller, state: &State, users: &mut [UserView]) -> Result<()> {
    let visible = |user: &UserView| {
        let id = user.id.parse().ok()?;
        caller.is_permitted(state, api::ListAttempts::NEEDS, Some(id)).then_some(id)
    };
    let ids: Vec<_> = users.iter().map(visible).collect();
    if ids.iter().all(Option::is_none) {
        return Ok(());
    }
    let totals = state.totals().clone();
    let times = caller.history.with_statistics(move |statistics| {
        let last = |id| statistics.map(|it| it.last_login(id)).or(totals.last_sign_in(id));
        Ok(Vec::from_iter(ids.into_iter().map(|id| last(id?))))
    });
    for (user, time) in users.iter_mut().zip(times.await?) {
        user.last_sign_in = time.filter(|time| time.0 > 0).map(rfc3339);
    }
    Ok(())
}

/// Blocks.
fn page(
    selection: &Selection<'_>,
    filter: &UserFilter,
    state: &State,
    reach: &UserScope,
) -> Result<Page<UserView>> {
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
fn check_names(caller: &Caller, state: &State, filter: &UserFilter) -> Result<()> {
    if let Some(name) = filter.source.as_deref().filter(|name| *name != "local") {
        find_source(state, name)?;
    }
    if let Some(name) = &filter.losing {
        find_client(state, name)?;
    }
    let needs_campaign = filter.progress.is_some()
        || filter.losing.is_some()
        || filter.sort == Some(UserOrder::Campaign);
    match &filter.campaign {
        Some(name) => find_campaign(caller, state, api::ListUsers::NEEDS, name).map(drop),
        None if needs_campaign => {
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
        || filter.coverage.is_some()
        || *reach != UserScope::Everybody
}
