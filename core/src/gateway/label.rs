//! Finds sessions by what accounting says about them.
//!
//! A gateway repeats the name of the sign-in, in its own spelling, for as long as the session lasts. By then the
//! user may have another name, and somebody else that one. So the sessions say whom a report means.

use core::net::IpAddr;

use super::{GatewaySession, SessionAttribute, SessionDescription, SessionKey};
use crate::id::{ClientId, UserId};
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::user::name::UserName;

/// Sessions that one report is compared with, for each label. Some gateways give all the same ID.
const CANDIDATES_MAX: usize = 1_024;

/// A digest of something that a session has, at its application. Two may collide, so it only finds candidates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Label(u64);

/// The sessions with each label. It is derived from the records, and not stored.
#[derive(Clone, Default)]
pub(super) struct Labels(OrdMap<(Label, SessionKey), ()>);

impl Labels {
    pub(super) fn insert(&mut self, session: &GatewaySession) {
        for label in Label::all_of(session) {
            self.0.insert((label, session.key), ());
        }
    }

    pub(super) fn remove(&mut self, session: &GatewaySession) {
        for label in Label::all_of(session) {
            self.0.remove(&(label, session.key));
        }
    }

    fn find(&self, label: Label) -> impl Iterator<Item = SessionKey> {
        let first = (label, SessionKey { user: UserId([0; 16]), number: 0 });
        let all = self.0.range(first..).map(|(entry, ())| *entry);
        all.take_while(move |(found, _)| *found == label).map(|(_, key)| key)
    }
}

impl Label {
    fn all_of(session: &GatewaySession) -> impl Iterator<Item = Self> {
        let client = session.client();
        let description = &*session.description;
        let names = description.written_names().filter_map(bare_name);
        names
            .map(move |name| Self::of_name(client, &name))
            .chain(Self::of_id(client, description))
            .chain(Self::of_device(client, description))
            .chain([Self::of_gateway(client, description.gateway)])
    }

    fn of_name(client: ClientId, name: &UserName) -> Self {
        Self::digest(&[b"name", &client.0, name.as_str().as_bytes()])
    }

    fn of_id(client: ClientId, description: &SessionDescription) -> Option<Self> {
        let id = description.get(SessionAttribute::SessionId)?;
        let Self(gateway) = Self::of_gateway(client, description.gateway);
        Some(Self::digest(&[b"id", &gateway.to_be_bytes(), id]))
    }

    fn of_device(client: ClientId, description: &SessionDescription) -> Option<Self> {
        Some(Self::digest(&[b"device", &client.0, &description.mac_address()?.to_be_bytes()]))
    }

    fn of_gateway(client: ClientId, gateway: IpAddr) -> Self {
        let address = match gateway {
            IpAddr::V4(address) => address.to_ipv6_mapped(),
            IpAddr::V6(address) => address,
        };
        Self::digest(&[b"gateway", &client.0, &address.octets()])
    }

    /// FNV-1a.
    fn digest(parts: &[&[u8]]) -> Self {
        let mut digest = 0xcbf2_9ce4_8422_2325_u64;
        for byte in parts.iter().copied().flatten() {
            digest = (digest ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        }
        Self(digest)
    }
}

/// How well a session fits a report. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Fit {
    has_id: bool,
    has_mac_address: bool,
    has_whole_name: bool,
    awaits_accounting: bool,
    is_same_device: bool,
    number: u64,
}

impl Fit {
    fn of(session: &GatewaySession, report: &SessionDescription, named: Option<UserId>) -> Self {
        let own = &session.description;
        let name = report.get(SessionAttribute::EapIdentity).unwrap_or_default();
        Self {
            has_id: !session.status.has_ended() && session.has_id_of(report),
            has_mac_address: own.mac_address().is_some() && own.is_same_device(report),
            has_whole_name: named == Some(session.key.user)
                || own.written_names().any(|written| written.eq_ignore_ascii_case(name)),
            awaits_accounting: !session.is_confirmed && session.may_be_device_of(report),
            is_same_device: own.is_same_device(report),
            number: session.key.number,
        }
    }
}

impl State {
    /// The user whose session at `client` an accounting `report` is about. `named` is the user whom its name
    /// means today. `None`: nobody who fits has signed in there.
    pub fn accounted_user(
        &self,
        client: ClientId,
        report: &SessionDescription,
        named: Option<UserId>,
    ) -> Option<UserId> {
        let name = report.get(SessionAttribute::EapIdentity).and_then(bare_name);
        let namesakes = self.labelled(client, name.map(|name| Label::of_name(client, &name)));
        let own = named.into_iter().flat_map(|user| self.gateways.sessions.of(user));
        let by_name = namesakes.chain(own.filter(|it| it.client() == client));
        let fits = by_name.map(|it| (Fit::of(it, report, named), it.key.user));
        // A name that means another user today must fit by more than its first part.
        let fits = fits.filter(|(fit, _)| {
            named.is_none() || fit.has_id || fit.has_mac_address || fit.has_whole_name
        });
        if let Some((_, user)) = fits.max() {
            return Some(user);
        }
        // The gateway reports an anonymous outer identity, or no name. An IP address may be that of many users.
        let by_id = self.labelled(client, Label::of_id(client, report));
        let by_id = by_id.filter(|it| it.has_id_of(report));
        let by_device = self.labelled(client, Label::of_device(client, report));
        let by_device = by_device.filter(|it| it.description.is_same_device(report));
        let best = by_id.chain(by_device).max_by_key(|it| Fit::of(it, report, None));
        best.map(|it| it.key.user)
    }

    /// The sessions of `client` at the gateway that has sent `report`.
    pub fn sessions_at<'a>(
        &'a self,
        client: ClientId,
        report: &'a SessionDescription,
    ) -> impl Iterator<Item = &'a GatewaySession> {
        let sessions = &self.gateways.sessions;
        let keys = sessions.table.index().labels.find(Label::of_gateway(client, report.gateway));
        let found = keys.filter_map(move |key| sessions.get(key));
        found.filter(move |it| it.client() == client && it.description.is_at_same_gateway(report))
    }

    fn labelled(
        &self,
        client: ClientId,
        label: Option<Label>,
    ) -> impl Iterator<Item = &GatewaySession> {
        let sessions = &self.gateways.sessions;
        let keys =
            label.into_iter().flat_map(move |label| sessions.table.index().labels.find(label));
        let found = keys.take(CANDIDATES_MAX).filter_map(move |key| sessions.get(key));
        found.filter(move |it| it.client() == client)
    }
}

/// A name without its domain, case and padding.
fn bare_name(written: &[u8]) -> Option<UserName> {
    UserName::canonical(String::from_utf8_lossy(written).trim_end_matches('\0')).ok()
}
