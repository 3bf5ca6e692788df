//! `mail …`: shows the mails that people get.

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, Subcommand};
use watchword_api::{MAIL_KINDS, MailReader, PreviewMail};

use crate::terminal::output::{Format, FormatArgs, print_exactly, print_json, print_note};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum MailCommand {
    /// Preview an email without sending it
    Preview(PreviewArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword mail preview invitation --user jo\n  \
                        watchword mail preview added --language de --html > mail.html")]
pub struct PreviewArgs {
    /// Email type
    #[arg(value_parser = PossibleValuesParser::new(MAIL_KINDS.map(|(kind, when)| PossibleValue::new(kind).help(when))))]
    kind: String,
    /// Recipient [default: a sample user]
    #[arg(long)]
    user: Option<String>,
    /// Two-letter language code [default: the user's language, or the user.language setting]
    #[arg(long)]
    language: Option<String>,
    /// Print the HTML version
    #[arg(long, conflicts_with = "format")]
    html: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(MailCommand::Preview(args): MailCommand) -> Done {
    let query = MailReader { user: args.user, language: args.language };
    let mail = args.node.call(PreviewMail { kind: args.kind, query })?;
    match args.format.format {
        Format::Json => return print_json(&mail),
        Format::Table if args.html => print_exactly(&mail.html)?,
        Format::Table => {
            let sms = mail.sms.map(|sms| format!("\n\nSMS: {sms}")).unwrap_or_default();
            print_exactly(&format!("Subject: {}\n\n{}{sms}", mail.subject, mail.text))?;
        }
    }
    mail.advice.iter().for_each(|advice| print_note(advice));
    Ok(())
}
