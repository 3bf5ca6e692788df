//! Adds, changes, shows and removes a source.

use std::time::Duration;

use clap::Args;
use watchword_api::{
    AddSource, EditSource, RemoveSource, ShowSource, SourceEdit, SourceSpec, SourceState,
    SourceView,
};

use super::change::{Change, ChangeArgs};
use super::limits::{self, LimitArgs};
use super::{SourceArgs, people, rule};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_line, print_note, properties, table,
};
use crate::terminal::value_parser::yes_or_no;
use crate::{Done, Failure, NodeArgs};

const DAY_SECONDS: u64 = 86_400;

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync add corp --every 5m\n\n\
    Next, select the users to sync with `sync rule add`, then start the first sync with `sync run`.")]
pub struct AddSourceArgs {
    /// Name of an LDAP directory added with `directory connect`
    directory: String,
    #[command(flatten)]
    fields: SourceFields,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword sync edit corp --every 1m --delete-after 90d\n  \
    watchword sync edit corp --attribute full_name=cn\n  \
    watchword sync edit corp --default-attributes --user-attribute department=department")]
pub struct EditSourceArgs {
    #[command(flatten)]
    change: ChangeArgs,
    #[command(flatten)]
    fields: SourceFields,
    #[command(flatten)]
    limits: LimitArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync remove corp\n\n\
    No users are deleted or disabled. Deprovisioned users remain disabled and are blocked.")]
pub struct RemoveSourceArgs {
    /// Sync source name
    source: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
struct SourceFields {
    /// Sync source name; a new sync source defaults to the directory name
    #[arg(long)]
    name: Option<String>,
    /// Sync interval, measured between start times, from 1m to 24h
    #[arg(long, value_name = "TIME", value_parser = parse_seconds)]
    every: Option<u32>,
    /// Deletion threshold: if more users than this vanish from the directory in one sync, they wait for approval, a
    /// day at most
    #[arg(long, value_name = "N")]
    leaver_limit: Option<u32>,
    /// When to delete deprovisioned users: a whole number of days, such as 30d, or never
    #[arg(long, value_name = "TIME", value_parser = parse_days)]
    delete_after: Option<u32>,
    /// Link directory users to existing local users with the same username; turned off automatically after the first
    /// directory sync
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no())]
    link_existing: Option<bool>,
    /// Default country for phone numbers without a country code (two-letter code); an empty value uses the
    /// portal.country setting
    #[arg(long)]
    country: Option<String>,
    /// Directory type, if not detected automatically
    #[arg(long, value_parser = ["active-directory", "openldap", "freeipa"])]
    preset: Option<String>,
    /// LDAP filter that identifies user objects; an empty value restores the preset's filter
    #[arg(long, value_name = "FILTER")]
    person_filter: Option<String>,
    /// Map a field to a directory attribute; can be repeated. To restore the preset's mapping, omit the attribute
    /// (FIELD=). To list the fields, run `sync show`
    #[arg(long = "attribute", value_name = "FIELD=ATTRIBUTE", value_parser = parse_assignment)]
    attributes: Vec<(String, String)>,
    /// Sync an additional user attribute from this LDAP attribute or SCIM path; can be repeated. To stop syncing
    /// it, omit the source attribute (NAME=)
    #[arg(long = "user-attribute", value_name = "NAME=SOURCE_ATTRIBUTE", value_parser = parse_assignment)]
    user_attributes: Vec<(String, String)>,
    /// Also sync the user attributes that a new sync source has: given name, surname and, from Active Directory,
    /// the SID
    #[arg(long)]
    default_attributes: bool,
}

impl From<SourceFields> for SourceEdit {
    fn from(fields: SourceFields) -> Self {
        Self {
            name: fields.name,
            rules: None,
            interval_seconds: fields.every,
            paused: None,
            leaver_limit: fields.leaver_limit,
            delete_after_days: fields.delete_after,
            links_existing: fields.link_existing,
            preset: fields.preset,
            country: fields.country,
            person_filter: fields.person_filter,
            attributes: (!fields.attributes.is_empty())
                .then(|| fields.attributes.into_iter().collect()),
            user_attributes: (!fields.user_attributes.is_empty())
                .then(|| fields.user_attributes.into_iter().collect()),
            default_attributes: fields.default_attributes,
            limits: None,
        }
    }
}

pub(super) fn add(args: AddSourceArgs) -> Done {
    let fields = SourceEdit { limits: args.limits.replacing(None), ..args.fields.into() };
    let body = SourceSpec { directory: args.directory, fields };
    print(&args.node.call(AddSource { body })?, args.format)
}

pub(super) fn edit(args: EditSourceArgs) -> Done {
    let change = Change::begin(args.change)?;
    let edit = SourceEdit { limits: args.limits.replacing(change.limits()), ..args.fields.into() };
    if edit == SourceEdit::default() {
        return Err(Failure::new("no changes specified; see watchword sync edit --help"));
    }
    change.finish(edit)
}

pub(super) fn set_paused(args: SourceArgs, paused: bool) -> Done {
    let body = SourceEdit { paused: Some(paused), ..SourceEdit::default() };
    print(&args.node.call(EditSource { name: args.source, body })?.record, args.format)
}

pub(super) fn remove(RemoveSourceArgs { source, yes, node }: RemoveSourceArgs) -> Done {
    let node = Connection::open(&node)?;
    yes.confirm(|| {
        let found = node.call(ShowSource { name: source.clone() })?.record;
        let kept = people(found.people + found.leavers);
        Ok(format!(
            "Remove sync source {} and its rules, and convert {kept} to local users?",
            found.name
        ))
    })?;
    node.call(RemoveSource { name: source.clone() })?;
    print_line(&format!("sync source {source} removed; its users are now local users"))
}

/// Prints a source with its rules, and what the administrator should do next.
pub(super) fn print(source: &SourceView, format: FormatArgs) -> Done {
    print_with_rules(source, format)?;
    print_next_step(source, format);
    Ok(())
}

pub(super) fn print_with_rules(source: &SourceView, format: FormatArgs) -> Done {
    format.print(source, shown)?;
    if format.format == Format::Table && !source.rules.is_empty() {
        print_line("")?;
        format.print(&source.rules, |rules| rule::listed(rules))?;
    }
    Ok(())
}

/// Tells a person what the source is waiting for.
pub(super) fn print_next_step(source: &SourceView, format: FormatArgs) {
    let name = &source.name;
    let step = match source.state {
        SourceState::Paused => {
            format!("sync is paused; to resume, run: watchword sync resume {name}")
        }
        SourceState::Waiting if source.waiting == 0 => format!(
            "{} pending removal; the former members keep the group's stricter policy until you \
             approve: watchword sync approve {name}",
            counted(source.waiting_memberships, "group membership")
        ),
        SourceState::Waiting => relink_advice(source).unwrap_or_else(|| {
            format!(
                "{} no longer visible in the directory will be disabled within a day; to do it now, \
                 run: watchword sync approve {name}",
                people(source.waiting)
            )
        }),
        _ if source.link_candidates > 0 => format!(
            "{} can be linked after your confirmation: watchword sync link {name}",
            people(source.link_candidates)
        ),
        _ if source.rules.is_empty() => {
            format!(
                "no users are synced until you add a rule: watchword sync rule add {name} --group \
             GROUP"
            )
        }
        SourceState::New => {
            format!("after adding all rules, start the first sync: watchword sync run {name}")
        }
        SourceState::Failing | SourceState::Running | SourceState::Ok => return,
    };
    if format.format == Format::Table {
        print_note(&step);
    }
}

/// What to do instead of an approval, if those who wait have new entries.
pub(super) fn relink_advice(source: &SourceView) -> Option<String> {
    source.recreated.map(|_| {
        format!(
            "new directory entries have the usernames of users pending deprovisioning; if they are \
             the same people, keep their methods with: watchword sync relink {0}; otherwise run: \
             watchword sync approve {0}",
            source.name
        )
    })
}

pub(super) fn listed(sources: &[SourceView]) -> Listing {
    let mut table =
        table(&["SOURCE", "TYPE", "STATE", "USERS", "DEPROVISIONED", "PENDING", "LAST SYNC"])
            .sparing(&["TYPE", "DEPROVISIONED"]);
    table.add_rows(sources.iter().map(|source| {
        [
            source.name.clone(),
            source.kind.to_string(),
            source.state.to_string(),
            source.people.to_string(),
            source.leavers.to_string(),
            pending(source),
            source.last_run.as_ref().map(|run| run.ended.clone()).unwrap_or_default(),
        ]
    }));
    table
}

/// How many leavers wait for an approval, and how many memberships if any do.
fn pending(source: &SourceView) -> String {
    match source.waiting_memberships {
        0 => source.waiting.to_string(),
        count => format!("{}, {}", people(source.waiting), counted(count, "membership")),
    }
}

fn shown(source: &SourceView) -> Listing {
    let deletion = match source.delete_after_days {
        0 => "never deleted".to_owned(),
        days => format!("deleted after {}", counted(days, "day")),
    };
    let mut listing = properties([
        ("sync source", source.name.clone()),
        ("state", source.state.to_string()),
        ("users", source.people.to_string()),
        ("deprovisioned users", format!("{}, {deletion}", source.leavers)),
        ("deletion threshold", people(source.leaver_limit as usize)),
        ("link existing users", if source.links_existing { "yes" } else { "no" }.to_owned()),
        ("skipped", source.passed_over.to_string()),
        ("country", source.country.clone().unwrap_or_else(|| "default".to_owned())),
    ]);
    if source.waiting_memberships > 0 {
        listing.add_row(["pending approval", &pending(source)]);
    }
    if source.link_candidates > 0 {
        listing.add_row(["waiting to be linked", &people(source.link_candidates)]);
    }
    listing.add_rows(source.limits.iter().flat_map(limits::rows));
    if !source.ignored_groups.is_empty() {
        listing.add_row(["ignored groups", &source.ignored_groups.join(", ")]);
    }
    if let Some(directory) = &source.directory {
        let interval = Duration::from_secs(directory.interval_seconds.into());
        let attributes = directory.attributes.iter().map(|(field, name)| format!("{field}={name}"));
        listing.add_rows([
            ["directory".to_owned(), format!("{} ({})", directory.name, directory.preset)],
            ["schedule".to_owned(), format!("every {}", humantime::format_duration(interval))],
            ["user filter".to_owned(), directory.person_filter.clone()],
            ["attributes".to_owned(), attributes.collect::<Vec<_>>().join(" ")],
        ]);
    }
    for (name, from) in &source.user_attributes {
        listing.add_row(["user attribute", &format!("{name}={from}")]);
    }
    if let Some(last) = &source.last_run {
        listing.add_row(["last sync", &format!("{}: {}", last.ended, last.summary())]);
        listing.add_row(["", last.failure.as_ref().unwrap_or(&last.read)]);
        last.notes.iter().for_each(|note| listing.add_row(["", note]));
    }
    if let Some(since) = &source.failing_since {
        listing.add_row(["failing since", since]);
    }
    listing
}

fn parse_seconds(text: &str) -> Result<u32, &'static str> {
    let time = humantime::parse_duration(text)
        .map_err(|_| "expected a duration from 1m to 24h, such as 5m")?;
    // The node refuses that, and names the range.
    Ok(time.as_secs().try_into().unwrap_or(u32::MAX))
}

