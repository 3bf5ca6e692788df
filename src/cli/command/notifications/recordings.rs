//! `recording …`: manages recordings that calls play.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use data_encoding::BASE64;
use watchword_api::{ListRecordings, PutRecording, RecordingSpec, RecordingView, RemoveRecording};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_file;
use crate::terminal::output::{FormatArgs, Listing, print_line, table};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum RecordingCommand {
    /// Add a custom recording to replace a built-in voice prompt
    Add(AddRecordingArgs),
    /// List custom recordings
    #[command(after_help = "Example:\n  watchword recording list")]
    List(ListArgs),
    /// Remove a custom recording and restore the built-in prompt
    Remove(RemoveRecordingArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword recording add greeting.wav --language fr\n  \
                        watchword recording add hello.wav --says greeting_pin --language en\n\n\
                        greeting        press # to sign in, or 0# to report fraud\n\
                        greeting_pin    as greeting, but enter the PIN before #; press * before \
                        # to change the PIN\n\
                        again           incorrect entry, try again\n\
                        approved        the sign-in was approved\n\
                        refused         the sign-in was denied\n\
                        confirm_fraud   press 1# to confirm the fraud report and block your \
                        account\n\
                        fraud           fraud was reported\n\
                        new_pin         enter a new PIN, then #\n\
                        new_pin_again   enter the new PIN again, then #\n\
                        unfit_pin       the PIN is invalid or does not match; enter a new PIN, \
                        then #\n\n\
                        Files must be 8 kHz, 16-bit mono, and at most 12 seconds long:\n  \
                        sox IN.wav -r 8000 -c 1 -b 16 OUT.wav\n\
                        If no recording exists in the user's language, the built-in English, \
                        German, Spanish or French prompt is used.")]
pub struct AddRecordingArgs {
    /// WAV file
    file: PathBuf,
    /// Prompt name [default: the file name without ".wav"]
    #[arg(long, value_name = "PROMPT")]
    says: Option<String>,
    /// Two-letter language code
    #[arg(long)]
    language: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recording remove greeting --language fr")]
pub struct RemoveRecordingArgs {
    /// Prompt name
    says: String,
    /// Two-letter language code
    #[arg(long)]
    language: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: RecordingCommand) -> Done {
    match command {
        RecordingCommand::Add(args) => add(args),
        RecordingCommand::List(args) => {
            let all = args.node.call(ListRecordings {})?;
            args.format.print(&all, |all| listing(all))
        }
        RecordingCommand::Remove(RemoveRecordingArgs { says, language, yes, node }) => {
            let node = Connection::open(&node)?;
            yes.confirm(|| Ok(format!("Remove the {says} recording for language {language}?")))?;
            node.call(RemoveRecording { language, prompt: says.clone() })?;
            print_line(&format!("recording removed; calls now use the built-in {says} prompt"))
        }
    }
}

fn add(args: AddRecordingArgs) -> Done {
    let name = args.file.display();
    let file = read_file(&args.file);
    let file = file.map_err(|error| Failure::new(format!("cannot read {name}: {error}")))?;
    let of_file = || Some(args.file.file_stem()?.to_string_lossy().into_owned());
    let prompt = args.says.or_else(of_file).unwrap_or_default();
    let spec = RecordingSpec { prompt, language: args.language, wav: BASE64.encode(&file) };
    let added = args.node.call(PutRecording { body: spec })?;
    args.format.print(&added, |added| listing(std::slice::from_ref(added)))
}

fn listing(recordings: &[RecordingView]) -> Listing {
    let mut table = table(&["PROMPT", "LANGUAGE", "DURATION"]);
    for RecordingView { prompt, language, milliseconds } in recordings {
        let (seconds, tenths) = (milliseconds / 1_000, milliseconds % 1_000 / 100);
        table.add_row([prompt.clone(), language.clone(), format!("{seconds}.{tenths} s")]);
    }
    table
}
