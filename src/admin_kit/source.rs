//! Shows the sync source of a user.

use watchword_api::{SourceType, UserSourceView};
use watchword_base::clock::rfc3339;
use watchword_core::state::State;
use watchword_core::sync::{InvitationState, SourceKind, SourceLink, Standing, SyncSource};

use crate::directory::uuid;

/// The fields of a linked user that `apply` lets only the source change.
const READ_ONLY: [&str; 6] = ["username", "aliases", "full_name", "mail", "groups", "enabled"];

pub fn source_type(source: &SyncSource) -> SourceType {
    match source.kind {
        SourceKind::Directory(_) => SourceType::Directory,
        SourceKind::Scim { .. } => SourceType::Scim,
    }
}

/// Where the user with this link comes from.
pub fn user_source_view(state: &State, link: &SourceLink) -> Option<UserSourceView> {
    let source = state.source(link.source)?;
    Some(UserSourceView {
        name: source.name.to_string(),
        kind: source_type(source),
        id: uuid(link.object),
        entry: link.dn.to_string(),
        rule: rule_of(link).map(|place| place + 1),
        read_only: READ_ONLY.map(str::to_owned).to_vec(),
        left: link.left().map(rfc3339),
        deletion: state.deletion_time(link).map(rfc3339),
        invitation_unsent: link.invitation == InvitationState::Sending,
    })
}

/// The place of the rule that applies to a user. None applies to a leaver.
pub fn rule_of(link: &SourceLink) -> Option<usize> {
    link.rule.filter(|_| link.standing == Standing::Present).map(usize::from)
}
