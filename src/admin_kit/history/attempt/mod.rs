//! The record of attempts, as administrators read it.

mod archived;
mod origin;

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use watchword_api::{self as api, AttemptQuery, AttemptView, ReasonCode, Records, page_size};
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::{CONSOLE, PORTAL};
use watchword_core::history::retention::Log;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::attempt::{Asker, Attempt, Reason, Verdict};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;

use self::archived::ArchiveSearch;
use self::origin::OriginFilter;
use super::NodeHistory;
use super::refusal_advice::{advice_at, eap_advice};
use super::user_records::RecordOwner;
use crate::application::kind_of;
use crate::find::find_client;
use crate::{AdminError, Result};

impl NodeHistory {
    /// One page, from memory and from the archive.
    pub async fn attempts_page(
        &self,
        state: &State,
        query: &AttemptQuery,
        reader: AttemptReader,
    ) -> Result<Records<AttemptView>> {
        let (one, state, query) = (self.clone(), state.clone(), query.clone());
        let reading = watchword_cluster::off_thread(move || {
            let page = one.read_attempts(&state, &query, &reader)?;
            if let Some(name) = &query.user
                && page.items.is_empty()
            {
                let any = AttemptQuery { user: query.user.clone(), ..AttemptQuery::default() };
                let has_any = || {
                    let any = AttemptQuery { limit: Some(1), ..any };
                    let any = one.read_attempts(&state, &any, &reader);
                    any.is_ok_and(|page| !page.items.is_empty())
                };
                RecordOwner::called(&state, name)?.check(has_any)?;
            }
            let is_full = query.from.is_some() && page.items.len() == page_size(query.limit);
            Ok(Records {
                next: is_full.then_some(page.end),
                missing: one.replica.cluster.missing_history(),
                complete_since: Some(rfc3339(state.complete_since(Log::SignIns))),
                ..page
            })
        });
        reading.await.map_err(|_| AdminError::UnexpectedResult)?
    }

    /// Reads the sign-in with this number, if `reader` may see it. Blocks.
    pub fn read_attempt(
        &self,
        state: &State,
        number: u64,
        reader: &AttemptReader,
    ) -> Result<Option<AttemptView>> {
        let (query, is_visible) = (AttemptQuery::default(), |user| reader.reads(state, user));
        let wanted = AttemptFilter::new(state, &query, &is_visible)?;
        if number < state.attempts().first() {
            return Ok(self.archive(state, &wanted).one(number)?);
        }
        Ok(wanted.takes_kept(state, number).then(|| kept_view(state, number)).flatten())
    }

    fn archive<'a>(&'a self, state: &'a State, wanted: &'a AttemptFilter<'a>) -> ArchiveSearch<'a> {
        let (cluster, shared_statistics) = (&self.replica.cluster, &*self.shared_statistics);
        ArchiveSearch { cluster, shared_statistics, state, wanted }
    }

    /// Reads the page. Blocks.
    fn read_attempts(
        &self,
        state: &State,
        query: &AttemptQuery,
        reader: &AttemptReader,
    ) -> Result<Records<AttemptView>> {
        let is_visible = |user| reader.reads(state, user);
        let mut wanted = AttemptFilter::new(state, query, &is_visible)?;
        if let AttemptReader::Themselves(user) = reader {
            wanted.only = Some(*user);
        }
        let archive = self.archive(state, &wanted);
        let (kept, limit) = (state.attempts().first(), page_size(query.limit));
        let Some(mut from) = query.from else {
            let mut page = page(state, &wanted, None, limit);
            if page.items.len() < limit && kept > 0 {
                page.items.splice(..0, archive.latest(limit - page.items.len())?);
            }
            return Ok(page);
        };
        let mut attempts = Vec::new();
        while from < kept && attempts.len() < limit {
            let (found, next) = archive.first_from(from, limit - attempts.len())?;
            attempts.extend(found);
            from = next;
        }
        if attempts.len() < limit {
            let rest = page(state, &wanted, Some(from), limit - attempts.len());
            attempts.extend(rest.items);
            from = rest.end;
        }
        Ok(Records { items: attempts, next: None, end: from, missing: 0, complete_since: None })
    }
}

