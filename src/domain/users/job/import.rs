//! Prepares the import of a whole file: finds the steps of each row, and tries them on a copy of the
//! state. So the preview also shows what one row does to a later one.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::BASE64;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ImportFile, ImportRow, JobField, JobOutcome, JobState, JobView};
use watchword_base::compiled_here;
use watchword_base::text::CodePages;
use watchword_core::State;
use watchword_core::command::ChangeOrigin;
use watchword_core::id::UserId;
use watchword_core::user::name::UserName;
use watchword_core::user::name_index::FullName;
use watchword_core::user::unconfirmed::FileDigest;
use watchword_core::user::{User, UserEntry};
use watchword_import::{ATTRIBUTE_PREFIX, Reading, RowError, read_rows};

use super::confirmation::{Confirmations, file_digest};
use super::holdings::Holdings;
use super::rehearsal::Rehearsal;
use super::step::{Step, UserStep, left};
use super::store::{Item, SharedJob, Work};
use super::{SHORT_JOB, wait_for_rest};
use crate::Jobs;
use crate::user::check_password_length;
use crate::user::device::{holds, new_phone};
use crate::user::import_diff::{RowDifferences, groups_of};
use crate::user::import_row::{is_about_row, row_addition, user_of_row};
use crate::user::profile_edit::AttributeEdit;

/// Rows of one file. Each is kept in memory.
const ROWS_MAX: usize = 250_000;
/// Groups, aliases and attributes in all rows together. A short one takes thirty times the memory of its
/// text.
const LIST_ITEMS_MAX: usize = 3_000_000;

/// A file that has been read.
struct Table {
    /// Our names of its columns.
    columns: Vec<String>,
    lines: Vec<Line>,
    notes: Vec<String>,
    digest: FileDigest,
}

struct Line {
    number: u64,
    row: Result<Box<ImportRow>, String>,
    /// Whether it says if its user is enabled.
    has_state: bool,
}

/// What the preview knows from the rows so far.
struct Preview {
    rehearsal: Rehearsal,
    columns: Vec<String>,
    /// The first line about each user.
    lines: BTreeMap<UserId, u64>,
    /// The names of the new users, without their domains.
    new_names: BTreeSet<UserName>,
    is_update_only: bool,
    confirmations: Confirmations,
}

#[compiled_here]
impl Handler<api::PrepareImport> for Jobs {
    async fn handle(&self, caller: &Caller, op: api::PrepareImport) -> Result<JobView> {
        let state = caller.state().await?;
        let overwrite = op.body.overwrite;
        let work = if overwrite { Work::OverwritingImport } else { Work::Import };
        work.check(&state, &caller.context.actor)?;
        let is_update_only = op.body.update_only;
        let table = watchword_cluster::off_thread(move || read(&op.body)).await;
        let Table { columns, lines, notes, digest } =
            table.map_err(|_| AdminError::UnexpectedResult)??;
        let job = self.add_job(caller, &state, work).await?;
        {
            let mut job = job.lock();
            (job.total, job.notes) = (lines.len(), notes);
            job.file = Some(digest);
        }
        let jobs = self.clone();
        let caller = caller.clone();
        let shared = job.clone();
        self.in_background(&job, JobState::Cancelled, async move {
            let preview = Preview {
                confirmations: Confirmations::new(&state, digest, &columns),
                rehearsal: Rehearsal::new(&caller, state, &shared)?,
                columns,
                lines: BTreeMap::new(),
                new_names: BTreeSet::new(),
                is_update_only,
            };
            jobs.preview_file(&shared, preview, lines).await
        });
        wait_for_rest(&job, SHORT_JOB).await;
        let view = job.lock().view(None);
        Ok(view)
    }
}

