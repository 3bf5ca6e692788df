//! Waits for other processes, with a time limit.
//!
//! The kernel reports the end of a child. But nothing reports a change in a node's status, in
//! `/proc` or in counters, so they must be read again and again. Only this module pauses between
//! two reads, so that no other code of the crate waits without a condition.

use std::io;
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, pidfd_open};

/// Pause between two requests to a node, and between two reads of the kernel's data.
const PAUSE: Duration = Duration::from_millis(20);
const LOOK_PAUSE: Duration = Duration::from_millis(2);

/// Whether `child` ends within `limit`. The caller must reap it.
///
/// # Errors
/// When the kernel does not let us watch the process.
pub fn for_exit(child: &Child, limit: Duration) -> io::Result<bool> {
    let begun = Instant::now();
    let Some(pid) = i32::try_from(child.id()).ok().and_then(Pid::from_raw) else {
        return Err(io::Error::other("a process without a number"));
    };
    let end = pidfd_open(pid, PidfdFlags::empty())?;
    loop {
        let left = limit.saturating_sub(begun.elapsed());
        let timeout = Timespec::try_from(left).map_err(io::Error::other)?;
        match poll(&mut [PollFd::new(&end, PollFlags::IN)], Some(&timeout)) {
            Ok(ended) => return Ok(ended > 0),
            Err(Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

/// Calls `question` until it succeeds, or `timeout` is over. Then it returns the last result.
///
/// # Errors
/// The last error of `question`.
pub fn until<T, E>(timeout: Duration, mut question: impl FnMut() -> Result<T, E>) -> Result<T, E> {
    let begun = Instant::now();
    loop {
        match question() {
            Err(_) if begun.elapsed() < timeout => pause(PAUSE),
            answer => return answer,
        }
    }
}

/// Like [`until`], but `timeout` begins anew whenever `progress` has grown. So this fails when
/// progress stops, and not when it is slow.
///
/// # Errors
/// The last error of `question`.
pub fn while_progressing<T, E, P: PartialOrd>(
    timeout: Duration,
    mut progress: impl FnMut() -> P,
    mut question: impl FnMut() -> Result<T, E>,
) -> Result<T, E> {
    let (mut reached, mut since) = (progress(), Instant::now());
    loop {
        let answer = question();
        if answer.is_ok() {
            return answer;
        }
        match progress() {
            now if now > reached => (reached, since) = (now, Instant::now()),
            _ if since.elapsed() >= timeout => return answer,
            _ => {}
        }
        pause(PAUSE);
    }
}

/// Waits until `is_so` returns `true`, at most for `timeout`. Returns whether it did.
pub fn holds(timeout: Duration, mut is_so: impl FnMut() -> bool) -> bool {
    let begun = Instant::now();
    loop {
        if is_so() {
            return true;
        }
        if begun.elapsed() >= timeout {
            return false;
        }
        pause(LOOK_PAUSE);
    }
}

/// Waits for `duration`.
pub fn pause(duration: Duration) {
    let begun = Instant::now();
    while let Some(left) = duration.checked_sub(begun.elapsed()).filter(|left| !left.is_zero()) {
        // Nothing unparks this thread, but parking may still end early.
        thread::park_timeout(left);
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_childs_end_is_seen_and_its_going_on_too() {
        let mut child =
            Command::new("cat").stdin(std::process::Stdio::piped()).spawn().expect("cat");
        assert!(!for_exit(&child, Duration::from_millis(1)).expect("watched"));
        drop(child.stdin.take());
        assert!(for_exit(&child, Duration::from_secs(60)).expect("watched"));
        assert!(child.wait().expect("reaped").success());
    }

    #[test]
    fn a_wait_ends_when_progress_stops_and_not_before() {
        for (last_step, expected) in [(3, Err(4)), (9, Ok(5))] {
            let asked = std::cell::Cell::new(0);
            let progress = || asked.get().min(last_step);
            let answer = while_progressing(Duration::ZERO, progress, || {
                asked.set(asked.get() + 1);
                if asked.get() == 5 { Ok(5) } else { Err(asked.get()) }
            });
            assert_eq!(answer, expected);
        }
    }

    #[test]
    fn questions_are_asked_until_one_is_answered() {
        let mut asked = 0;
        let answer = until(Duration::from_secs(60), || {
            asked += 1;
            if asked == 3 { Ok(asked) } else { Err("not yet") }
        });
        assert_eq!(answer, Ok(3));
        assert_eq!(until(Duration::ZERO, || Err::<(), _>("never")), Err("never"));
    }
}
