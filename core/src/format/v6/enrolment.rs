//! What format 6 adds on the topic "enrolment".

use crate::campaign::outreach::NewCode;
use crate::command::{Command, EndOtherSessions, RequestInvitation};
use crate::format::layout::{additions, layouts};
use crate::id::{AccessId, UserId};
use crate::node::NodeId;
use crate::time::Timestamp;
use crate::user::activation::Activation;
use crate::user::first_method::InvitationRequests;

additions! { V6:
    struct Activation {
        requests: Option<InvitationRequests>,
    }

    enum Command {
        340 => RequestInvitation(RequestInvitation),
        341 => EndOtherSessions(EndOtherSessions),
    }
}

layouts! { V6:
    struct InvitationRequests {
        seed: [u8; 16],
        latest: Timestamp,
        count: u32,
    }

    struct RequestInvitation {
        user: UserId,
        node: NodeId,
        code: NewCode,
    }

    struct EndOtherSessions {
        user: UserId,
        session: AccessId,
    }
}