/// Blocks.
fn read(file: &ImportFile) -> Result<Table> {
    let bytes = BASE64.decode(file.table.as_bytes());
    let bytes = bytes.map_err(|_| AdminError::field("table", "the file is not base64-encoded"))?;
    let country = file.country.as_deref().map(str::parse::<api::Country>).transpose();
    let country = country.map_err(|error| AdminError::field("country", error.to_string()))?;
    let pages = match &file.encoding {
        Some(name) => CodePages::named(name)
            .ok_or_else(|| AdminError::field("encoding", format!("unknown encoding {name:?}")))?,
        None => CodePages::default(),
    };
    let rows = read_rows(bytes.as_slice(), &Reading { pages, country });
    let mut rows = rows.map_err(|error| AdminError::field("table", error.to_string()))?;
    let (mut lines, mut list_items) = (Vec::new(), 0);
    while let Some((number, row)) = rows.next() {
        if lines.len() == ROWS_MAX {
            return Err(AdminError::field(
                "table",
                "the file has more than 250,000 rows; split it into smaller files",
            ));
        }
        // The rest of the file is lost, so a preview would look complete and not be so.
        if let Err(error @ RowError::Read(_)) = &row {
            return Err(AdminError::field("table", error.to_string()));
        }
        list_items += row.as_ref().map_or(0, |row| {
            let attributes = row.user.attributes.as_ref().map_or(0, BTreeMap::len);
            row.user.groups.len() + row.user.aliases.len() + attributes
        });
        if list_items > LIST_ITEMS_MAX {
            return Err(AdminError::field(
                "table",
                "the file lists more than 3,000,000 groups, aliases and attributes; split it \
                 into smaller files",
            ));
        }
        let row = row.map(Box::new).map_err(|error| error.to_string());
        lines.push(Line { number, row, has_state: rows.has_state() });
    }
    let guessed = rows.code_page().filter(|_| file.encoding.is_none()).map(|page| {
        format!(
            "the file is not Unicode and was read as {page}. If characters look wrong, upload the \
         file again and select its encoding"
        )
    });
    let notes = [rows.notes(), rows.doubts(), Vec::from_iter(guessed)].concat();
    let columns = rows.columns();
    let digest = file_digest(&columns, lines.iter().filter_map(|line| line.row.as_deref().ok()));
    Ok(Table { columns, lines, notes, digest })
}

impl Jobs {
    async fn preview_file(
        &self,
        job: &SharedJob,
        mut preview: Preview,
        lines: Vec<Line>,
    ) -> Result<JobState> {
        for Line { number, row, has_state } in lines {
            let items = match row {
                Ok(row) => {
                    let name = row.user.username.clone();
                    match self.preview_row(&mut preview, number, row, has_state).await {
                        Err(error) if is_about_row(&error) => {
                            vec![Item::refused(name, error.to_string())]
                        }
                        items => items?,
                    }
                }
                Err(reason) => vec![Item::refused(String::new(), reason)],
            };
            job.lock().total += items.len().saturating_sub(1);
            for mut item in items {
                item.row.line = Some(number);
                job.lock().items.push(item);
            }
            if job.lock().is_stopping {
                return Ok(JobState::Cancelled);
            }
            // Nothing here waits, and logins need this thread, too.
            tokio::task::yield_now().await;
        }
        job.lock().sending = preview.rehearsal.sending();
        Ok(JobState::Ready)
    }

