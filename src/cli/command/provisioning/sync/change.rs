//! Shows whom a change of a source affects, asks, and only then makes the change.

use clap::Args;
use watchword_api::{
    AffectedPeople, EditSource, PreviewSource, PreviewSpec, PreviewView, RuleSpec, ShowSource,
    SourceEdit, SourceLimitsSpec, SourceState, SourceView, Versioned,
};

use super::{SourceArgs, people, rule, source};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_note, table,
};
use crate::{Done, Failure};

/// How many names of each kind a preview shows as a table.
const NAMES_SHOWN: usize = 20;

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync preview corp\n\n\
    A preview reads the entire sync source without making changes. JSON output lists more users than the table.")]
pub struct PreviewArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Preview the result of `sync run --link`
    #[arg(long)]
    link: bool,
}

// The options of a command that changes a source.
#[derive(Args)]
pub(super) struct ChangeArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Preview the result without making changes
    #[arg(long)]
    dry_run: bool,
    /// Save without a preview, for example while the directory is unavailable
    #[arg(long, conflicts_with = "dry_run")]
    no_preview: bool,
    #[command(flatten)]
    yes: YesArgs,
}

/// A change of the source as it was read. It fails if somebody else changes the source meanwhile,
/// because the preview would then be wrong.
pub(super) struct Change {
    args: ChangeArgs,
    node: Connection,
    before: Versioned<SourceView>,
}

pub(super) fn preview(PreviewArgs { target, link }: PreviewArgs) -> Done {
    let body = PreviewSpec { link, ..PreviewSpec::default() };
    let preview = target.node.call(PreviewSource { name: target.source, body })?;
    if let Some(failure) = &preview.failure {
        return Err(Failure::new(failure));
    }
    print_preview(&preview, target.format.format)
}

impl Change {
    pub(super) fn begin(args: ChangeArgs) -> Result<Self, Failure> {
        let node = Connection::open(&args.target.node)?;
        let before = node.call(ShowSource { name: args.target.source.clone() })?;
        Ok(Self { args, node, before })
    }

    /// The limits before the change.
    pub(super) fn limits(&self) -> Option<SourceLimitsSpec> {
        self.before.record.limits.clone()
    }

    /// The rules before the change.
    pub(super) fn rules(&self) -> Vec<RuleSpec> {
        self.before.record.rules.iter().map(|view| view.rule.clone()).collect()
    }

    pub(super) fn finish(self, edit: SourceEdit) -> Done {
        let Self { args, node, before: Versioned { version, record: before } } = self;
        let (name, format) = (before.name.clone(), args.target.format);
        if args.dry_run || (edit.affects_people(&before) && !args.no_preview) {
            let body = PreviewSpec { change: edit.clone(), ..PreviewSpec::default() };
            let preview = node.call(PreviewSource { name: name.clone(), body })?;
            if let Some(failure) = &preview.failure {
                return Err(Failure::new(match args.dry_run {
                    true => format!("preview failed: {failure}"),
                    false => format!(
                        "preview failed, so no changes were made (use --no-preview to save \
                         anyway): {failure}"
                    ),
                }));
            }
            if args.dry_run {
                return print_preview(&preview, format.format);
            }
            if format.format == Format::Table {
                print_preview(&preview, Format::Table)?;
                args.yes.confirm_reversible("Apply this change?")?;
                print_line("")?;
            } else {
                args.yes
                    .confirm_reversible(&format!("{}. Apply this change?", summary(&preview)))?;
            }
        }
        if let Some(days) = edit.delete_after_days.filter(|days| deletes_sooner(&before, *days)) {
            let (leavers, days) =
                (counted(before.leavers, "deprovisioned user"), counted(days, "day"));
            let question = format!(
                "The sync source has {leavers}. Delete users deprovisioned more than {days} ago?"
            );
            args.yes.confirm(|| Ok(question))?;
        }
        let (is_about_rules, starts_run) = (edit.rules.is_some(), edit.affects_people(&before));
        let after = node.call_if_match(EditSource { name, body: edit }, &version)?.record;
        match is_about_rules {
            true => format.print(&after, |after| rule::listed(&after.rules))?,
            false => source::print_with_rules(&after, format)?,
        }
        let is_told = starts_run && format.format == Format::Table;
        match run_note(&after.name, &after.state).filter(|_| is_told) {
            Some(note) => print_note(&note),
            None => source::print_next_step(&after, format),
        }
        Ok(())
    }
}

