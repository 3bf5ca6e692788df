//! What the pages say about a job.

use watchword_api::{BulkAction, JobCounts, JobState, JobView};

use crate::console::component::{Tone, counted, figure, headcount};

pub(super) fn label(action: BulkAction) -> &'static str {
    match action {
        BulkAction::Invite => "Send invitation",
        BulkAction::InviteAgain => "Resend invitation",
        BulkAction::EndInvitation => "Revoke invitation",
        BulkAction::Unlock => "Unlock",
        BulkAction::Block => "Block",
        BulkAction::Unblock => "Unblock",
        BulkAction::Bypass => "Grant one-time bypass",
        BulkAction::EndBypass => "Revoke bypass",
        BulkAction::RevokePass => "Revoke temporary access pass",
        BulkAction::SignOut => "Revoke sessions",
        BulkAction::Disconnect => "Disconnect",
        BulkAction::ForgetBrowsers => "Revoke remembered browsers",
        BulkAction::RemoveMethods => "Remove methods",
        BulkAction::Note => "Add note",
        BulkAction::Disable => "Disable",
        BulkAction::Enable => "Enable",
        BulkAction::Join => "Add to group",
        BulkAction::Leave => "Remove from group",
        BulkAction::SetEndDate => "Set end date",
        BulkAction::Hold => "Put on hold",
        BulkAction::Release => "Release hold",
        BulkAction::Exempt => "Exempt from MFA",
        BulkAction::Unexempt => "Remove exemption",
        BulkAction::Unlink => "Unlink from sync",
        BulkAction::Delete => "Delete",
    }
}

pub(super) fn title(job: &JobView) -> String {
    match (job.action, &job.group) {
        (None, _) => "Import users".to_owned(),
        (Some(action), None) => label(action).to_owned(),
        (Some(action), Some(group)) => format!("{} {group}", label(action)),
    }
}

pub(super) fn state(job: &JobView) -> (Tone, &'static str) {
    match job.state {
        JobState::Preparing if job.action.is_some() => (Tone::Plain, "preparing preview"),
        JobState::Preparing => (Tone::Plain, "validating file"),
        JobState::Ready => (Tone::Warn, "not started"),
        JobState::Cancelled => (Tone::Plain, "cancelled"),
        JobState::Running if job.is_undo => (Tone::Plain, "undoing"),
        JobState::Running => (Tone::Plain, "running"),
        JobState::Stopped => (Tone::Warn, "stopped"),
        JobState::Done if job.is_undo => (Tone::Plain, "undone"),
        JobState::Done => (Tone::Good, "completed"),
    }
}

/// "500 of 1,480 people". `None`: it has not started.
pub(super) fn progress(job: &JobView) -> Option<String> {
    let all = match job.state {
        JobState::Ready | JobState::Cancelled => return None,
        JobState::Preparing => counted(job.total, "row", "rows"),
        JobState::Running | JobState::Stopped | JobState::Done => headcount(job.total),
    };
    Some(format!("{} of {all}", figure(job.done)))
}

pub(super) fn headline(job: &JobView) -> String {
    let JobCounts { added, changed, .. } = job.counts;
    match job.state {
        JobState::Preparing if job.action.is_some() => "Preparing preview".to_owned(),
        JobState::Preparing => "Validating file".to_owned(),
        JobState::Ready if job.action.is_none() => "Preview: no changes made yet".to_owned(),
        JobState::Ready => format!("{}: {}?", title(job), headcount(job.total)),
        JobState::Cancelled => "Cancelled: no changes made".to_owned(),
        JobState::Running if job.is_undo => "Undoing".to_owned(),
        JobState::Running => "Running".to_owned(),
        JobState::Stopped if job.is_undo => "Undo stopped".to_owned(),
        JobState::Stopped => "Stopped".to_owned(),
        JobState::Done if job.is_undo => format!("Undone for {}", headcount(changed)),
        JobState::Done if invites(job) => format!("Invitations queued for {}", headcount(changed)),
        JobState::Done if job.action.is_some() => format!("Completed for {}", headcount(changed)),
        JobState::Done if changed == 0 => format!("{} added", headcount(added)),
        JobState::Done => format!("{} added, {} updated", headcount(added), figure(changed)),
    }
}

/// The sentences below the headline. There may be none.
pub(super) fn explanation(job: &JobView) -> String {
    let JobCounts { refused, changed, added, unchanged, .. } = job.counts;
    let is_import = job.action.is_none() && !job.is_undo;
    let left_out = if is_import { counted(refused, "row", "rows") } else { headcount(refused) };
    let sentences = match (job.state, job.action) {
        (JobState::Preparing | JobState::Running, _) => {
            return "You can close this page. The job continues in the background and is listed under \
             Users > Jobs."
                .to_owned();
        }
        (JobState::Cancelled, _) => return String::new(),
        (JobState::Ready, Some(action)) => vec![
            (1, effect(action).to_owned()),
            (refused, format!("{left_out} will be skipped. See the list below for details.")),
            (unchanged, format!("No changes are needed for {}.", headcount(unchanged))),
            (
                job.to_confirm,
                format!(
                    "The action repeats an earlier decision for {}. Once it is applied, no undo \
                     will reverse that.",
                    headcount(job.to_confirm)
                ),
            ),
        ],
        (JobState::Ready, None) => vec![
            (
                refused,
                format!("{} will be added and {left_out} will be skipped.", headcount(added)),
            ),
            (u64::from(refused == 0), format!("{} will be added.", headcount(added))),
            (changed, format!("The file contains changes for {}.", headcount(changed))),
            (unchanged, format!("No changes for {}.", headcount(unchanged))),
            (
                job.to_confirm,
                format!(
                    "The file repeats an earlier restriction for {}. Once it is applied, no undo \
                     will reverse that.",
                    headcount(job.to_confirm)
                ),
            ),
        ],
        (JobState::Stopped | JobState::Done, _) => vec![
            (unchanged, format!("No changes were needed for {}.", headcount(unchanged))),
            (refused, format!("Skipped {left_out}. See the list below for details.")),
        ],
    };
    let said = sentences.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text);
    said.collect::<Vec<_>>().join(" ")
}