    /// A row that applies only in part has a second item, which says what is skipped.
    async fn preview_row(
        &self,
        preview: &mut Preview,
        line: u64,
        mut row: Box<ImportRow>,
        has_state: bool,
    ) -> Result<Vec<Item>> {
        let name = FullName::canonical(&row.user.username)?;
        let state = &preview.rehearsal.state();
        let Some(id) = user_of_row(state, &row.user.username)? else {
            if preview.is_update_only {
                return Err(left("no user has this name, and this import only updates users"));
            }
            return Ok(vec![preview_addition(preview, (line, &name), row).await?]);
        };
        if state.find_user(&row.user.username).ok().flatten() != Some(id) {
            let all = state.called_alike(&name).join(" and ");
            return Err(left(&format!(
                "the username is ambiguous (it matches {all}); include the domain"
            )));
        }
        row.user.disabled &= has_state;
        let user = (id, state.user(id).ok_or(AdminError::UnexpectedResult)?);
        let mut found = RowDifferences::of(state, user, &row, &preview.columns);
        let mut skipped = Vec::new();
        if preview.rehearsal.worker.context.origin == ChangeOrigin::Import {
            skipped.extend(found.keep_restrictions(state, user)?.iter().map(ToString::to_string));
        }
        let ending = found.ending();
        let mut item = preview_update(state, user, &row, found)?;
        let first = *preview.lines.entry(id).or_insert(line);
        if first != line && !item.steps.is_empty() {
            return Err(left(&format!("duplicate of line {first} (user {})", item.row.username)));
        }
        if let Some(reason) = self.rehearse_item(preview, &item).await? {
            skipped.push(reason);
            // A mistake in another cell must not leave a leaver's access.
            item = preview_update(state, user, &row, ending)?;
            if self.rehearse_item(preview, &item).await?.is_some() {
                item = Item::new(item.row.username, JobOutcome::Unchanged, Vec::new());
            }
        }
        for edit in preview.confirmations.of_row(state, user, &row) {
            item.steps.push(Step::Change(id, UserStep::Edit(Box::new(edit))));
        }
        item.row.reason = ignored_cells(&preview.rehearsal.worker, state, user.1, &row, has_state)?;
        item.user = Some(id);
        item.row.losses = Holdings::of(state, id).lost_in(&preview.rehearsal.state());
        if skipped.is_empty() {
            return Ok(vec![item]);
        }
        let mut skipped = Item::refused(item.row.username.clone(), skipped.join("; "));
        skipped.user = Some(id);
        Ok(if item.steps.is_empty() { vec![skipped] } else { vec![item, skipped] })
    }

