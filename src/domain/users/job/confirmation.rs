//! The steps by which a row of a file repeats an earlier change of its user, so that no undo overrides the row.

use std::collections::BTreeSet;

use watchword_admin_kit::user::end_date::end_date_text;
use watchword_api::ImportRow;
use watchword_core::State;
use watchword_core::id::GroupId;
use watchword_core::sha256::Sha256;
use watchword_core::user::unconfirmed::{FileDigest, Narrowing};
use watchword_core::user::{User, UserEntry};

use crate::user::import_diff::groups_of;
use crate::user::profile_edit::ProfileEdit;

/// What a file can confirm.
pub(super) struct Confirmations {
    file: FileDigest,
    has_groups: bool,
    /// Joining one of these takes something away. With any other, leaving does.
    strict_groups: BTreeSet<GroupId>,
}

impl Confirmations {
    pub(super) fn new(state: &State, file: FileDigest, columns: &[String]) -> Self {
        let strict = state.groups().filter(|(_, group)| state.joining_only_restricts(&group.name));
        Self {
            file,
            has_groups: columns.iter().any(|column| column == "groups"),
            strict_groups: strict.map(|(id, _)| id).collect(),
        }
    }

    /// Each of these edits changes nothing.
    pub(super) fn of_row(
        &self,
        state: &State,
        (id, user): UserEntry<'_>,
        row: &ImportRow,
    ) -> Vec<ProfileEdit> {
        let changes = state.unconfirmed_changes(id, self.file);
        changes.filter_map(|change| self.of_change(state, user, row, change)).collect()
    }

    fn of_change(
        &self,
        state: &State,
        user: &User,
        row: &ImportRow,
        change: Narrowing,
    ) -> Option<ProfileEdit> {
        let mut edit = ProfileEdit::default();
        match change {
            Narrowing::Disabled if row.user.disabled && !user.enabled => edit.enabled = Some(false),
            Narrowing::EndDate => {
                let date = end_date_text(state, Some(user.profile.valid_until?));
                if row.user.valid_until.as_ref() != Some(&date) {
                    return None;
                }
                edit.valid_until = Some((date.clone(), date));
            }
            Narrowing::Membership(group) if self.has_groups => {
                let name = &*state.group(group)?.name;
                let is_strict = self.strict_groups.contains(&group);
                if user.is_in(name) != is_strict || groups_of(row).contains(&name) != is_strict {
                    return None;
                }
                let groups = if is_strict { &mut edit.join } else { &mut edit.leave };
                groups.push(name.to_owned());
            }
            Narrowing::Disabled | Narrowing::Membership(_) => return None,
        }
        Some(edit)
    }
}

/// The log keeps it, so it leaves out passwords and tokens.
pub(super) fn file_digest<'a>(
    columns: &[String],
    rows: impl Iterator<Item = &'a ImportRow>,
) -> FileDigest {
    let mut digest = Sha256::new().chain_update(columns.join(","));
    for ImportRow { user, phone, .. } in rows {
        digest.update([user.disabled.into()]);
        let cells = [&user.username, &user.full_name, &user.mail].into_iter();
        let cells = cells.chain(&user.valid_until).chain(&user.language);
        let cells = cells.chain(&user.groups).chain(&user.aliases);
        let cells = cells.chain(user.attributes.iter().flatten().flat_map(|(_, values)| values));
        for cell in cells.chain(phone.iter().map(|phone| &phone.number)) {
            digest.update(cell);
            digest.update([0]);
        }
    }
    FileDigest(digest.finalize().first_chunk().copied().unwrap_or_default())
}
