//! `sync namesakes`: gives other usernames to directory entries whose own are taken.

use std::collections::BTreeMap;

use clap::Args;
use watchword_api::{EntryUsernames, Namesake, PreviewSource, PreviewSpec, RenameEntries, RunSpec};

use super::{SourceArgs, run};
use crate::terminal::output::{Listing, table};
use crate::{Done, Failure};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword sync namesakes acme\n  \
    watchword sync namesakes acme --rename anna=anna.berg --accept\n\n\
    Without options, this lists the entries and a suggested username for each. A renamed user signs in with \
    the new username and their own directory password.")]
pub struct NamesakeArgs {
    #[command(flatten)]
    target: SourceArgs,
    /// Give an entry a new username, then sync; can be repeated. ENTRY is its username or ID in the list
    #[arg(long, value_name = "ENTRY=USERNAME")]
    rename: Vec<String>,
    /// Use the suggested username for all other entries, then sync
    #[arg(long)]
    accept: bool,
}

pub(super) fn resolve(NamesakeArgs { target, rename, accept }: NamesakeArgs) -> Done {
    let name = target.source.clone();
    let preview =
        target.node.call(PreviewSource { name: name.clone(), body: PreviewSpec::default() })?;
    if let Some(failure) = &preview.failure {
        return Err(Failure::new(format!("preview failed: {failure}")));
    }
    let namesakes = preview.namesakes;
    if rename.is_empty() && !accept {
        return target.format.print(&namesakes, |all| list(all));
    }
    let suggested = namesakes.iter().filter(|_| accept);
    let mut usernames: BTreeMap<_, _> =
        suggested.map(|it| (it.entry.clone(), it.new_username.clone())).collect();
    for pair in &rename {
        let (entry, username) = pair
            .split_once('=')
            .ok_or_else(|| Failure::new(format!("--rename {pair}: expected ENTRY=USERNAME")))?;
        usernames.insert(entry_id(&namesakes, entry)?, username.to_owned());
    }
    target.node.call(RenameEntries { name, body: EntryUsernames { usernames } })?;
    run::run_with(&target, RunSpec { full: true, ..RunSpec::default() })
}

fn entry_id(namesakes: &[Namesake], typed: &str) -> Result<String, Failure> {
    let is_meant = |it: &&Namesake| {
        let username = if it.is_renamed { &it.new_username } else { &it.username };
        it.entry == typed || username.eq_ignore_ascii_case(typed)
    };
    match Vec::from_iter(namesakes.iter().filter(is_meant))[..] {
        [one] => Ok(one.entry.clone()),
        [] => Err(Failure::new(format!("{typed} is not in the list of namesakes"))),
        _ => Err(Failure::new(format!("several entries have the username {typed}; use an ID"))),
    }
}

fn list(namesakes: &[Namesake]) -> Listing {
    let mut table = table(&["USERNAME", "FULL NAME", "IN USE BY", "NEW USERNAME", "ID"]);
    table.add_rows(namesakes.iter().map(|it| {
        let new_username = if it.is_renamed {
            it.new_username.clone()
        } else {
            format!("{} (suggested)", it.new_username)
        };
        [
            it.username.clone(),
            it.full_name.clone(),
            it.holder.clone(),
            new_username,
            it.entry.clone(),
        ]
    }));
    table
}
