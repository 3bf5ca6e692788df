//! What happens when a server does not answer a request. The rule is the same for all protocols.
//!
//! | cause | example | this request | the server |
//! |---|---|---|---|
//! | the user | a wrong password | is answered, see [`Answer`](crate::Answer) | keeps its place |
//! | [this request](Fault::Request) | an unreadable answer | goes to the next server | keeps its place |
//! | [this node](Fault::Ours) | no random numbers | fails | keeps its place |
//! | [the server, for now](Fault::Passing) | no connection | next server | last for 1 s, then longer |
//! | [the server's setup](Fault::Lasting) | untrusted certificate | next server | last for 30 s |
//! | [unknown](Fault::Silent) | a slow search | next server | last, if no other login is answered |
//! | [unknown](Fault::Unanswered) | a slow bind | counts as a wrong password | the same |
//!
//! Whatever the cause, a password that [may have arrived](HasFault::has_lost_password) goes to no other server.
//!
//! "Last" means that the node asks this server after the others. It never skips a server: if all
//! have failed, it tries all of them.

use std::fmt;
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::server_health::Health;

/// To check a password, a server may take this many times its usual time-out, but at most
/// `THOUGHT_MAX`. Many servers delay the answer to a wrong password.
const THOUGHT: u32 = 5;
const THOUGHT_MAX: Duration = Duration::from_secs(30);
/// How long a server is asked last if its failure does not pass by itself.
const LASTING_REST: Duration = Duration::from_secs(30);

/// The cause of a missing answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// This request. The server may answer others, and another server may answer this one.
    Request,
    /// This node. Another server would not help.
    Ours,
    /// The server, for the moment.
    Passing,
    /// The server, until an administrator changes something.
    Lasting,
    /// Unknown: the server is up, but has not answered this request.
    Silent,
    /// The same, but the server has the password. Another server would count a wrong password a
    /// second time.
    Unanswered,
}

/// An error that knows its cause.
pub(crate) trait HasFault: std::error::Error {
    /// The cause.
    fn fault(&self) -> Fault;

    /// Whether the server has failed after it was sent the password. A RADIUS server is found to be down only
    /// in this way, so there it does not count.
    fn has_lost_password(&self) -> bool {
        false
    }
}

/// The recent answers and failures of a server.
pub(crate) struct ServerHealth {
    /// Whether this node can reach it.
    reach: Health,
    /// Whether it is set up correctly. Such a failure does not pass by itself.
    setup: Health,
    /// Whether it answers logins. A server may answer probes, but no logins.
    logins: Health,
    /// When it last answered a login, in milliseconds of the monotonic clock.
    answered: AtomicU64,
    /// The millisecond after its last failure, by the same clock.
    failed: AtomicU64,
}

impl Default for ServerHealth {
    fn default() -> Self {
        Self {
            reach: Health::default(),
            setup: Health::resting(LASTING_REST, LASTING_REST),
            logins: Health::default(),
            answered: AtomicU64::default(),
            failed: AtomicU64::default(),
        }
    }
}

impl ServerHealth {
    /// Whether it is asked in its turn now, by a login that takes at most `timeout`. Otherwise it
    /// is asked last.
    pub(crate) fn is_due(&self, timeout: Duration) -> bool {
        [&self.reach, &self.setup, &self.logins].iter().all(|health| health.is_due(timeout))
    }

    /// How long it may take to check a password, if it answers everything else within `timeout`. A
    /// server that has not answered the last logins gets no extra time.
    pub(crate) fn password_timeout(&self, timeout: Duration) -> Duration {
        match self.answers_logins() {
            true => (THOUGHT * timeout).min(THOUGHT_MAX).max(timeout),
            false => timeout,
        }
    }

    /// Whether it has answered the last login, as far as this node knows.
    pub(crate) fn answers_logins(&self) -> bool {
        self.logins.rests().is_none()
    }

    /// How long the node leaves it alone because it was unreachable. `None`: it is reachable, as
    /// far as this node knows.
    pub(crate) fn backoff(&self) -> Option<Duration> {
        self.reach.rests()
    }

    /// Notes whether `server` has answered a probe. A probe says nothing about logins.
    pub(crate) fn note_probe<E: HasFault>(
        &self,
        server: &dyn fmt::Display,
        answered: &Result<(), E>,
    ) {
        self.reach.note(server, answered);
    }

