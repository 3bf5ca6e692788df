//! What format 6 adds on the topic "sync".

use std::sync::Arc;

use crate::command::{Command, DecideLinks};
use crate::format::layout::{additions, layouts};
use crate::id::{GroupId, ObjectId, SourceId, UserId};
use crate::persistent_map::OrdMap;
use crate::sync::{
    LinkCandidate, LinkDecision, Linking, PersonProblem, Presence, SourceLink, SourcePerson,
    SourceRecord,
};
use crate::time::Timestamp;
use crate::user::User;

additions! { V6:
    enum Command {
        300 => DecideLinks(DecideLinks),
    }

    enum Presence {
        300 => Vanished,
    }

    enum PersonProblem {
        300 => AwaitsConfirmation(Arc<str>),
    }

    struct SourcePerson {
        password_changed: Option<Timestamp>,
    }

    struct SourceLink {
        held_groups: Arc<[Arc<str>]>,
        recent_departures: Arc<[(GroupId, Timestamp)]>,
        stays_disabled: bool,
        needs_confirmation: bool,
        password_changed: Option<Timestamp>,
        is_password_renewed: bool,
    }

    struct SourceRecord {
        candidates: OrdMap<UserId, Arc<LinkCandidate>>,
    }

    struct User {
        was_leaver: bool,
    }
}

layouts! { V6:
    struct LinkCandidate {
        key: ObjectId,
        name: Arc<str>,
        full_name: Arc<str>,
        dn: Arc<str>,
        decision: Option<LinkDecision>,
    }

    enum LinkDecision {
        0 => Link(Linking),
        1 => Separate,
    }

    struct DecideLinks {
        source: SourceId,
        pairs: Vec<(UserId, ObjectId)>,
        decision: LinkDecision,
    }
}
