//! `user import`: adds users from a CSV file.

use std::path::PathBuf;

use clap::Args;
use watchword_api::{Country, ImportRow};
use watchword_import::{Reading, read_rows};

use super::importer::Importer;
use crate::cli::terminal::input::EncodingArgs;
use crate::cli::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user import users.csv\n\n\
    The first line names the columns, with commas, semicolons or tabs between them: username, and any of\n\
    full_name, mail, groups (a;b), language (two letters), password, password_hash (argon2id), mschap (yes|no), nt_hash (32 hexadecimal\n\
    digits, beside password_hash), disabled (yes|no), phone, phone_by (text|reply|call), totp_key or hotp_key (base32 or\n\
    hexadecimal), serial, algorithm, digits, period_seconds, counter, label. The usual names that other programs give these columns\n\
    are known, too. The command names other columns and ignores them.\n\n\
    Users who exist already are not changed. So run an interrupted import again to finish it.\n\
    The command names those who differ from their row.\n\
    The command reports a bad row with its line and goes on; the exit status is then 1.")]
pub(crate) struct ImportUsersArgs {
    /// CSV file, or - for standard input
    file: PathBuf,
    /// Check every row and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Country of phone numbers that do not name theirs, in two letters
    #[arg(long)]
    country: Option<Country>,
    #[command(flatten)]
    encoding: EncodingArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &ImportUsersArgs) -> Done {
    let (mut importer, content) = Importer::open(&args.file, args.dry_run)?;
    let reading = Reading { pages: args.encoding.pages(), country: args.country };
    let rows = read_rows(content, &reading);
    let rows = rows.map_err(|error| Failure::new(format!("{}: {error}", args.file.display())))?;
    importer.send_table(rows, ImportRow::is_secret, &args.node)
}
