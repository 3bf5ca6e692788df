//! Simulated time and randomness for all code of the process. Both follow from the seed.
//!
//! The program defines `getrandom` and `clock_gettime` itself. So the product, its libraries and
//! the standard library run unchanged, and yet their hash maps, election timeouts and wall clocks
//! follow the simulation. Only the thread of the simulation gets simulated values; all other
//! threads get the real ones.
//!
//! The cryptographic library has sources of its own, so it gets `getrandom` as its only one. Its
//! values matter, too: the state holds keys and seals, and their bytes decide where a snapshot is cut
//! into chunks.

#![allow(unsafe_code)]

use std::cell::{Cell, RefCell};
use std::ffi::{c_int, c_void};
use std::time::Duration;

use tokio::runtime::{Handle, Id};

/// The wall clock at the beginning (2027-01-15), and how much later a run may begin. The random
/// part lets the time step of a passcode end at any moment of a run.
const EPOCH: Duration = Duration::from_secs(1_800_000_000);
const PHASE_MS_MAX: u64 = 30_000;
/// The monotonic clock at the beginning. It is large, so that code can subtract durations from
/// early readings.
const UPTIME: Duration = Duration::from_secs(1_000_000);

thread_local! {
    static RANDOM: Cell<Option<u64>> = const { Cell::new(None) };
    static PHASE: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    static NOW: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    /// The host of each runtime, and by how many milliseconds the clock of each host is ahead.
    static HOSTS: RefCell<Vec<(Id, usize)>> = const { RefCell::new(Vec::new()) };
    static SKEWS: RefCell<Vec<i64>> = const { RefCell::new(Vec::new()) };
}

/// From now on this thread gets simulated time, and random numbers that follow from `seed`. It must
/// not have drawn any before.
pub fn simulate(seed: u64) {
    // SAFETY: the table has the layout that the library expects, and lives for ever.
    unsafe { override_entropy_source(&ENTROPY_SOURCE) };
    RANDOM.set(Some(seed));
    let phase = fastrand::Rng::with_seed(seed ^ 0x7068_6173_6500).u64(0..PHASE_MS_MAX);
    PHASE.set(Duration::from_millis(phase));
    // All runs of a process share the origin of this clock. It must lie at their beginning.
    watchword_base::clock::monotonic();
}

/// Sets the time since the beginning.
pub fn set_now(now: Duration) {
    NOW.set(now);
}

/// The true wall clock, in milliseconds since 1970.
pub fn true_time_ms() -> u64 {
    u64::try_from((EPOCH + PHASE.get() + NOW.get()).as_millis()).unwrap_or(u64::MAX)
}

/// Registers the calling runtime as that of `host`.
pub fn enter_host(host: usize) {
    let id = Handle::current().id();
    HOSTS.with_borrow_mut(|hosts| {
        hosts.retain(|(_, other)| *other != host);
        hosts.push((id, host));
    });
}

/// Moves the clock of `host` forward by `ms`.
pub fn add_skew(host: usize, ms: i64) {
    SKEWS.with_borrow_mut(|skews| {
        if skews.len() <= host {
            skews.resize(host + 1, 0);
        }
        if let Some(skew) = skews.get_mut(host) {
            *skew += ms;
        }
    });
}

/// Returns how many clocks are wrong.
pub fn wrong_clocks() -> usize {
    SKEWS.with_borrow(|skews| skews.iter().filter(|skew| **skew != 0).count())
}

/// Returns by how much the clock of the calling host is ahead.
fn skew_ms() -> i64 {
    let Ok(runtime) = Handle::try_current() else { return 0 };
    let id = runtime.id();
    HOSTS.with_borrow(|hosts| {
        let host = hosts.iter().find(|(one, _)| *one == id).map(|(_, host)| *host);
        SKEWS.with_borrow(|skews| host.and_then(|host| skews.get(host).copied())).unwrap_or(0)
    })
}

fn wall_clock() -> Duration {
    let now = EPOCH + PHASE.get() + NOW.get();
    let skew = skew_ms();
    let by = Duration::from_millis(skew.unsigned_abs());
    if skew < 0 { now.saturating_sub(by) } else { now + by }
}

