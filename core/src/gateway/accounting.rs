//! Finds the session that an Accounting-Request is about, and updates it.
//!
//! A report of a live session is never discarded if the user has signed in there. A record too many costs one
//! Disconnect-Request, but a missing one leaves a blocked user connected.

use std::sync::Arc;

use super::{
    DisconnectOutcome, GatewaySession, GatewaySessions, SESSION_NOT_FOUND, SessionAttribute,
    SessionDescription, SessionKey, SessionStatus,
};
use crate::id::{ClientId, UserId};
use crate::time::{DAY_MS, Timestamp};

/// For so many milliseconds after a disconnect, a report may be from before it.
const LATE_REPORT_MS: u64 = 60_000;

/// An Accounting-Request about a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountingReport {
    /// The application.
    pub client: ClientId,
    /// The user whom it names. With tunneled EAP, another user may have chosen that name.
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
}

impl GatewaySessions {
    /// What an accounting `report` makes of the session that it is about. `None`: it changes nothing.
    /// A session with the number zero is new.
    pub fn after(&self, report: &AccountingReport, now: Timestamp) -> Option<GatewaySession> {
        let old = self.reported_by(report)?;
        let description = Arc::new(old.description.updated_by(&report.description));
        let status = status_after(&old, report.event, now)?;
        let is_due = status == SessionStatus::Connected && now.ms_since(old.updated) >= DAY_MS;
        let updated = if status != old.status || is_due { now } else { old.updated };
        let new =
            GatewaySession { description, is_confirmed: true, status, updated, ..old.clone() };
        (new != old).then_some(new)
    }

    pub(crate) fn account(&mut self, report: &AccountingReport, now: Timestamp) {
        match self.after(report, now) {
            Some(session) if session.key.number == 0 => self.add(session, now),
            Some(session) => self.put(session),
            None => {}
        }
    }

    fn reported_by(&self, report: &AccountingReport) -> Option<GatewaySession> {
        let new = &report.description;
        new.get(SessionAttribute::SessionId)?;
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
            AccountingEvent::Stop => return same_id.cloned(),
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
