//! The record of attempts, as administrators read it.

mod application;
mod archived;
mod gateway;
mod origin;
mod test_label;

use watchword_api::{self as api, AttemptQuery, AttemptView, ReasonCode, Records, page_size};
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::history::retention::Log;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::attempt::{Asker, Attempt, Reason, Verdict};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::device::Device;

use self::application::ApplicationFilter;
pub use self::application::{ShownApplication, askers, find_logged_client, last_client_name};
use self::archived::ArchiveSearch;
pub use self::gateway::GatewayFilter;
use self::origin::OriginFilter;
pub use self::test_label::TestLabel;
use super::NodeHistory;
use super::refusal_advice::{advice_at, eap_advice, tokenless_advice};
use super::user_records::RecordOwner;
use crate::application::kind_of;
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
            let mut page = one.read_attempts(&state, &query, &reader)?;
            if let AttemptReader::Themselves(_) = reader {
                page.items.iter_mut().for_each(hide_internals);
            }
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

/// Users need not learn who the administrators are, or how the network is built.
fn hide_internals(view: &mut AttemptView) {
    view.gateway = None;
    if let Some(test) = &mut view.test {
        test.by = None;
        view.text.clear();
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
    /// An attempt must pass all of them.
    applications: Vec<ApplicationFilter<'a>>,
    origin: Option<OriginFilter>,
    gateway: Option<GatewayFilter<'a>>,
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
        state: &'a State,
        query: &'a AttemptQuery,
        is_visible: &'a (dyn Fn(Option<UserId>) -> bool + Sync),
    ) -> Result<Self> {
        let owner = query.user.as_ref().map(|name| RecordOwner::called(state, name)).transpose()?;
        let named = query.client.as_deref().map(|name| ApplicationFilter::named(state, name));
        let shown = query.application.as_deref().map(|it| ApplicationFilter::shown_as(state, it));
        let applications = named.into_iter().chain(shown).collect::<Result<_>>()?;
        let kept_since = state.history_since();
        Ok(Self {
            query,
            owner,
            applications,
            origin: query.remote.as_deref().map(OriginFilter::new),
            gateway: query.gateway.as_deref().map(GatewayFilter::new),
            reason: query.reason.as_deref().map(str::to_lowercase),
            only: None,
            kept_since,
            is_visible,
        })
    }

    /// Whether attempts at this client are asked for. `None` stands for tests, about which
    /// [`Self::takes_label`] has the last word.
    fn takes_client(&self, client: Option<ClientId>) -> bool {
        self.query.tests.is_none_or(|wanted| wanted == client.is_none())
            && client.is_none_or(|id| self.applications.iter().all(|filter| filter.takes(id)))
    }

    /// Whether the attempt is no test, or one of a wanted application. `text` is its explanation.
    fn takes_label(&self, attempt: &Attempt, text: Option<&str>) -> bool {
        attempt.asker != Asker::AdminTest
            || self.applications.iter().all(|it| it.takes_test(TestLabel::of(attempt, text)))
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
        let attempt = state.attempts().get(number);
        attempt.is_some_and(|attempt| self.takes_in_memory(state, number, attempt))
    }

    fn takes_in_memory(&self, state: &State, number: u64, attempt: &Attempt) -> bool {
        number >= state.attempts().expired()
            && self.takes(attempt, || state.went_on(number))
            && self.takes_label(attempt, state.explanation(number).map(|text| &**text))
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
            && (!query.emergency || attempt.is_emergency)
            && self.takes_verdict(attempt.verdict)
            && !(self.skips_steps() && went_on())
            && reason.as_ref().is_none_or(|words| has_words(attempt.verdict, attempt.asker, words))
            && origin.as_ref().is_none_or(|origin| origin.takes(attempt))
            && self.gateway.as_ref().is_none_or(|gateway| gateway.takes(attempt))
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
    let is_wanted = |number, attempt: &Attempt| wanted.takes_in_memory(state, number, attempt);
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

/// The explanation of an attempt as people read it. That of a test is stored with an ID.
pub fn explanation(state: &State, attempt: &Attempt, text: &str) -> String {
    match TestLabel::of(attempt, Some(text)) {
        Some(TestLabel { client: Some(id), by }) => {
            format!("Test of {} by {by}", ShownApplication::of(state, id).client)
        }
        Some(TestLabel { client: None, by }) => format!("Test by {by}"),
        None => text.to_owned(),
    }
}

/// The name that the application had at the sign-in with this number, if it has had another since.
fn former_name(state: &State, client: ClientId, number: u64) -> Option<String> {
    let name = &**state.former_client_name(client, number)?;
    (last_client_name(state, client) != Some(name)).then(|| name.to_owned())
}

pub fn view(
    state: &State,
    (number, attempt): (u64, &Attempt),
    continued: bool,
    text: Option<&str>,
) -> AttemptView {
    let label = TestLabel::of(attempt, text);
    let ShownApplication { client, application } = match attempt.asker.client() {
        Some(id) => ShownApplication::of(state, id),
        None => ShownApplication::of_test(state, label),
    };
    let client_id = attempt.asker.client().or(label.and_then(|label| label.client));
    let asking = client_id.and_then(|id| state.client(id));
    let client_kind = asking.map(|client| kind_of(&client.kind));
    let (basis, next_step) = match attempt.verdict {
        Verdict::Accepted(by) => (by.name().to_owned(), ""),
        Verdict::Refused(_) if continued || !attempt.asker.is_login() => (reason_of(attempt), ""),
        Verdict::Refused(reason) => {
            let for_eap = asking.and_then(|client| eap_advice(client, &attempt.username, reason));
            let user = attempt.user.and_then(|id| state.user(id));
            let special = for_eap.or_else(|| tokenless_advice(state, user?, reason));
            (reason.to_string(), special.unwrap_or_else(|| advice_at(client_kind, reason)))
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
        former_client: client_id.and_then(|id| former_name(state, id, number)),
        test: (attempt.asker == Asker::AdminTest)
            .then(|| api::SignInTest { by: label.map(|label| label.by.to_owned()) }),
        remote: escaped(&attempt.remote).into_owned(),
        gateway: attempt.gateway.as_deref().map(api::GatewayIdentityView::from),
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
        text: text.map(|text| explanation(state, attempt, text)).unwrap_or_default(),
        basis,
        advice: next_step.to_owned(),
        next_step: next_step.to_owned(),
        emergency: attempt.is_emergency,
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
