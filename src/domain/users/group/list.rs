//! Lists and shows groups. A role for some groups sees only these.
//!
//! Until the upgrade is finished, groups have no records. Then the list has the names that users have.

use std::sync::Arc;

use watchword_admin_kit::find::find_source;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, GroupOrder, GroupQuery, GroupView, Page, page_size};
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::Refusal;
use watchword_core::access::role::UserScope;
use watchword_core::id::GroupId;
use watchword_core::state::State;

use super::not_found;
use super::view::GroupViews;
use crate::Groups;
use crate::search::group_count::count_by_group;

#[compiled_here]
impl Handler<api::ListGroups> for Groups {
    async fn handle(&self, caller: &Caller, op: api::ListGroups) -> Result<Page<GroupView>> {
        let query = op.query;
        let state = caller.state_for(api::ListGroups::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListGroups::NEEDS)?;
        query.source.as_deref().map(|name| find_source(&state, name)).transpose()?;
        query.after.iter().try_for_each(|name| check_visible(&reach, name))?;
        let needs_counts = query.enrolled || query.sort == Some(GroupOrder::Enrolled);
        let counts = if needs_counts { Some(count_by_group(caller, &state).await?) } else { None };
        let actor = caller.context.actor.clone();
        let listed =
            off_thread(move || page(&GroupViews::new(&state, &actor, counts), &reach, &query));
        listed.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::ShowGroup> for Groups {
    async fn handle(&self, caller: &Caller, op: api::ShowGroup) -> Result<GroupView> {
        let state = caller.state_for(api::ShowGroup::NEEDS).await?;
        check_visible(&state.reach(&caller.context.actor, api::ShowGroup::NEEDS)?, &op.name)?;
        group_view(caller, state, op.name.into()).await
    }
}

/// The group with this id, for a caller who has just changed it.
pub(super) async fn group_by_id(caller: &Caller, id: GroupId) -> Result<GroupView> {
    let state = caller.state().await?;
    let name = state.group(id).ok_or(Refusal::GroupUnknown)?.name.clone();
    group_view(caller, state, name).await
}

async fn group_view(caller: &Caller, state: State, name: Arc<str>) -> Result<GroupView> {
    let counts = count_by_group(caller, &state).await?;
    if state.group_by_name(&name).is_none() && !counts.contains_key(&name) {
        return Err(not_found(&name));
    }
    let actor = caller.context.actor.clone();
    let view = off_thread(move || GroupViews::new(&state, &actor, Some(counts)).of(&name));
    view.await.map_err(|_| AdminError::UnexpectedResult)
}

fn is_visible(reach: &UserScope, name: &str) -> bool {
    match reach {
        UserScope::Everybody => true,
        UserScope::Groups(covered) => covered.contains(name),
    }
}

/// The refusal is the same whether or not the group exists.
fn check_visible(reach: &UserScope, name: &str) -> Result<(), Refusal> {
    if is_visible(reach, name) { Ok(()) } else { Err(Refusal::NotPermitted(api::ShowGroup::NEEDS)) }
}

/// Blocks.
fn page(views: &GroupViews<'_>, reach: &UserScope, query: &GroupQuery) -> Page<GroupView> {
    let words = query.q.as_deref().unwrap_or_default().to_lowercase();
    let visible = views.names().into_iter().filter(|name| is_visible(reach, name));
    let selected = visible.map(|name| views.of(name)).filter(|group| {
        query.source.as_deref().is_none_or(|source| group.source() == Some(source))
            && has_words(group, &words)
    });
    let order = query.sort.unwrap_or(GroupOrder::Name);
    let mut all: Vec<_> = selected.map(|group| (SortKey::of(&group, order), group)).collect();
    all.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    let total = all.len();
    if query.descending {
        all.reverse();
    }
    if let Some(after) = &query.after {
        let last = SortKey::of(&views.of(after), order);
        all.retain(|(key, _)| if query.descending { *key < last } else { *key > last });
    }
    let size = page_size(query.limit);
    let has_more = all.len() > size;
    let items: Vec<_> = all.into_iter().take(size).map(|(_, group)| group).collect();
    let next = items.last().filter(|_| has_more).map(|last| last.name.clone());
    Page { items, next, total: Some(total) }
}

fn has_words(group: &GroupView, words: &str) -> bool {
    let at_source = group.origin.as_ref().map_or("", |origin| origin.name.as_str());
    let names = format!("{}\n{at_source}", group.name).to_lowercase();
    words.split_whitespace().all(|word| names.contains(word))
}

/// A group's place in a list. No two groups have the same.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortKey {
    number: Option<u64>,
    text: String,
    lowercase_name: String,
    name: String,
}

impl SortKey {
    fn of(group: &GroupView, order: GroupOrder) -> Self {
        let (number, text) = match order {
            GroupOrder::Name => (None, String::new()),
            GroupOrder::Source => (None, group.source().unwrap_or_default().to_lowercase()),
            GroupOrder::Members => (Some(group.members), String::new()),
            GroupOrder::Enrolled => (group.enrolled_percent(), String::new()),
            GroupOrder::Applications => (Some(group.applications().count() as u64), String::new()),
            GroupOrder::Role => (None, group.roles.iter().map(|it| it.role.as_str()).collect()),
        };
        Self { number, text, lowercase_name: group.name.to_lowercase(), name: group.name.clone() }
    }
}