/// Who reads attempts.
pub enum AttemptReader {
    /// Somebody who may see logins.
    Permitted(Actor),
    /// This user, who sees only their own.
    Themselves(UserId),
}

impl AttemptReader {
    /// Whether this reader may see the logins of `user`.
    fn reads(&self, state: &State, user: Option<UserId>) -> bool {
        match self {
            Self::Permitted(actor) => {
                state.check_permission(actor, Permission::SeeLogins, user).is_ok()
            }
            Self::Themselves(own) => user == Some(*own),
        }
    }
}

/// What was asked for, with everything looked up.
struct AttemptFilter<'a> {
    query: &'a AttemptQuery,
    owner: Option<RecordOwner>,
    client: Option<ClientId>,
    /// The clients that show the wanted application. `None` among them stands for tests.
    application: Option<BTreeSet<Option<ClientId>>>,
    origin: Option<OriginFilter>,
    /// The words of the reason, in lower case.
    reason: Option<String>,
    /// Nobody else's are wanted.
    only: Option<UserId>,
    /// Earlier ones have expired.
    kept_since: Timestamp,
    is_visible: &'a (dyn Fn(Option<UserId>) -> bool + Sync),
}

impl<'a> AttemptFilter<'a> {
    fn new(
        state: &State,
        query: &'a AttemptQuery,
        is_visible: &'a (dyn Fn(Option<UserId>) -> bool + Sync),
    ) -> Result<Self> {
        let owner = query.user.as_ref().map(|name| RecordOwner::called(state, name)).transpose()?;
        let client = query.client.as_deref().map(|name| find_client(state, name)).transpose()?;
        let (client, kept_since) = (client.map(|(id, _)| id), state.history_since());
        let application = query.application.as_deref().map(|name| clients_shown_as(state, name));
        let origin = query.remote.as_deref().map(OriginFilter::new);
        let reason = query.reason.as_deref().map(str::to_lowercase);
        let only = None;
        Ok(Self { query, owner, client, application, origin, reason, only, kept_since, is_visible })
    }

    /// Whether attempts at this client are asked for. `None` stands for tests.
    fn takes_client(&self, client: Option<ClientId>) -> bool {
        self.client.is_none_or(|wanted| client == Some(wanted))
            && self.application.as_ref().is_none_or(|wanted| wanted.contains(&client))
    }

    /// Whether attempts with this verdict are asked for.
    fn takes_verdict(&self, verdict: Verdict) -> bool {
        let AttemptQuery { accepted, reason_code, incomplete, .. } = self.query;
        let code = ReasonCode::from(verdict);
        accepted.is_none_or(|wanted| wanted == matches!(verdict, Verdict::Accepted(_)))
            && reason_code.is_none_or(|wanted| wanted == code)
            && incomplete.is_none_or(|wanted| wanted == code.is_incomplete())
    }

    /// Whether only the last attempt of each sign-in is asked for.
    fn skips_steps(&self) -> bool {
        self.query.final_only || self.query.accepted.is_some()
    }

    /// Whether the attempt with this number is in memory, and is asked for.
    fn takes_kept(&self, state: &State, number: u64) -> bool {
        let attempt = state.attempts().get(number).filter(|_| number >= state.attempts().expired());
        attempt.is_some_and(|attempt| self.takes(attempt, || state.went_on(number)))
    }

    /// Whether the attempt is one of those that are asked for. The last attempt of a login says how
    /// it ended, so an earlier one is neither accepted nor refused.
    fn takes(&self, attempt: &Attempt, went_on: impl FnOnce() -> bool) -> bool {
        let Self { query, owner, origin, reason, is_visible, kept_since, .. } = self;
        let is_event = !attempt.asker.is_login();
        let is_erased = attempt.user.is_some() && attempt.username.is_empty();
        is_event == query.events
            && !is_erased
            && attempt.time >= *kept_since
            && owner.as_ref().is_none_or(|owner| owner.has_signed_in(attempt.user, &attempt.username))
            && self.takes_client(attempt.asker.client())
            && query.since.is_none_or(|since| attempt.decided().0 >= since)
            && query.until.is_none_or(|until| attempt.decided().0 < until)
            && (!query.alone || attempt.alone.is_some())
            && (!query.objected || attempt.alone.as_ref().is_some_and(|it| it.objection.is_some()))
            && self.takes_verdict(attempt.verdict)
            && !(self.skips_steps() && went_on())
            && reason.as_ref().is_none_or(|words| has_words(attempt.verdict, attempt.asker, words))
            && origin.as_ref().is_none_or(|origin| origin.takes(attempt))
            // This takes longest.
            && is_visible(attempt.user)
    }
}