    /// Notes whether `server` has answered a login that was sent at `asked`, by the monotonic
    /// clock. Returns true if the server has just become unreachable.
    pub(crate) fn note<T, E: HasFault>(
        &self,
        server: &dyn fmt::Display,
        asked: Duration,
        answered: &Result<T, E>,
    ) -> bool {
        let Err(error) = answered else {
            self.answered.store(clock::in_ms(clock::monotonic()), Ordering::Relaxed);
            for health in [&self.reach, &self.setup, &self.logins] {
                health.note(server, answered);
            }
            return false;
        };
        let asked = clock::in_ms(asked);
        // The server has answered another login meanwhile, so this one does not count against it.
        let answers_others = self.answered.load(Ordering::Relaxed) > asked;
        let health = match error.fault() {
            Fault::Request | Fault::Ours => return false,
            Fault::Silent | Fault::Unanswered if answers_others => return false,
            Fault::Silent | Fault::Unanswered => &self.logins,
            Fault::Passing => &self.reach,
            Fault::Lasting => &self.setup,
        };
        // When a server goes down, all waiting logins fail. They count as one failure.
        let failed = clock::in_ms(clock::monotonic()) + 1;
        if self.failed.fetch_max(failed, Ordering::Relaxed) > asked {
            return false;
        }
        health.note(server, answered) && error.fault() == Fault::Passing
    }
}

/// A server that can be asked.
pub(crate) trait FailoverServer<E: HasFault> {
    /// Whether it is asked in its turn.
    fn is_due(&self) -> bool;
    /// Notes whether it has answered a login that was sent at `asked`, by the monotonic clock.
    fn note<T>(&self, asked: Duration, answered: &Result<T, E>);
}

/// Asks one server after the other, and returns the first answer. Servers that have failed lately
/// are asked last.
///
/// # Errors
/// The failure of the last server that was asked. `None`: there was no server.
pub(crate) async fn first_answer<'a, S, T, E, F>(
    servers: impl Iterator<Item = &'a S>,
    ask: impl Fn(&'a S) -> F,
) -> Result<T, Option<E>>
where
    S: FailoverServer<E> + 'a,
    E: HasFault,
    F: Future<Output = Result<T, E>>,
{
    let (due, resting): (Vec<_>, Vec<_>) = servers.partition(|server| server.is_due());
    let mut failure = None;
    for server in due.into_iter().chain(resting) {
        let asked = clock::monotonic();
        let answered = ask(server).await;
        server.note(asked, &answered);
        match answered {
            Ok(answer) => return Ok(answer),
            Err(error) if matches!(error.fault(), Fault::Ours | Fault::Unanswered) => {
                return Err(Some(error));
            }
            Err(error) if error.has_lost_password() => return Err(Some(error)),
            Err(error) => failure = Some(error),
        }
    }
    Err(failure)
}

/// Why the node has stopped waiting for an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TimeoutCause {
    /// The server is down.
    Gone,
    /// The server is up, but has used all its time.
    Late,
}

