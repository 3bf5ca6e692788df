//! `user note`, `user hold` and `user release`.

use clap::Args;
use watchword_api::{AddNote, HoldUser, NoteSpec, NoteView, RemoveNote, UserView};

use crate::terminal::output::{Listing, print_line};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword user note jo 'Ticket 4711: new phone ordered'\n  \
    watchword user note jo --remove 812\n\n`user show` lists the notes with their IDs.")]
pub struct NoteArgs {
    /// Username or alias
    user: String,
    /// Text of the note
    #[arg(required_unless_present = "remove")]
    text: Option<String>,
    /// Remove the note with this ID
    #[arg(long, value_name = "ID", conflicts_with = "text")]
    remove: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user hold jo --reason 'parental leave'")]
pub struct HoldArgs {
    /// Username or alias
    user: String,
    /// Reason to show on the user's page
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn note(NoteArgs { user, text, remove, node }: NoteArgs) -> Done {
    if let Some(id) = remove {
        let user = node.call(RemoveNote { user, id })?;
        return print_line(&format!("note removed from {}", user.username));
    }
    let user = node.call(AddNote { user, body: NoteSpec { text: text.unwrap_or_default() } })?;
    print_line(&format!("note added to {}", user.username))
}

pub(super) fn hold(HoldArgs { user, reason, node }: HoldArgs) -> Done {
    let user = node.call(HoldUser { user, body: NoteSpec { text: reason } })?;
    print_line(&format!("{} is on hold and cannot be deleted", user.username))
}

/// Adds the hold and the notes to the details of `user`.
pub(super) fn add_rows(listing: &mut Listing, user: &UserView) {
    let signed = |note: &NoteView| format!("{} ({}, {})", note.text, note.by, note.time);
    listing.add_rows(user.hold.iter().map(|hold| ["on hold".to_owned(), signed(hold)]));
    listing.add_rows(user.notes.iter().map(|note| [format!("note {}", note.id), signed(note)]));
}
