//! Finds the session that an Accounting-Request is about, and updates it.
//!
//! A report of a live session is never discarded if the user has signed in there. A record too many costs one
//! Disconnect-Request, but a missing one leaves a blocked user connected.

use std::sync::Arc;

use super::{
    DisconnectOutcome, GatewaySession, GatewaySessions, SESSION_NOT_FOUND, SessionAttribute,
    SessionDescription, SessionKey, SessionStatus,
};
use crate::format::Rules;
use crate::id::{ClientId, UserId};
use crate::time::{DAY_MS, Timestamp};

/// For so many milliseconds after a disconnect, a report may be from before it.
const LATE_REPORT_MS: u64 = 60_000;

/// An Accounting-Request about a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountingReport {
    /// The application.
    pub client: ClientId,
    /// The user whom it means. With tunneled EAP, another user may have chosen the name in it.
    pub user: UserId,
    /// What has happened.
    pub event: AccountingEvent,
    /// The session.
    pub description: SessionDescription,
}

/// Acct-Status-Type (RFC 2866 section 5.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccountingEvent {
    /// The session has begun.
    Start,
    /// It goes on.
    Interim,
    /// It has ended.
    Stop,
    /// Its gateway has sent Accounting-On or Accounting-Off, so it may have ended.
    Restart,
}

impl GatewaySessions {
    /// What an accounting `report` makes of the session that it is about. `None`: it changes nothing.
    /// A session with the number zero is new.
    pub fn after(
        &self,
        report: &AccountingReport,
        now: Timestamp,
        rules: Rules,
    ) -> Option<GatewaySession> {
        let old = self.reported_by(report, rules)?;
        if report.event == AccountingEvent::Restart {
            return after_restart(&old);
        }
        let description = Arc::new(old.description.updated_by(&report.description));
        let is_news = description != old.description || !old.is_accounted();
        let is_repeated = rules.keeps_live_sessions
            && report.event != AccountingEvent::Stop
            && needs_new_request(old.status, is_news);
        let status = if is_repeated {
            SessionStatus::Pending
        } else {
            status_after(&old, report.event, now)?
        };
        let is_due = status == SessionStatus::Connected && now.ms_since(old.updated) >= DAY_MS;
        // With a new time, the answer to an earlier request no longer counts.
        let updated = if status != old.status || is_due || is_repeated { now } else { old.updated };
        let new = GatewaySession {
            description,
            is_confirmed: true,
            predates_restart: false,
            status,
            updated,
            ..old.clone()
        };
        (new != old).then_some(new)
    }

    pub(crate) fn account(&mut self, report: &AccountingReport, now: Timestamp, rules: Rules) {
        match self.after(report, now, rules) {
            Some(session) if session.key.number == 0 => self.add(session, now, rules),
            Some(session) => self.put(session),
            None => {}
        }
    }

    /// The session that `report` is about, as it was before.
    pub fn reported_by(&self, report: &AccountingReport, rules: Rules) -> Option<GatewaySession> {
        let new = &report.description;
        new.get(SessionAttribute::SessionId)?;
        if !rules.keeps_live_sessions {
            return self.reported_by_same_spelling(report);
        }
        let all: Vec<_> = self.of(report.user).filter(|it| it.client() == report.client).collect();
        let latest_first = || all.iter().rev().copied();
        let with_id = || latest_first().filter(|it| it.has_id_of(new));
        // A gateway may use an ID again. Then the sign-in that accounting has not reported yet is meant.
        let same_id = with_id().find(|it| !it.status.has_ended()).or(with_id().next());
        let known = match report.event {
            AccountingEvent::Stop | AccountingEvent::Restart => return same_id.cloned(),
            _ if same_id.is_some_and(|it| !it.status.has_ended()) => same_id,
            AccountingEvent::Start | AccountingEvent::Interim => unreported(&all, new).or(same_id),
        };
        if let Some(known) = known {
            return Some(known.clone());
        }
        // A gateway may send its accounting from another address than its sign-ins.
        let of_device = latest_first().find(|it| it.description.is_same_device(new));
        let here = latest_first().find(|it| it.description.gateway == new.gateway);
        of_device.or(here).or(latest_first().next()).map(further_session)
    }