/// Attempts that this node has in memory: the latest.
fn page(
    state: &State,
    wanted: &AttemptFilter<'_>,
    from: Option<u64>,
    limit: usize,
) -> Records<AttemptView> {
    let record = state.attempts();
    let is_wanted = |number: u64, attempt: &Attempt| {
        number >= record.expired() && wanted.takes(attempt, || state.went_on(number))
    };
    let (numbers, next) = match from {
        Some(from) => {
            let numbers: Vec<u64> = record
                .iter_from(from)
                .filter(|(number, attempt)| is_wanted(*number, attempt))
                .map(|(number, _)| number)
                .take(limit)
                .collect();
            let full = numbers.len() == limit;
            let next = numbers.last().filter(|_| full).map_or(record.next(), |last| last + 1);
            (numbers, next)
        }
        // Few are the user's. To look at the users alone, one after the other, is quickest.
        None if wanted.only.is_some() => {
            let theirs =
                record.iter_from(record.first()).filter(|(_, one)| one.user == wanted.only);
            let theirs = theirs.filter(|(number, one)| is_wanted(*number, one));
            let mut numbers: Vec<u64> = theirs.map(|(number, _)| number).collect();
            numbers.drain(..numbers.len().saturating_sub(limit));
            (numbers, record.next())
        }
        None => {
            let newest_first =
                (record.first()..record.next().min(wanted.query.before.unwrap_or(u64::MAX))).rev();
            let mut numbers: Vec<u64> = newest_first
                .filter(|&number| wanted.takes_kept(state, number))
                .take(limit)
                .collect();
            numbers.reverse();
            (numbers, record.next())
        }
    };
    let items = numbers.into_iter().filter_map(|number| kept_view(state, number)).collect();
    Records { items, next: None, end: next, missing: 0, complete_since: None }
}

fn kept_view(state: &State, number: u64) -> Option<AttemptView> {
    let text = state.explanation(number).map(|text| &**text);
    Some(view(state, (number, state.attempts().get(number)?), state.went_on(number), text))
}

/// What tells a method from its user's others. Whoever reads the log need not learn phone numbers.
fn method_name(device: &Device) -> Option<String> {
    let ending = device.phone().map(|phone| {
        format!("…{}", phone.number.get(phone.number.len().saturating_sub(4)..).unwrap_or_default())
    });
    let given = [&device.label, &device.serial].into_iter().find(|name| !name.is_empty());
    given.map(ToString::to_string).or(ending)
}

/// The basis of a decision, in words.
fn reason_of(attempt: &Attempt) -> String {
    in_words(attempt.verdict, attempt.asker)
}

/// Whether the reason has these words, with the id of its device or as lists show it without.
/// `words` are in lower case.
fn has_words(verdict: Verdict, asker: Asker, words: &str) -> bool {
    in_words(verdict, asker).to_lowercase().contains(words)
        || matches!(verdict, Verdict::Accepted(by) if by.name().to_lowercase().contains(words))
}

fn in_words(verdict: Verdict, asker: Asker) -> String {
    match (verdict, asker) {
        (Verdict::Accepted(acceptance), _) => acceptance.to_string(),
        (Verdict::Refused(reason), Asker::Event(_) | Asker::HelpDesk) => {
            refused_event(asker, reason)
        }
        (Verdict::Refused(reason), _) => reason.to_string(),
    }
}

/// Why an event was not confirmed, or a caller was not verified. Only an app can confirm an event.
pub fn refused_event(asker: Asker, reason: Reason) -> String {
    match reason {
        Reason::FactorNotAllowed if asker == Asker::HelpDesk => {
            "user has no token, authenticator, phone or recovery codes".to_owned()
        }
        Reason::DeviceMissing | Reason::FactorNotAllowed if asker != Asker::HelpDesk => {
            "user has no app".to_owned()
        }
        reason => reason.to_string(),
    }
}