/// Where to see the run that follows a change. Leavers who wait are those from before the change, which
/// may be the correction that keeps them: so this must not suggest an approval.
fn run_note(name: &str, state: &SourceState) -> Option<String> {
    let look = match state {
        SourceState::Running => "to check the result, run: watchword sync show",
        SourceState::Waiting => {
            "to list users still pending deprovisioning afterwards, run: watchword sync waiting"
        }
        SourceState::New | SourceState::Paused | SourceState::Failing | SourceState::Ok => {
            return None;
        }
    };
    Some(format!("sync started to apply the change; {look} {name}"))
}

/// Whether deletion after `days` comes sooner for somebody who has left already. Zero is never.
fn deletes_sooner(source: &SourceView, days: u32) -> bool {
    let before = source.delete_after_days;
    source.leavers > 0 && days > 0 && (before == 0 || days < before)
}

pub(super) fn print_preview(preview: &PreviewView, format: Format) -> Done {
    if format == Format::Json {
        return print_json(preview);
    }
    if kinds(preview).iter().any(|(_, affected)| affected.count > 0) {
        FormatArgs { format }.print(preview, listed)?;
        print_line("")?;
    }
    if !preview.groups.is_empty() {
        FormatArgs { format }.print(preview, listed_groups)?;
        print_line("")?;
    }
    print_line(&summary(preview))?;
    preview.warnings.iter().try_for_each(|warning| print_line(warning))?;
    if preview.namesakes.iter().any(|it| !it.is_renamed) {
        print_line(
            "Some usernames are already in use. To resolve this, use `watchword sync namesakes`.",
        )?;
    }
    match preview.needs_approval {
        true => print_line(&format!(
            "{} would be deprovisioned. Those who are no longer visible in the directory remain \
             enabled until you approve it, or for a day.",
            people(preview.left.count)
        )),
        false => Ok(()),
    }
}

/// The lists of a preview. Leavers come last, just above the question.
fn kinds(preview: &PreviewView) -> [(&'static str, &AffectedPeople); 7] {
    [
        ("added", &preview.added),
        ("linked", &preview.linked),
        ("updated", &preview.changed),
        ("re-enabled", &preview.returned),
        ("skipped", &preview.passed_over),
        ("losing a sign-in name", &preview.losing_names),
        ("disabled", &preview.left),
    ]
}

fn listed(preview: &PreviewView) -> Listing {
    let mut table = table(&["CHANGE", "USER", "FULL NAME", "DETAILS"]).sparing(&["FULL NAME"]);
    for (kind, affected) in kinds(preview) {
        for person in affected.people.iter().take(NAMES_SHOWN) {
            table.add_row([kind, &person.username, &person.full_name, &person.detail]);
        }
        let more = affected.count.saturating_sub(affected.people.len().min(NAMES_SHOWN));
        if more > 0 {
            table.add_row([kind, &format!("({more} more)"), "", ""]);
        }
    }
    table
}

fn listed_groups(preview: &PreviewView) -> Listing {
    let mut table = table(&["GROUP", "MEMBERS ADDED", "MEMBERS REMOVED"]);
    table.add_rows(preview.groups.iter().map(|group| {
        let held =
            if group.needs_approval { " (stricter policy stays until approved)" } else { "" };
        [group.name.clone(), group.added.to_string(), format!("{}{held}", group.removed)]
    }));
    table
}

fn summary(preview: &PreviewView) -> String {
    let counts = kinds(preview).into_iter().filter(|(_, affected)| affected.count > 0);
    let mut counts: Vec<_> =
        counts.map(|(kind, people)| format!("{} {kind}", people.count)).collect();
    let groups = preview.changed_groups;
    if groups > 0 {
        counts.push(format!("{groups} {}", watchword_api::changed_groups_words(groups)));
    }
    match counts.is_empty() {
        true => format!("Preview: no changes, {} unchanged", preview.unchanged),
        false => format!("Preview: {}, {} unchanged", counts.join(", "), preview.unchanged),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_correction_is_not_followed_by_the_advice_to_approve_the_leavers() {
        let note = run_note("corp", &SourceState::Waiting).expect("a note");
        assert!(note.ends_with("watchword sync waiting corp"), "{note}");
        assert_eq!(run_note("corp", &SourceState::Paused), None);
    }
}
