//! Who asks for a job, in a form that outlasts the request and can be sent to another node.

use serde::{Deserialize, Serialize};
use watchword_admin_kit::freshness::Freshness;
use watchword_admin_kit::{ActorContext, Caller, Result};
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::id::{AccessId, ClientId, UserId};
use watchword_core::node::NodeId;

/// An [`Actor`] whose permission was checked. It keeps its session: ending a stolen one must also stop
/// the jobs that it has started.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Requester {
    Node(NodeId),
    Local { node: NodeId, name: String },
    Administrator { user: UserId, through: String },
    Session { user: UserId, session: AccessId },
    Application { client: ClientId, key: AccessId },
}

impl Requester {
    /// The requester behind an actor whose permission was just checked.
    pub(super) fn of(actor: &Actor) -> Result<Self> {
        Ok(match *actor {
            Actor::Node(node) => Self::Node(node),
            Actor::Local { node, ref name } => Self::Local { node, name: name.to_string() },
            Actor::Administrator { user, ref through } => {
                Self::Administrator { user, through: through.to_string() }
            }
            Actor::Session { user, session } => Self::Session { user, session },
            Actor::Application { client, key } => Self::Application { client, key },
            Actor::User(_) => return Err(Refusal::NotPermitted(Permission::HelpUsers).into()),
        })
    }

    /// The same without a session: people find their jobs again after the next sign-in.
    pub(super) fn owner(&self) -> Self {
        match *self {
            Self::Session { user, .. } => Self::Administrator { user, through: String::new() },
            _ => self.clone(),
        }
    }

    /// Returns `admin` with this requester's rights, and with nothing of the present request.
    pub(super) fn acting(&self, admin: &Caller, from: &str) -> Caller {
        let actor = match self.clone() {
            Self::Node(node) => Actor::Node(node),
            Self::Local { node, name } => Actor::Local { node, name: name.into() },
            Self::Administrator { user, through } => {
                Actor::Administrator { user, through: through.into() }
            }
            Self::Session { user, session } => Actor::Session { user, session },
            Self::Application { client, key } => Actor::Application { client, key },
        };
        admin
            .with_freshness(Freshness::default())
            .with_context(ActorContext::new(actor, from, None))
    }
}
