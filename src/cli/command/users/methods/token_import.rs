//! `method import`: tokens from their maker, or from another MFA server.

use std::fs::{self, Metadata};
use std::io::Read;
use std::path::{Path, PathBuf};

use clap::Args;
use data_encoding::BASE64;
use watchword_api::{
    DryRun, EntryOutcome, EntryReport, IMPORT_BYTES_MAX, ImportTokenFiles, TokenImport,
    TokenImportReport, TokenRow, UploadedFile,
};
use watchword_base::clock;
use watchword_base::size_limit::{Limited, MIB};
use watchword_import::token_file::{
    Entry, Item, NamedFile, TokenFile, TokenFileError, TokenFileOptions, TokenState,
    read_token_files,
};
use zeroize::Zeroizing;

use crate::command::users::user::importer::Importer;
use crate::terminal::input::{EncodingArgs, note_code_page, read_secret, warn_of_exposed};
use crate::terminal::output::{
    Format, FormatArgs, print_exactly, print_json, print_line, print_note, table,
};
use crate::{Done, Failure, NodeArgs};

/// The file that the PAM module keeps in each home directory.
const HOME_FILE: &str = ".google_authenticator";
/// The most that is read, from one file or from a folder. All of it is held in memory.
const INPUT_BYTES_MAX: u64 = 64 * MIB;

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword method import tokens.pskc --password-file tokens.password\n  \
    watchword method import privacyidea.export --key-file export.key --dry-run\n  \
    watchword method import /home --allow-short-keys\n\n\
    The format is detected automatically: PSKC (RFC 6030), CSV, an export from privacyIDEA, eduMFA, Keycloak, Authelia \
    or FreeIPA, or a folder of google-authenticator or multiOTP files.\n\
    A CSV file must have a header row. Required columns: serial, and totp_key or hotp_key (base32 or hexadecimal). \
    Optional columns: username, algorithm, digits, period_seconds, counter, label. Common vendor column names are \
    also recognised.\n\
    Tokens without a user are imported as unassigned. Existing tokens are not imported again."
)]
pub struct ImportTokensArgs {
    /// File or folder to import
    file: PathBuf,
    /// File containing the decryption password, readable only by its owner
    #[arg(long, value_name = "FILE", conflicts_with = "key_file")]
    password_file: Option<PathBuf>,
    /// File containing the decryption key, readable only by its owner
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// Preview the import without making changes
    #[arg(long)]
    dry_run: bool,
    /// Import all tokens as unassigned, even if the file assigns them to users
    #[arg(long)]
    into_stock: bool,
    /// Allow secret keys of 80 to 127 bits
    #[arg(long)]
    allow_short_keys: bool,
    /// Skip invalid entries in another server's export and import the rest
    #[arg(long)]
    skip_bad: bool,
    /// Confirm that all tokens are active, for exports that do not include token status
    #[arg(long)]
    assume_active: bool,
    /// Do not import PINs
    #[arg(long)]
    without_pins: bool,
    /// Import only tokens of users in this realm on the source server
    #[arg(long, value_name = "NAME")]
    realm: Option<String>,
    /// Default country for phone numbers without a country code (two-letter code)
    #[arg(long)]
    country: Option<String>,
    /// Serial number or username whose tokens are imported even if they were revoked in Watchword or disabled in an
    /// earlier import file, and are kept if this file disables them; can be repeated
    #[arg(long, value_name = "NAME")]
    revive: Vec<String>,
    #[command(flatten)]
    encoding: EncodingArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// A file that was read.
struct Input {
    path: String,
    bytes: Zeroizing<Vec<u8>>,
    /// `None` for standard input.
    metadata: Option<Metadata>,
}

pub(super) fn run(args: &ImportTokensArgs) -> Done {
    let inputs = read_inputs(&args.file)?;
    let secret = args.password_file.as_ref().or(args.key_file.as_ref());
    let secret = secret.map(|file| read_secret(file)).transpose()?.map(Zeroizing::new);
    let files: Vec<_> =
        inputs.iter().map(|input| NamedFile { name: &input.path, bytes: &input.bytes }).collect();
    let options = TokenFileOptions {
        secret: secret.as_deref().map(String::as_str),
        pages: args.encoding.pages(),
        now_seconds: clock::now().seconds(),
        into_stock: args.into_stock,
    };
    let file = read_token_files(&files, &options).map_err(|error| {
        let flags = if error == TokenFileError::Encrypted {
            " (use --password-file or --key-file)"
        } else {
            ""
        };
        Failure::new(format!("{}: {error}{flags}", args.file.display()))
    })?;
    if let [Input { path, metadata: Some(metadata), .. }] = inputs.as_slice()
        && !file.is_encrypted
    {
        warn_of_exposed(Path::new(path), metadata);
    }
    let is_plain = file.entries.iter().all(|entry| entry.state == TokenState::Active)
        && !args.allow_short_keys
        && args.format.format == Format::Table;
    if file.source.is_from_maker() && is_plain {
        return send_in_batches(args, file);
    }
    if inputs.iter().map(|input| input.bytes.len()).sum::<usize>() > IMPORT_BYTES_MAX {
        return Err(Failure::new(format!(
            "{} exceeds the 32 MB limit; split it into smaller files",
            args.file.display()
        )));
    }
    let upload = |input: &Input| UploadedFile {
        path: input.path.clone(),
        content: Zeroizing::new(BASE64.encode(&input.bytes)),
    };
    let body = TokenImport {
        files: inputs.iter().map(upload).collect(),
        password: secret,
        encoding: file.code_page.map(str::to_owned),
        country: args.country.clone(),
        realm: args.realm.clone(),
        into_stock: args.into_stock,
        allow_short_keys: args.allow_short_keys,
        skip_bad: args.skip_bad,
        assume_active: args.assume_active,
        without_pins: args.without_pins,
        revive: args.revive.clone(),
    };
    let report =
        args.node.call(ImportTokenFiles { query: DryRun { dry_run: args.dry_run }, body })?;
    match args.format.format {
        Format::Json => print_json(&report)?,
        Format::Table => print_report(&report, args.dry_run)?,
    }
    verdict(args, &file, &report)
}

/// The tokens of a maker do not depend on each other. So their file may be larger than a request.
fn send_in_batches(args: &ImportTokensArgs, file: TokenFile) -> Done {
    let row = |Entry { place, owner, item, .. }| match item {
        Ok(Item::Token(mut device)) => {
            let username = owner.map(|it| it.name);
            let is_named =
                |name: &String| *name == device.serial || Some(name) == username.as_ref();
            device.revive = args.revive.iter().any(is_named);
            (place, Ok(TokenRow { username, device }))
        }
        Ok(Item::Phone(_) | Item::ScratchCodes(_)) => {
            (place, Err("the entry is not a token".to_owned()))
        }
        Err(why) => (place, Err(why.to_string())),
    };
    let tell = |text: &String| print_note(&format!("watchword: {text}"));
    file.notes.iter().for_each(tell);
    let rows = file.entries.into_iter().map(row);
    let done = Importer::send_all(&args.file, args.dry_run, rows, &args.node);
    file.warnings.iter().for_each(tell);
    note_code_page(&args.file, file.code_page);
    done
}

/// Reads a file, standard input, or a folder.
fn read_inputs(path: &Path) -> Result<Vec<Input>, Failure> {
    let named = |path: &Path, error| Failure::new(format!("{}: {error}", path.display()));
    let read = |path: &Path| -> std::io::Result<Input> {
        let (mut bytes, mut metadata) = (Zeroizing::new(Vec::new()), None);
        if path.as_os_str() == "-" {
            Limited::new(std::io::stdin().lock(), INPUT_BYTES_MAX).read_to_end(&mut bytes)?;
        } else {
            let mut file = Limited::open(path, INPUT_BYTES_MAX)?;
            metadata = Some(file.file().metadata()?);
            file.read_to_end(&mut bytes)?;
        }
        Ok(Input { path: path.display().to_string(), bytes, metadata })
    };
    let paths = match path.is_dir() {
        true => files_in(path)?,
        false => vec![path.to_owned()],
    };
    let (mut inputs, mut total) = (Vec::new(), 0);
    for file in &paths {
        let input = read(file).map_err(|error| named(file, error))?;
        total += input.bytes.len() as u64;
        if total > INPUT_BYTES_MAX {
            let (folder, limit) = (path.display(), INPUT_BYTES_MAX / MIB);
            return Err(Failure::new(format!(
                "{folder} exceeds the {limit} MB limit; split it into smaller folders"
            )));
        }
        inputs.push(input);
    }
    Ok(inputs)
}

/// The files of the PAM module in the folders below `folder`, or else the files in it.
fn files_in(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let named = |path: &Path, error| Failure::new(format!("{}: {error}", path.display()));
    let children = fs::read_dir(folder).and_then(|all| all.map(|it| Ok(it?.path())).collect());
    let mut children: Vec<PathBuf> = children.map_err(|error| named(folder, error))?;
    children.sort();
    let mut homes = Vec::new();
    for path in children.iter().filter(|it| it.is_dir()).map(|home| home.join(HOME_FILE)) {
        match fs::symlink_metadata(&path) {
            Ok(metadata) if metadata.is_file() => homes.push(path),
            // Users own their homes, and a link could lead to the file of somebody else.
            Ok(_) => {
                print_note(&format!("watchword: skipped {}: not a regular file", path.display()))
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
            Err(error) => return Err(named(&path, error)),
        }
    }
    children.retain(|path| path.is_file());
    match if homes.is_empty() { children } else { homes } {
        files if files.is_empty() => {
            Err(Failure::new(format!("{} contains no files", folder.display())))
        }
        files => Ok(files),
    }
}

/// Lists all entries of a preview, and after an import those that have remarks.
fn print_report(report: &TokenImportReport, dry_run: bool) -> Done {
    print_note(&format!("watchword: detected format: {}", report.source));
    let shown: Vec<_> =
        report.entries.iter().filter(|it| dry_run || !it.remarks.is_empty()).collect();
    let is_made = !dry_run && report.refusal.is_none();
    if !shown.is_empty() {
        let mut listing = table(&["LOCATION", "SERIAL", "USER", "TYPE", "RESULT", "NOTES"])
            .sparing(&["SERIAL", "TYPE"]);
        listing.add_rows(shown.into_iter().map(|entry| row(entry, is_made)));
        print_exactly(&listing.to_string())?;
    }
    report
        .warnings
        .iter()
        .for_each(|warning| print_note(&format!("watchword: warning: {warning}")));
    let count = |outcome| report.count(outcome);
    let (added, there, bad) =
        (count(EntryOutcome::Added), count(EntryOutcome::Exists), count(EntryOutcome::Bad));
    let would = if is_made { "" } else { "would be " };
    let mut counts = vec![format!("{added} {would}added, {there} already present, {bad} rejected")];
    for (outcome, words) in [
        (EntryOutcome::LeftOut, "skipped".to_owned()),
        (EntryOutcome::Updated, format!("{would}updated")),
    ] {
        counts.extend((count(outcome) > 0).then(|| format!("{} {words}", count(outcome))));
    }
    print_line(&counts.join(", "))
}

fn row(entry: &EntryReport, is_made: bool) -> [String; 6] {
    let result = match (entry.outcome, is_made) {
        (EntryOutcome::Added, true) => "added",
        (EntryOutcome::Added, false) => "would be added",
        (EntryOutcome::Updated, true) => "updated",
        (EntryOutcome::Updated, false) => "would be updated",
        (EntryOutcome::Exists, _) => "already present",
        (EntryOutcome::LeftOut, _) => "skipped",
        (EntryOutcome::Bad, _) => "rejected",
    };
    let revive = entry
        .revive_as
        .iter()
        .map(|name| format!("use --revive {} to import it", watchword_api::quoted(name)));
    let remarks: Vec<_> = entry.remarks.iter().cloned().chain(revive).collect();
    let [serial, owner] = [&entry.serial, &entry.owner].map(|it| it.clone().unwrap_or_default());
    [
        entry.place.clone(),
        serial,
        owner,
        entry.description.clone(),
        result.to_owned(),
        remarks.join("; "),
    ]
}

/// Fails unless everything has come along that the administrator expects.
fn verdict(args: &ImportTokensArgs, file: &TokenFile, report: &TokenImportReport) -> Done {
    let bad: Vec<_> = report.entries.iter().filter(|it| it.outcome == EntryOutcome::Bad).collect();
    let mut advice = Vec::new();
    if !args.assume_active && file.source.hides_state() {
        advice.push("; use --assume-active to confirm");
    }
    if !args.allow_short_keys && bad.iter().any(|entry| entry.has_short_key) {
        advice.push("; use --allow-short-keys to allow short keys");
    }
    if !args.skip_bad && !bad.is_empty() {
        advice.push("; use --skip-bad to import the valid entries");
    }
    match &report.refusal {
        Some(refusal) => Err(Failure::new(format!("{refusal}{}", advice.concat()))),
        None if bad.is_empty() || args.skip_bad => Ok(()),
        None => Err(Failure::new("some entries were rejected")),
    }
}