/// Whether its rows queue invitations.
pub(super) fn invites(job: &JobView) -> bool {
    matches!(job.action, Some(BulkAction::Invite | BulkAction::InviteAgain)) && !job.is_undo
}

/// What it sends. `None`: nothing.
pub(super) fn messages(job: &JobView) -> Option<String> {
    let sending = job.sending.as_ref()?;
    if job.state != JobState::Ready {
        return Some(
            "Messages are queued in the outbox, which shows when they are sent.".to_owned(),
        );
    }
    let mut text = sending.summary();
    if sending.sms > 0 {
        text += " Your provider may charge for each SMS.";
    }
    if job.counts.added > 0 {
        text += " Only updated users get messages.";
    }
    Some(text)
}

pub(super) fn effect(action: BulkAction) -> &'static str {
    match action {
        BulkAction::Invite => {
            "An email with an enrolment link is queued for each user. Users with a pending \
             invitation are skipped."
        }
        BulkAction::InviteAgain => {
            "An email with an enrolment link is queued for each user. An earlier link keeps \
             working, unless the list says that it is replaced."
        }
        BulkAction::EndInvitation => {
            "Invitation links will stop working and no more reminders will be sent. This cannot \
             be undone."
        }
        BulkAction::Unlock => {
            "Locked-out users will be able to sign in again. Blocked users remain blocked."
        }
        BulkAction::EndBypass => {
            "These users will be required to complete MFA again. This cannot be undone."
        }
        BulkAction::Disable => {
            "These users will be signed out and unable to sign in. Your account and the last \
             owner's account remain enabled."
        }
        BulkAction::Block => "These users will be unable to sign in until the block ends.",
        BulkAction::Unblock => "Blocked and locked-out users will be able to sign in again.",
        BulkAction::Bypass => "Each user will be able to sign in once without MFA.",
        BulkAction::RevokePass => {
            "Temporary access passes will stop working. This cannot be undone."
        }
        BulkAction::SignOut => "These users will be signed out everywhere.",
        BulkAction::Disconnect => "VPN and network connections of these users will be ended.",
        BulkAction::ForgetBrowsers => "These users will be asked for MFA again in every browser.",
        BulkAction::RemoveMethods => {
            "The matching methods will be removed. Hardware tokens are unassigned."
        }
        BulkAction::Note => "The note will be added to each user.",
        BulkAction::SetEndDate => "These accounts will expire at the end of the last day.",
        BulkAction::Hold => {
            "Neither an administrator nor a sync will be able to delete these users."
        }
        BulkAction::Release => {
            "Deprovisioned users whose retention period is over will be deleted."
        }
        BulkAction::Exempt => "These users will sign in to the application without MFA.",
        BulkAction::Unexempt => "These users will need MFA at the application again.",
        BulkAction::Unlink => {
            "These users will become local users, and will no longer be deprovisioned by a sync."
        }
        BulkAction::Delete => "These users will be deleted. You can restore them for 30 days.",
        BulkAction::Enable => "These users will be able to sign in again.",
        BulkAction::Join => "The group's policies will apply to these users.",
        BulkAction::Leave => "The group's policies will no longer apply to these users.",
    }
}

/// The ways to start a job that is ready: the label of each button, and its order.
pub(super) fn starts(job: &JobView) -> Vec<(String, &'static str)> {
    let JobCounts { added, changed, .. } = job.counts;
    let add = format!("Add {}", headcount(added));
    match (job.action, added, changed) {
        (Some(_), ..) if job.total > 0 => {
            vec![(format!("Apply to {}", headcount(job.total)), "start")]
        }
        (_, 0, 0) if job.to_confirm > 0 => {
            vec![(format!("Apply to {}", headcount(job.to_confirm)), "start")]
        }
        (Some(_), ..) | (None, 0, 0) => Vec::new(),
        (None, _, 0) => vec![(add, "start")],
        (None, 0, _) => vec![(format!("Update {}", headcount(changed)), "update")],
        (None, ..) => {
            let both = format!("Add {} and update {}", figure(added), headcount(changed));
            vec![(format!("{add} only"), "start"), (both, "update")]
        }
    }
}

/// What undoing the job will do.
pub(super) fn undoing(job: &JobView) -> String {
    let JobCounts { added, changed, .. } = job.counts;
    let parts = [
        (
            added,
            format!(
                "This deletes the {} added by the import. Users who were later modified or \
                 invited, or who used a token, are kept. Groups that it created are removed if they \
                 are empty and unused. ",
                headcount(added)
            ),
        ),
        (
            changed,
            format!("Changes will be reverted for {}. Later changes are kept.", headcount(changed)),
        ),
        (
            job.losses.revoked_invitations,
            format!(
                " Invitations remain revoked for {}; send new ones afterwards.",
                headcount(job.losses.revoked_invitations)
            ),
        ),
    ];
    parts.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text).collect()
}
