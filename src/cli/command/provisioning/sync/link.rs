//! `sync link`: shows the users whom a source may mean, and confirms or rejects them all at once.

use clap::Args;
use watchword_api::{DecideLinks, LinkCandidateView, LinkDecisionSpec, ListLinkCandidates};

use super::{SourceArgs, people};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, Listing, print_json, print_line, print_note, table};
use crate::{Done, Failure};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync link corp\n\n\
    A linked user in the source gets the existing user's methods, password, groups and roles. Check\n\
    that each pair is the same person. Only an owner can link an administrator.")]
pub struct LinkArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Decide only about this existing user; can be repeated
    #[arg(long = "user", value_name = "USER")]
    users: Vec<String>,
    /// Also link the pairs whose full names differ
    #[arg(long, conflicts_with_all = ["users", "reject"])]
    all: bool,
    /// Record that they are different people. The namesake of a deprovisioned user gets a new account
    #[arg(long)]
    reject: bool,
    /// List the pairs without making changes
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    yes: YesArgs,
}

pub(super) fn link(LinkArgs { target, users, all, reject, dry_run, yes }: LinkArgs) -> Done {
    let SourceArgs { source: name, node, format } = target;
    let node = Connection::open(&node)?;
    let mut pairs = chosen(node.call(ListLinkCandidates { name: name.clone() })?, &users)?;
    if dry_run {
        return format.print(&pairs, |pairs| listed(pairs));
    }
    if pairs.is_empty() {
        return Err(Failure::new(format!(
            "no users are waiting to be linked in sync source {name}"
        )));
    }
    if users.is_empty() && !all && !reject {
        for pair in pairs.extract_if(.., |pair| pair.full_names_differ) {
            let LinkCandidateView { username, full_name, source_full_name, .. } = pair;
            print_note(&format!(
                "skipped {username}: {full_name:?} may not be {source_full_name:?}"
            ));
        }
        if pairs.is_empty() {
            return Err(Failure::new("the full names differ; to link anyway, add --user or --all"));
        }
    }
    if format.format == Format::Table {
        format.print(&pairs, |pairs| listed(pairs))?;
        print_line("")?;
    }
    let count = people(pairs.len());
    yes.confirm(|| {
        Ok(if reject { format!("Reject the link for {count}?") } else { format!("Link {count}?") })
    })?;
    let candidates = pairs.into_iter().map(|pair| pair.id).collect();
    let body = LinkDecisionSpec { candidates, same_user: !reject };
    let source = node.call(DecideLinks { name, body })?;
    if format.format == Format::Json {
        print_json(&source)?;
    } else {
        print_line(&format!("link {} for {count}", if reject { "rejected" } else { "confirmed" }))?;
    }
    if let Some(failure) = source.last_run.and_then(|run| run.failure) {
        return Err(Failure::new(format!(
            "sync failed, so the decision applies at the next one: {failure}"
        )));
    }
    if source.directory.is_none() && !reject && format.format == Format::Table {
        print_note(
            "users whose creation was refused are linked when the provider sends them again",
        );
    }
    Ok(())
}

/// The pairs of these users, or all.
fn chosen(
    mut pairs: Vec<LinkCandidateView>,
    users: &[String],
) -> Result<Vec<LinkCandidateView>, Failure> {
    let names = |pair: &LinkCandidateView, user: &String| pair.username == user.to_lowercase();
    if let Some(user) = users.iter().find(|user| !pairs.iter().any(|pair| names(pair, user))) {
        return Err(Failure::new(format!(
            "user {user} is not waiting to be linked; list them with --dry-run"
        )));
    }
    pairs.retain(|pair| users.is_empty() || users.iter().any(|user| names(pair, user)));
    Ok(pairs)
}

fn listed(pairs: &[LinkCandidateView]) -> Listing {
    let mut table =
        table(&["EXISTING USER", "FULL NAME", "NOTE", "USER IN SOURCE", "FULL NAME IN SOURCE"]);
    for pair in pairs {
        let mut notes = pair.roles.clone();
        if pair.full_names_differ {
            notes.push("full names differ".to_owned());
        }
        if pair.deprovisioned {
            notes.push("deprovisioned".to_owned());
        }
        let note = notes.join(", ");
        table.add_row([
            &pair.username,
            &pair.full_name,
            &note,
            &pair.source_username,
            &pair.source_full_name,
        ]);
    }
    table
}
