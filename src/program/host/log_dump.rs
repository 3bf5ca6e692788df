//! `log dump`: prints the log and the snapshot in readable form. Secrets stay sealed.

use clap::{Args, Subcommand};
use serde_json::json;
use watchword_cli::terminal::output::{Format, FormatArgs, counted, print_json_line, print_line};
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_cluster::dump;
use watchword_cluster::{Dump, EntryContent, Members};
use watchword_node::config::Config;
use watchword_node::refuse_witness;

use crate::host::ownership::keeping;
use watchword_base::clock::rfc3339;
use watchword_core::Command;
use watchword_core::history::secret::without_secret;
use watchword_core::settings::Value;

#[derive(Subcommand)]
pub(crate) enum LogCommand {
    /// Print the snapshot summary and all log entries; the node must be stopped
    Dump(DumpArgs),
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword log dump --format json --config /etc/watchword/watchword.toml",
    mut_args = crate::host::hide_api_flags
)]
pub(crate) struct DumpArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(command: LogCommand) -> Done {
    let LogCommand::Dump(args) = command;
    // Opening a store also writes to it.
    keeping(&args.node, || print(&args))
}

fn print(args: &DumpArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    refuse_witness(&config)?;
    let mut dump = dump(&config.data_dir)?;
    for entry in &mut dump.entries {
        if let EntryContent::Command(entry) = &mut entry.content {
            hide_secret_settings(&mut entry.command);
        }
    }
    match args.format.format {
        Format::Table => print_text(&dump),
        Format::Json => print_json(&dump),
    }
}

/// Settings are not sealed, and people pass dumps on.
fn hide_secret_settings(command: &mut Command) {
    match command {
        Command::Change(change) => hide_secret_settings(&mut change.command),
        Command::IfUnchanged(guarded) => hide_secret_settings(&mut guarded.command),
        Command::Transaction(it) => it.changes.iter_mut().for_each(hide_secret_settings),
        Command::ChangeSettings(settings) => {
            for (key, value) in &mut settings.changes {
                if let Some(Value::Text(text)) = value {
                    *text = without_secret(key, text).into();
                }
            }
        }
        _ => {}
    }
}

fn print_text(dump: &Dump) -> Done {
    let number = |value: Option<u64>| value.map_or("none".to_owned(), |value| value.to_string());
    print_line(&format!(
        "vote term {}, committed {}, purged {}",
        number(dump.vote_term),
        number(dump.committed),
        number(dump.purged)
    ))?;
    if let Some(snapshot) = &dump.snapshot {
        print_line(&format!(
            "snapshot {} (term {}): {}, {}, {}, members {}, digest {}",
            snapshot.index,
            snapshot.term,
            counted(snapshot.state.user_count(), "user"),
            counted(snapshot.state.device_count(), "method"),
            counted(snapshot.state.attempts().next(), "sign-in"),
            describe(&snapshot.members),
            digest(&snapshot.state)?
        ))?;
    }
    for entry in &dump.entries {
        let content = match &entry.content {
            EntryContent::Nothing => "start of term".to_owned(),
            EntryContent::Sealed => "encrypted".to_owned(),
            EntryContent::Members(members) => format!("members {}", describe(members)),
            EntryContent::Command(entry) => format!("{} {:?}", rfc3339(entry.time), entry.command),
        };
        let (index, term, leader) = (entry.index, entry.term, entry.leader);
        print_line(&format!("{index} (term {term}, node {leader}) {content}"))?;
    }
    Ok(())
}

/// One JSON object per line: the snapshot first, then each entry.
fn print_json(dump: &Dump) -> Done {
    if let Some(snapshot) = &dump.snapshot {
        let line = json!({
            "snapshot": snapshot.index,
            "term": snapshot.term,
            "users": snapshot.state.user_count(),
            "devices": snapshot.state.device_count(),
            "attempts": snapshot.state.attempts().next(),
            "voters": snapshot.members.voters,
            "digest": digest(&snapshot.state)?,
        });
        print_json_line(&line)?;
    }
    for entry in &dump.entries {
        let content = match &entry.content {
            EntryContent::Nothing | EntryContent::Sealed => json!(null),
            EntryContent::Members(members) => json!({"members": members.voters}),
            EntryContent::Command(entry) => serde_json::to_value(entry.described())?,
        };
        let line = json!({
            "index": entry.index, "term": entry.term, "leader": entry.leader, "entry": content,
        });
        print_json_line(&line)?;
    }
    Ok(())
}

fn digest(state: &watchword_core::State) -> Result<String, Failure> {
    Ok(data_encoding::HEXLOWER.encode(&state.digest()?))
}

fn describe(members: &Members) -> String {
    format!("{:?}", members.voters)
}