/// AWS-LC's `entropy_source_methods` (`crypto/fipsmodule/rand/entropy/internal.h`).
#[repr(C)]
struct EntropySource {
    initialize: extern "C" fn(*mut c_void) -> c_int,
    zeroize_thread: extern "C" fn(*mut c_void),
    free_thread: extern "C" fn(*mut c_void),
    get_seed: GetEntropy,
    get_extra_entropy: Option<GetEntropy>,
    get_prediction_resistance: Option<GetEntropy>,
    id: c_int,
}

/// Fills a buffer, and returns 1 for success.
type GetEntropy = unsafe extern "C" fn(*const c_void, *mut u8) -> c_int;

static ENTROPY_SOURCE: EntropySource = EntropySource {
    initialize: succeed,
    zeroize_thread: do_nothing,
    free_thread: do_nothing,
    get_seed,
    get_extra_entropy: None,
    get_prediction_resistance: None,
    id: 0,
};

unsafe extern "C" {
    // The name contains the version of `aws-lc-sys`. If it does not link after an update, compare
    // `EntropySource` with the new header, and change the version here.
    #[link_name = "aws_lc_0_48_0_override_entropy_source_method_FOR_TESTING"]
    fn override_entropy_source(source: *const EntropySource);
}

extern "C" fn succeed(_: *mut c_void) -> c_int {
    1
}

extern "C" fn do_nothing(_: *mut c_void) {}

/// Seeds a generator of AWS-LC. Each thread has its own generators.
///
/// # Safety
/// `seed` is valid for writes of 48 bytes (`CTR_DRBG_ENTROPY_LEN`).
unsafe extern "C" fn get_seed(_: *const c_void, seed: *mut u8) -> c_int {
    // SAFETY: the caller's promise, passed on.
    c_int::from(unsafe { getrandom(seed.cast(), 48, 0) } == 48)
}

/// Replaces `getrandom(2)` of the C library.
///
/// # Safety
/// The same as there: `buffer` is valid for writes of `length` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getrandom(
    buffer: *mut c_void,
    length: usize,
    flags: libc::c_uint,
) -> isize {
    let Some(mut state) = RANDOM.get() else {
        // SAFETY: the caller keeps the rules of `getrandom`, and this passes its arguments on.
        let got = unsafe { libc::syscall(libc::SYS_getrandom, buffer, length, flags) };
        return isize::try_from(got).unwrap_or(-1);
    };
    // SAFETY: the caller promises that these bytes may be written.
    let bytes = unsafe { std::slice::from_raw_parts_mut(buffer.cast::<u8>(), length) };
    for chunk in bytes.chunks_mut(8) {
        // SplitMix64.
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^= mixed >> 31;
        chunk.iter_mut().zip(mixed.to_le_bytes()).for_each(|(to, from)| *to = from);
    }
    RANDOM.set(Some(state));
    isize::try_from(length).unwrap_or(-1)
}

/// Replaces `clock_gettime(2)` of the C library.
///
/// # Safety
/// The same as there: `time` is valid for a write.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> c_int {
    let simulated = match clock {
        _ if RANDOM.get().is_none() => None,
        libc::CLOCK_REALTIME => Some(wall_clock()),
        libc::CLOCK_MONOTONIC => Some(UPTIME + NOW.get()),
        _ => None,
    };
    let Some(simulated) = simulated else {
        // SAFETY: the caller's promise, passed on.
        let done = unsafe { libc::syscall(libc::SYS_clock_gettime, clock, time) };
        return c_int::try_from(done).unwrap_or(-1);
    };
    let seconds = libc::time_t::try_from(simulated.as_secs()).unwrap_or(libc::time_t::MAX);
    let nanoseconds = libc::c_long::from(i32::try_from(simulated.subsec_nanos()).unwrap_or(0));
    // SAFETY: the caller promises that it may be written.
    unsafe { *time = libc::timespec { tv_sec: seconds, tv_nsec: nanoseconds } };
    0
}
