//! `dictionary …`: manages dictionaries of RADIUS attributes.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use watchword_api::{
    AttributeView, DictionarySpec, DictionaryView, FindAttributes, ListDictionaries, PutDictionary,
    RemoveDictionary, ShowDictionary,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_text;
use crate::terminal::output::{
    FormatArgs, Listing, counted, print_exactly, print_line, print_note, table,
};
use crate::{Done, Failure, ListArgs, NodeArgs};

/// The prefix of FreeRADIUS's dictionary files.
const PREFIX: &str = "dictionary.";

#[derive(Subcommand)]
pub enum DictionaryCommand {
    /// Add or replace a dictionary in FreeRADIUS format
    Add(AddDictionaryArgs),
    /// List custom dictionaries
    #[command(after_help = "Example:\n  watchword dictionary list")]
    List(ListArgs),
    /// Print a custom dictionary
    Show(ShowDictionaryArgs),
    /// Remove a dictionary that no other dictionary depends on
    Remove(RemoveDictionaryArgs),
    /// Search for attributes by name
    Find(FindArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword dictionary add dictionary.acme")]
pub struct AddDictionaryArgs {
    /// Dictionary file
    file: PathBuf,
    /// Unique name [default: the file name without the "dictionary." prefix]
    #[arg(long)]
    name: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword dictionary show acme > dictionary.acme")]
pub struct ShowDictionaryArgs {
    /// Dictionary name
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword dictionary remove acme")]
pub struct RemoveDictionaryArgs {
    /// Dictionary name
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword dictionary find avpair")]
pub struct FindArgs {
    /// Text to search for in attribute names (case-insensitive)
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    text: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: DictionaryCommand) -> Done {
    match command {
        DictionaryCommand::Add(args) => add(&args),
        DictionaryCommand::List(args) => {
            let all = args.node.call(ListDictionaries {})?;
            args.format.print(&all, |all| listing(all))
        }
        DictionaryCommand::Show(args) => {
            let found = args.node.call(ShowDictionary { name: args.name })?;
            print_exactly(&found.text.unwrap_or_default())
        }
        DictionaryCommand::Remove(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| Ok(format!("Remove dictionary {}?", args.name)))?;
            node.call(RemoveDictionary { name: args.name.clone() })?;
            print_line(&format!("dictionary {} removed", args.name))
        }
        DictionaryCommand::Find(args) => {
            let found = args.node.call(FindAttributes { text: args.text.clone() })?;
            if found.is_empty() {
                return Err(Failure::new(format!("no attributes found matching {:?}", args.text)));
            }
            args.format.print(&found, |found| attributes(found))
        }
    }
}

fn add(args: &AddDictionaryArgs) -> Done {
    let text = read_text(&args.file)?;
    let of_file = args.file.file_name().map(|name| name.to_string_lossy().into_owned());
    let of_file = of_file.unwrap_or_default();
    let name = args.name.clone().unwrap_or_else(|| match of_file.strip_prefix(PREFIX) {
        Some(rest) if !rest.is_empty() => rest.to_owned(),
        _ => of_file.clone(),
    });
    let spec = DictionarySpec { name, text };
    let added = args.node.call(PutDictionary { body: spec })?;
    for note in &added.notes {
        print_note(&format!("watchword: {note}"));
    }
    args.format.print(&added, |added| listing(std::slice::from_ref(added)))
}

fn listing(dictionaries: &[DictionaryView]) -> Listing {
    let mut table = table(&["DICTIONARY", "BYTES", "SKIPPED"]);
    for dictionary in dictionaries {
        table.add_row([
            dictionary.name.clone(),
            dictionary.bytes.to_string(),
            counted(dictionary.notes.len(), "line"),
        ]);
    }
    table
}

fn attributes(found: &[AttributeView]) -> Listing {
    let mut table = table(&["ATTRIBUTE", "NUMBER", "VENDOR", "TYPE", "VALUES"]).sparing(&["TYPE"]);
    for attribute in found {
        let values = attribute.values.iter().map(|(name, number)| format!("{name}={number}"));
        table.add_row([
            attribute.name.clone(),
            attribute.number.clone(),
            attribute.vendor.clone().unwrap_or_default(),
            attribute.data_type.clone(),
            values.collect::<Vec<_>>().join(" "),
        ]);
    }
    table
}
