//! Imports a whole file of tokens, from a maker or from another MFA server.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;
use crate::{DryRun, FoundToken, Page, PageQuery, Paged};

/// Files of one import.
pub const IMPORT_FILES_MAX: usize = 100_000;

operations! {
    tag: "Methods";
    service: Users;

    /// Import the tokens of a file. The node recognises its format, and checks all of it first.
    ImportTokenFiles: POST "/token-imports" {
        audience: Needs(EditUsers),
        influence: NamedUsers,
        slow: true,
        query: DryRun,
        body: Json<TokenImport>,
        answer: Json<TokenImportReport>,
    }

    /// List the tokens whose keys have fewer than 128 bits.
    ListShortKeys: GET "/short-keys" {
        audience: Needs(SeeUsers),
        query: PageQuery,
        answer: Page<FoundToken>,
    }
}

impl Paged for ListShortKeys {
    type Item = FoundToken;

    fn cursor(&mut self) -> (&mut Option<String>, &mut Option<usize>) {
        (&mut self.query.after, &mut self.query.limit)
    }
}

/// One export, and how to import it.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TokenImport {
    /// One file, or the files of one folder. Together they have 32 MiB at most.
    pub files: Vec<UploadedFile>,
    /// The password or key of an encrypted file.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub password: Option<Zeroizing<String>>,
    /// The encoding of a file that is not Unicode, such as `windows-1250`.
    #[serde(default)]
    pub encoding: Option<String>,
    /// The country of phone numbers that do not name theirs, in two letters.
    #[serde(default)]
    pub country: Option<String>,
    /// Takes only the owners in this realm of the source.
    #[serde(default)]
    pub realm: Option<String>,
    /// Puts all tokens into stock.
    #[serde(default)]
    pub into_stock: bool,
    /// Takes keys of 80 to 127 bits, too.
    #[serde(default)]
    pub allow_short_keys: bool,
    /// Imports the rest although some entries are bad. With a maker's file that is always so.
    #[serde(default)]
    pub skip_bad: bool,
    /// Takes a format that does not say which tokens are disabled. The caller has left those out.
    #[serde(default)]
    pub assume_active: bool,
    /// Leaves the PINs behind.
    #[serde(default)]
    pub without_pins: bool,
    /// Serial numbers or owners whose tokens and phones come although they were deleted here, or were
    /// switched off in an earlier file. Nothing that is named here is revoked or disabled.
    #[serde(default)]
    pub revive: Vec<String>,
}

/// A file with its name.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct UploadedFile {
    /// Its path. For google-authenticator it names the owner: `ann/.google_authenticator`.
    #[serde(default)]
    pub path: String,
    /// Its bytes, in base64.
    #[schemars(with = "String")]
    pub content: Zeroizing<String>,
}

/// What an import has done, or would do.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TokenImportReport {
    /// The format that was recognised, in words.
    pub source: String,
    /// Why nothing is added. The entries then say what would have come along. `null`: the import
    /// was made, or would be.
    pub refusal: Option<String>,
    /// What the format lacks, which export is better, and what changes for people.
    pub warnings: Vec<String>,
    /// The realms that its owners are in.
    pub realms: Vec<String>,
    /// Everything in the file, in its order.
    pub entries: Vec<EntryReport>,
}

impl TokenImportReport {
    /// How many entries have this outcome.
    pub fn count(&self, outcome: EntryOutcome) -> usize {
        self.entries.iter().filter(|entry| entry.outcome == outcome).count()
    }
}

/// One token, phone or set of scratch codes in a file.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EntryReport {
    /// Where it is in the file.
    pub place: String,
    /// Its serial number, if it has one.
    pub serial: Option<String>,
    /// Its owner, as the file has the name.
    pub owner: Option<String>,
    /// What it is, in words.
    pub description: String,
    /// `added`, `updated`, `exists`, `left-out` or `bad`.
    pub outcome: EntryOutcome,
    /// Why it does not come along, or which parts of it do not.
    pub remarks: Vec<String>,
    /// Whether its key has fewer than 128 bits.
    pub has_short_key: bool,
    /// The name in `revive` that would bring it in, if only that keeps it out.
    pub revive_as: Option<String>,
}

state_words! {
    /// What becomes of an entry.
    EntryOutcome {
        /// It comes along.
        Added = "added",
        /// It is there already, and the file disables it, or uses up more of its passcodes or codes.
        Updated = "updated",
        /// It is there already.
        Exists = "exists",
        /// It is switched off, was deleted here, or is of no use here.
        LeftOut = "left-out",
        /// Something is wrong with it, or with its owner.
        Bad = "bad",
    }
}
