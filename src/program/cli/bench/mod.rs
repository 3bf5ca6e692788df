//! `watchword bench`: a load generator that checks every reply, and a command that makes test users
//! for it.
//!
//! With it, everybody can reproduce the figures about Watchword, and about the servers that it is
//! compared with, with the released binary. It speaks RADIUS to any server and HTTPS to our own, and
//! knows nothing about the cluster. It must never report a throughput that includes unverified replies.

mod batch_socket;
mod generator;
mod interrupt;
mod latency;
mod load;
mod longest_gap;
mod radius;
mod report;
#[cfg(test)]
mod responder;
mod sdk;
mod synthetic;
mod totals;
mod used_passcodes;
mod user_pool;
mod users;

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args, Subcommand, ValueEnum};

use crate::cli::client::trust::NodeTrustArgs;
use watchword_radius::request::MessageAuthenticatorRule;

/// Measure a server, and check every reply
#[derive(Debug, Args)]
#[command(after_help = "\
Example:
  watchword bench users --count 100000 --kind hotp > bench.csv
  watchword bench radius --server 127.0.0.1:1812 --secret-file secret --users-file bench.csv")]
pub struct BenchArgs {
    #[command(subcommand)]
    command: BenchCommand,
}

#[derive(Debug, Subcommand)]
enum BenchCommand {
    /// Log users in over RADIUS as fast as the server answers
    ///
    /// Keeps a fixed number of logins in flight. Every login is another user's, with a passcode
    /// that was never used before, and every reply is verified. Exit status 1 means that a reply
    /// was wrong, or that a valid passcode was not accepted.
    Radius(RadiusArgs),
    /// Log users in through the API for programs as fast as the nodes answer
    ///
    /// Like `bench radius`, with one kept connection for each login in flight.
    Sdk(SdkArgs),
    /// Write users for benches to standard output
    ///
    /// Anybody can compute the keys from the seed: never import them into a cluster that protects
    /// something.
    Users(UsersArgs),
}

/// Arguments of `bench radius`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  watchword bench users --count 100000 --kind hotp > bench.csv
  watchword user import bench.csv
  watchword bench radius --server 127.0.0.1:1812 --secret-file secret --users-file bench.csv
  watchword bench radius --server 127.0.0.1:1812 --secret-file secret --users-file bench.csv \\
      --in-flight 1,32,256 --seconds 5 --format json

Which counters and time steps were used is kept beside the users, in USERS_FILE.counters, so
that the next run goes on from there. Delete that file when the server is set up anew.")]
struct RadiusArgs {
    /// Where the server listens; repeat it to spread the logins over several nodes
    #[arg(long = "server", value_name = "ADDRESS:PORT", required = true)]
    servers: Vec<SocketAddr>,
    /// File that holds the shared secret; a line end at its end is not part of it
    #[arg(long, value_name = "FILE")]
    secret_file: PathBuf,
    #[command(flatten)]
    measure: MeasureArgs,
    /// How long to wait for a reply before the same bytes are sent again
    #[arg(long, value_name = "TIME", default_value = "1s",
          value_parser = humantime::parse_duration)]
    timeout: Duration,
    /// How often to send a request again before its outcome counts as unknown
    #[arg(long, value_name = "N", default_value_t = 2)]
    retries: u32,
    /// Password of every user. Everybody on this machine can see it: use it for test users only
    #[arg(long, value_name = "TEXT")]
    password: Option<String>,
    /// What is sent: the passcode (behind password and comma, if there is a password), the password alone, or a response to a
    /// challenge that is made with it
    #[arg(
        long,
        value_name = "WHAT",
        default_value = "passcode",
        requires_ifs([("password", "password"), ("mschapv2", "password")])
    )]
    send: Factors,
    /// Whether requests carry a Message-Authenticator
    #[arg(long, value_name = "yes|no", default_value = "yes", action = ArgAction::Set,
          value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    message_authenticator: bool,
    /// Whether a reply without Message-Authenticator is wrong; one that is there is always checked
    #[arg(long, value_name = "RULE", default_value = "required")]
    reply_message_authenticator: ReplyRule,
}

/// Arguments of `bench sdk`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Example:
  watchword application add sdk bench --first-factor none
  watchword key add bench > bench.key
  watchword bench sdk --server https://node1:8443 --ca-file ca.pem --key-file bench.key \\
      --users-file bench.csv --in-flight 1,64")]
struct SdkArgs {
    /// Address of a node's HTTPS port; repeat it to spread the logins over several nodes
    #[arg(long = "server", value_name = "URL", required = true)]
    servers: Vec<String>,
    #[command(flatten)]
    trust: NodeTrustArgs,
    /// File with a key from `watchword key add`
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    #[command(flatten)]
    measure: MeasureArgs,
    /// How long to wait for an answer before the login's outcome counts as unknown
    #[arg(long, value_name = "TIME", default_value = "5s",
          value_parser = humantime::parse_duration)]
    timeout: Duration,
    /// Password of every user. Everybody on this machine can see it: use it for test users only
    #[arg(long, value_name = "TEXT")]
    password: Option<String>,
}

