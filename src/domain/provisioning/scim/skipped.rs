//! Tells administrators what a SCIM request has skipped. The client gets its usual answer, so its own log
//! shows nothing.

use watchword_admin_kit::{Caller, Result};
use watchword_core::id::ObjectId;
use watchword_core::sync::{Presence, SourcePerson};

use super::{ScimSource, report, report_each};
use crate::Scim;
use crate::sync::batch::ToCome;

/// Reasons that one entry quotes. A group may have thousands of stale members.
const REASONS_MAX: usize = 5;

/// Puts the user or group `object` on the source's list of skipped entries, if there are `reasons`.
pub(super) async fn list_skipped(
    scim: &Scim,
    caller: &Caller,
    object: ObjectId,
    reasons: &[String],
) -> Result<()> {
    if reasons.is_empty() {
        return Ok(());
    }
    let remark = summary(reasons);
    // A report about an unreadable entry changes nothing but that list.
    let list = |source: ScimSource<'_>| {
        let group = source.state.scim_group(source.id, object);
        let entry = SourcePerson {
            dn: group.map(|group| format!("group {}", group.name)).unwrap_or_default().into(),
            remark: remark.as_str().into(),
            ..SourcePerson::new(object, Presence::Unreadable)
        };
        Ok((vec![entry], source.source.name.clone()))
    };
    let source = report_each(scim, caller, list, ToCome::default()).await?.made;
    tracing::warn!(%source, id = %object, reasons = ?remark, "skipped part of a SCIM request");
    Ok(())
}

/// Takes a group off that list. The next report about a user does the same for the user.
pub(super) async fn unlist_group(scim: &Scim, caller: &Caller, group: ObjectId) -> Result<()> {
    report(scim, caller, |_| Ok((vec![SourcePerson::new(group, Presence::Gone)], ()))).await
}

fn summary(reasons: &[String]) -> String {
    let clip = |reason: &String| reason.chars().take(200).collect::<String>();
    let quoted = reasons.iter().take(REASONS_MAX).map(clip).collect::<Vec<_>>().join("; ");
    if reasons.len() > REASONS_MAX {
        format!("skipped {} parts, including: {quoted}", reasons.len())
    } else {
        format!("skipped: {quoted}")
    }
}