/// Each client that can ask for a login, and `None` for the tests of administrators.
pub fn askers(state: &State) -> impl Iterator<Item = Option<ClientId>> {
    let own = [CONSOLE, PORTAL].into_iter().filter(|id| state.client(*id).is_some());
    state.clients().map(|(id, _)| id).chain(own).map(Some).chain([None])
}

/// The names of the client and of the application that an attempt at `client` shows.
pub fn shown_as(state: &State, client: Option<ClientId>) -> (String, String) {
    let (client, application) = match client {
        None => ("console".to_owned(), None),
        Some(id) => match state.client(id) {
            Some(client) => (client.name.to_string(), Some(client.policy.application.to_string())),
            None => (format!("removed ({id})"), None),
        },
    };
    let application = application.filter(|text| !text.is_empty()).unwrap_or_else(|| client.clone());
    (client, application)
}

/// The inverse of [`shown_as`]. The name of a removed client has its id.
///
/// Tables show a client's own name as its application, so that counts unless it is a display name.
fn clients_shown_as(state: &State, application: &str) -> BTreeSet<Option<ClientId>> {
    let removed = application.strip_prefix("removed (").and_then(|rest| rest.strip_suffix(')'));
    let removed = removed.and_then(|id| HEXLOWER.decode(id.as_bytes()).ok()?.try_into().ok());
    let all = askers(state).chain(removed.map(|id| Some(ClientId(id))));
    let mut found: BTreeSet<_> =
        all.filter(|client| shown_as(state, *client).1 == application).collect();
    if found.is_empty() {
        found.extend(state.client_by_name(application).map(|(id, _)| Some(id)));
    }
    found
}

pub fn view(
    state: &State,
    (number, attempt): (u64, &Attempt),
    continued: bool,
    text: Option<&str>,
) -> AttemptView {
    let (client, application) = shown_as(state, attempt.asker.client());
    let asking = attempt.asker.client().and_then(|id| state.client(id));
    let client_kind = asking.map(|client| kind_of(&client.kind));
    let (basis, next_step) = match attempt.verdict {
        Verdict::Accepted(by) => (by.name().to_owned(), ""),
        Verdict::Refused(_) if continued || !attempt.asker.is_login() => (reason_of(attempt), ""),
        Verdict::Refused(reason) => {
            let for_eap = asking.and_then(|client| eap_advice(client, &attempt.username, reason));
            (reason.to_string(), for_eap.unwrap_or_else(|| advice_at(client_kind, reason)))
        }
    };
    let user = attempt.user.filter(|user| state.user(*user).is_some());
    let method = match attempt.verdict {
        Verdict::Accepted(by) => by.device(),
        Verdict::Refused(_) => None,
    };
    AttemptView {
        number,
        time: rfc3339(attempt.decided()),
        username: escaped(&attempt.username).into_owned(),
        user: user.map(|user| state.own_name(user).to_string()),
        client,
        client_kind,
        application,
        remote: escaped(&attempt.remote).into_owned(),
        browser: api::BrowserView::of(attempt.browser),
        accepted: matches!(attempt.verdict, Verdict::Accepted(_)),
        continued,
        reason: reason_of(attempt),
        reason_code: Some(attempt.verdict.into()),
        method_id: method.map(|id| id.to_string()),
        method_name: method.and_then(|id| state.device(id)).and_then(|it| method_name(it)),
        // Whoever knows the request of a login at our own pages could ask for its session.
        request: match state.is_at_pages(attempt.asker) {
            true => String::new(),
            false => attempt.request.to_string(),
        },
        text: text.unwrap_or_default().to_owned(),
        basis,
        advice: next_step.to_owned(),
        next_step: next_step.to_owned(),
        node: attempt.node,
        node_name: attempt
            .node
            .and_then(|id| Some(state.nodes().get(id)?.name.as_deref()?.to_owned())),
        alone: attempt.alone.as_ref().map(|alone| api::DecidedAloneView {
            site: alone.site.to_string(),
            handed_in: rfc3339(attempt.time),
            objection: alone.objection.map(|reason| reason.to_string()),
            objection_code: alone.objection.map(ReasonCode::from),
        }),
    }
}
