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
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args, Subcommand, ValueEnum};
use watchword_cli::client::trust::NodeTrustArgs;

use watchword_radius::request::MessageAuthenticatorRule;

/// Run a load test and verify every response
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
    /// Run a RADIUS sign-in load test
    ///
    /// Keeps a fixed number of sign-ins in flight. Each sign-in uses a different user and an unused
    /// passcode, and every response is verified. Exits with status 1 if a response was invalid or a
    /// valid passcode was rejected or challenged.
    Radius(RadiusArgs),
    /// Run a REST API sign-in load test
    ///
    /// Same as `bench radius`, but uses one persistent connection per concurrent sign-in.
    Sdk(SdkArgs),
    /// Generate test users and print them to standard output
    ///
    /// Anyone can derive the secret keys from the seed. Never import these users into a production
    /// cluster.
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

Used counters and time steps are saved in USERS_FILE.counters, so the next run does not reuse
them. Delete that file after you reset the server.")]
struct RadiusArgs {
    /// Server IP address and port; repeat to distribute sign-ins across several nodes
    #[arg(long = "server", value_name = "ADDRESS:PORT", required = true)]
    servers: Vec<SocketAddr>,
    /// File containing the shared secret; a trailing newline is ignored
    #[arg(long, value_name = "FILE")]
    secret_file: PathBuf,
    #[command(flatten)]
    measure: MeasureArgs,
    /// Response timeout before a request is retransmitted
    #[arg(long, value_name = "TIME", default_value = "1s",
          value_parser = humantime::parse_duration)]
    timeout: Duration,
    /// Number of retries before a request counts as timed out
    #[arg(long, value_name = "N", default_value_t = 2)]
    retries: u32,
    /// Password for all users. Visible to other users of this host, so use it only for test users
    #[arg(long, value_name = "TEXT")]
    password: Option<String>,
    /// Credential to send: the passcode (as password,passcode if a password is set), the password
    /// only, or an MS-CHAPv2 response
    #[arg(
        long,
        value_name = "WHAT",
        default_value = "passcode",
        requires_ifs([("password", "password"), ("mschapv2", "password")])
    )]
    send: Factors,
    /// IPv4 address of the users, sent as Calling-Station-Id
    #[arg(long, value_name = "ADDRESS")]
    user_address: Option<Ipv4Addr>,
    /// Number of consecutive addresses, starting at --user-address; each request uses a random one
    #[arg(long, value_name = "N", requires = "user_address")]
    user_addresses: Option<NonZeroU32>,
    /// Include the Message-Authenticator attribute in requests
    #[arg(long, value_name = "yes|no", default_value = "yes", action = ArgAction::Set,
          value_parser = clap::builder::BoolishValueParser::new(), hide_possible_values = true)]
    message_authenticator: bool,
    /// Whether responses must include Message-Authenticator; it is always verified if present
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
    /// HTTPS URL of a node; repeat to distribute sign-ins across several nodes
    #[arg(long = "server", value_name = "URL", required = true)]
    servers: Vec<String>,
    #[command(flatten)]
    trust: NodeTrustArgs,
    /// File containing an API key from `watchword key add`
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    #[command(flatten)]
    measure: MeasureArgs,
    /// Response timeout for each sign-in
    #[arg(long, value_name = "TIME", default_value = "5s",
          value_parser = humantime::parse_duration)]
    timeout: Duration,
    /// Password for all users. Visible to other users of this host, so use it only for test users
    #[arg(long, value_name = "TEXT")]
    password: Option<String>,
}

/// Who logs in, how much is measured, and how it is printed.
#[derive(Clone, Debug, Args)]
struct MeasureArgs {
    /// CSV file of users and secret keys in `watchword user import` format; one token type per file
    #[arg(long, value_name = "FILE")]
    users_file: PathBuf,
    /// Number of concurrent sign-ins; specify a list to run one test per value
    #[arg(long, value_name = "N[,N…]", value_delimiter = ',', default_value = "256",
          value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    in_flight: Vec<u32>,
    /// Test duration in seconds, excluding the warm-up
    #[arg(long, value_name = "N", default_value_t = 10, conflicts_with = "requests",
          value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Number of sign-ins to measure, instead of a duration
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    requests: Option<u64>,
    /// Warm-up period; its sign-ins are verified but not measured
    #[arg(long, value_name = "TIME", default_value = "1s",
          value_parser = humantime::parse_duration)]
    warm_up: Duration,
    /// Start each run at the beginning of a TOTP time step
    ///
    /// Use this for servers that accept only the current time step, so that no passcode expires in
    /// transit during a run shorter than one step.
    #[arg(long)]
    align_step: bool,
    /// Output format
    #[arg(long, value_name = "FORMAT", default_value = "table")]
    format: Format,
    /// Start this many sign-ins per second, even if the server does not keep up
    ///
    /// A sign-in is skipped if --in-flight others are waiting. For an overload test, set that
    /// above the rate times the total time that a sign-in waits, with all retries.
    #[arg(long, value_name = "N")]
    rate: Option<NonZeroU32>,
}

/// Arguments of `bench users`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "\
Examples:
  watchword bench users --count 100000 --kind hotp > bench.csv
  watchword bench users --count 100000 --kind totp --format freeradius > authorize
  watchword bench users --count 3 --kind totp --format oathtool | sh")]
struct UsersArgs {
    /// Number of users
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    count: u32,
    /// Token type
    #[arg(long)]
    kind: Kind,
    /// Username prefix
    #[arg(long, default_value = "bench", value_parser = synthetic::parse_prefix)]
    prefix: String,
    /// Seed for deriving the secret keys
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Output format: `csv` for `watchword user import`, `freeradius` for
    /// mods-config/files/authorize, or `oathtool` for commands that print the passcodes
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
    #[error("{path} contains no shared secret")]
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
    #[error("{path} contains no users")]
    NoUsers {
        /// The file.
        path: PathBuf,
    },
    /// Each login in flight needs its own user.
    #[error(
        "{in_flight} concurrent sign-ins require at least {in_flight} users, but the file \
         contains only {users}; lower --in-flight"
    )]
    TooFewUsers {
        /// The requested number.
        in_flight: u32,
        /// The number of users.
        users: usize,
    },
    /// A request cannot be built: a name or password is too long.
    #[error("cannot build the request for user {username:?}: {reason}")]
    Build {
        /// The user.
        username: String,
        /// What is wrong.
        reason: String,
    },
    /// A socket has failed. A silent server is no such failure.
    #[error("cannot send or receive UDP packets for {server}")]
    Socket {
        /// The server.
        server: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// The system cannot tell which sockets have replies.
    #[error("cannot wait for responses")]
    Poll(#[source] io::Error),
    /// A node cannot be asked over HTTPS.
    #[error("{0}")]
    Api(String),
    /// The key is no text that a header can carry.
    #[error("the key file contains no valid API key")]
    Key,
    /// Interrupts cannot be watched, or a thread cannot be started.
    #[error("cannot start a thread")]
    Thread(#[source] io::Error),
    /// A thread of the generator died: its counts are lost.
    #[error("a load generator thread terminated unexpectedly")]
    ThreadDied,
    /// The random number generator failed.
    #[error(transparent)]
    Random(#[from] watchword_base::random::RandomError),
    /// `rlm_totp` knows no counters.
    #[error("FreeRADIUS does not support HOTP; use --kind totp")]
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
