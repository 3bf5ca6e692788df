//! The fields that say what a source may claim for its users.

use watchword_api::{SourceLimitsSpec, SourceType};

use crate::console::component::{Changes, Field};
use crate::console::shared::form_data::FormData;

const DOMAINS: &str = "domains";
const LIMITS_GROUPS: &str = "limits-groups";
const GROUPS: &str = "groups";

pub(super) fn fields(kind: SourceType, limits: &SourceLimitsSpec) -> Vec<Field> {
    let domains = Field::lines(DOMAINS, "Allowed domains")
        .hint(
            "One per line. Usernames and email addresses in other domains are skipped. Leave blank \
             only if you trust this source with every user's identity.",
        )
        .sent_as(&["limits/domains"])
        .value(limits.domains.join("\n"));
    if kind == SourceType::Directory {
        return vec![domains];
    }
    let switch = Field::switch(LIMITS_GROUPS, "Limit groups", limits.groups.is_some())
        .hint("Otherwise, the SCIM client can add its users to any group.");
    let groups = Field::lines(GROUPS, "Allowed groups")
        .hint("One per line, as named in the SCIM client.")
        .sent_as(&["limits/groups"])
        .value(limits.groups.as_deref().unwrap_or_default().join("\n"))
        .only_if(LIMITS_GROUPS, "yes");
    vec![domains, switch, groups]
}

/// The limits in the form, if one of its fields was changed.
pub(super) fn changed(changes: &Changes<'_>) -> Option<SourceLimitsSpec> {
    let is_changed = [DOMAINS, LIMITS_GROUPS, GROUPS].iter().any(|it| changes.text(it).is_some());
    is_changed.then(|| read(changes.form))
}

pub(super) fn read(form: &FormData) -> SourceLimitsSpec {
    let groups = form.has(LIMITS_GROUPS).then(|| form.lines(GROUPS));
    SourceLimitsSpec { domains: form.lines(DOMAINS), groups }
}
