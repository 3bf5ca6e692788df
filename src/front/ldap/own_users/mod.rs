//! Answers an application that has no directory, from Watchword's own users.
//!
//! This is not a directory. It answers what applications ask around a login: the root DSE, "Who am
//! I?", the search for one user, and whether that user is in a group. It refuses to list users. An
//! empty list would be a lie, and an application that synchronises would delete everybody.

mod entry;

use std::collections::BTreeSet;

use watchword_auth::Bound;
use watchword_auth::own_directory::{self, BASE, GROUPS, PEOPLE, is_same_dn};
use watchword_core::State;
use watchword_core::id::UserId;

use self::entry::{Entry, Key, is_named};
use crate::Refusal;
use crate::message::response::{self, ResultCode};
use crate::message::{Filter, Operation, Request, Scope, Search, oid};

/// How many names and addresses one filter may try. An address costs a look at each user.
const KEYS_MAX: usize = 16;

/// The users, as one connection may see them.
pub(crate) struct OwnUsers<'a> {
    pub(crate) state: &'a State,
    /// Who has bound. A lookup account sees every user, a person only their own entry.
    pub(crate) bound: Option<&'a Bound>,
    pub(crate) offers_tls: bool,
}

impl<'a> OwnUsers<'a> {
    /// Returns all responses to a request that is neither a bind nor StartTLS.
    pub(crate) fn answer(&self, request: &Request<'_>) -> Result<Vec<u8>, Refusal> {
        let is_known = |name: &str| matches!(name, oid::PAGED_RESULTS | oid::MANAGE_DSA_IT);
        if request.controls().any(|control| control.is_critical && !is_known(control.oid)) {
            return Err(Refusal::CriticalControl);
        }
        let unknown = || {
            let advice = format!("entry not found; the base DN for users is {PEOPLE}");
            response::result(request, ResultCode::NoSuchObject, &advice)
        };
        match request.operation {
            Operation::Extended(oid::WHO_AM_I) => {
                let identity = self.bound.map(|bound| format!("dn:{}", bound.dn));
                Ok(response::who_am_i(request.id, &identity.unwrap_or_default()))
            }
            Operation::Search(search) => {
                let Some(entries) = self.search(&search)? else { return Ok(unknown()) };
                let done = match request.controls().any(|it| it.oid == oid::PAGED_RESULTS) {
                    true => response::last_page(request.id),
                    false => response::result(request, ResultCode::Success, ""),
                };
                let entries = entries.iter().flat_map(|entry| entry.response(request.id, &search));
                Ok(entries.chain(done).collect())
            }
            Operation::Compare { entry, attribute, value } => {
                Ok(match self.compare(&String::from_utf8_lossy(entry), attribute, value)? {
                    Some(true) => response::result(request, ResultCode::CompareTrue, ""),
                    Some(false) => response::result(request, ResultCode::CompareFalse, ""),
                    None => unknown(),
                })
            }
            Operation::Modify
            | Operation::Add
            | Operation::Delete
            | Operation::ModifyDn
            | Operation::Extended(oid::PASSWORD_MODIFY) => Err(Refusal::ReadOnly),
            Operation::Extended(_)
            | Operation::Bind(_)
            | Operation::Unbind
            | Operation::Abandon(_) => Err(Refusal::ExtendedOperation),
        }
    }

