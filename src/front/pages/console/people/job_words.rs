//! What the pages say about a job.

use watchword_api::{BulkAction, JobCounts, JobState, JobView};

use crate::console::component::{Tone, counted, figure, headcount};
use crate::console::people::bulk;

pub(super) fn title(job: &JobView) -> String {
    match (job.action, &job.group) {
        (None, _) => "Import people".to_owned(),
        (Some(action), None) => bulk::label(action).to_owned(),
        (Some(action), Some(group)) => format!("{} {group}", bulk::label(action)),
    }
}

pub(super) fn state(job: &JobView) -> (Tone, &'static str) {
    match job.state {
        JobState::Preparing => (Tone::Plain, "checking the file"),
        JobState::Ready => (Tone::Warn, "not started"),
        JobState::Cancelled => (Tone::Plain, "cancelled"),
        JobState::Running if job.is_undo => (Tone::Plain, "undoing"),
        JobState::Running => (Tone::Plain, "running"),
        JobState::Stopped => (Tone::Warn, "stopped"),
        JobState::Done if job.is_undo => (Tone::Plain, "undone"),
        JobState::Done => (Tone::Good, "done"),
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
        JobState::Preparing => "Checking the file".to_owned(),
        JobState::Ready if job.action.is_none() => "Preview: nothing is changed yet".to_owned(),
        JobState::Ready => format!("{}: {}?", title(job), headcount(job.total)),
        JobState::Cancelled => "Cancelled: nothing was changed".to_owned(),
        JobState::Running if job.is_undo => "Undoing".to_owned(),
        JobState::Running => "Running".to_owned(),
        JobState::Stopped if job.is_undo => "The undo has stopped".to_owned(),
        JobState::Stopped => "Stopped".to_owned(),
        JobState::Done if job.is_undo => format!("Undone for {}", headcount(changed)),
        JobState::Done if job.action.is_some() => format!("Done for {}", headcount(changed)),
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
            return "You can close this page. The job goes on, and you find it again under People, Jobs."
                .to_owned();
        }
        (JobState::Cancelled, _) => return String::new(),
        (JobState::Ready, Some(action)) => return effect(action).to_owned(),
        (JobState::Ready, None) => vec![
            (refused, format!("This would add {}, and leave out {left_out}.", headcount(added))),
            (u64::from(refused == 0), format!("This would add {}.", headcount(added))),
            (changed, format!("For {}, the file differs from what is stored.", headcount(changed))),
            (unchanged, format!("For {}, it changes nothing.", headcount(unchanged))),
        ],
        (JobState::Stopped | JobState::Done, _) => vec![
            (unchanged, format!("There was nothing to do for {}.", headcount(unchanged))),
            (refused, format!("Left out: {left_out}. The list below says why.")),
        ],
    };
    let said = sentences.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text);
    said.collect::<Vec<_>>().join(" ")
}

fn effect(action: BulkAction) -> &'static str {
    match action {
        BulkAction::Invite => {
            "Each gets a mail with a link. People who have a valid invitation get no second one."
        }
        BulkAction::InviteAgain => {
            "Each gets a mail with a new link. The earlier link ends when that mail has gone out."
        }
        BulkAction::EndInvitation => {
            "Their links stop working, and their reminders end. This cannot be undone."
        }
        BulkAction::Unlock => {
            "People who are locked out can try again. People who are blocked stay blocked."
        }
        BulkAction::EndBypass => "They need their second factor again. This cannot be undone.",
        BulkAction::Disable => {
            "They can no longer sign in, and are signed out. You and the last owner stay enabled."
        }
        BulkAction::Enable => "They can sign in again.",
        BulkAction::Join => "The rules for this group then apply to them.",
        BulkAction::Leave => "The rules for this group no longer apply to them.",
    }
}

/// The ways to start a job that is ready: the label of each button, and its order.
pub(super) fn starts(job: &JobView) -> Vec<(String, &'static str)> {
    let JobCounts { added, changed, .. } = job.counts;
    let add = format!("Add {}", headcount(added));
    match (job.action, added, changed) {
        (Some(_), ..) if job.total > 0 => {
            vec![(format!("Yes, for {}", headcount(job.total)), "start")]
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
                "This deletes the {} whom the import has added, unless they were changed, invited or have used a token since. ",
                headcount(added)
            ),
        ),
        (
            changed,
            format!(
                "It takes the change back for {}. What somebody has changed since then stays.",
                headcount(changed)
            ),
        ),
    ];
    parts.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text).collect()
}
