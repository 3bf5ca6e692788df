//! Starts logins at a fixed rate, as users do. Otherwise a slow server would slow the generator down,
//! and could never be overloaded.
//!
//! Unanswered logins then fill hundreds of sockets, so one thread serves all lanes.

use std::num::NonZeroU32;
use std::time::Instant;

use rustix::buffer::spare_capacity;
use rustix::event::{Timespec, epoll};
use rustix::io::Errno;
use watchword_cli::terminal::output::{counted, print_note};
use watchword_radius::packet::PACKET_BYTES_MAX;

use super::{BATCH, BenchError, Lane, LaneSetup, Radius, Run, Target, Totals};

/// The longest wait for replies before the next logins start.
const PAUSE: Timespec = Timespec { tv_sec: 0, tv_nsec: 1_000_000 };
/// The most logins that start before replies are read again. A generator that cannot keep its rate
/// would otherwise leave replies unread, and count them as the server's timeouts.
const STARTS_MAX: usize = 256;

/// Servers that get a number of new logins each second.
pub(in crate::bench) struct Paced<'a> {
    pub radius: Radius<'a>,
    pub per_second: NonZeroU32,
}

impl Target for Paced<'_> {
    type Lane = Vec<LaneSetup>;

    fn prepare(&self, in_flight: u32) -> Result<Vec<Self::Lane>, BenchError> {
        Ok(vec![self.radius.prepare(in_flight)?])
    }

    fn work(&self, run: &Run<'_>, setups: Self::Lane) -> Result<Totals, BenchError> {
        let failed = |errno: Errno| BenchError::Poll(errno.into());
        let sockets = epoll::create(epoll::CreateFlags::CLOEXEC).map_err(failed)?;
        let mut lanes = Vec::new();
        for (number, setup) in (0..).zip(setups) {
            let lane = Lane::new(run, self.radius.plan, setup)?;
            let number = epoll::EventData::new_u64(number);
            epoll::add(&sockets, &lane.socket, number, epoll::EventFlags::IN).map_err(failed)?;
            lanes.push(lane);
        }
        let mut schedule = Schedule::new(Instant::now(), self.per_second);
        let mut ready = Vec::<epoll::Event>::with_capacity(lanes.len());
        let mut buffers = [[0; PACKET_BYTES_MAX]; BATCH];
        while !lanes.iter().all(Lane::is_done) {
            schedule.start_due(&mut lanes)?;
            match epoll::wait(&sockets, spare_capacity(&mut ready), Some(&PAUSE)) {
                Ok(_) | Err(Errno::INTR) => {}
                Err(errno) => return Err(failed(errno)),
            }
            for epoll::Event { data, .. } in ready.drain(..) {
                if let Some(lane) = lanes.get_mut(data.u64() as usize) {
                    lane.receive(&mut buffers)?;
                }
            }
            let now = Instant::now();
            lanes.iter_mut().try_for_each(|lane| lane.resend_overdue(now))?;
        }
        schedule.print_warnings();
        let mut total = Totals::new();
        lanes.into_iter().for_each(|lane| total.merge(&lane.finish()));
        Ok(total)
    }
}

struct Schedule {
    begun: Instant,
    per_second: NonZeroU32,
    /// Includes the skipped logins.
    started: usize,
    /// Logins whose lane was full.
    skipped: usize,
    /// Logins that were due at the last turn, and had to wait for the next.
    overdue: usize,
    /// The lane for the next batch.
    turn: usize,
}

impl Schedule {
    fn new(begun: Instant, per_second: NonZeroU32) -> Self {
        Self { begun, per_second, started: 0, skipped: 0, overdue: 0, turn: 0 }
    }

    fn start_due(&mut self, lanes: &mut [Lane<'_>]) -> Result<(), BenchError> {
        if lanes.iter().all(|lane| lane.tally.stopped.is_some()) {
            return Ok(());
        }
        let now = Instant::now();
        let mut left = self.take_due(now);
        while let Some(lane) = lanes.get_mut(self.turn).filter(|_| left > 0) {
            let count = BATCH.min(left);
            self.skipped += (lane.in_flight + count).saturating_sub(lane.width);
            lane.start_logins(count, now)?;
            if let stopped @ Some(_) = lane.tally.stopped {
                lanes.iter_mut().for_each(|lane| lane.tally.stopped = stopped);
                break;
            }
            left -= count;
            self.turn = (self.turn + 1) % lanes.len();
        }
        Ok(())
    }

    /// Returns how many logins start in this turn.
    fn take_due(&mut self, now: Instant) -> usize {
        let total = ((now - self.begun).as_secs_f64() * f64::from(self.per_second.get())) as usize;
        let due = total.saturating_sub(self.started);
        let count = due.min(STARTS_MAX);
        self.started += count;
        self.overdue = due - count;
        count
    }

    fn print_warnings(&self) {
        if self.skipped > 0 {
            print_note(&format!(
                "watchword: warning: skipped {} because too many were waiting; raise --in-flight",
                counted(self.skipped, "sign-in")
            ));
        }
        // Any pause of the process can cause a smaller shortfall.
        if self.overdue > self.started / 100 {
            print_note(&format!(
                "watchword: warning: this machine could not reach --rate {}, and started only {} of {}",
                self.per_second,
                self.started,
                counted(self.started + self.overdue, "sign-in")
            ));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_generator_that_is_behind_catches_up_in_short_turns() {
        let begun = Instant::now();
        let mut schedule = Schedule::new(begun, NonZeroU32::new(600).expect("not zero"));
        let turns = [(); 4].map(|()| {
            let count = schedule.take_due(begun + Duration::from_secs(1));
            (count, schedule.overdue)
        });
        assert_eq!(turns, [(256, 344), (256, 88), (88, 0), (0, 0)]);
    }
}