    /// The entries that `search` finds: one or none. `None`: its base does not exist.
    fn search(&self, search: &Search<'_>) -> Result<Option<Vec<Entry<'a>>>, Refusal> {
        let base = String::from_utf8_lossy(search.base);
        let container = match &*base {
            "" => Some(""),
            base => [BASE, PEOPLE, GROUPS].into_iter().find(|dn| is_same_dn(dn, base)),
        };
        let mut entries = match (container, search.scope) {
            (Some(""), Scope::Base) => vec![Entry::root(self.offers_tls)],
            (Some(dn), Scope::Base) => vec![Entry::container(dn)],
            (Some(PEOPLE), _) | (Some("" | BASE), Scope::Subtree) => {
                let users = self.candidates(search.filter)?;
                users.into_iter().filter_map(|user| self.entry(user)).collect()
            }
            (Some(_), _) => Vec::new(),
            (None, scope) => {
                let Some(entry) = self.entry_at(&base)? else { return Ok(None) };
                if scope == Scope::OneLevel { Vec::new() } else { vec![entry] }
            }
        };
        entries.retain(|entry| entry.matches(search.filter));
        if entries.len() > 1 { Err(Refusal::SeveralUsers) } else { Ok(Some(entries)) }
    }

    /// Whether the entry `dn` has this value. `None`: it does not exist.
    fn compare(&self, dn: &str, attribute: &[u8], value: &[u8]) -> Result<Option<bool>, Refusal> {
        if own_directory::group_in(dn).is_none() {
            return Ok(self.entry_at(dn)?.map(|entry| entry.has(attribute, value)));
        }
        let value = String::from_utf8_lossy(value);
        let member = match attribute {
            _ if is_named("member", attribute) || is_named("uniqueMember", attribute) => {
                self.entry_at(&value)?
            }
            _ if is_named("memberUid", attribute) => {
                self.bound.ok_or(Refusal::NotLookupAccount)?;
                self.named(&value).and_then(|user| self.entry(user))
            }
            _ => None,
        };
        Ok(Some(member.is_some_and(|member| member.has(b"memberOf", dn.as_bytes()))))
    }

    /// The users that `filter` may match.
    fn candidates(&self, filter: Filter<'_>) -> Result<BTreeSet<UserId>, Refusal> {
        self.bound.ok_or(Refusal::NotLookupAccount)?;
        let mut users = BTreeSet::new();
        for (key, value) in keys(filter).ok_or(Refusal::Listing)? {
            let value = String::from_utf8_lossy(value);
            match key {
                Key::Name => users.extend(self.named(&value)),
                Key::Dn => {
                    users.extend(own_directory::name_in(&value).and_then(|it| self.named(&it)))
                }
                // Many applications try what the user has typed as a name and as an address.
                Key::Mail if value.contains('@') => {
                    let all = self.state.users_after(None);
                    let found =
                        all.filter(|(_, user)| user.profile.mail.eq_ignore_ascii_case(&value));
                    users.extend(found.map(|(id, _)| id));
                }
                Key::Mail | Key::Common | Key::Absent => {}
            }
        }
        Ok(users)
    }

    /// The entry of the user whom `dn` names. An anonymous connection does not learn whether there
    /// is one.
    fn entry_at(&self, dn: &str) -> Result<Option<Entry<'a>>, Refusal> {
        let Some(name) = own_directory::name_in(dn) else { return Ok(None) };
        self.bound.ok_or(Refusal::NotLookupAccount)?;
        Ok(self.named(&name).and_then(|user| self.entry(user)))
    }

    fn named(&self, name: &str) -> Option<UserId> {
        self.state.named_by_application(name)
    }

    /// The user's entry, if this connection may see it.
    fn entry(&self, id: UserId) -> Option<Entry<'a>> {
        self.bound.filter(|bound| bound.is_lookup_account || bound.user == Some(id))?;
        Some(Entry::user(self.state, (id, self.state.user(id)?)))
    }
}

/// The values of which a user must have one to match `filter`. `None`: there are no such values, or
/// too many, so the filter asks for a list.
fn keys(filter: Filter<'_>) -> Option<Vec<(Key, &[u8])>> {
    let (key, value) = match filter {
        Filter::And(parts) => return parts.filter_map(keys).min_by_key(Vec::len),
        Filter::Or(mut parts) => {
            return parts.try_fold(Vec::new(), |mut all, part| {
                all.extend(keys(part)?);
                (all.len() <= KEYS_MAX).then_some(all)
            });
        }
        Filter::Not(_) | Filter::Extensible { attribute: None, .. } => return None,
        Filter::Equal(attribute, value)
        | Filter::Extensible { attribute: Some(attribute), value, .. } => {
            (Key::of(attribute, Some(value)), Some(value))
        }
        Filter::Substrings(attribute, _)
        | Filter::Ordering(attribute)
        | Filter::Present(attribute) => (Key::of(attribute, None), None),
    };
    match key {
        Key::Absent => Some(Vec::new()),
        Key::Common => None,
        Key::Name | Key::Dn | Key::Mail => Some(vec![(key, value?)]),
    }
}
