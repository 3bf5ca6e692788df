//! The groups for which the portal has other rules.

use std::collections::BTreeMap;

use watchword_api::{CountPeople, ListSettings};
use watchword_sign_in::{PageError, PageResult};

use super::review::{self, NewValues};
use super::topic::{PORTAL, Topic};
use crate::console::component::{Action, Card, Cell, Field, Form, Table, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The page with the rules of one group.
pub(super) fn page(group: &str) -> String {
    address("settings", [("topic", PORTAL.name), ("group", group)])
}

pub(super) async fn list(cx: ConsoleRequest) -> PageResult {
    let (now, people) =
        futures::try_join!(cx.call(ListSettings {}), cx.call_if_allowed(CountPeople {}))?;
    let mut groups = BTreeMap::<&str, NewValues>::new();
    for one in &now.settings {
        if let Some((_, group)) = one.key.split_once(':') {
            groups.entry(group).or_default().insert(one.key.clone(), None);
        }
    }
    let rows = groups.iter().map(|(group, removal)| {
        let labels = Vec::from_iter(removal.keys().filter_map(|key| Some(Topic::of(key)?.1.label)));
        let remove = review::button("Remove", removal).about(format!("overrides for {group}"));
        vec![
            Cell::text(*group).to(Some(page(group))),
            Cell::text(labels.join("; ")),
            Cell::actions([remove]),
        ]
    });
    let table = Table::new(&["Group", "Overridden settings", "Actions"], rows)
        .otherwise("No group overrides configured.");

    let wanted = cx.form().search("group").to_lowercase();
    let known = people.iter().flat_map(|report| report.groups.keys());
    let found =
        known.filter(|name| name.to_lowercase().contains(&wanted)).map(|name| (name, name).into());
    let chosen = cx.form().given("group");
    let picker =
        Field::picker("group", "Group", chosen.map(|name| (name, name).into()), found.collect());
    let view = View::new("Group overrides")
        .lead(
            "If several of a user's groups override the same setting, the first group in \
         alphabetical order takes precedence.",
        )
        .offering([Action::link("Global portal settings", PORTAL.page())])
        .with(Card::of(table))
        .with(Card::new("Add group override").with(Form::new(&cx, "Continue", [picker])));
    cx.ask(view, async {
        let group = chosen.ok_or_else(|| PageError::refused("select a group").in_field("group"))?;
        Ok(cx.visitor.redirect(&page(group)))
    })
    .await
}
