//! "Sync from directory": searches a directory's groups, and syncs those that are ticked.

use watchword_api::{
    BrowseDirectory, DirectoryEntry, DirectoryEntryQuery, GroupQuery, GroupSyncOutcome,
    GroupSyncResult, GroupSyncSpec, GroupView, ListGroups, ListSources, PAGE_MAX, SourceState,
    SourceView, SyncGroups,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, Cell, Field, FieldOption, Form, Table, Text, Tone, View, counted, sentence,
};
use crate::console::group::{link_page, page_of};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;
use crate::console::source;

/// The most groups that a search shows.
const FOUND_MAX: u16 = 100;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/groups/sync", SyncGroups::NEEDS, get_or_post(pick))]
}

/// What a search of a directory has found.
pub(super) struct Found {
    pub(super) entries: Vec<DirectoryEntry>,
    /// Why the directory could not be searched.
    pub(super) failure: Option<Text>,
}

/// Searches the groups of a directory. One that does not answer leaves the page usable.
pub(super) async fn search(
    cx: &ConsoleRequest,
    directory: &str,
    words: &str,
) -> Result<Found, PageError> {
    let (search, limit) = (words.to_owned(), Some(FOUND_MAX));
    let query = DirectoryEntryQuery { search, limit, ..DirectoryEntryQuery::default() };
    let reason = match cx.call(BrowseDirectory { name: directory.to_owned(), query }).await {
        Ok(mut entries) => {
            // An exact match first, then the company's own groups, and the built-in ones last.
            entries
                .sort_by_key(|it| (!it.name.eq_ignore_ascii_case(words), !it.dn.contains("OU=")));
            return Ok(Found { entries, failure: None });
        }
        Err(PageError::Unavailable) => "The directory is not responding.".to_owned(),
        Err(error) => sentence(&error.into_form_error()?),
    };
    let failure = Some(Text::notice(Tone::Bad, "Search failed.", reason));
    Ok(Found { entries: Vec::new(), failure })
}

async fn pick(cx: ConsoleRequest) -> PageResult {
    let mut sources = cx.call(ListSources {}).await?;
    sources.retain(|source| source.directory.is_some());
    let view = View::new("Sync groups from directory").lead(
        "Members, including those of nested groups, follow the directory. Sync rules still decide \
         which users are synced.",
    );
    let chosen = match cx.query.given("source") {
        Some(name) => sources.iter().find(|source| source.name == name),
        None => sources.first(),
    };
    let Some((source, directory)) = chosen.and_then(|it| Some((it, it.directory.as_ref()?))) else {
        let text = Text::new("Set up directory sync first. SCIM sources send their own groups.");
        return cx.show(view.with(Card::of(text.link("Directories", "directories"))));
    };
    let words = cx.query.get("q");
    let query = GroupQuery {
        q: cx.query.text("q"),
        source: Some(source.name.clone()),
        limit: Some(PAGE_MAX),
        ..GroupQuery::default()
    };
    let (found, synced) =
        futures::try_join!(search(&cx, &directory.name, words), cx.call(ListGroups { query }))?;
    let view = view.with_all(idle_notice(source)).with(filter(&cx, &sources));
    let card = match found.failure {
        Some(failure) => Card::of(failure),
        None => choices(&cx, &found.entries, &synced.items),
    };
    cx.ask(view.with(card), async {
        let groups = cx.form().ticked("groups");
        if groups.is_empty() {
            return Err(PageError::refused("select at least one group").in_field("groups"));
        }
        let body = GroupSyncSpec { source: source.name.clone(), groups };
        report(&cx, &source.name, &cx.call(SyncGroups { body }).await?.groups)
    })
    .await
}

fn filter(cx: &ConsoleRequest, sources: &[SourceView]) -> Form {
    let names = sources.iter().map(|source| (&source.name, &source.name));
    let source = (sources.len() > 1).then(|| Field::choice("source", "Directory", names));
    Form::filter(cx, [Field::text("q", "Group name")].into_iter().chain(source)).button("Search")
}

