//! `user list`: searches the users, and prints them page by page.

use std::sync::LazyLock;

use clap::Args;
use watchword_api::{ListUsers, PAGE_MAX, UserFilter, UserOrder};

use super::filter;
use super::view::listed;
use crate::client::connection::Connection;
use crate::terminal::output::{FormatArgs, Pages};
use crate::terminal::value_parser::words;
use crate::{Done, NodeArgs};

static ORDERS: LazyLock<[&str; UserOrder::ALL.len()]> =
    LazyLock::new(|| UserOrder::ALL.map(UserOrder::name));

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user list --limit 20\n  watchword user list --search 'Miller, Bob'\n  \
    watchword user list --status unenrolled --group vpn --sort added"
)]
pub struct ListUserArgs {
    #[command(flatten)]
    filter: filter::FilterArgs,
    /// Sort order [default: username]
    #[arg(long, value_parser = words::<UserOrder>(ORDERS.as_slice()))]
    sort: Option<UserOrder>,
    /// Sort in descending order
    #[arg(long)]
    descending: bool,
    /// Start the list after this username
    #[arg(long, value_name = "USER")]
    after: Option<String>,
    /// Maximum number of users to list [default: all]
    #[arg(long)]
    limit: Option<usize>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn run(args: &ListUserArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let mut pages = Pages::new(args.format, listed);
    let mut after = args.after.clone();
    loop {
        let left = args.limit.map_or(PAGE_MAX, |limit| limit.saturating_sub(pages.rows()));
        let wanted = left.min(PAGE_MAX);
        if wanted == 0 {
            break;
        }
        let query = UserFilter {
            after,
            limit: Some(wanted),
            sort: args.sort,
            descending: args.descending,
            ..args.filter.filter()
        };
        let page = node.call(ListUsers { query })?;
        after = page.next;
        if !pages.add(&page.items)? || after.is_none() {
            break;
        }
    }
    pages.end()
}
