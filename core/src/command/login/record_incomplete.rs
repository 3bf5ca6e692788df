//! Records sign-ins that ended without a decision.
//!
//! A prompt that nobody answers and a request that fails in an outage never reach
//! [`Conclude`](crate::command::Conclude). The node that saw them reports them afterwards. The report
//! only adds to the sign-in log: it counts no failure, uses nothing up, and decides no request.

use std::sync::Arc;

use smol_str::SmolStr;

use super::verdict::store;
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::GatewayIdentity;
use crate::id::{ClientId, RequestId, UserId};
use crate::login::attempt::{Asker, Attempt, Reason, Verdict};
use crate::login::browser::Browser;
use crate::node::NodeId;
use crate::sha256::sha256;
use crate::state::State;
use crate::time::Timestamp;

/// Adds incomplete sign-ins to the sign-in log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordIncomplete(pub Vec<IncompleteLogin>);

/// A sign-in that ended without a decision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IncompleteLogin {
    /// Its last request.
    pub request: RequestId,
    /// When that arrived.
    pub time: Timestamp,
    /// The application.
    pub client: ClientId,
    /// The user name as presented.
    pub username: SmolStr,
    /// The user, if the name was known.
    pub user: Option<UserId>,
    /// The user's address, as the client says.
    pub remote: SmolStr,
    /// The user's browser, if the sign-in was at a page.
    pub browser: Browser,
    /// Why it ended.
    pub reason: Reason,
    /// The node that has received the request.
    pub node: Option<NodeId>,
    /// The gateway or server that has sent it.
    pub gateway: Option<Arc<GatewayIdentity>>,
    /// Whether an [outage plan](crate::outage) has replaced the directory.
    pub is_emergency: bool,
}

impl Apply for RecordIncomplete {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        for login in &self.0 {
            let request = login.record_id();
            // A user who was erased meanwhile must not get a new record.
            let is_gone = login.user.is_some_and(|user| state.user(user).is_none());
            if is_gone || state.attempts.decision(request, at.now).is_some() {
                continue;
            }
            let attempt = Attempt {
                time: at.now,
                request,
                asker: Asker::Client(login.client),
                username: login.username.clone(),
                user: login.user,
                remote: login.remote.clone(),
                browser: login.browser,
                is_of_session: false,
                has_local_password: false,
                is_emergency: login.is_emergency,
                verdict: Verdict::Refused(login.reason),
                has_reply: false,
                alone: None,
                delay_ms: u32::try_from(at.now.ms_since(login.time)).unwrap_or(u32::MAX),
                node: login.node,
                gateway: login.gateway.clone(),
            };
            store(state, attempt);
        }
        Ok(())
    }
}

impl IncompleteLogin {
    /// The id under which it is recorded. Under the request's own id, a late copy of the request would
    /// get this record as its decision.
    fn record_id(&self) -> RequestId {
        let digest = sha256([b"incomplete".as_slice(), &self.request.0].concat());
        RequestId(std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default()))
    }
}
