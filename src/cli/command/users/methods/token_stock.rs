//! `method export`, `stock`, `find`, `short-keys`, `assign`, `release`: tokens with serial numbers.

use std::path::PathBuf;

use clap::Args;
use serde::Serialize;
use watchword_api::{
    AssignToken, Assignment, DeviceView, ExportSpec, ExportTokens, FindTokens, FoundToken,
    ListShortKeys, ListStock, PageQuery, TokenQuery,
};
use watchword_import::write_pskc;
use watchword_keys::create_private;
use zeroize::Zeroizing;

use crate::client::connection::Connection;
use crate::command::users::methods::{detail, listing};
use crate::terminal::input::{ask_new, read_secret};
use crate::terminal::output::{FormatArgs, counted, print_line, table};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword method export tokens.pskc --password-file tokens.password\n\n\
                  The file uses the standard PSKC format (RFC 6030), which other products can import. Anyone who can decrypt it \
                  can impersonate any user who has a token.\n`method list` shows when each secret key was last exported."
)]
pub struct ExportArgs {
    /// Output file; must not already exist
    file: PathBuf,
    /// File containing the encryption password, readable only by its owner [default: prompt for the password]
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method stock --limit 20")]
pub struct StockArgs {
    /// Maximum number of tokens to list
    #[arg(long, default_value_t = 100)]
    limit: usize,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method find 1001")]
pub struct FindTokensArgs {
    /// Serial number prefix or username [default: all tokens]
    text: Option<String>,
    /// Maximum number of tokens to list
    #[arg(long, default_value_t = 100)]
    limit: usize,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method short-keys")]
pub struct ShortKeysArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword method assign 1001 jo")]
pub struct AssignArgs {
    /// Token serial number
    serial: String,
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
pub struct ReleaseArgs {
    /// Token serial number or ID
    serial: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn export(args: &ExportArgs) -> Done {
    let name = args.file.display();
    if args.file.try_exists()? {
        return Err(Failure::new(format!("{name} already exists")));
    }
    let password = match &args.password_file {
        Some(file) => read_secret(file)?,
        None => ask_new("file password")?,
    };
    let password = Zeroizing::new(password);
    if password.is_empty() {
        return Err(Failure::new("the password must not be empty"));
    }
    let node = Connection::open(&args.node)?;
    let (mut tokens, mut after) = (Vec::new(), None);
    loop {
        let page = node.call(ExportTokens { body: ExportSpec { after } })?;
        tokens.extend(page.tokens);
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    let text = Zeroizing::new(write_pskc(&tokens, password.as_bytes())?);
    create_private(&args.file, text.as_bytes())?;
    print_line(&format!("{} exported to {name}", counted(tokens.len(), "token")))
}

/// What `method stock --format json` prints.
#[derive(Serialize)]
struct StockOutput {
    tokens: Vec<DeviceView>,
    /// How many tokens are in stock, also beyond `--limit`.
    total: usize,
}

pub(super) fn list(args: &StockArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let page = node.list(ListStock { query: PageQuery::default() }, args.limit)?;
    let total = page.total.unwrap_or(page.items.len());
    args.format.print(&StockOutput { tokens: page.items, total }, |stock| listing(&stock.tokens))
}

pub(super) fn find(args: &FindTokensArgs) -> Done {
    let query = TokenQuery { search: args.text.clone(), ..TokenQuery::default() };
    let found = Connection::open(&args.node)?.list(FindTokens { query }, args.limit)?.items;
    let row = |FoundToken { token, username }: &FoundToken| {
        [token.kind.to_string(), detail(token), username.clone().unwrap_or_default()]
    };
    args.format.print(&found, |found| {
        let mut listing = table(&["TYPE", "DETAILS", "USER"]);
        listing.add_rows(found.iter().map(row));
        listing
    })
}

pub(super) fn short_keys(args: &ShortKeysArgs) -> Done {
    let list = ListShortKeys { query: PageQuery::default() };
    let found = Connection::open(&args.node)?.list(list, usize::MAX)?.items;
    let row = |FoundToken { token, username }: &FoundToken| {
        let user = username.clone().unwrap_or_default();
        [user, token.id.clone(), token.kind.to_string(), detail(token)]
    };
    args.format.print(&found, |found| {
        let mut listing = table(&["USER", "ID", "TYPE", "DETAILS"]);
        listing.add_rows(found.iter().map(row));
        listing
    })
}

pub(super) fn assign(args: AssignArgs) -> Done {
    let token = set_owner(&args.node, args.serial, Some(args.user.clone()))?;
    print_line(&format!("token {token} assigned to {}", args.user))
}

pub(super) fn release(args: ReleaseArgs) -> Done {
    let token = set_owner(&args.node, args.serial, None)?;
    print_line(&format!("token {token} unassigned"))
}

/// Gives a token to a user, or puts it back into stock. Returns the token's name.
fn set_owner(node: &NodeArgs, id: String, username: Option<String>) -> Result<String, Failure> {
    let token = node.call(AssignToken { id, body: Assignment { username } })?;
    Ok(token.serial.unwrap_or(token.id))
}