/// Who logs in, how much is measured, and how it is printed.
#[derive(Clone, Debug, Args)]
struct MeasureArgs {
    /// Users and keys, as for `watchword user import`; one kind of device per file
    #[arg(long, value_name = "FILE")]
    users_file: PathBuf,
    /// Logins under way at once; a list makes one run each
    #[arg(long, value_name = "N[,N…]", value_delimiter = ',', default_value = "256",
          value_parser = clap::value_parser!(u32).range(1..=16_384))]
    in_flight: Vec<u32>,
    /// How long to measure, after the warm-up
    #[arg(long, value_name = "N", default_value_t = 10, conflicts_with = "requests",
          value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// How many logins to measure, instead of how long
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    requests: Option<u64>,
    /// Time before the measurement; its logins are checked and not measured
    #[arg(long, value_name = "TIME", default_value = "1s",
          value_parser = humantime::parse_duration)]
    warm_up: Duration,
    /// Begin each run at the start of a TOTP time step
    ///
    /// For servers that accept the current step only: a run that is shorter than a step then meets
    /// no passcode that went stale on its way.
    #[arg(long)]
    align_step: bool,
    /// How to print the result
    #[arg(long, value_name = "FORMAT", default_value = "table")]
    format: Format,
}

/// Arguments of `bench users`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  watchword bench users --count 100000 --kind hotp > bench.csv
  watchword bench users --count 100000 --kind totp --format freeradius > authorize
  watchword bench users --count 3 --kind totp --format oathtool | sh")]
struct UsersArgs {
    /// How many users
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    count: u32,
    /// The kind of token that each user has
    #[arg(long)]
    kind: Kind,
    /// What the users' names begin with
    #[arg(long, default_value = "bench", value_parser = synthetic::parse_prefix)]
    prefix: String,
    /// The number from which the keys are computed
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// `csv` for `watchword user import`, `freeradius` for mods-config/files/authorize, `oathtool`
    /// for commands that print the passcodes
    #[arg(long, value_name = "FORMAT", default_value = "csv")]
    format: UsersFormat,
}

/// What a user shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Factors {
    Passcode,
    Password,
    Mschapv2,
}

/// How results are printed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Table,
    Json,
}

/// What a reply must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ReplyRule {
    Required,
    Optional,
}

impl From<ReplyRule> for MessageAuthenticatorRule {
    fn from(rule: ReplyRule) -> Self {
        match rule {
            ReplyRule::Required => Self::Required,
            ReplyRule::Optional => Self::Optional,
        }
    }
}

/// Which OATH device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Kind {
    Hotp,
    Totp,
}

/// Who is to read the users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum UsersFormat {
    Csv,
    Freeradius,
    Oathtool,
}

/// Why there is no result, or none that counts. The exit status is always 1.
#[derive(Debug, thiserror::Error)]
pub enum BenchError {
    /// A file cannot be read.
    #[error("cannot read {path}")]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The counters cannot be kept.
    #[error("cannot write {path}")]
    Write {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The result or the users cannot be printed.
    #[error("cannot write to standard output")]
    Output(#[source] io::Error),
    /// The secret file holds nothing.
    #[error("{path} holds no shared secret")]
    Secret {
        /// The file.
        path: PathBuf,
    },
    /// A line of the users file or of its counters is unusable.
    #[error("{path}, line {line}: {reason}")]
    Line {
        /// The file.
        path: PathBuf,
        /// Its line, from 1.
        line: u64,
        /// What is wrong with it.
        reason: String,
    },
    /// The users file is empty.
    #[error("{path} holds no users")]
    NoUsers {
        /// The file.
        path: PathBuf,
    },
    /// Each login in flight needs its own user.
    #[error("{in_flight} logins in flight need as many users, and there are {users}")]
    TooFewUsers {
        /// The requested number.
        in_flight: u32,
        /// The number of users.
        users: usize,
    },
    /// A request cannot be built: a name or password is too long.
    #[error("the request of user {username:?} cannot be built: {reason}")]
    Build {
        /// The user.
        username: String,
        /// What is wrong.
        reason: String,
    },
    /// A socket has failed. A silent server is no such failure.
    #[error("cannot exchange datagrams with {server}")]
    Socket {
        /// The server.
        server: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// A node cannot be asked over HTTPS.
    #[error("{0}")]
    Api(String),
    /// The key is no text that a header can carry.
    #[error("the key file holds no key")]
    Key,
    /// Interrupts cannot be watched, or a thread cannot be started.
    #[error("cannot start a thread")]
    Thread(#[source] io::Error),
    /// A thread of the generator died: its counts are lost.
    #[error("a thread of the load generator died")]
    ThreadDied,
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] watchword_base::random::RandomError),
    /// `rlm_totp` knows no counters.
    #[error("freeradius has no module for hotp; use --kind totp")]
    FreeradiusHotp,
    /// The measurement is complete, but the server has made a mistake.
    #[error("{0}")]
    Verdict(String),
}

/// Runs `watchword bench …`. The result goes to standard output.
///
/// # Errors
/// When nothing could be measured, or the server answered wrongly: exit status 1.
pub fn run(args: BenchArgs) -> Result<(), BenchError> {
    match args.command {
        BenchCommand::Radius(args) => load::radius(&args),
        BenchCommand::Sdk(args) => load::sdk(&args),
        BenchCommand::Users(args) => synthetic::run(&args),
    }
}
