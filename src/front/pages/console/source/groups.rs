//! The card of a source's page that says how its users get their groups.

use watchword_api::{EditSource, RuleSpec, SourceView, listed};

use crate::console::component::{Action, Card, Cell, Table, Text, Tone, counted};
use crate::console::group;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::source::rule;

pub(super) fn card(cx: &ConsoleRequest, source: &SourceView) -> Option<Card> {
    if source.directory.is_none() {
        return ignored(&source.ignored_groups).map(|notice| Card::new("Groups").with(notice));
    }
    let may_edit = cx.may::<EditSource>();
    let sync =
        Action::link("Sync from directory", address("groups/sync", [("source", &*source.name)]));
    let what = "Groups assigned by sync rules do not add up: a user gets only those of the first \
                matching rule. A synced group has all synced users who are in its directory group, \
                including nested groups.";
    let rules: Vec<_> = source.rules.iter().map(|view| &view.rule).collect();
    let rows = rules.iter().filter(|_| may_edit).filter_map(|rule| {
        let name = convertible(rule, &rules)?;
        let page = format!("{}/link", group::page_of(name));
        let convert =
            Action::link("Convert to synced group", address(&page, [("source", &*source.name)]));
        let assigned = Cell::text(name).note(rule::who_matches(rule));
        Some(vec![assigned, Cell::actions([convert.about(name)])])
    });
    let rows: Vec<_> = rows.collect();
    let table =
        (!rows.is_empty()).then(|| Table::new(&["Group assigned by a rule", "Actions"], rows));
    Some(Card::new("Groups").offering(sync.when(may_edit)).with(Text::quiet(what)).with_all(table))
}

/// The group that `rule` gives, if it only stands for a group of the directory. Members whom another of
/// `all` rules gives it would lose it by a conversion.
fn convertible<'a>(rule: &'a RuleSpec, all: &[&RuleSpec]) -> Option<&'a str> {
    let [name] = rule.groups.as_slice() else { return None };
    let matches_group = rule.group.is_some() && rule.container.is_none() && rule.filter.is_none();
    let givers = all.iter().filter(|other| other.groups.contains(name)).count();
    (matches_group && givers == 1).then_some(name.as_str())
}

/// Names the groups of a SCIM client that the source's limits keep out.
fn ignored(groups: &[String]) -> Option<Text> {
    if groups.is_empty() {
        return None;
    }
    let which = counted(groups.len() as u64, "SCIM group is", "SCIM groups are");
    let what = format!(
        "Not in the allowed groups: {}. To use a group, allow it in the settings.",
        listed(groups, "and")
    );
    Some(Text::notice(Tone::Plain, format!("{which} ignored."), what))
}

#[cfg(test)]
mod tests {
    use watchword_api::EntryName;

    use super::*;

    #[test]
    fn only_a_group_that_stands_for_one_directory_group_is_offered_for_conversion() {
        let rule = |gives: &[&str]| RuleSpec {
            group: Some(EntryName::named("CN=VPN")),
            groups: gives.iter().map(ToString::to_string).collect(),
            ..RuleSpec::default()
        };
        let rules = [
            rule(&["vpn"]),
            rule(&["shared"]),
            rule(&["shared", "other"]),
            RuleSpec { filter: Some("(mobile=*)".to_owned()), ..rule(&["filtered"]) },
            RuleSpec { group: None, ..rule(&["staff"]) },
        ];
        let all: Vec<_> = rules.iter().collect();
        let offered: Vec<_> = rules.iter().filter_map(|rule| convertible(rule, &all)).collect();
        assert_eq!(offered, ["vpn"]);
    }
}