    /// Adds the steps of `item` to the rehearsal, or returns why they are refused.
    async fn rehearse_item(&self, preview: &mut Preview, item: &Item) -> Result<Option<String>> {
        let before = preview.rehearsal.draft.savepoint();
        for step in &item.steps {
            match self.rehearse_step(&mut preview.rehearsal, step).await {
                Ok(_) => {}
                Err(error) if is_about_row(&error) => {
                    preview.rehearsal.draft.roll_back(before);
                    return Ok(Some(error.to_string()));
                }
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }
}

async fn preview_addition(
    preview: &mut Preview,
    (line, name): (u64, &FullName),
    row: Box<ImportRow>,
) -> Result<Item> {
    let is_shared = preview.new_names.contains(name.bare());
    // Hashing a password takes as long as a login, and shows nothing.
    let mut tried = ImportRow::clone(&row);
    if let Some(password) = tried.user.password.take_if(|_| row.user.password_hash.is_none()) {
        check_password_length(&password)?;
        tried.user.mschap = false;
    }
    let rehearsal = &preview.rehearsal;
    let command = row_addition(&rehearsal.worker, &rehearsal.state(), tried, is_shared).await?;
    rehearsal.propose(command).await?;
    let state = rehearsal.state();
    let id = state.namesake(name).ok_or(AdminError::UnexpectedResult)?;
    preview.lines.insert(id, line);
    preview.new_names.insert(name.bare().clone());
    let shown = state.own_name(id).to_string();
    let fields = new_fields(&row);
    let mut item = Item::new(shown, JobOutcome::Added, vec![Step::Add { row, is_shared }]);
    item.row.fields = fields;
    Ok(item)
}

/// The steps that make a user like the row. They add names and phones, and take none away.
fn preview_update(
    state: &State,
    (id, user): UserEntry<'_>,
    row: &ImportRow,
    RowDifferences { edit, aliases, phone }: RowDifferences,
) -> Result<Item> {
    let mut fields = Vec::new();
    for (name, text) in edit.texts() {
        fields.extend(text.map(|(before, after)| field(name, after.clone(), Some(before.clone()))));
    }
    for AttributeEdit { name, before, after } in &edit.attributes {
        let column = format!("{ATTRIBUTE_PREFIX}{name}");
        fields.push(field(&column, after.join(", "), Some(before.join(", "))));
    }
    if edit.regroups() {
        let before = user.profile.groups.iter().map(|group| &**group);
        let kept = before.clone().filter(|group| edit.leave.iter().all(|left| left != group));
        let after: BTreeSet<_> = kept.chain(edit.join.iter().map(String::as_str)).collect();
        let before = Vec::from_iter(before).join(", ");
        fields.push(field("groups", Vec::from_iter(after).join(", "), Some(before)));
    }
    fields.extend(edit.enabled.map(|now| field("state", state_word(now), Some(state_word(!now)))));
    let mut steps = Vec::new();
    if !fields.is_empty() {
        steps.push(UserStep::Edit(Box::new(edit)));
    }
    if !aliases.is_empty() {
        steps.push(UserStep::AddNames(aliases.clone()));
        fields.push(field("aliases", aliases.join(", "), None));
    }
    if let Some((number, spec)) = phone.zip(row.phone.as_ref()) {
        steps.push(UserStep::AddPhone(Box::new(new_phone(spec)?)));
        fields.push(field("phone", number, None));
    }
    let outcome = if steps.is_empty() { JobOutcome::Unchanged } else { JobOutcome::Changed };
    let steps = steps.into_iter().map(|step| Step::Change(id, step)).collect();
    let mut item = Item::new(state.own_name(id).to_string(), outcome, steps);
    item.row.fields = fields;
    Ok(item)
}

/// Says what the row has, and what no update applies to `user`.
fn ignored_cells(
    worker: &Caller,
    state: &State,
    user: &User,
    row: &ImportRow,
    has_state: bool,
) -> Result<Option<String>> {
    let mut ignored = Vec::new();
    if row.user.password.is_some() || row.user.password_hash.is_some() {
        ignored.push("password");
    }
    if let Some(token) = &row.device
        && !holds(worker, state, user, token.clone())?
    {
        ignored.push("token");
    }
    if has_state && !row.user.disabled && !user.enabled {
        ignored.push("enabled state");
    }
    if ignored.is_empty() {
        return Ok(None);
    }
    Ok(Some(format!("the {} in the file is ignored for existing users", ignored.join(" or "))))
}

/// What is stored of a new user.
fn new_fields(row: &ImportRow) -> Vec<JobField> {
    let user = &row.user;
    let has_password = user.password.is_some() || user.password_hash.is_some();
    let given = |is_given: bool| if is_given { "yes".to_owned() } else { String::new() };
    let fields = [
        ("full_name", user.full_name.trim().to_owned()),
        ("mail", user.mail.trim().to_owned()),
        ("groups", groups_of(row).join(", ")),
        ("phone", row.phone.as_ref().map(|phone| phone.number.clone()).unwrap_or_default()),
        ("state", state_word(!user.disabled)),
        ("aliases", user.aliases.join(", ")),
        ("language", user.language.clone().unwrap_or_default()),
        ("valid_until", user.valid_until.clone().unwrap_or_default()),
        ("password", given(has_password)),
        ("token", given(row.device.is_some())),
    ];
    let fields = fields.into_iter().filter(|(_, value)| !value.is_empty());
    let attributes = user.attributes.iter().flatten().filter(|(_, values)| !values.is_empty());
    let attributes = attributes
        .map(|(name, values)| field(&format!("{ATTRIBUTE_PREFIX}{name}"), values.join(", "), None));
    fields.map(|(name, value)| field(name, value, None)).chain(attributes).collect()
}

fn field(name: &str, value: String, before: Option<String>) -> JobField {
    JobField { name: name.to_owned(), value, before }
}

fn state_word(is_enabled: bool) -> String {
    if is_enabled { "enabled" } else { "disabled" }.to_owned()
}