/// Zero stands for `never`. So `0d`, which reads like "at once", is refused.
fn parse_days(text: &str) -> Result<u32, &'static str> {
    if text == "never" {
        return Ok(0);
    }
    let seconds = humantime::parse_duration(text).map(|time| time.as_secs()).ok();
    seconds
        .filter(|seconds| *seconds > 0 && seconds % DAY_SECONDS == 0)
        .and_then(|seconds| (seconds / DAY_SECONDS).try_into().ok())
        .ok_or("expected a whole number of days (at least 1), such as 30d, or never")
}

fn parse_assignment(text: &str) -> Result<(String, String), &'static str> {
    let (field, attribute) =
        text.split_once('=').ok_or("expected FIELD=ATTRIBUTE, such as mail=userPrincipalName")?;
    Ok((field.trim().to_owned(), attribute.trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_interval_without_a_unit_is_refused_with_one_that_would_do() {
        assert_eq!(parse_seconds("5m"), Ok(300));
        assert!(parse_seconds("5").is_err_and(|advice| advice.ends_with("such as 5m")));
    }

    #[test]
    fn leavers_are_deleted_after_whole_days_or_never() {
        assert_eq!(["never", "30d", "2weeks"].map(parse_days), [Ok(0), Ok(30), Ok(14)]);
        for unclear in ["0d", "30", "30m", "36h", ""] {
            assert!(parse_days(unclear).is_err(), "{unclear}");
        }
    }
}
