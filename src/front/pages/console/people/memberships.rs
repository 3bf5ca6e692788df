//! The groups that a user is in, and who has put the user there.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{ShowGroup, ShowUser, UserView};
use watchword_sign_in::PageResult;

use crate::console::component::{Card, Cell, Table, Text, View, figure};
use crate::console::people::help_desk::back;
use crate::console::people::person::PersonRecord;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::segment;

/// How many groups the user's own page lists.
const LISTED: usize = 10;

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/named/{name}/groups", ShowUser::NEEDS, get(show))]
}

/// The card on the user's page, if the user is in a group.
pub(super) fn card(cx: &ConsoleRequest, person: &PersonRecord) -> Option<Card> {
    let count = person.user.groups.len();
    let more = count.checked_sub(LISTED).filter(|more| *more > 0);
    (count > 0).then(|| {
        Card::new("Groups")
            .offering(person.link("View all", "groups").about("groups").when(more.is_some()))
            .with(table(cx, &person.user, LISTED))
            .with_all(more.map(|more| Text::quiet(format!("And {} more.", figure(more as u64)))))
    })
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let table = table(&cx, &person.user, usize::MAX).sortable(&cx);
    let view = View::new(format!("Groups: {}", person.name()));
    cx.show(view.with(Card::of(table)).with(back(&person)))
}

/// The groups that an administrator can remove the user from.
pub(super) fn manual_groups(user: &UserView) -> &[String] {
    if user.source.is_some() {
        user.local_groups.as_deref().unwrap_or_default()
    } else {
        &user.groups
    }
}

/// The manual ones come first: among hundreds from a directory, nobody would find them.
fn table(cx: &ConsoleRequest, user: &UserView, limit: usize) -> Table {
    let manual = manual_groups(user);
    let source = user.source.as_ref().map(|source| format!("Synced from {}", source.name));
    let synced = user.groups.iter().filter(|group| !manual.contains(group));
    let synced = synced.map(|group| (group, source.as_deref().unwrap_or_default()));
    let all = manual.iter().map(|group| (group, "Added manually")).chain(synced);
    // A role for some groups may not open the others.
    let may_open = !cx.is_limited(ShowGroup::NEEDS);
    let rows = all.take(limit).map(|(group, membership)| {
        let page = may_open.then(|| format!("groups/named/{}", segment(group)));
        vec![Cell::text(group).to(page), Cell::text(membership)]
    });
    Table::new(&["Group", "Membership"], rows).otherwise("This user is not in any group.")
}