/// Waits for `answer` for up to `timeout`, as long as the server is up; if it is down, for up to
/// `timeout`. `is_alive` checks that within half of `timeout`. The first check starts when the
/// other half is over; more follow at growing intervals.
pub(crate) async fn wait<T, F>(
    answer: impl Future<Output = T>,
    timeout: Duration,
    limit: Duration,
    is_alive: impl Fn() -> F,
) -> Result<T, TimeoutCause>
where
    F: Future<Output = bool>,
{
    let started = tokio::time::Instant::now();
    let (mut answer, mut pause) = (pin!(answer), timeout / 2);
    loop {
        let looks = async {
            sleep(pause).await;
            // In a box, so that each request does not carry the size of a new connection.
            Box::pin(is_alive()).await
        };
        tokio::select! {
            biased;
            answer = &mut answer => return Ok(answer),
            is_alive = looks => {
                let waited = started.elapsed();
                let has_time = if is_alive { limit } else { timeout };
                if waited >= has_time {
                    return Err(if is_alive { TimeoutCause::Late } else { TimeoutCause::Gone });
                }
                pause = (2 * pause).min(has_time - waited);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;
    use std::future::{pending, ready};

    use super::*;

    #[derive(Clone, Copy, Debug, thiserror::Error)]
    #[error("{0:?}")]
    struct Failed(Fault);

    impl HasFault for Failed {
        fn fault(&self) -> Fault {
            self.0
        }
    }

    const TIMEOUT: Duration = Duration::from_millis(20);

    #[derive(Default)]
    struct One(ServerHealth);

    impl FailoverServer<Failed> for One {
        fn is_due(&self) -> bool {
            self.0.is_due(TIMEOUT)
        }

        fn note<T>(&self, asked: Duration, answered: &Result<T, Failed>) {
            self.0.note(&"one", asked, answered);
        }
    }

    /// Asks two servers; the first one fails with `fault`. Returns the result, and how many were
    /// asked.
    async fn after(fault: Fault, servers: &[One; 2]) -> (Result<u8, Option<Fault>>, Vec<bool>) {
        let asked = RefCell::new(Vec::new());
        let first = &servers[0];
        let answer = first_answer(servers.iter(), |server| {
            let is_first = std::ptr::eq(server, first);
            asked.borrow_mut().push(is_first);
            ready(if is_first { Err(Failed(fault)) } else { Ok(2) })
        });
        let answer = answer.await.map_err(|error| error.map(|Failed(fault)| fault));
        (answer, asked.into_inner())
    }

    #[tokio::test]
    async fn a_failure_costs_what_its_kind_says() {
        for (fault, goes_on, stays_first) in [
            (Fault::Request, true, true),
            (Fault::Ours, false, true),
            (Fault::Passing, true, false),
            (Fault::Lasting, true, false),
            (Fault::Silent, true, false),
            // The next server would count the same password again.
            (Fault::Unanswered, false, false),
        ] {
            let servers = [One::default(), One::default()];
            let (answer, asked) = after(fault, &servers).await;
            let expected = if goes_on { Ok(2) } else { Err(Some(fault)) };
            assert_eq!((answer, asked.len()), (expected, if goes_on { 2 } else { 1 }), "{fault:?}");
            let (_, asked) = after(fault, &servers).await;
            assert_eq!(asked[0], stays_first, "{fault:?}");
        }
    }

    #[tokio::test]
    async fn where_all_have_failed_all_are_asked_all_the_same() {
        let servers = [One::default(), One::default()];
        for _ in 0..3 {
            let asked = RefCell::new(0);
            let failed: Result<(), _> = first_answer(servers.iter(), |_| {
                *asked.borrow_mut() += 1;
                ready(Err(Failed(Fault::Passing)))
            })
            .await;
            assert!(failed.is_err());
            assert_eq!(asked.into_inner(), 2);
        }
    }

    #[test]
    fn one_silent_login_does_not_speak_for_a_server_that_answers_others() {
        let (server, silent) = (ServerHealth::default(), Err::<(), _>(Failed(Fault::Unanswered)));
        let asked = clock::monotonic();
        server.answered.store(clock::in_ms(asked) + 1, Ordering::Relaxed);
        server.note(&"one", asked, &silent);
        assert!(server.is_due(TIMEOUT), "another login was answered meanwhile");
        assert_eq!(server.password_timeout(TIMEOUT), THOUGHT * TIMEOUT);
        server.note(&"one", clock::monotonic() + TIMEOUT, &silent);
        assert!(!server.is_due(TIMEOUT), "none was");
        assert_eq!(server.password_timeout(TIMEOUT), TIMEOUT, "it is not waited for as long again");
        server.note_probe::<Failed>(&"one", &Ok(()));
        assert!(!server.is_due(TIMEOUT), "that it answers a probe says nothing about logins");
        server.note::<_, Failed>(&"one", asked, &Ok(()));
        assert!(server.is_due(TIMEOUT));
    }

    #[tokio::test]
    async fn a_server_that_thinks_is_waited_for_and_one_that_has_gone_is_not() {
        let long = 100 * TIMEOUT;
        let late = async {
            sleep(3 * TIMEOUT).await;
            "answer"
        };
        assert_eq!(wait(late, TIMEOUT, long, || ready(true)).await, Ok("answer"));
        let never = || pending::<()>();
        assert_eq!(wait(never(), TIMEOUT, long, || ready(false)).await, Err(TimeoutCause::Gone));
        assert_eq!(
            wait(never(), TIMEOUT, 3 * TIMEOUT, || ready(true)).await,
            Err(TimeoutCause::Late)
        );
    }
}
