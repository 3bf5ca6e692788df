//! Compares the rows of an import with the users who are there already.
//!
//! The command `user import` changes no user, so it names the corrections that have no effect. An import
//! that runs as a job shows the same differences, and can apply them.

use watchword_admin_kit::user::end_date::{end_date_text, parse_end_date};
use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Comparison, GIVEN_NAME, ImportRow, SURNAME, parse_phone};
use watchword_base::{clock, compiled_here};
use watchword_core::time::Timestamp;
use watchword_core::user::device::Kind;
use watchword_core::user::name_index::FullName;
use watchword_core::user::{User, UserEntry};
use watchword_core::{Refusal, State};
use watchword_keys::Owner;

use super::profile_edit::{AttributeEdit, ProfileEdit, language_of};
use super::{attribute, synced_groups};
use crate::Users;

/// Returns for each row, in order, how its user differs from it, in words. A row without a user
/// has no differences.
///
/// Passwords in the clear are compared with nothing: that takes as long as a login for each row.
/// So only a missing password is a difference.
#[compiled_here]
impl Handler<api::CompareUsers> for Users {
    async fn handle(&self, caller: &Caller, op: api::CompareUsers) -> Result<Vec<Vec<String>>> {
        let Comparison { columns, rows } = op.body;
        let state = caller.state_for(api::CompareUsers::NEEDS).await?;
        let compare = |row: &ImportRow| -> Result<_> {
            let name = FullName::canonical(&row.user.username)?;
            let id =
                state.namesake(&name).filter(|id| state.has_domain_of(*id, &row.user.username));
            let Some((id, user)) = id.and_then(|id| Some((id, state.user(id)?))) else {
                return Ok(Vec::new());
            };
            if !caller.is_permitted(&state, api::CompareUsers::NEEDS, Some(id)) {
                return Ok(Vec::new());
            }
            let mut found = differences(&state, (id, user), row, &columns);
            if let (Some(hash), Some(password)) = (&row.user.password_hash, &user.password) {
                let held = caller.keys.open(Owner::UserPassword(id), &password.hash)?;
                let is_same = held.as_slice() == hash.as_bytes();
                found.extend((!is_same).then(|| "different password hash".to_owned()));
            }
            Ok(found)
        };
        rows.iter().map(compare).collect()
    }

    fn repetition(_: &api::CompareUsers) -> Repetition {
        Repetition::Anew
    }
}

/// What would make a user like a row, apart from passwords and tokens.
pub(crate) struct RowDifferences {
    pub(crate) edit: ProfileEdit,
    /// The further names that the user lacks.
    pub(crate) aliases: Vec<String>,
    /// The number of a phone that the user lacks.
    pub(crate) phone: Option<String>,
}

impl RowDifferences {
    /// The row says nothing about what is not among the `columns` of its table.
    pub(crate) fn of(
        state: &State,
        (id, user): UserEntry<'_>,
        row: &ImportRow,
        columns: &[String],
    ) -> Self {
        let (spec, profile) = (&row.user, &user.profile);
        let has = |names: &[&str]| columns.iter().any(|column| names.contains(&&**column));
        let text = |names: &[&str], here: &str, there: &str| {
            (has(names) && here != there.trim()).then(|| (here.to_owned(), there.trim().to_owned()))
        };
        let here: Vec<&str> = profile.groups.iter().map(|group| &**group).collect();
        let there = if has(&["groups"]) { groups_of(row) } else { here.clone() };
        let synced = synced_groups(user).into_iter().map(|group| &**group);
        let kept: Vec<&str> = there.iter().copied().chain(synced).collect();
        let beyond = |all: &[&str], others: &[&str]| -> Vec<String> {
            all.iter().filter(|one| !others.contains(one)).map(|one| (*one).to_owned()).collect()
        };
        // One half of a name says nothing about the full name.
        let has_both_names = has(&["first_name"]) && has(&["last_name"]);
        let names = if has_both_names { "first_name" } else { "full_name" };
        let language = spec.language.as_deref();
        let (end_date, valid_until) =
            (end_date_text(state, profile.valid_until), spec.valid_until.as_deref());
        let edit = ProfileEdit {
            full_name: text(&[names], &profile.full_name, &spec.full_name),
            mail: text(&["mail"], &profile.mail, &spec.mail),
            language: language.and_then(|there| text(&["language"], &language_of(user), there)),
            valid_until: valid_until.and_then(|there| text(&["valid_until"], &end_date, there)),
            attributes: attribute_edits(user, row),
            // A file may be older than the decision to disable a user, so it enables nobody.
            enabled: (user.enabled && spec.disabled).then_some(false),
            join: beyond(&there, &here),
            leave: beyond(&here, &kept),
        };
        let is_called = |name: &String| state.find_user(name).is_ok_and(|found| found == Some(id));
        let aliases = spec.aliases.iter().filter(|name| !is_called(name)).cloned().collect();
        Self { edit, aliases, phone: lacks_phone(state, user, row) }
    }

