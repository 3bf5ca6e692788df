//! `test`: lets an administrator try one login, step by step.

use clap::Args;
use watchword_api::{TestLogin, TestOutcome, TestReport, TryLogin};

use crate::client::connection::Connection;
use crate::terminal::input::ask;
use crate::terminal::output::{notes_reach_terminal, print_line, print_note};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword test jo\n  \
                        watchword test 'CN=Jo Doe,OU=Staff,DC=corp,DC=example,DC=org' \
                        --application wiki\n\n\
                        This command performs a real sign-in. A valid passcode cannot be used \
                        again, and an invalid passcode counts as a failed attempt. In \
                        non-interactive use, responses are read from standard input, one per \
                        line.")]
pub struct TestLoginArgs {
    /// Username in any supported format; for an LDAP application, the bind name
    user: String,
    /// Use this application's policy
    #[arg(long = "application", value_name = "NAME")]
    client: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(args: &TestLoginArgs) -> Done {
    let node = Connection::open(&args.node)?;
    converse(&args.user, args.client.as_deref(), |body| node.call(TryLogin { body }))
}

/// Asks for the user's input, and has `send` try it, until the sign-in is decided.
pub(crate) fn converse(
    user: &str,
    client: Option<&str>,
    send: impl Fn(TestLogin) -> Result<TestReport, Failure>,
) -> Done {
    let mut prompt = "Password, passcode, or password,passcode: ".to_owned();
    let mut challenge = None;
    loop {
        let ended = || Failure::new("standard input ended before the sign-in was complete");
        let login = TestLogin {
            username: user.to_owned(),
            credential: ask(&prompt)?.ok_or_else(ended)?,
            challenge,
            client: client.map(str::to_owned),
        };
        if notes_reach_terminal() {
            print_note("signing in; the user may receive a push notification, SMS or voice call …");
        }
        let report = send(login)?;
        for (number, step) in (1..).zip(&report.steps) {
            print_line(&format!("{number}. {step}"))?;
        }
        match report.outcome {
            TestOutcome::Accept => return print_line(&format!("ACCEPT: {}", report.detail)),
            TestOutcome::Challenge if report.challenge.is_some() => {
                prompt = report.detail;
                challenge = report.challenge;
            }
            TestOutcome::Challenge | TestOutcome::Reject => {
                return Err(Failure::new(format!("REJECT: {}", report.detail)));
            }
        }
    }
}
