//! `outbox`: shows the emails and SMS that wait or have failed.

use clap::Args;
use watchword_api::{
    MessageKind, NoFields, OutboxFilter, OutboxMessage, OutboxProvider, OutboxStatus, OutboxView,
    RetryOutbox, ShowOutbox,
};

use crate::client::connection::Connection;
use crate::terminal::output::{Format, FormatArgs, print_json, print_line, print_lines, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword outbox\n  \
                        watchword outbox --status failed --kind campaign\n  \
                        watchword outbox --retry")]
pub struct OutboxArgs {
    /// Only messages that are waiting, deferred or failed
    #[arg(long, value_parser = parse_status)]
    status: Option<OutboxStatus>,
    /// Only this kind: alert, notification, invitation, report, reminder or campaign
    #[arg(long, value_parser = parse_kind)]
    kind: Option<MessageKind>,
    /// Only messages for or about this user
    #[arg(long)]
    user: Option<String>,
    /// List all messages instead of the first 50
    #[arg(long)]
    all: bool,
    /// Try all rejected messages again
    #[arg(long, conflicts_with_all = ["status", "kind", "user", "all"])]
    retry: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(args: OutboxArgs) -> Done {
    let node = Connection::open(&args.node)?;
    if args.retry {
        node.call(RetryOutbox { body: NoFields {} })?;
    }
    let limit = args.all.then_some(u32::MAX);
    let query =
        OutboxFilter { status: args.status, kind: args.kind, user: args.user, skip: None, limit };
    let view = node.call(ShowOutbox { query })?;
    match args.format.format {
        Format::Json => print_json(&view),
        Format::Table => print_view(&view, args.status),
    }
}

fn parse_status(word: &str) -> Result<OutboxStatus, &'static str> {
    let status = OutboxStatus::ALL.into_iter().find(|status| status.to_string() == word);
    status.ok_or("expected waiting, deferred or failed")
}

fn parse_kind(word: &str) -> Result<MessageKind, &'static str> {
    let kind = MessageKind::ALL.into_iter().find(|kind| kind.to_string() == word);
    kind.ok_or("expected alert, notification, invitation, report, reminder or campaign")
}

fn print_view(view: &OutboxView, status: Option<OutboxStatus>) -> Done {
    let OutboxView { waiting, deferred, failed, .. } = view;
    print_line(&format!(
        "{waiting} waiting, {deferred} deferred, {failed} failed. {}",
        view.outlook()
    ))?;
    if !view.providers.is_empty() {
        print_providers(&view.providers)?;
    }
    if !view.messages.is_empty() {
        print_messages(&view.messages)?;
    }
    match view.listed(status).saturating_sub(view.messages.len() as u64) {
        0 => Ok(()),
        more => print_line(&format!("and {more} more; --all lists them")),
    }
}

fn print_providers(providers: &[OutboxProvider]) -> Done {
    let mut rows = table(&["PROVIDER", "LIMITS", "LAST 24 HOURS", "STATUS"]);
    for provider in providers {
        let status = match &provider.failure {
            Some(reason) => format!("failing: {reason}"),
            None if provider.capped => {
                "daily cap reached; the rest is kept for urgent messages".to_owned()
            }
            None => "no errors".to_owned(),
        };
        rows.add_row([
            provider.name.clone(),
            provider.limits(),
            provider.last_day.to_string(),
            status,
        ]);
    }
    print_lines(&format!("\n{rows}"))
}

fn print_messages(messages: &[OutboxMessage]) -> Done {
    let mut rows = table(&["STATUS", "KIND", "USER", "TO", "REASON"]);
    for message in messages {
        rows.add_row([
            message.status.to_string(),
            message.kind.to_string(),
            message.user.clone().unwrap_or_default(),
            message.to.clone(),
            message.reason.clone().unwrap_or_default(),
        ]);
    }
    print_lines(&format!("\n{rows}"))
}
