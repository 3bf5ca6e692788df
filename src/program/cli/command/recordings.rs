//! `recording …`: manages recordings that calls play.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use data_encoding::BASE64;
use watchword_api::{ListRecordings, PutRecording, RecordingSpec, RecordingView, RemoveRecording};

use crate::cli::client::connection::Connection;
use crate::cli::terminal::confirm::YesArgs;
use crate::cli::terminal::output::{FormatArgs, Listing, print_line, table};
use crate::cli::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub(crate) enum RecordingCommand {
    /// Add a recording, which calls then play in place of the built-in words
    Add(AddRecordingArgs),
    /// List your recordings
    #[command(after_help = "Example:\n  watchword recording list")]
    List(ListArgs),
    /// Go back to the built-in words
    Remove(RemoveRecordingArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword recording add greeting.wav --language fr\n  \
                  watchword recording add hello.wav --says greeting_pin --language en\n\n\
                  greeting        press # to log in, or 0# if it is somebody else\n\
                  greeting_pin    the same, with the PIN before #; a star between the two changes it\n\
                  again           that was wrong, try again\n\
                  approved        the sign-in is approved\n\
                  refused         the sign-in was denied\n\
                  confirm_fraud   press 1# if it is really somebody else: nobody can log in as you any more\n\
                  fraud           this was reported\n\
                  new_pin         enter a new PIN, and #\n\
                  new_pin_again   enter it once more, and #\n\
                  unfit_pin       it cannot be accepted, or was another; enter one, and #\n\n\
                  A file has 8000 samples a second of 16 bits and one channel, and lasts twelve seconds at most:\n  \
                  sox IN.wav -r 8000 -c 1 -b 16 OUT.wav\n\
                  Where a recording in the user's language is missing, calls use the built-in English, German, Spanish or French.")]
pub(crate) struct AddRecordingArgs {
    /// The WAV file
    file: PathBuf,
    /// What it says [default: the file's name without ".wav"]
    #[arg(long, value_name = "PROMPT")]
    says: Option<String>,
    /// The language, as two letters
    #[arg(long)]
    language: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recording remove greeting --language fr")]
pub(crate) struct RemoveRecordingArgs {
    /// What it says
    says: String,
    /// The language, as two letters
    #[arg(long)]
    language: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: RecordingCommand) -> Done {
    match command {
        RecordingCommand::Add(args) => add(args),
        RecordingCommand::List(args) => {
            let all = args.node.call(ListRecordings {})?;
            args.format.print(&all, |all| listing(all))
        }
        RecordingCommand::Remove(RemoveRecordingArgs { says, language, yes, node }) => {
            let node = Connection::open(&node)?;
            yes.confirm(|| Ok(format!("Remove the recording of {says} in {language}?")))?;
            node.call(RemoveRecording { language, prompt: says.clone() })?;
            print_line(&format!("calls use the built-in words for {says} again"))
        }
    }
}

fn add(args: AddRecordingArgs) -> Done {
    let name = args.file.display();
    let file = std::fs::read(&args.file);
    let file = file.map_err(|error| Failure::new(format!("cannot read {name}: {error}")))?;
    let of_file = || Some(args.file.file_stem()?.to_string_lossy().into_owned());
    let prompt = args.says.or_else(of_file).unwrap_or_default();
    let spec = RecordingSpec { prompt, language: args.language, wav: BASE64.encode(&file) };
    let added = args.node.call(PutRecording { body: spec })?;
    args.format.print(&added, |added| listing(std::slice::from_ref(added)))
}

fn listing(recordings: &[RecordingView]) -> Listing {
    let mut table = table(&["SAYS", "LANGUAGE", "LASTS"]);
    for RecordingView { prompt, language, milliseconds } in recordings {
        let (seconds, tenths) = (milliseconds / 1_000, milliseconds % 1_000 / 100);
        table.add_row([prompt.clone(), language.clone(), format!("{seconds}.{tenths} s")]);
    }
    table
}