    /// Drops what would undo a restriction of the user, so that the rest of the row still applies. Returns the
    /// reasons.
    pub(crate) fn keep_restrictions(
        &mut self,
        state: &State,
        (id, user): UserEntry<'_>,
    ) -> Result<Vec<Refusal>> {
        let mut refusals = Vec::new();
        let mut passes = |check: Result<(), Refusal>| check.map_err(|it| refusals.push(it)).is_ok();
        self.edit.join.retain(|group| passes(state.check_imported_join(id, group)));
        self.edit.leave.retain(|group| passes(state.check_imported_leave(id, group)));
        self.edit.mail.take_if(|(_, mail)| !passes(state.check_imported_mail(id, mail)));
        self.phone.take_if(|number| !passes(state.check_imported_phone(id, number)));
        // The step says what is wrong with an alias that is no name.
        self.aliases.retain(|alias| {
            FullName::canonical(alias).map_or(true, |name| passes(state.check_imported_name(&name)))
        });
        if let Some((_, date)) = &self.edit.valid_until {
            let end = parse_end_date(state, "valid_until", date, None)?;
            if !passes(check_stays_expired(user, end).and(state.check_imported_end(id, end))) {
                self.edit.valid_until = None;
            }
        }
        Ok(refusals)
    }

    /// The part that ends the account.
    pub(crate) fn ending(&self) -> Self {
        // Dates sort as text, and before "never".
        let valid_until = self.edit.valid_until.clone().filter(|(before, after)| after < before);
        let edit =
            ProfileEdit { enabled: self.edit.enabled, valid_until, ..ProfileEdit::default() };
        Self { edit, aliases: Vec::new(), phone: None }
    }
}

/// The row may be about a new employee who has got a leaver's username. Only an undo knows better, so `apply`
/// does not check this.
fn check_stays_expired(user: &User, end: Option<Timestamp>) -> Result<(), Refusal> {
    let now = clock::now();
    if user.has_ended(now) && end.is_none_or(|end| end > now) {
        return Err(Refusal::ImportRestricted(
            "reopen an expired account; set its end date by hand".into(),
        ));
    }
    Ok(())
}

/// The attributes that `row` names, and in which `user` differs from it.
fn attribute_edits(user: &User, row: &ImportRow) -> Vec<AttributeEdit> {
    // The source may not read these, and that must not keep a file with names from updating groups.
    let is_of_source = |name: &str| user.link.is_some() && [GIVEN_NAME, SURNAME].contains(&name);
    let named = row.user.attributes.iter().flatten().filter(|(name, _)| !is_of_source(name));
    let edits = named.map(|(name, values)| AttributeEdit {
        name: name.clone(),
        before: attribute::values(&user.profile.attributes, name),
        after: values.clone(),
    });
    edits.filter(|edit| edit.before != edit.after).collect()
}

/// The groups of a row, as they are stored.
pub(crate) fn groups_of(row: &ImportRow) -> Vec<&str> {
    let mut groups: Vec<&str> = row.user.groups.iter().map(|group| group.trim()).collect();
    groups.sort_unstable();
    groups.dedup();
    groups
}

/// How `user` differs from `row` in words, apart from the content of passwords.
fn differences(
    state: &State,
    (id, user): UserEntry<'_>,
    row: &ImportRow,
    columns: &[String],
) -> Vec<String> {
    let spec = &row.user;
    let RowDifferences { edit, aliases, phone } =
        RowDifferences::of(state, (id, user), row, columns);
    let groups = edit.regroups().then(|| (user.profile.groups.join(";"), groups_of(row).join(";")));
    let texts = [
        ("full name", edit.full_name),
        ("email address", edit.mail),
        ("groups", groups),
        ("language", edit.language),
        ("end date", edit.valid_until),
    ];
    let mut found = Vec::new();
    for (what, text) in texts {
        found.extend(text.map(|(here, there)| format!("{what}: {here:?} (file: {there:?})")));
    }
    for AttributeEdit { name, before, after } in &edit.attributes {
        found.push(format!("{name}: {:?} (file: {:?})", before.join(", "), after.join(", ")));
    }
    if user.enabled && spec.disabled {
        found.push("enabled (file: disabled)".to_owned());
    } else if !user.enabled && !spec.disabled && columns.iter().any(|column| column == "disabled") {
        found.push("disabled (file: enabled)".to_owned());
    }
    found.extend(aliases.iter().map(|name| format!("missing alias {name:?}")));
    found.extend(phone.map(|number| format!("missing phone number {number}")));
    let has_secret = spec.password.is_some() || spec.password_hash.is_some();
    if has_secret && user.password.is_none() {
        found.push("no password set".to_owned());
    }
    let has_nt_hash = user.password.as_ref().is_some_and(|password| password.nt_hash.is_some());
    if (spec.mschap || spec.nt_hash.is_some()) && !has_nt_hash {
        found.push("no MS-CHAPv2 password set".to_owned());
    }
    if let Some(link) = user.link.as_ref().filter(|_| !found.is_empty()) {
        let source = state.source_name(link.source);
        found.push(format!(
            "names, email address and synced groups are managed by sync source {source:?}"
        ));
    }
    found
}

