//! `restore-review revocations` and `reinstate`: what `restore --until` has kept revoked.

use clap::{ArgGroup, Args};
use watchword_api::{
    KeptRevocation, ListKeptRevocations, ReinstateSpec, RevocationKind, RevocationQuery,
    UndoKeptRevocations,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, FormatArgs, counted, print_line, print_note, table};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
struct FilterArgs {
    /// Only this kind, such as deleted_user, disabled_user, blocked_user or method
    #[arg(long, value_parser = kind)]
    kind: Option<RevocationKind>,
    /// Only users and other records whose name contains this text
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword restore-review revocations --kind deleted_user")]
pub struct RevocationsArgs {
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(
    group(ArgGroup::new("selection").required(true)),
    after_help = "Examples:\n  \
                  watchword restore-review reinstate 12 13\n  \
                  watchword restore-review reinstate --all --kind deleted_user"
)]
pub struct ReinstateArgs {
    /// Revocations to undo, by the IDs that `restore-review revocations` lists
    #[arg(value_name = "ID", group = "selection")]
    ids: Vec<u64>,
    /// Undo all revocations, or all that the filters select
    #[arg(long, group = "selection")]
    all: bool,
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn list(args: &RevocationsArgs) -> Done {
    let all = fetch(&Connection::open(&args.node)?, &args.filter)?;
    if all.is_empty() && args.format.format == Format::Table {
        return print_line("no revocations found");
    }
    args.format.print(&all, |all| {
        let mut listing = table(&["ID", "KIND", "NAME", "CHANGE"]);
        listing.add_rows(
            all.iter()
                .cloned()
                .map(|it| [it.id.to_string(), it.kind.to_string(), it.name, it.change]),
        );
        listing
    })
}

pub(super) fn reinstate(args: &ReinstateArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if args.all {
        args.yes.confirm(|| {
            let count = fetch(&node, &args.filter)?.iter().filter(|it| it.can_undo).count();
            let revocations = counted(count, "revocation");
            Ok(format!("Undo {revocations}, including any that were intended?"))
        })?;
    }
    let FilterArgs { kind, search } = &args.filter;
    let body =
        ReinstateSpec { ids: args.ids.clone(), all: args.all, kind: *kind, search: search.clone() };
    let result = node.call(UndoKeptRevocations { body })?;
    print_line(&format!("{} undone", counted(result.undone, "revocation")))?;
    if result.failed.is_empty() {
        return Ok(());
    }
    result.failed.iter().for_each(|failed| print_note(&failed.to_string()));
    Err(Failure::new(format!("{} could not be undone", counted(result.failed.len(), "revocation"))))
}

fn fetch(node: &Connection, filter: &FilterArgs) -> Result<Vec<KeptRevocation>, Failure> {
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let search = filter.search.clone();
        let query = RevocationQuery { kind: filter.kind, search, after, limit: Some(1_000) };
        let page = node.call(ListKeptRevocations { query })?;
        all.extend(page.items);
        after = page.next;
        if after.is_none() {
            return Ok(all);
        }
    }
}

fn kind(word: &str) -> Result<RevocationKind, String> {
    let kinds = RevocationKind::ALL.map(|(kind, _)| kind);
    let valid = || format!("valid values: {}", kinds.map(RevocationKind::as_str).join(", "));
    kinds.into_iter().find(|kind| kind.as_str() == word).ok_or_else(valid)
}
