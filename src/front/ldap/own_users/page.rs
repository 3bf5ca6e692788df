//! The answer to one search request, with its size limit and its paging (RFC 2696).
//!
//! A cookie names the last entry that was returned. So a node remembers nothing, any node can go
//! on, and a change between two pages neither repeats nor skips another entry. A forged cookie can
//! only skip entries.

use watchword_base::ber::{BerReader, tag};
use watchword_core::id::{GroupId, UserId};

use super::entry::{EntryId, FixedEntry};
use crate::Refusal;
use crate::message::response::{self, ResultCode};
use crate::message::{Request, Search, oid};

/// An answer of this size takes no further entry. A single entry is never cut.
const ANSWER_BYTES_MAX: usize = 16 << 20;

/// The first byte of a cookie. For a fixed entry, it is that entry's number.
const USER: u8 = b'u';
const GROUP: u8 = b'g';

/// The entries that were found so far.
pub(super) struct Page {
    responses: Vec<u8>,
    /// The last entry of this page or, if it has none yet, of the one before.
    pub(super) last: Option<EntryId>,
    /// How many entries all pages have had.
    count: u32,
    size_limit: u32,
    /// The count at which this page is full. `None`: the search has not asked for pages.
    full_at: Option<u32>,
}

impl Page {
    pub(super) fn new(request: &Request<'_>, search: &Search<'_>) -> Result<Self, Refusal> {
        let size_limit = if search.size_limit == 0 { u32::MAX } else { search.size_limit };
        let first = Self { responses: Vec::new(), last: None, count: 0, size_limit, full_at: None };
        let Some(control) = request.controls().find(|it| it.oid == oid::PAGED_RESULTS) else {
            return Ok(first);
        };
        let (size, cookie) = read_control(control.value).ok_or(Refusal::MalformedPaging)?;
        if cookie.is_empty() {
            return Ok(Self { full_at: Some(if size == 0 { u32::MAX } else { size }), ..first });
        }
        let (last, count) = read_cookie(cookie).ok_or(Refusal::MalformedPaging)?;
        Ok(Self { last: Some(last), count, full_at: Some(count.saturating_add(size)), ..first })
    }

    /// Whether the application gives up a paged search, by asking for a further page of size zero.
    pub(super) fn is_abandoned(&self) -> bool {
        self.responses.is_empty() && self.full_at == Some(self.count)
    }

    pub(super) fn is_full(&self) -> bool {
        self.count >= self.size_limit
            || self.full_at == Some(self.count)
            || self.responses.len() >= ANSWER_BYTES_MAX
    }

    pub(super) fn add(&mut self, entry: EntryId, response: &[u8]) {
        self.responses.extend_from_slice(response);
        self.last = Some(entry);
        self.count += 1;
    }

    /// All responses, if no further entry matches.
    pub(super) fn complete(self, request: &Request<'_>) -> Vec<u8> {
        let done = match self.full_at {
            Some(_) => response::page_done(request.id, &[]),
            None => response::result(request, ResultCode::Success, ""),
        };
        self.end_with(&done)
    }

    /// All responses, if a further entry matches.
    pub(super) fn incomplete(self, request: &Request<'_>) -> Vec<u8> {
        let exceeded = |advice| response::result(request, ResultCode::SizeLimitExceeded, advice);
        let done = match self.full_at.and(self.last) {
            _ if self.count >= self.size_limit => {
                exceeded("more entries match than the size limit of the search allows")
            }
            Some(last) => response::page_done(request.id, &cookie(last, self.count)),
            None => exceeded("the result is too large; use paging, or request fewer attributes"),
        };
        self.end_with(&done)
    }

    fn end_with(mut self, done: &[u8]) -> Vec<u8> {
        self.responses.extend_from_slice(done);
        self.responses
    }
}

/// The size of the page, and the cookie.
fn read_control(value: &[u8]) -> Option<(u32, &[u8])> {
    let mut fields = BerReader(value).inside(tag::SEQUENCE)?;
    Some((fields.number(tag::INTEGER)?, fields.bytes()?))
}

fn cookie(last: EntryId, count: u32) -> Vec<u8> {
    let (kind, id) = match last {
        EntryId::Fixed(fixed) => (fixed as u8, [0; 16]),
        EntryId::User(id) => (USER, id.0),
        EntryId::Group(id) => (GROUP, id.0),
    };
    [kind].into_iter().chain(id).chain(count.to_be_bytes()).collect()
}

fn read_cookie(cookie: &[u8]) -> Option<(EntryId, u32)> {
    let (&kind, rest) = cookie.split_first()?;
    let (&id, count) = rest.split_first_chunk::<16>()?;
    let last = match kind {
        USER => EntryId::User(UserId(id)),
        GROUP => EntryId::Group(GroupId(id)),
        _ => EntryId::Fixed(FixedEntry::ALL.into_iter().find(|it| *it as u8 == kind)?),
    };
    Some((last, u32::from_be_bytes(count.try_into().ok()?)))
}

#[cfg(test)]
mod tests {
    use watchword_harness::ldap_message::{Response, message, paged, present, search};

    use super::*;
    use crate::message::Operation;

    #[test]
    fn a_huge_result_ends_with_an_error_or_a_cookie() {
        for (control, code) in [(Vec::new(), 4), (paged(500, &[]), 0)] {
            let bytes = message(1, &[search("", 2, &present("cn"), &[]), control].concat());
            let request = Request::read(&bytes).expect("a request");
            let Operation::Search(asked) = request.operation else { panic!("no search") };
            let mut page = Page::new(&request, &asked).expect("a page");
            page.add(EntryId::Group(GroupId([7; 16])), &vec![0; ANSWER_BYTES_MAX]);
            assert!(page.is_full());
            let mut done = page.incomplete(&request).split_off(ANSWER_BYTES_MAX);
            let done = Response::take(&mut done).expect("a result");
            assert_eq!((done.code, done.cookie().is_empty()), (Some(code), code == 4));
        }
    }
}
