//! The controls that choose a person's groups.

use std::collections::BTreeSet;

use watchword_api::{GroupQuery, ListGroups, UserView};
use watchword_sign_in::PageError;

use crate::console::component::{Field, FieldOption};
use crate::console::people::memberships::manual_groups;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// With more groups, only the person's own have a tick, and a picker finds the others.
const TICKS_MAX: usize = 40;
/// How many groups a form reads at once.
const LISTED_MAX: usize = 200;
/// The names of the fields.
pub(crate) const FIELDS: [&str; 3] = ["groups", "other-group", "new-group"];

/// Groups that administrators can add users to. A directory alone fills its own.
pub(crate) struct KnownGroups {
    /// Those that fit what the form has searched for, or has named as a new group.
    names: BTreeSet<String>,
    /// Whether there are no others.
    is_complete: bool,
}

impl KnownGroups {
    pub(crate) async fn load(cx: &ConsoleRequest) -> Result<Self, PageError> {
        let mut known = Self::find(cx, cx.form().text("other-group-search")).await?;
        if let Some(new) = cx.form().text("new-group").filter(|_| !known.is_complete) {
            known.names.extend(Self::find(cx, Some(new)).await?.names);
        }
        Ok(known)
    }

    async fn find(cx: &ConsoleRequest, q: Option<String>) -> Result<Self, PageError> {
        let is_search = q.is_some();
        let query = GroupQuery { q, limit: Some(LISTED_MAX), ..GroupQuery::default() };
        let page = cx.call(ListGroups { query }).await?;
        let open = page.items.into_iter().filter(|group| !group.is_from_directory());
        let names = open.map(|group| group.name).collect();
        Ok(Self { names, is_complete: !is_search && page.next.is_none() })
    }

    /// All of them, unless they are too many for a list.
    pub(crate) fn all(&self) -> Option<&BTreeSet<String>> {
        self.is_complete.then_some(&self.names)
    }

    /// The fields for `user`, or for a new user. The groups that a source gives have none.
    pub(crate) fn fields(&self, form: &FormData, user: Option<&UserView>) -> Vec<Field> {
        let own = user.map(manual_groups).unwrap_or_default();
        let is_synced =
            |name: &String| user.is_some_and(|it| it.groups.contains(name)) && !own.contains(name);
        let offered = || self.names.iter().filter(|name| !is_synced(name));
        let is_few = self.is_complete && self.names.len() <= TICKS_MAX;
        // Without its field, nothing would notice that somebody has taken a ticked group away since.
        let sent = form.ticked("groups");
        let ticks: BTreeSet<_> = offered().filter(|_| is_few).chain(own).chain(&sent).collect();
        let ticks = (!ticks.is_empty()).then(|| {
            let options = ticks.into_iter().map(|name| (name, name));
            let source = user.and_then(|user| user.source.as_ref());
            let hint = source.map(|it| format!("Memberships synced from {} are kept.", it.name));
            let ticks = Field::ticks("groups", "Groups", options).hint(hint.unwrap_or_default());
            ticks.value(own.join("\n"))
        });
        let other = (!is_few).then(|| {
            let found =
                offered().filter(|name| !own.contains(name)).map(|name| (name, name).into());
            let mut found: Vec<FieldOption> = found.collect();
            // A browser cannot take a choice back.
            found.insert(0, ("", "None").into());
            let chosen = form.given("other-group").map(|name| (name, name).into());
            // What was chosen comes back as a change, not as what the person has.
            Field::picker("other-group", "Add to group", chosen, found).value("")
        });
        let new = Field::text("new-group", "New group")
            .hint("Creates a group with this user as its first member.");
        ticks.into_iter().chain(other).chain([new]).collect()
    }

    /// The groups that the form has chosen.
    pub(crate) fn chosen(&self, form: &FormData) -> Vec<String> {
        // Roles and rules tell `sales` from `Sales`, but nobody means to make both.
        let new = form.given("new-group").map(|typed| {
            let alike = self.names.iter().find(|name| name.to_lowercase() == typed.to_lowercase());
            alike.filter(|_| !self.names.contains(typed)).map_or(typed, String::as_str).to_owned()
        });
        let all = form.ticked("groups").into_iter().chain(form.text("other-group")).chain(new);
        all.collect::<BTreeSet<_>>().into_iter().collect()
    }
}
