//! `watchword bench radius` and `bench sdk`: perform one run after the other, save the used passcodes, and print
//! the results.

use std::num::NonZeroU32;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_cli::Failure;
use watchword_cli::terminal::input::{read_file, read_text};
use watchword_cli::terminal::output::print_note;

use super::generator::{Bench, Outcome, RunLength, Target};
use super::interrupt::Interrupt;
use super::radius::{Credentials, Paced, Plan, Radius, UserAddresses};
use super::sdk::{PacedSdk, Sdk};
use super::user_pool::Pool;
use super::users::{MovingFactor, Users};
use super::{BenchError, Factors, MeasureArgs, RadiusArgs, SdkArgs, report, used_passcodes};
use watchword_base::clock;
use watchword_radius::mschap::NtHash;
use watchword_radius::secret::Secret;

/// How long to wait after the start of a time step, so that a server with a slightly slow clock has
/// reached it too.
const STEP_MARGIN_MS: u64 = 100;

/// Runs `watchword bench radius`.
pub(super) fn radius(args: &RadiusArgs) -> Result<(), BenchError> {
    let plan = plan(args)?;
    let radius = Radius { servers: &args.servers, plan: &plan };
    match args.measure.rate {
        Some(per_second) => measure(&Paced { radius, per_second }, &args.measure),
        None => measure(&radius, &args.measure),
    }
}

/// Runs `watchword bench sdk`.
pub(super) fn sdk(args: &SdkArgs) -> Result<(), BenchError> {
    let api = |failure: Failure| BenchError::Api(failure.0);
    let trust = args.trust.read().and_then(|trust| trust.parse()).map_err(api)?;
    let key = read_text(&args.key_file).map_err(api)?;
    let sdk = Sdk::new(&args.servers, &trust, &key, args.password.clone(), args.timeout)?;
    match args.measure.rate {
        Some(per_second) => measure(&PacedSdk { sdk, per_second }, &args.measure),
        None => measure(&sdk, &args.measure),
    }
}

/// Measures, saves the counters, prints the results, and judges the server.
fn measure<T: Target>(target: &T, args: &MeasureArgs) -> Result<(), BenchError> {
    let users = Users::load(&args.users_file)?;
    let in_flight = args.in_flight.iter().copied().max().unwrap_or(1);
    if users.all.len() < in_flight as usize {
        return Err(BenchError::TooFewUsers { in_flight, users: users.all.len() });
    }
    let counters_path = used_passcodes::path_of(&args.users_file);
    let pool = Mutex::new(Pool::new(used_passcodes::load(&counters_path, &users)?));
    let interrupt = Interrupt::on_signals()?;
    let bench = Bench {
        target,
        users: &users,
        pool: &pool,
        interrupt: &interrupt,
        warm_up: args.warm_up,
        extent: match args.requests {
            Some(logins) => RunLength::Logins(logins),
            None => RunLength::Time(Duration::from_secs(args.seconds)),
        },
    };
    let outcomes = run_all(&bench, args);
    // Save this before anything else can fail: used passcodes stay used.
    let next = pool.lock().unwrap_or_else(PoisonError::into_inner);
    used_passcodes::save(&counters_path, &users, next.next())?;
    drop(next);
    let outcomes = outcomes?;
    report::print(&outcomes, args.format)?;
    report::print_notes(&outcomes);
    report::verdict(&outcomes, &users, &counters_path)
}

fn plan(args: &RadiusArgs) -> Result<Plan, BenchError> {
    let path = &args.secret_file;
    let text = read_file(path)
        .map_err(|source| BenchError::Read { path: path.clone(), source })
        .map(zeroize::Zeroizing::new)?;
    let end = text.iter().rposition(|&byte| !matches!(byte, b'\r' | b'\n'));
    let bytes = text.get(..end.map_or(0, |last| last + 1)).unwrap_or_default();
    Ok(Plan {
        secret: Secret::new(bytes).map_err(|_| BenchError::Secret { path: path.clone() })?,
        rule: args.reply_message_authenticator.into(),
        is_signed: args.message_authenticator,
        user_addresses: args.user_address.map(|first| UserAddresses {
            first,
            count: args.user_addresses.unwrap_or(NonZeroU32::MIN),
        }),
        shown: {
            let password = args.password.clone();
            match args.send {
                Factors::Password => Credentials::Password(password.unwrap_or_default()),
                Factors::Mschapv2 => {
                    Credentials::Mschapv2(NtHash::of(&password.unwrap_or_default()))
                }
                Factors::Passcode => {
                    let prefix = password.map(|password| format!("{password},"));
                    Credentials::Passcode(prefix.unwrap_or_default())
                }
            }
        },
        timeout: args.timeout,
        retries: args.retries,
    })
}

fn run_all<T: Target>(
    bench: &Bench<'_, T>,
    args: &MeasureArgs,
) -> Result<Vec<Outcome>, BenchError> {
    let mut outcomes = Vec::new();
    for &in_flight in &args.in_flight {
        wait_for_step(bench, in_flight, args.align_step);
        if bench.interrupt.is_raised() {
            break;
        }
        let outcome = bench.run(in_flight)?;
        let is_silent = outcome.tally.warm_up.replies() + outcome.tally.measured.replies() == 0;
        outcomes.push(outcome);
        if is_silent {
            break;
        }
    }
    Ok(outcomes)
}

/// Waits for the next time step if too few users can still use the present one, or if `align` is
/// set.
fn wait_for_step<T>(bench: &Bench<'_, T>, in_flight: u32, align: bool) {
    let MovingFactor::Step { period_seconds } = bench.users.moving else { return };
    let now = clock::now();
    let available = {
        let pool = bench.pool.lock().unwrap_or_else(PoisonError::into_inner);
        pool.available(bench.users.step(now))
    };
    if !align && available >= in_flight as usize {
        return;
    }
    let period_ms = u64::from(period_seconds.max(1)) * 1_000;
    let wait_ms = period_ms - now.0 % period_ms + STEP_MARGIN_MS;
    print_note(&format!("waiting {} s for the next TOTP time step", wait_ms.div_ceil(1_000)));
    bench.interrupt.wait(Duration::from_millis(wait_ms));
}