    /// The same before the rule `keeps_live_sessions`.
    fn reported_by_same_spelling(&self, report: &AccountingReport) -> Option<GatewaySession> {
        let new = &report.description;
        let all = || self.of(report.user).filter(|it| it.client() == report.client);
        let is_here = |it: &&GatewaySession| it.description.gateway == new.gateway;
        let agrees = |it: &GatewaySession, attribute| it.description.agrees(new, attribute);
        let is_same_device = |it: &GatewaySession| agrees(it, SessionAttribute::CallingStation);
        let same_id = all().filter(is_here).filter(|it| {
            let is_same_nas = new.get(SessionAttribute::NasAddress).is_none()
                || agrees(it, SessionAttribute::NasAddress);
            agrees(it, SessionAttribute::SessionId) && (is_same_nas || !it.is_confirmed)
        });
        let same_id = same_id.last();
        let unconfirmed = all().filter(is_here).filter(|it| {
            let lacks_device = it.description.get(SessionAttribute::CallingStation).is_none();
            it.status == SessionStatus::Connected
                && !it.is_confirmed
                && (lacks_device || is_same_device(it))
        });
        let known = match report.event {
            AccountingEvent::Stop | AccountingEvent::Restart => return same_id.cloned(),
            // After a restart, a gateway may use an ID again.
            AccountingEvent::Start if same_id.is_some_and(|it| it.status.has_ended()) => {
                unconfirmed.last().or(same_id)
            }
            AccountingEvent::Start | AccountingEvent::Interim => same_id.or(unconfirmed.last()),
        };
        known.cloned().or_else(|| {
            let of_device = all().filter(|it| is_same_device(it)).last();
            of_device.or_else(|| all().filter(is_here).last()).map(further_session)
        })
    }
}

/// The sign-in among a user's `sessions` of which `report` may be the first news. Its disconnect may have begun.
fn unreported<'a>(
    sessions: &[&'a GatewaySession],
    report: &SessionDescription,
) -> Option<&'a GatewaySession> {
    let possible = || sessions.iter().rev().copied().filter(|it| it.may_be_device_of(report));
    let connected = possible().find(|it| !it.is_confirmed && it.status == SessionStatus::Connected);
    if connected.is_some() {
        return connected;
    }
    // An older one may be from before the user regained access.
    let latest = possible().next()?;
    let was_ended = latest.status == SessionStatus::Finished(DisconnectOutcome::Disconnected);
    (!latest.is_confirmed && !was_ended).then_some(latest)
}

/// Whether a session that is reported as up needs another Disconnect-Request. `is_news`: the last one lacked
/// what the report says.
fn needs_new_request(status: SessionStatus, is_news: bool) -> bool {
    use DisconnectOutcome::{Disconnected, Dismissed, NoAnswer, NotFound, Rejected, Unidentified};

    match status {
        SessionStatus::Finished(NotFound) => true,
        SessionStatus::Pending | SessionStatus::Finished(Rejected(_) | NoAnswer | Unidentified) => {
            is_news
        }
        SessionStatus::Finished(Disconnected | Dismissed)
        | SessionStatus::Connected
        | SessionStatus::Stopped
        | SessionStatus::Held(_) => false,
    }
}

/// The session stays on record, but from now on a gateway that does not know it is believed.
fn after_restart(old: &GatewaySession) -> Option<GatewaySession> {
    if !old.is_accounted() || old.status.has_ended() {
        return None;
    }
    Some(GatewaySession { predates_restart: true, ..old.clone() })
}

/// A new record that rests on the sign-in of `earlier`. A device may roam or resume without signing in, and
/// two sign-ins that looked the same share one record.
fn further_session(earlier: &GatewaySession) -> GatewaySession {
    GatewaySession {
        key: SessionKey { user: earlier.key.user, number: 0 },
        description: Arc::new(earlier.description.names()),
        status: SessionStatus::Stopped,
        ..earlier.clone()
    }
}

/// `None`: the report is out of date.
fn status_after(
    old: &GatewaySession,
    event: AccountingEvent,
    now: Timestamp,
) -> Option<SessionStatus> {
    use DisconnectOutcome::{Disconnected, NotFound, Rejected};
    use SessionStatus::{Connected, Finished, Pending, Stopped};

    let is_stop = event == AccountingEvent::Stop;
    let may_be_late = now.ms_since(old.updated) < LATE_REPORT_MS;
    Some(match old.status {
        Pending if is_stop => Finished(Disconnected),
        Finished(Disconnected | NotFound) if is_stop => return None,
        _ if is_stop => Stopped,
        // The request has come before the gateway had set the session up.
        Finished(NotFound) if !old.is_confirmed => Pending,
        Finished(Disconnected | NotFound) if may_be_late => return None,
        // The session goes on, so the request does not identify it.
        Finished(NotFound) => Finished(Rejected(Some(SESSION_NOT_FOUND))),
        Finished(Disconnected) | Stopped => Connected,
        status => status,
    })
}
