//! Moves the bytes between an application and its directory.
//!
//! ```text
//!   application ── inbox: whole requests ──▶ session ── forward ──▶ directory
//!               ◀── upstream: responses as they come, and between them the session's own ──
//! ```
//!
//! The relay reads from the directory only when the application has taken all that came before. So
//! a result of any size needs one buffer, however slow its reader is. That buffer belongs to the
//! thread, and an idle connection has none.
//!
//! All state is in [`Relay`], none in its futures, so each of them may be dropped at any time.

mod inbox;
mod link;
#[cfg(test)]
mod tests;
mod upstream;

use std::cell::RefCell;
use std::future::poll_fn;
use std::mem;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::time::timeout;
use watchword_base::connect::Wire;

use self::inbox::Inbox;
pub(crate) use self::inbox::RequestBytes;
use self::link::Link;
use self::upstream::Upstream;
use crate::closing::Closing;
use crate::message::Request;

/// Bytes that are passed at a time.
const SCRATCH_BYTES: usize = 64 << 10;
/// How long the requests under way may take when a bind comes, or the node stops.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the last bytes of a connection may take.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// An application's connection, and its connection to the directory if it has one.
pub(crate) struct Relay {
    application: Link,
    inbox: Inbox,
    upstream: Option<Upstream>,
    /// Responses of the front, which wait for the end of the directory's current one.
    own: Vec<u8>,
}

impl Relay {
    pub(crate) fn new(application: Wire) -> Self {
        let application = Link::new(application);
        Self { application, inbox: Inbox::default(), upstream: None, own: Vec::new() }
    }

    /// Relays until the application has sent its next request, of at most `limit` bytes.
    pub(crate) async fn next_request(&mut self, limit: usize) -> Result<RequestBytes, Closing> {
        poll_fn(|cx| {
            // Requests come first, or an endless result would keep an abandon from being read.
            let had_room = self.has_room();
            if had_room
                && let request @ Poll::Ready(_) =
                    self.inbox.poll_request(cx, &mut self.application, limit)
            {
                return request;
            }
            self.pump(cx)?;
            match !had_room && self.has_room() {
                true => self.inbox.poll_request(cx, &mut self.application, limit),
                false => Poll::Pending,
            }
        })
        .await
    }

    /// Whether the application has sent something after its latest request.
    pub(crate) fn has_unread(&self) -> bool {
        !self.inbox.is_empty()
    }

    /// Whether all requests were answered.
    pub(crate) fn is_settled(&self) -> bool {
        self.upstream.as_ref().is_none_or(Upstream::is_settled)
    }

    /// Whether there is a connection to the directory.
    pub(crate) fn is_attached(&self) -> bool {
        self.upstream.is_some()
    }

    /// Sends whole responses of the front.
    pub(crate) fn respond(&mut self, responses: &[u8]) {
        self.own.extend_from_slice(responses);
    }

    /// Sends the `bytes` of `request` to the directory.
    pub(crate) fn forward(&mut self, request: &Request<'_>, bytes: &[u8]) -> Result<(), Closing> {
        self.upstream.as_mut().ok_or(Closing::DirectoryFailed)?.forward(request, bytes)
    }

    /// Sends further requests over this connection to the directory.
    pub(crate) fn attach(&mut self, directory: Wire) {
        self.upstream = Some(Upstream::new(directory));
    }

    /// Ends the use of the connection to the directory. Requests under way get some time, and are
    /// then abandoned (RFC 4511 section 4.2.1). Returns the connection if it can take a bind.
    pub(crate) async fn detach(&mut self) -> Result<Option<Wire>, Closing> {
        if !self.is_settled() {
            let settled = self.pump_until(Self::is_settled);
            timeout(SETTLE_TIMEOUT, settled).await.unwrap_or(Ok(()))?;
        }
        if self.is_within_response() {
            return Err(Closing::Stalled);
        }
        Ok(self.upstream.take().and_then(Upstream::into_quiet))
    }

    /// Sends all responses, and then replaces the application's connection by what `upgrade` makes
    /// of it.
    pub(crate) async fn upgrade<Upgraded: Future<Output = Result<Wire, Closing>>>(
        &mut self,
        upgrade: impl FnOnce(Wire) -> Upgraded,
    ) -> Result<(), Closing> {
        self.pump_until(|relay| {
            relay.own.is_empty() && relay.application.is_idle() && !relay.is_within_response()
        })
        .await?;
        let plain = mem::replace(&mut self.application.wire, Box::new(tokio::io::empty()));
        self.application.wire = upgrade(plain).await?;
        Ok(())
    }

    /// Sends what is left, and `notice` if it cannot be taken for a part of a response. Then it
    /// closes both connections.
    pub(crate) async fn close(&mut self, notice: Option<Vec<u8>>) {
        if !self.is_within_response() {
            self.application.queue(&self.own);
            if !self.upstream.as_ref().is_some_and(|upstream| upstream.has_sent_notice) {
                self.application.queue(&notice.unwrap_or_default());
            }
        }
        let directory = async {
            let link = &mut self.upstream.as_mut()?.link;
            poll_fn(|cx| link.poll_close(cx)).await.ok()
        };
        let application = poll_fn(|cx| self.application.poll_close(cx));
        // Whoever does not take the last bytes has left already.
        drop(timeout(CLOSE_TIMEOUT, async { tokio::join!(application, directory) }).await);
    }

    fn is_within_response(&self) -> bool {
        self.upstream.as_ref().is_some_and(Upstream::is_within_response)
    }

    /// Whether another request can be taken. If either side does not read, the application waits.
    fn has_room(&self) -> bool {
        let queued = self.upstream.as_ref().map_or(0, |upstream| upstream.link.queued());
        self.own.is_empty() && queued < SCRATCH_BYTES
    }

    /// Relays, and reads no request, until `is_done`.
    async fn pump_until(&mut self, is_done: impl Fn(&Self) -> bool) -> Result<(), Closing> {
        poll_fn(|cx| {
            self.pump(cx)?;
            if is_done(self) { Poll::Ready(Ok(())) } else { Poll::Pending }
        })
        .await
    }

    /// Moves all bytes that can move now. The task is woken when more can.
    fn pump(&mut self, cx: &mut Context<'_>) -> Result<(), Closing> {
        if let Some(upstream) = &mut self.upstream
            && let Poll::Ready(Err(_)) = upstream.link.poll_send(cx)
        {
            return Err(upstream.closing());
        }
        while self.poll_respond(cx)?.is_ready() {}
        Ok(())
    }

    /// Gives the application the next bytes, when it has taken those before.
    fn poll_respond(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Closing>> {
        ready!(self.application.poll_send(cx)).map_err(|_| Closing::Left)?;
        if !self.own.is_empty() && !self.is_within_response() {
            let own = mem::take(&mut self.own);
            return Poll::Ready(
                self.application.send_or_queue(cx, &own).map_err(|_| Closing::Left),
            );
        }
        match &mut self.upstream {
            Some(upstream) => upstream.poll_pass(cx, &mut self.application, !self.own.is_empty()),
            None => Poll::Pending,
        }
    }
}

/// Lends `work` at most `bytes` of this thread's buffer.
fn with_scratch<T>(bytes: usize, work: impl FnOnce(&mut [u8]) -> T) -> T {
    thread_local! {
        static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; SCRATCH_BYTES]);
    }
    SCRATCH.with_borrow_mut(|scratch| work(scratch.split_at_mut(bytes.min(SCRATCH_BYTES)).0))
}