fn idle_notice(source: &SourceView) -> Option<Text> {
    let strong = if source.paused {
        format!("Sync is paused for {}.", source.name)
    } else if source.state == SourceState::New {
        format!("{} has not been synced yet.", source.name)
    } else {
        return None;
    };
    let notice = Text::notice(Tone::Warn, strong, "Groups stay empty until it syncs.");
    Some(notice.link("View sync source", source::page_of(&source.name)))
}

fn choices(cx: &ConsoleRequest, entries: &[DirectoryEntry], synced: &[GroupView]) -> Card {
    if entries.is_empty() {
        return Card::of(Text::new("No groups found. Try a partial name."));
    }
    let option = |entry: &DirectoryEntry| {
        let is_it = |group: &&GroupView| group.origin.as_ref().is_some_and(|it| it.id == entry.id);
        let note = match synced.iter().find(is_it) {
            Some(group) => format!("{} (already synced as {})", entry.path, group.name),
            None => entry.path.clone(),
        };
        FieldOption::from((&entry.id, &entry.name, note))
    };
    let ticks = Field::ticks("groups", "Groups", entries.iter().map(option));
    let more = (entries.len() >= usize::from(FOUND_MAX))
        .then(|| Text::quiet(format!("Showing the first {FOUND_MAX} groups. Refine your search.")));
    Card::default().with_all(more).with(Form::new(cx, "Sync groups", [ticks]).back("groups"))
}

/// Leads on, unless there is something to explain or to decide.
fn report(cx: &ConsoleRequest, source: &str, results: &[GroupSyncResult]) -> PageResult {
    let is_convertible = |result: &GroupSyncResult| result.outcome == GroupSyncOutcome::Convertible;
    let is_plain = |result: &GroupSyncResult| !is_convertible(result) && result.namesake.is_none();
    match results {
        [only] if is_convertible(only) => cx.done(&link_page(&only.name, source, &only.id), ""),
        [only] if is_plain(only) => {
            cx.done(&page_of(&only.name), &format!("{}: {}", only.name, outcome(only)))
        }
        _ if results.iter().all(is_plain) => {
            let groups = counted(results.len() as u64, "group", "groups");
            let news = format!("{groups} synced. Members appear when the sync finishes.");
            cx.done(&address("groups", [("source", source)]), &news)
        }
        _ => {
            let rows = results.iter().map(|result| result_row(source, result));
            let view = View::new("Group sync results")
                .offering([Action::link("Back to groups", "groups")]);
            cx.show(view.with(Card::of(Table::new(&["Group", "Result", "Actions"], rows))))
        }
    }
}

fn result_row(source: &str, result: &GroupSyncResult) -> Vec<Cell> {
    let link = |label: &str, name: &str| {
        Action::link(label, link_page(name, source, &result.id)).about(name)
    };
    let convert =
        link("Convert", &result.name).when(result.outcome == GroupSyncOutcome::Convertible);
    let replace = result.namesake.as_deref().map(|name| link("Link existing group instead", name));
    vec![
        Cell::text(&result.name).to(page_of(&result.name)).note(&result.dn),
        Cell::text(outcome(result)),
        Cell::actions(convert.into_iter().chain(replace)),
    ]
}

fn outcome(result: &GroupSyncResult) -> String {
    match (result.outcome, &result.namesake) {
        (GroupSyncOutcome::Added, None) => "Added. Members appear when the sync finishes.".into(),
        (GroupSyncOutcome::Added, Some(name)) => format!(
            "Added under this name, because another group is called {name}. It does not get that \
             group's access."
        ),
        (GroupSyncOutcome::AlreadySynced, _) => "Already synced.".into(),
        (GroupSyncOutcome::Convertible, _) => {
            "Not added, because a sync rule fills a group with this name. Convert that group."
                .into()
        }
    }
}
