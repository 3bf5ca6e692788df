//! The controls that choose a person's groups. A group exists as long as somebody is in it.

use std::collections::BTreeSet;

use watchword_api::CountPeople;
use watchword_sign_in::PageError;

use crate::console::component::{Field, FieldOption};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// With more groups, only the person's own have a tick, and a picker finds the others.
const TICKS_MAX: usize = 40;
/// The names of the fields.
pub(crate) const FIELDS: [&str; 3] = ["groups", "other-group", "new-group"];

/// The groups that somebody is in.
pub(crate) struct KnownGroups(BTreeSet<String>);

impl KnownGroups {
    pub(crate) async fn load(cx: &ConsoleRequest) -> Result<Self, PageError> {
        let report = cx.call_if_allowed(CountPeople {}).await?;
        Ok(Self(report.into_iter().flat_map(|report| report.groups.into_keys()).collect()))
    }

    /// The fields for a person who is in the groups `own`.
    pub(crate) fn fields(&self, form: &FormData, own: &[String]) -> Vec<Field> {
        let is_few = self.0.len() <= TICKS_MAX;
        // Without its field, nothing would notice that somebody has taken a ticked group away since.
        let sent = form.ticked("groups");
        let ticks: BTreeSet<_> = self.0.iter().filter(|_| is_few).chain(own).chain(&sent).collect();
        let ticks = (!ticks.is_empty()).then(|| {
            let options = ticks.into_iter().map(|name| (name, name));
            Field::ticks("groups", "Groups", options).value(own.join("\n"))
        });
        let other = (!is_few).then(|| {
            let words = form.search("other-group").to_lowercase();
            let found = self.0.iter().filter(|name| name.to_lowercase().contains(&words));
            let found = found.filter(|name| !own.contains(name)).map(|name| (name, name).into());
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
            let alike = self.0.iter().find(|name| name.to_lowercase() == typed.to_lowercase());
            alike.filter(|_| !self.0.contains(typed)).map_or(typed, String::as_str).to_owned()
        });
        let all = form.ticked("groups").into_iter().chain(form.text("other-group")).chain(new);
        all.collect::<BTreeSet<_>>().into_iter().collect()
    }
}
