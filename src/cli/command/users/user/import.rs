//! `user import`: adds users from a CSV file.

use std::io::Read;
use std::path::PathBuf;

use clap::Args;
use data_encoding::BASE64;
use watchword_api::{Country, IMPORT_BYTES_MAX, ImportFile, ImportRow, PrepareImport};
use watchword_base::size_limit::Limited;
use watchword_base::text::Lines;
use watchword_import::{Reading, read_rows};

use super::importer::Importer;
use super::job::{self, JobRun};
use crate::client::connection::Connection;
use crate::terminal::input::EncodingArgs;
use crate::terminal::output::{Format, FormatArgs};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user import users.csv\n\n\
    The file must have a header row and be separated by commas, semicolons or tabs.\n\
    Required column: username. Optional columns: full_name, given_name, surname, mail, attribute:NAME, \
    aliases (a;b), groups (a;b), valid_until (YYYY-MM-DD), language (two-letter code), \
    password, password_hash (argon2id), mschap (yes|no), nt_hash (32 hexadecimal digits; used with password_hash), \
    disabled (yes|no), phone, country_code, phone_by (text|reply|call), totp_key or hotp_key (base32 or hexadecimal), serial, \
    algorithm, digits, period_seconds, counter, label.\n\
    Common column names from other products are also recognised. Unknown columns are reported and ignored.\n\n\
    Without --update-only, existing users are not modified, so you can rerun an interrupted import to complete it.\n\
    Existing users whose data differs from the file are reported.\n\
    Invalid rows are reported by line number and skipped, and the exit status is 1.")]
pub struct ImportUsersArgs {
    /// CSV file, or - for standard input
    file: PathBuf,
    /// Validate the file without making changes
    #[arg(long)]
    dry_run: bool,
    /// Update existing users, and skip rows that match nobody. This runs as a job, which you can undo
    #[arg(long)]
    update_only: bool,
    /// Add deleted users again; with --update-only, give back groups, end dates and phones that were taken away
    #[arg(long)]
    overwrite: bool,
    /// Default country for phone numbers without a country code (two-letter code)
    #[arg(long)]
    country: Option<Country>,
    #[command(flatten)]
    encoding: EncodingArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &ImportUsersArgs) -> Done {
    if args.update_only {
        return update(args);
    }
    let (mut importer, content) = Importer::open(&args.file, args.dry_run)?;
    importer.overwrite = args.overwrite;
    let reading = Reading { pages: args.encoding.pages(), country: args.country };
    let rows = read_rows(content, &reading);
    let rows = rows.map_err(|error| Failure::new(format!("{}: {error}", args.file.display())))?;
    importer.send_table(rows, ImportRow::is_secret, &args.node)
}

fn update(args: &ImportUsersArgs) -> Done {
    let unreadable = |error| Failure::new(format!("cannot read {}: {error}", args.file.display()));
    let bytes_max = IMPORT_BYTES_MAX as u64;
    let content: Box<dyn Read> = if args.file.as_os_str() == "-" {
        Box::new(Limited::new(std::io::stdin().lock(), bytes_max))
    } else {
        Box::new(Limited::open(&args.file, bytes_max).map_err(unreadable)?)
    };
    // The node gets UTF-8, because only this host knows the code page of its files.
    let text = Lines::new(content, args.encoding.pages()).rest().map_err(unreadable)?;
    let body = ImportFile {
        table: BASE64.encode(text.as_bytes()),
        country: args.country.map(|country| country.to_string()),
        encoding: None,
        update_only: true,
        overwrite: args.overwrite,
    };
    let node = Connection::open(&args.node)?;
    let run = JobRun {
        node: &node,
        format: FormatArgs { format: Format::Table },
        is_dry_run: args.dry_run,
    };
    job::carry_out(&run, node.call(PrepareImport { body })?, |_| Ok(()))
}