/// The number of a phone that the row enrols and the user does not have.
fn lacks_phone(state: &State, user: &User, row: &ImportRow) -> Option<String> {
    let phone = parse_phone(row.phone.as_ref()?, None).ok()?;
    let is_it = |kind: &Kind| matches!(kind, Kind::Phone(held) if held.number == phone.number);
    let has_it = state.devices_of(user).any(|(_, device)| is_it(&device.kind));
    (!has_it).then(|| phone.number.to_string())
}

#[cfg(test)]
mod tests {
    use watchword_core::command::{AddUser, Entry};
    use watchword_core::id::UserId;
    use watchword_core::user::Profile;
    use watchword_core::user::name::UserName;
    use watchword_core::{Applied, Command};

    use super::*;
    use crate::user::device::new_phone;
    use watchword_import::{Reading, read_rows};

    fn rows(text: &str) -> (Vec<String>, Vec<ImportRow>) {
        let rows = read_rows(text.as_bytes(), &Reading::default()).expect("a heading");
        (rows.columns(), rows.map(|(_, row)| row.expect("a row")).collect())
    }

    /// A state with the users of a table.
    fn imported(text: &str) -> State {
        let mut state = State::default();
        for (number, row) in (1..).zip(rows(text).1) {
            let groups = row.user.groups.iter().map(|group| group.as_str().into()).collect();
            let full_name = row.user.full_name.as_str().into();
            let profile = Profile { full_name, groups, ..Profile::default() };
            let user = AddUser {
                aliases: Vec::new(),
                id: UserId([number; 16]),
                name: UserName::canonical(&row.user.username).expect("a name"),
                profile,
                password: None,
                enabled: !row.user.disabled,
                devices: row.phone.iter().map(|phone| new_phone(phone).expect("valid")).collect(),
            };
            let command = Command::AddUser(user);
            let entry = Entry { time: Timestamp(0), command };
            assert!(matches!(state.apply(number.into(), &entry), Applied::Done));
        }
        state
    }

    fn compared(before: &str, after: &str) -> Vec<Vec<String>> {
        let (state, (columns, rows)) = (imported(before), rows(after));
        let compare = |row: &ImportRow| {
            let user = state.named(&row.user.username).expect("the user is there");
            differences(&state, user, row, &columns)
        };
        rows.iter().map(compare).collect()
    }

    const STAFF: &str = "username,full_name,groups,phone,disabled\n\
                         akoch,Anna Koch,vpn;staff,+49 171 2345678,no\nbwolf,Bert Wolf,vpn,,yes\n";

    #[test]
    fn the_same_rows_again_differ_in_nothing() {
        assert_eq!(compared(STAFF, STAFF), [[""; 0], [""; 0]]);
        let other_columns = "username;Office\nakoch;\nbwolf;\n";
        assert_eq!(compared(STAFF, other_columns), [[""; 0], [""; 0]], "they say nothing");
        let office = "username,attribute:office\nakoch,Rome\nbwolf,\n";
        assert_eq!(compared(STAFF, office), [&["office: \"\" (file: \"Rome\")"][..], &[]]);
        let reordered = "groups,username\nstaff;vpn;vpn,AKOCH\n";
        assert_eq!(compared(STAFF, reordered), [[""; 0]]);
    }

    #[test]
    fn an_end_date_differs_only_if_the_file_has_one() {
        let dated = "username,Valid until\nakoch,2027-01-31\nbwolf,\n";
        let expected = [&["end date: \"never\" (file: \"2027-01-31\")"][..], &[]];
        assert_eq!(compared(STAFF, dated), expected);
    }

    #[test]
    fn corrections_are_told_one_by_one() {
        let corrected = "username,full_name,groups,phone,disabled,password\n\
                         akoch,Anna Wolf,vpn,+49 171 2345679,yes,correct horse\n\
                         bwolf,Bert Wolf,,,no,\n";
        let expected = [
            &[
                "full name: \"Anna Koch\" (file: \"Anna Wolf\")",
                "groups: \"staff;vpn\" (file: \"vpn\")",
                "enabled (file: disabled)",
                "missing phone number +491712345679",
                "no password set",
            ][..],
            &["groups: \"vpn\" (file: \"\")", "disabled (file: enabled)"],
        ];
        assert_eq!(compared(STAFF, corrected), expected);
    }
}
