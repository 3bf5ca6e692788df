//! Links an existing group to a group of a source. That converts a group which a sync rule fills, and
//! repairs one that is missing.

use axum::extract::Path;
use watchword_api::{
    DirectoryEntry, GroupLinkSpec, GroupQuery, GroupSupplierView, GroupView, LinkGroup, ListGroups,
    ListSources, SourceView, listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Facts, Field, FieldOption, Form, Text, View,
};
use crate::console::group::{link_page, load, page_of, sync};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/groups/named/{name}/link", LinkGroup::NEEDS, get_or_post(link))]
}

/// A group of a source that can be picked.
#[derive(Clone)]
struct Candidate {
    /// Its id, or else its name.
    value: String,
    label: String,
    note: String,
}

async fn link(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (group, sources) = futures::try_join!(load(&cx, &name), cx.call(ListSources {}))?;
    let source = match (cx.query.given("source"), sources.as_slice()) {
        (None, [only]) => Some(only),
        (wanted, all) => all.iter().find(|source| Some(source.name.as_str()) == wanted),
    };
    let Some(source) = source else { return choose_source(&cx, &name, &sources) };
    // Until somebody searches, the likely candidates are the namesakes.
    let at_source = group.origin.as_ref().map_or(&name, |origin| &origin.name);
    let words = if cx.sent.is_some() { cx.form().search("group") } else { at_source.as_str() };
    let (found, failure) = match &source.directory {
        Some(directory) => {
            let found = sync::search(&cx, &directory.name, words).await?;
            (found.entries.into_iter().map(Candidate::from).collect(), found.failure)
        }
        None => (scim_groups(&cx, &source.name).await?, None),
    };
    let chosen = preselected(&cx, &group, &source.name, &found).map(FieldOption::from);
    let found = found.into_iter().map(FieldOption::from).collect();
    let picker = Field::picker("group", &format!("Group in {}", source.name), chosen, found);
    let is_conversion = group.given_by.iter().any(|supplier| supplier.source == source.name);
    let verb = if is_conversion { "Convert" } else { "Link" };
    let form = Form::new(&cx, format!("{verb} group"), [picker]).back(page_of(&name));
    let view = View::new(format!("{verb} {name}"))
        .lead("The group keeps its name, access and roles, and takes its members from the source.")
        .with_all(failure)
        .with(consequences(&group, source));
    cx.ask(view.with(Card::of(form)), async {
        let picked = cx.form().text("group");
        let picked =
            picked.ok_or_else(|| PageError::refused("select a group").in_field("group"))?;
        let body = GroupLinkSpec { source: source.name.clone(), group: Some(picked) };
        let linked = cx.call(LinkGroup { name: name.clone(), body }).await;
        linked.map_err(|error| error.in_field("group"))?;
        cx.done(&page_of(&name), "Group linked. Members are updated when the sync finishes.")
    })
    .await
}

fn choose_source(cx: &ConsoleRequest, name: &str, sources: &[SourceView]) -> PageResult {
    let view = View::new(format!("Link {name}"));
    if sources.is_empty() {
        let text = Text::new("Set up directory sync or SCIM first.");
        return cx.show(view.with(Card::of(text.link("Directories", "directories"))));
    }
    let links = sources.iter().map(|it| Action::link(&it.name, link_page(name, &it.name, "")));
    cx.show(view.with(Card::new("Select a sync source").with(Actions::new(links))))
}

/// The groups that a SCIM client has sent.
async fn scim_groups(cx: &ConsoleRequest, source: &str) -> Result<Vec<Candidate>, PageError> {
    let (q, source) = (cx.form().text("group-search"), Some(source.to_owned()));
    let groups = cx.call(ListGroups { query: GroupQuery { q, source, ..GroupQuery::default() } });
    let origins = groups.await?.items.into_iter().filter_map(|group| group.origin);
    let present = origins.filter(|origin| !origin.missing);
    Ok(present.map(|it| Candidate { value: it.id, label: it.name, note: String::new() }).collect())
}

/// What was picked before, here or on the page before, or else the group of the sync rule.
fn preselected(
    cx: &ConsoleRequest,
    group: &GroupView,
    source: &str,
    found: &[Candidate],
) -> Option<Candidate> {
    let of_rule = group.convertible_to(source).map(|entry| Candidate {
        value: entry.id.as_ref().unwrap_or(&entry.name).clone(),
        label: entry.name.clone(),
        note: String::new(),
    });
    let picked = cx.form().text("group").or(cx.query.text("group"));
    let value = picked.or(of_rule.as_ref().map(|candidate| candidate.value.clone()))?;
    let known = found.iter().chain(&of_rule).find(|candidate| candidate.value == value).cloned();
    let label = "Previously selected group".to_owned();
    Some(known.unwrap_or(Candidate { value, label, note: String::new() }))
}

/// What changes, and what those who join get.
fn consequences(group: &GroupView, source: &SourceView) -> Card {
    let describe = |supplier: &GroupSupplierView| match (supplier.rule, &supplier.group) {
        (Some(number), Some(entry)) => format!("Sync rule {number} ({})", entry.name),
        (Some(number), None) => format!("Sync rule {number}"),
        (None, entry) => format!("SCIM group {}", entry.as_ref().map_or("", |it| it.name.as_str())),
    };
    let suppliers = group.given_by.iter().filter(|supplier| supplier.source == source.name);
    let exempt = group.exemptions.iter().map(|exemption| &exemption.application);
    let facts = Facts::new([
        ("Filled now by", listed(suppliers.map(describe), "and")),
        ("Members may sign in to", listed(group.applications(), "and")),
        ("Members are exempt from MFA at", listed(exempt, "and")),
        ("Members have the role", listed(group.roles.iter().map(|grant| &grant.role), "and")),
    ]);
    let text = if source.directory.is_some() {
        "All synced members of the directory group join, including those of nested groups and those \
         who match another sync rule first. All other members leave, and sync rules stop \
         filling this group. Remove members who are not synced from this directory first."
    } else {
        "All members of the SCIM group join. The group that was created for it is deleted, unless it \
         is in use. Members that you added here stay."
    };
    Card::new("Effect").with(Text::new(text)).with(facts)
}

impl From<DirectoryEntry> for Candidate {
    fn from(entry: DirectoryEntry) -> Self {
        Self { value: entry.id, label: entry.name, note: entry.path }
    }
}

impl From<Candidate> for FieldOption {
    fn from(Candidate { value, label, note }: Candidate) -> Self {
        (value, label, note).into()
    }
}
