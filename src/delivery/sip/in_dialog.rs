//! Answers the PBX's requests during a call: to send speech to another address, to confirm
//! that the call still stands, and to end it.
//!
//! It must always answer, whatever else happens in the call. A PBX that gets no answer treats
//! the call as dead, and one that may not connect both ends does not pass on the pressed keys.

use std::net::SocketAddr;

use rsipstack::dialog::dialog::{DialogState, DialogStateReceiver, TransactionHandle};
use rsipstack::dialog::invite_dialog::InviteDialog;
use rsipstack::sip::{Header, Method, Request, StatusCode};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::sdp::{self, SessionDescription};

/// Answers the requests about one call.
pub(super) struct DialogHandler {
    pub(super) dialog: InviteDialog,
    /// The address where this side receives speech.
    pub(super) heard_at: SocketAddr,
    /// The other side's address and coding.
    pub(super) session: watch::Sender<SessionDescription>,
    /// How many session descriptions this side has sent.
    pub(super) said: u32,
}

impl DialogHandler {
    /// Answers until the call ends, and then cancels `over`.
    pub(super) async fn attend(mut self, mut states: DialogStateReceiver, over: CancellationToken) {
        let _over = over.drop_guard();
        // Whether this side has made the last offer. The PBX answers it in its ACK.
        let mut has_offered = false;
        while let Some(state) = states.recv().await {
            let (handle, answer) = match state {
                DialogState::Terminated(..) => return,
                DialogState::Updated(_, request, handle) => {
                    has_offered = request.body.is_empty() && request.method == Method::Invite;
                    (handle, self.updated(&request))
                }
                DialogState::Options(_, _, handle) => (handle, (StatusCode::OK, None)),
                // Some PBXes ask in this way whether the call still stands. Keys arrive with
                // the speech, not here.
                DialogState::Info(_, request, handle) => {
                    let is_known = request.body.is_empty();
                    let status =
                        if is_known { StatusCode::OK } else { StatusCode::UnsupportedMediaType };
                    (handle, (status, None))
                }
                DialogState::Confirmed(..) if has_offered => {
                    has_offered = false;
                    let confirmed = self.dialog.last_remote_ack();
                    if let Some(session) = confirmed.and_then(|one| sdp::answer(&one.body)) {
                        self.redirect_to(session);
                    }
                    continue;
                }
                _ => continue,
            };
            reply(&handle, answer).await;
        }
    }

    /// Answers a request that changes the session (RFC 3261 section 14.2, RFC 3311 section 5.2), or
    /// that asks for this side's description.
    fn updated(&mut self, request: &Request) -> (StatusCode, Option<String>) {
        let said = match (request.body.is_empty(), request.method == Method::Invite) {
            (false, _) => match sdp::accept(&request.body, self.heard_at, self.said) {
                Some((session, said)) => {
                    self.redirect_to(session);
                    said
                }
                // The call goes on as before.
                None => return (StatusCode::NotAcceptableHere, None),
            },
            (true, true) => sdp::offer(self.heard_at, self.said),
            (true, false) => return (StatusCode::OK, None),
        };
        self.said += 1;
        (StatusCode::OK, Some(said))
    }

    fn redirect_to(&self, session: SessionDescription) {
        self.session.send_if_modified(|known| std::mem::replace(known, session) != session);
    }
}

async fn reply(handle: &TransactionHandle, (status, said): (StatusCode, Option<String>)) {
    let kind = said.is_some().then(|| vec![Header::ContentType("application/sdp".into())]);
    // The other side may have hung up.
    drop(handle.respond(status, kind, said.map(String::into_bytes)).await);
}
