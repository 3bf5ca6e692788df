//! Says what has happened to a request, and what to do about it.

use watchword_api::{RequestEvent, RequestEventKind};
use watchword_auth::RequestStage;
use watchword_base::clock;
use watchword_base::output::escaped;
use watchword_core::client::Client;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::sighting::{Seen, Sighting};
use crate::client::catalogue::entry::Entry;

/// Many gateways wait no longer than this until somebody changes it.
const USUAL_WAIT_SECONDS: u64 = 5;

/// All that the words depend on.
pub(super) struct Wording<'a> {
    pub(super) state: &'a State,
    pub(super) client: &'a Client,
    pub(super) entry: Option<&'a Entry>,
    /// Whether the answer shows a login, which says more than that a request was answered.
    pub(super) has_login: bool,
}

impl Wording<'_> {
    pub(super) fn event(
        &self,
        node: NodeId,
        sighting: &Sighting,
        is_past: bool,
    ) -> Option<RequestEvent> {
        let (kind, what, advice) = match &sighting.seen {
            Seen::Stage(stage) => self.of_stage(*stage, sighting.waited.as_secs())?,
            // These have a list of their own.
            Seen::Secret(_) => return None,
            Seen::UnknownAddress => (
                RequestEventKind::UnknownAddress,
                "was dropped: the IP address is not configured for this application".to_owned(),
                "Add the IP address if it belongs to this application, or to a load balancer or \
                 NAT device in front of it."
                    .to_owned(),
            ),
            Seen::WrongSecret if self.client.privacyidea().is_some() => (
                RequestEventKind::WrongSecret,
                "was rejected: the URL path does not contain a valid API key".to_owned(),
                "Re-enter the URL path in the plug-in settings on that computer. If the API key \
                 is lost, create a new one."
                    .to_owned(),
            ),
            Seen::WrongSecret => (
                RequestEventKind::WrongSecret,
                "was dropped: the shared secret does not match".to_owned(),
                "Re-enter the shared secret for each server, without leading or trailing \
                 spaces. If you no longer have it, generate a new one."
                    .to_owned(),
            ),
            Seen::Unsigned => (
                RequestEventKind::Dropped,
                "was not processed: the Message-Authenticator attribute is missing".to_owned(),
                self.signing_advice(),
            ),
            Seen::UnknownNasIdentifier(name) => dropped(
                &format!("NAS-Identifier {name:?} is not configured for this application"),
                "Add the NAS-Identifier to the application, or change it on the RADIUS client.",
            ),
            Seen::Ambiguous => dropped(
                "it matches multiple applications that share this IP address",
                "Enable Message-Authenticator on the RADIUS client, or add its NAS-Identifier \
                 to the application.",
            ),
            // The reason may quote what the device has sent.
            Seen::HandshakeFailed { why, advice } => (
                RequestEventKind::Dropped,
                format!("failed during the EAP handshake: {}", escaped(why)),
                advice.clone(),
            ),
            Seen::WebRefused { detail, is_own } => {
                let what = match is_own {
                    true => "was rejected",
                    false => {
                        "was rejected: it matches no application, but may be intended for this one"
                    }
                };
                // The detail quotes what the sender has written.
                (RequestEventKind::Dropped, what.to_owned(), escaped(detail).into_owned())
            }
            Seen::LogoutFailed(reason) => (
                RequestEventKind::Dropped,
                format!("failed: {}", escaped(reason)),
                "Check the back-channel logout URI, that every node can connect to it, and the \
                 application's log. Some applications return 400 for a session that has already \
                 ended."
                    .to_owned(),
            ),
        };
        let is_outgoing = matches!(sighting.seen, Seen::LogoutFailed(_));
        let subject = if is_outgoing { "A back-channel logout to" } else { "A request from" };
        let time = Timestamp(clock::now().0.saturating_sub(clock::in_ms(sighting.age)));
        Some(RequestEvent {
            kind,
            time: clock::rfc3339(time),
            from: sighting.from.clone(),
            node,
            summary: format!("{subject} {} {what}.", sighting.from),
            advice,
            is_past,
        })
    }

    fn signing_advice(&self) -> String {
        let mut advice =
            "Enable Message-Authenticator on the RADIUS client. It is required if the \
                          request has no password, the application enforces it, or the client has \
                          sent it before."
                .to_owned();
        // An RD Gateway checks the password itself, and need not have come from the catalogue.
        if self.client.policy.first_factor.sources().is_empty() {
            advice.push_str(
                " For RD Gateway, open Remote RADIUS Server Groups in Network Policy Server. For \
                 each node, under Authentication/Accounting, select \"Request must contain the \
                 message authenticator attribute\".",
            );
        }
        advice
    }

    fn of_stage(
        &self,
        stage: RequestStage,
        waited: u64,
    ) -> Option<(RequestEventKind, String, String)> {
        let timeout = self.client.pace.timeout_ms.div_ceil(1_000);
        let product = self.entry.map_or("the gateway", |entry| &entry.noun);
        let default_wait = self.entry.and_then(|entry| entry.default_wait_seconds);
        Some(match stage {
            RequestStage::Arrived => (
                RequestEventKind::Waiting,
                "was received and is pending".to_owned(),
                "If prompted, approve the request on your phone.".to_owned(),
            ),
            RequestStage::Challenged => (
                RequestEventKind::Challenged,
                "was received, and Watchword responded with a challenge".to_owned(),
                match self.client.policy.first_factor.sources() {
                    [] => String::new(),
                    _ => format!(
                        "If {product} does not show the prompt, append a comma and the passcode to \
                     the password."
                    ),
                },
            ),
            RequestStage::Answered if waited >= default_wait.unwrap_or(USUAL_WAIT_SECONDS) => {
                let usual = match default_wait {
                    Some(seconds) => {
                        format!("By default, {product} times out after {seconds} seconds.")
                    }
                    None => "Many gateways have a shorter default timeout.".to_owned(),
                };
                (
                    RequestEventKind::Slow,
                    format!("completed after {waited} seconds"),
                    format!(
                        "{usual} If the gateway reported a failure before the response arrived, \
                     increase its timeout to {timeout} seconds."
                    ),
                )
            }
            RequestStage::Answered if self.has_login => return None,
            RequestStage::Answered => {
                (RequestEventKind::Answered, "completed".to_owned(), String::new())
            }
            RequestStage::Unanswered => (
                RequestEventKind::TimedOut,
                format!("timed out after {waited} seconds, before the user responded"),
                format!(
                    "Users have {} seconds to respond in the app and {} seconds in a voice \
                     call. Increase the timeout, both in Watchword and in {product}.",
                    self.state.settings().app_seconds(),
                    self.state.settings().call_seconds()
                ),
            ),
            RequestStage::Superseded => (
                RequestEventKind::TimedOut,
                format!(
                    "was superseded by a new request after {waited} seconds, before the user \
                 responded"
                ),
                format!(
                    "Unless the user restarted the sign-in, {product} is timing out too early. \
                 Increase its timeout to {timeout} seconds."
                ),
            ),
            RequestStage::Undecided => (
                RequestEventKind::Dropped,
                "could not be processed".to_owned(),
                "A directory may not have responded, or the node may be disconnected. Check the \
                 alerts and the node's log."
                    .to_owned(),
            ),
        })
    }
}

fn dropped(why: &str, advice: &str) -> (RequestEventKind, String, String) {
    (RequestEventKind::Dropped, format!("was dropped: {why}"), advice.to_owned())
}
