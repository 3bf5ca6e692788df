//! Answers an application that has no directory, from Watchword's own users and groups.
//!
//! A search turns its filter into a `condition`, selects its `candidates`, and puts each `entry`
//! that matches on a `page`. The `view` alone decides what a connection may see. Nothing can be
//! changed.

mod attribute;
mod candidates;
mod condition;
mod entry;
mod mail_index;
mod page;
mod view;

use watchword_auth::own_directory::{GROUPS, PEOPLE, group_dn, group_in, name_in};

use self::candidates::Candidates;
use self::condition::{Condition, is_in};
use self::entry::{Entry, FixedEntry, Projection};
pub(crate) use self::mail_index::MailIndex;
use self::page::Page;
pub(crate) use self::view::View;
use crate::Refusal;
use crate::message::response::{self, ResultCode};
use crate::message::{Operation, Request, Search, oid};

/// How many entries a search looks at before it lets other tasks run.
const BATCH_ENTRIES: usize = 256;

/// Returns all responses to a request that is neither a bind nor StartTLS.
pub(crate) async fn answer(
    view: &View<'_>,
    mails: &MailIndex,
    request: &Request<'_>,
) -> Result<Vec<u8>, Refusal> {
    if has_unknown_critical_control(request) {
        return Err(Refusal::CriticalControl);
    }
    match request.operation {
        Operation::Extended(oid::WHO_AM_I) => {
            let identity = view.bound.map(|bound| format!("dn:{}", bound.dn));
            Ok(response::who_am_i(request.id, &identity.unwrap_or_default()))
        }
        Operation::Search(search) => find(view, mails, request, &search).await,
        Operation::Compare { entry, attribute, value } => {
            let condition = Condition::equal(view.state, attribute, value);
            Ok(match compare(view, &String::from_utf8_lossy(entry), &condition)? {
                Some(true) => response::result(request, ResultCode::CompareTrue, ""),
                Some(false) => response::result(request, ResultCode::CompareFalse, ""),
                None => no_such_object(request),
            })
        }
        Operation::Modify
        | Operation::Add
        | Operation::Delete
        | Operation::ModifyDn
        | Operation::Extended(oid::PASSWORD_MODIFY) => Err(Refusal::ReadOnly),
        Operation::Extended(_) | Operation::Bind(_) | Operation::Unbind | Operation::Abandon(_) => {
            Err(Refusal::ExtendedOperation)
        }
    }
}

async fn find(
    view: &View<'_>,
    mails: &MailIndex,
    request: &Request<'_>,
    search: &Search<'_>,
) -> Result<Vec<u8>, Refusal> {
    let Some(base) = entry_at(view, &String::from_utf8_lossy(search.base))? else {
        return Ok(no_such_object(request));
    };
    let mut page = Page::new(request, search)?;
    if page.is_abandoned() {
        return Ok(page.complete(request));
    }
    let condition = Condition::of(view.state, search.filter)?;
    let candidates = Candidates::select(view, mails, base.id(), search.scope, &condition)?;
    let projection = Projection::of(search);
    let mut examined = page.last;
    loop {
        let batch = candidates.next(view, examined, BATCH_ENTRIES);
        for &id in &batch {
            if let Some(entry) = candidates.entry(view, id)
                && condition.selects(view, entry)
            {
                if page.is_full() {
                    return Ok(page.incomplete(request));
                }
                page.add(id, &entry.response(view, request.id, &projection));
            }
        }
        if batch.len() < BATCH_ENTRIES {
            return Ok(page.complete(request));
        }
        examined = batch.last().copied();
        tokio::task::yield_now().await;
    }
}

/// Whether the entry `dn` meets `condition`. `None`: it does not exist.
fn compare(view: &View<'_>, dn: &str, condition: &Condition) -> Result<Option<bool>, Refusal> {
    if let Some(entry) = entry_at(view, dn)? {
        return Ok(Some(condition.matches(view, entry)));
    }
    let Some(group) = group_in(dn) else { return Ok(None) };
    view.require_bind()?;
    // Apache would take an error for an outage. An application that gets no entries for groups may still
    // ask what `memberOf` shows.
    let Condition::HasMember(id) = condition else { return Ok(Some(false)) };
    Ok(Some(view.named_user(*id).is_some_and(|user| is_in(view, user, &group))))
}

/// The entry with this name, if the connection may see it.
fn entry_at<'a>(view: &View<'a>, dn: &str) -> Result<Option<Entry<'a>>, Refusal> {
    if let Some(name) = name_in(dn) {
        view.require_bind()?;
        let id = view.state.named_by_application(&name);
        return Ok(id.and_then(|id| view.named_user(id)).map(Entry::User));
    }
    if let Some(name) = group_in(dn) {
        // Of groups that differ only in case, it prefers the one that is spelt like this.
        let groups = view.groups_named(&name).into_iter();
        return Ok(groups.min_by_key(|(_, group)| group_dn(&group.name) != dn).map(Entry::Group));
    }
    Ok(FixedEntry::at(dn).map(Entry::Fixed))
}

fn has_unknown_critical_control(request: &Request<'_>) -> bool {
    let is_known = |name: &str| matches!(name, oid::PAGED_RESULTS | oid::MANAGE_DSA_IT);
    request.controls().any(|control| control.is_critical && !is_known(control.oid))
}

fn no_such_object(request: &Request<'_>) -> Vec<u8> {
    let advice = format!("entry not found; the base DN for users is {PEOPLE}, for groups {GROUPS}");
    response::result(request, ResultCode::NoSuchObject, &advice)
}
