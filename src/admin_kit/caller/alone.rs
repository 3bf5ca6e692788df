//! The logins of programs at a deputy that is alone.
//!
//! [`Caller::call`] chooses the side once, and the whole request stays there. The caller's key and its
//! permissions are checked at the replica, which is never older than the fork.

use watchword_auth::Logins;
use watchword_core::access::actor::Actor;

use crate::{ActorContext, Caller};

impl Caller {
    /// Whether this node decides logins alone now.
    pub fn serves_alone(&self) -> bool {
        self.logins.alone().is_some_and(|alone| alone.decider.is_ready())
    }

    /// See [`watchword_auth::Decider::lacks_cluster`].
    pub fn lacks_cluster(&self) -> bool {
        self.logins.decider.lacks_cluster()
    }

    /// The same request on the fork, if the fork decides the logins of its caller now.
    pub(crate) fn on_fork(&self) -> Option<Self> {
        let Actor::Application { client, .. } = self.context.actor else { return None };
        let side = self.logins.for_client(client);
        let fork = side.look(|state| state.is_fork().then(|| state.decider_id()))?;
        // Only the log keeps receipts. Here the id of a login follows from the idempotency key and the
        // fork. So a copy gets the same decision from this fork, and is a new login anywhere else.
        let context = match self.context.key() {
            Some(key) => {
                self.context.without_receipt(ActorContext::request(key, &fork.to_string()))
            }
            None => self.context.clone(),
        };
        Some(Self { fork: Some(side), ..self.with_context(context) })
    }

    /// The side that decides the login of this request.
    pub fn side(&self) -> &Logins {
        self.fork.as_ref().unwrap_or(&self.logins)
    }
}
