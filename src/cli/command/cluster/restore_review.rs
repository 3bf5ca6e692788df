//! `restore-review …`: what may be missing after a restore, and which privileges stay.

use clap::{ArgGroup, Args, Subcommand};
use watchword_api::{
    FinishRestoreReview, HeldItem, NameRestoreReviewer, RestoreReview, ReviewDecision,
    ReviewerSpec, ShowRestoreReview,
};

use super::kept_revocations::{self, ReinstateArgs, RevocationsArgs};
use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, FormatArgs, counted, print_json, print_line, table};
use crate::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum RestoreReviewCommand {
    /// Show what may be missing, and what is on hold
    #[command(after_help = "Example:\n  watchword restore-review show")]
    Show(ListArgs),
    /// Name the one owner who can review the restore in the console
    #[command(after_help = "Example:\n  watchword restore-review owner mara\n\n\
        Run this on a node. Choose someone you know to be an owner today.")]
    Owner(OwnerArgs),
    /// List the later revocations that `restore --until` has kept
    Revocations(RevocationsArgs),
    /// Undo such revocations, and get deleted or disabled users back with their methods
    Reinstate(ReinstateArgs),
    /// Finish the review; what is not kept is revoked
    Finish(FinishArgs),
}

#[derive(Args)]
pub struct OwnerArgs {
    /// Username of an owner
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    group(ArgGroup::new("decision").required(true)),
    after_help = "Examples:\n  \
                  watchword restore-review finish --keep user:mara --keep group:helpdesk\n  \
                  watchword restore-review finish --keep-all"
)]
pub struct FinishArgs {
    /// Item to keep, by the ID that `restore-review show` lists; may be repeated
    #[arg(long, value_name = "ID", group = "decision")]
    keep: Vec<String>,
    /// Keep everything that is on hold
    #[arg(long, group = "decision")]
    keep_all: bool,
    /// Keep only the role of the named owner
    #[arg(long, group = "decision")]
    keep_none: bool,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: RestoreReviewCommand) -> Done {
    match command {
        RestoreReviewCommand::Show(args) => {
            let review = args.node.call(ShowRestoreReview {})?;
            match args.format.format {
                Format::Json => print_json(&review),
                Format::Table if review.open => show(&review, args.format),
                Format::Table => print_line("no restore needs a review"),
            }
        }
        RestoreReviewCommand::Owner(args) => {
            let body = ReviewerSpec { username: args.user.clone() };
            args.node.call(NameRestoreReviewer { body })?;
            print_line(&format!(
                "{} can now sign in to the console and review the restore",
                args.user
            ))
        }
        RestoreReviewCommand::Revocations(args) => kept_revocations::list(&args),
        RestoreReviewCommand::Reinstate(args) => kept_revocations::reinstate(&args),
        RestoreReviewCommand::Finish(args) => finish(&args),
    }
}

fn show(review: &RestoreReview, format: FormatArgs) -> Done {
    for gap in &review.gaps {
        print_line(&format!("{} from {}. {}", gap.cause_name(), gap.source, gap.warning()))?;
        gap.doubts.iter().try_for_each(|doubt| print_line(&format!("  {doubt}")))?;
    }
    if review.kept_revocations > 0 {
        heading(&format!(
            "The restore kept {}. To list them, run: watchword restore-review revocations",
            counted(review.kept_revocations, "later revocation")
        ))?;
    }
    heading("1. Check for leavers")?;
    format.print(&review.sources, |sources| {
        let mut listing = table(&["SOURCE", "USERS", "SIGNED IN SINCE", "STATUS", "NOTE"]);
        listing.add_rows(sources.iter().map(|source| {
            let (status, note) = source.status();
            let signed_in = source.signed_in.to_string();
            [source.label().to_owned(), source.users.to_string(), signed_in, status, note]
        }));
        listing
    })?;
    if !review.unconfirmed_users.is_empty() {
        heading("No sync has confirmed these users. To block a leaver, run: watchword user block")?;
        format.print(&review.unconfirmed_users, |users| {
            let mut listing = table(&["USER", "NAME", "SOURCE", "SIGNED IN", "ACCESS"]);
            listing.add_rows(users.iter().cloned().map(|user| {
                let source = user.source.unwrap_or_else(|| "local".to_owned());
                let access = if user.denied { "denied" } else { "allowed" }.to_owned();
                [user.username, user.full_name, source, user.signed_in, access]
            }));
            listing
        })?;
    }
    heading("2. Confirm roles and API keys")?;
    if review.items.is_empty() {
        print_line("There are none.")?;
    } else {
        print_items(&review.items, format)?;
    }
    heading("3. Repeat other changes")?;
    print_line(&format!(
        "Secrets, gateway blocks, methods, passwords and exemptions are as before the gap. Check {}, {}, \
         and the API keys for sign-ins, SCIM and mirrors, which are not on hold.",
        counted(review.applications, "application"),
        counted(review.exemptions, "exemption"),
    ))?;
    heading("To finish, run: watchword restore-review finish --keep ID...")?;
    print_line(&match &review.owner {
        Some(owner) => format!("{owner} can also finish the review in the console."),
        None => "To use the console instead, run: watchword restore-review owner USER".to_owned(),
    })
}

fn heading(text: &str) -> Done {
    print_line("")?;
    print_line(text)
}

fn print_items(items: &[HeldItem], format: FormatArgs) -> Done {
    format.print(&items, |items| {
        let mut listing = table(&["ID", "HOLDER", "DETAIL", "PERMISSIONS", "LAST USED"]);
        listing.add_rows(items.iter().map(|item| {
            let used = item.last_used.clone().unwrap_or_default();
            [item.id.clone(), item.holder(), item.detail.clone(), item.permissions.join(", "), used]
        }));
        listing
    })
}

fn finish(args: &FinishArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let review = node.call(ShowRestoreReview {})?;
    let is_kept = |item: &&HeldItem| {
        args.keep_all || item.always_kept || (!args.keep_none && args.keep.contains(&item.id))
    };
    let revoked: Vec<_> = review.items.iter().filter(|item| !is_kept(item)).collect();
    if !revoked.is_empty() {
        let holders: Vec<_> = revoked.into_iter().map(HeldItem::holder).collect();
        args.yes.confirm(|| Ok(format!("Revoke these: {}?", holders.join(", "))))?;
    }
    if review.kept_revocations > 0 {
        let revocations = counted(review.kept_revocations, "later revocation");
        args.yes.confirm(|| Ok(format!("Make {revocations} final?")))?;
    }
    let keep = if args.keep_all { None } else { Some(args.keep.clone()) };
    let body = ReviewDecision { keep, keep_all: args.keep_all, version: Some(review.version) };
    let finished = node.call(FinishRestoreReview { body })?;
    if args.format.format == Format::Json {
        return print_json(&finished);
    }
    for item in &finished.revoked {
        print_line(&format!("revoked: {} ({})", item.holder(), item.id))?;
    }
    print_line(&format!(
        "review finished: {} kept, {} revoked",
        finished.kept.len(),
        finished.revoked.len()
    ))
}
