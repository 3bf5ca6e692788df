//! `sync relink`: gives users the entries that a rebuilt directory has for them, after a preview.

use clap::Args;
use watchword_api::{PreviewSource, PreviewSpec, RunSpec};

use super::change::print_preview;
use super::{SourceArgs, people, run};
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, print_line};
use crate::{Done, Failure};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync relink corp\n\n\
    Use this after accounts were deleted and created again. Users are matched by username, so check\n\
    in the preview that each new entry belongs to the same person. Only an owner can relink an\n\
    administrator.")]
pub struct RelinkArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Preview the result without making changes
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    yes: YesArgs,
}

pub(super) fn relink(RelinkArgs { target, dry_run, yes }: RelinkArgs) -> Done {
    let (name, format) = (target.source.clone(), target.format.format);
    let body = PreviewSpec { relink: true, ..PreviewSpec::default() };
    let preview = target.node.call(PreviewSource { name: name.clone(), body })?;
    if let Some(failure) = &preview.failure {
        return Err(Failure::new(format!("preview failed: {failure}")));
    }
    if dry_run {
        return print_preview(&preview, format);
    }
    if preview.linked.count == 0 {
        return Err(Failure::new(format!(
            "no deprovisioned user in sync source {name} has a new entry that you can link"
        )));
    }
    if format == Format::Table {
        print_preview(&preview, format)?;
        print_line("")?;
    }
    yes.confirm(|| Ok(format!("Link {} to their new entries?", people(preview.linked.count))))?;
    run::run_with(&target, RunSpec { relink: true, ..RunSpec::default() })
}
