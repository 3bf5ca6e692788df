//! Reduces sign-ins to the cases that a policy can tell apart.
//!
//! Their number grows with users, applications and methods, but not with sign-ins or addresses.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::net::IpAddr;

use ipnet::IpNet;
use smol_str::SmolStr;
use watchword_admin_kit::caller::owner::Transition;
use watchword_api::{ReasonCode, SignInStage};
use watchword_core::client::FirstFactor;
use watchword_core::format::LoginPreview;
use watchword_core::id::{ClientId, DeviceId, UserId};
use watchword_core::login::access::front::Front;
use watchword_core::login::attempt::{Acceptance, Asker, Attempt, Reason, Verdict};
use watchword_core::time::Timestamp;

/// Unknown names that are told apart, if they were accepted. Further ones count as one.
const ACCEPTED_NAMES_MAX: usize = 50_000;
/// The same if they were denied. Anybody can make these up, and must not crowd out the others.
const DENIED_NAMES_MAX: usize = if cfg!(test) { 2 } else { 1_000 };

/// Which sign-ins matter for a change, and which of their addresses are alike.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Selection {
    /// Sorted.
    clients: Vec<ClientId>,
    /// Those of them at which the change can decide whose password is checked.
    with_other_sources: Vec<ClientId>,
    /// Those at which it matters whether a gateway signs, each with the gateways that do.
    signing_gateways: BTreeMap<ClientId, BTreeSet<IpAddr>>,
    /// The trusted and denied networks, before and after the change. The smallest comes first.
    networks: Vec<IpNet>,
    since: Timestamp,
}

impl Selection {
    /// `clients` are sorted.
    pub(super) fn new(change: &Transition, clients: Vec<ClientId>, since: Timestamp) -> Self {
        let mut networks = Vec::new();
        for state in [&change.before, &change.after] {
            for client in clients.iter().filter_map(|id| state.client(*id)) {
                networks.extend_from_slice(&client.policy.trusted_networks);
                networks.extend_from_slice(&client.policy.denied_networks);
            }
        }
        networks.sort_unstable_by_key(|network| (Reverse(network.prefix_len()), *network));
        networks.dedup();
        let changes_sources = |id: &ClientId| {
            let [old, new] = [&change.before, &change.after].map(|state| {
                let sources = state.client(*id).map(|client| &client.policy.first_factor);
                (sources, state.front(Asker::Client(*id)) == Front::NoText)
            });
            old != new
        };
        let with_other_sources = clients.iter().copied().filter(changes_sources).collect();
        let signing = |id: &ClientId| Some((*id, signing_gateways(change, *id)?));
        let signing_gateways = clients.iter().filter_map(signing).collect();
        Self { clients, with_other_sources, signing_gateways, networks, since }
    }

    /// The smallest network that has `address`. Networks are nested or disjoint, so all addresses
    /// with the same answer are in the same networks.
    fn network_of(&self, address: &[u8]) -> Option<usize> {
        if self.networks.is_empty() {
            return None;
        }
        let address = str::from_utf8(address).ok()?.parse::<IpAddr>().ok()?.to_canonical();
        self.networks.iter().position(|network| network.contains(&address))
    }
}

/// The gateways of the RADIUS client `id` that sign their requests. `None`: the change leaves it its primary
/// authentication, so that does not matter.
fn signing_gateways(change: &Transition, id: ClientId) -> Option<BTreeSet<IpAddr>> {
    let old = change.before.client(id).filter(|it| it.radius().is_some())?;
    let new = change.after.client(id)?;
    if old.policy.first_factor == FirstFactor::None || new.policy.first_factor != FirstFactor::None
    {
        return None;
    }
    let known = change.after.capabilities_of(id).into_iter();
    Some(known.filter(|(_, shown)| shown.signs).map(|(address, _)| address.addr()).collect())
}

/// Sign-ins on which a change has the same effect.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Case {
    pub(super) client: ClientId,
    pub(super) who: Who,
    pub(super) method: Option<Method>,
    /// Whether the gateway signs its requests, if that matters and is known.
    pub(super) gateway_signs: Option<bool>,
    /// See [`Selection::network_of`].
    network: Option<usize>,
}

/// Who has signed in.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Who {
    User(UserId),
    /// A name that no user had. Empty: any of those that are not told apart.
    Unknown(SmolStr),
}

/// The device that has shown the second factor.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Method {
    /// By a passcode. For an app, that is another factor than an approval.
    Passcode(DeviceId),
    Other(DeviceId),
}

/// How many sign-ins there were, and when the last one was.
#[derive(Clone, Copy, Default)]
pub(super) struct Tally {
    pub(super) count: u64,
    pub(super) last: Timestamp,
}

impl Tally {
    pub(super) fn add(&mut self, other: Self) {
        self.count += other.count;
        self.last = self.last.max(other.last);
    }
}

/// The cases among some records. It takes them newest first, so it knows a step when it meets one.
pub(super) struct Cases {
    selection: Selection,
    tallies: HashMap<Case, Tally>,
    /// One address for each network, which stands for all of them.
    addresses: BTreeMap<usize, String>,
    unknown_names: HashSet<SmolStr>,
    /// The attempts still to come that a later one has continued.
    steps: HashSet<u64>,
}

impl Cases {
    pub(super) fn new(selection: Selection) -> Self {
        let (tallies, addresses, unknown_names, steps) = Default::default();
        Self { selection, tallies, addresses, unknown_names, steps }
    }

    /// Notes that the attempt with this number was only a step of a sign-in.
    pub(super) fn note_step(&mut self, attempt: u64) {
        self.steps.insert(attempt);
    }

    /// Whether [`Self::see_whole`] must get this attempt, because its gateway matters.
    pub(super) fn needs_whole(&self, login: &LoginPreview<'_>) -> bool {
        login.asker.client().is_some_and(|id| self.selection.signing_gateways.contains_key(&id))
    }

    /// Counts an attempt, if it matters.
    pub(super) fn see(&mut self, login: &LoginPreview<'_>) {
        self.count(login, None);
    }

    /// The same with its whole record.
    pub(super) fn see_whole(&mut self, number: u64, attempt: &Attempt) {
        let login = LoginPreview {
            number,
            time: attempt.time,
            asker: attempt.asker,
            user: attempt.user,
            username: attempt.username.as_bytes().into(),
            remote: attempt.remote.as_bytes().into(),
            verdict: attempt.verdict,
        };
        let signing = login.asker.client().and_then(|id| self.selection.signing_gateways.get(&id));
        let gateway = attempt.gateway.as_ref().zip(signing);
        let signs = gateway.map(|(gateway, signing)| signing.contains(&gateway.address));
        self.count(&login, signs);
    }

    fn count(&mut self, login: &LoginPreview<'_>, gateway_signs: Option<bool>) {
        let is_step = !self.steps.is_empty() && self.steps.remove(&login.number);
        let Asker::Client(client) = login.asker else { return };
        if is_step
            || login.time < self.selection.since
            || self.selection.clients.binary_search(&client).is_err()
            || !(depends_on_policy(login.verdict)
                || (depends_on_sources(login.verdict) && self.has_other_sources(client)))
        {
            return;
        }
        let network = self.selection.network_of(&login.remote);
        if let Some(network) = network {
            let address = || String::from_utf8_lossy(&login.remote).into_owned();
            self.addresses.entry(network).or_insert_with(address);
        }
        let who = login.user.map_or_else(|| Who::Unknown(self.unknown_name(login)), Who::User);
        let method = match login.verdict {
            Verdict::Accepted(Acceptance::Passcode(device)) => Some(Method::Passcode(device)),
            Verdict::Accepted(by) => by.device().map(Method::Other),
            Verdict::Refused(_) => None,
        };
        let case = Case { client, who, method, gateway_signs, network };
        let tally = self.tallies.entry(case).or_default();
        tally.add(Tally { count: 1, last: login.time });
    }

    /// Each case with its tally, in no order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Case, Tally)> {
        self.tallies.iter().map(|(case, tally)| (case, *tally))
    }

    /// Whether the change can decide whose password is checked at `client`.
    pub(super) fn has_other_sources(&self, client: ClientId) -> bool {
        self.selection.with_other_sources.contains(&client)
    }

    /// An address that stands for those of `case`. Empty if they are in none of the networks.
    pub(super) fn address_of(&self, case: &Case) -> &str {
        case.network.and_then(|network| self.addresses.get(&network)).map_or("", String::as_str)
    }

    fn unknown_name(&mut self, login: &LoginPreview<'_>) -> SmolStr {
        let name = SmolStr::new(String::from_utf8_lossy(&login.username));
        let names_max = if login.is_accepted() { ACCEPTED_NAMES_MAX } else { DENIED_NAMES_MAX };
        if self.unknown_names.len() < names_max {
            self.unknown_names.insert(name.clone());
        }
        self.unknown_names.get(&name).cloned().unwrap_or_default()
    }
}

/// Whether another policy could have ended the sign-in otherwise. No policy accepts a wrong password.
fn depends_on_policy(verdict: Verdict) -> bool {
    match verdict {
        Verdict::Accepted(_)
        | Verdict::Refused(
            Reason::NotInGroup | Reason::NetworkDenied | Reason::UserUnknown | Reason::UserDisabled,
        ) => true,
        Verdict::Refused(reason) => {
            ReasonCode::from(reason).failed_at() == Some(SignInStage::SecondFactor)
        }
    }
}

/// Whether the sign-in was denied because no source could check its password.
fn depends_on_sources(verdict: Verdict) -> bool {
    matches!(
        verdict,
        Verdict::Refused(
            Reason::PasswordMissing | Reason::NotInDirectory | Reason::PasswordUncheckable
        )
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const VPN: ClientId = ClientId([1; 16]);
    const JO: UserId = UserId([2; 16]);

    fn cases(networks: &[&str]) -> Cases {
        let networks = networks.iter().map(|text| text.parse().expect("a network")).collect();
        Cases::new(Selection {
            clients: vec![VPN],
            with_other_sources: Vec::new(),
            signing_gateways: BTreeMap::new(),
            networks,
            since: Timestamp(100),
        })
    }

    fn login(remote: &str) -> LoginPreview<'_> {
        LoginPreview {
            number: 0,
            time: Timestamp(100),
            asker: Asker::Client(VPN),
            user: Some(JO),
            username: b"jo".as_slice().into(),
            remote: remote.as_bytes().into(),
            verdict: Verdict::Accepted(Acceptance::FirstFactor),
        }
    }

    #[test]
    fn addresses_in_the_same_networks_are_one_case() {
        let mut cases = cases(&["10.1.0.0/16", "10.0.0.0/8"]);
        for remote in ["10.1.0.1", "::ffff:10.1.0.2", "10.2.0.1", "192.0.2.1", "a phone", ""] {
            cases.see(&login(remote));
        }
        let mut found: Vec<_> =
            cases.iter().map(|(case, tally)| (cases.address_of(case), tally.count)).collect();
        found.sort_unstable();
        assert_eq!(found, [("", 3), ("10.1.0.1", 2), ("10.2.0.1", 1)]);
    }

    #[test]
    fn steps_tests_wrong_passwords_and_old_sign_ins_do_not_count() {
        let mut cases = cases(&[]);
        let denied = |reason| LoginPreview { verdict: Verdict::Refused(reason), ..login("") };
        cases.note_step(7);
        for login in [
            LoginPreview { number: 7, ..denied(Reason::PinExpired) },
            denied(Reason::Superseded),
            denied(Reason::PasswordWrong),
            LoginPreview { asker: Asker::AdminTest, ..login("") },
            LoginPreview { asker: Asker::StepUp(VPN), ..login("") },
            LoginPreview { asker: Asker::Client(ClientId([9; 16])), ..login("") },
            LoginPreview { time: Timestamp(99), ..login("") },
        ] {
            cases.see(&login);
            assert_eq!(cases.iter().count(), 0, "{login:?}");
        }
        assert!(cases.steps.is_empty(), "a step is forgotten once it was met");
        cases.see(&denied(Reason::FactorNotAllowed));
        assert_eq!(cases.iter().count(), 1);
    }

    #[test]
    fn guessed_names_take_bounded_memory_and_hide_no_accepted_name() {
        let mut cases = cases(&[]);
        let unknown = |name: &'static str| LoginPreview {
            user: None,
            username: name.as_bytes().into(),
            ..login("")
        };
        for name in ["a", "b", "c", "d", "a"] {
            let verdict = Verdict::Refused(Reason::UserUnknown);
            cases.see(&LoginPreview { verdict, ..unknown(name) });
        }
        cases.see(&unknown("printer"));
        let found: HashMap<_, _> =
            cases.iter().map(|(case, tally)| (case.who.clone(), tally.count)).collect();
        let expected = [("a", 2), ("b", 1), ("", 2), ("printer", 1)];
        let expected = expected.map(|(name, count)| (Who::Unknown(name.into()), count));
        assert_eq!(found, HashMap::from(expected));
    }
}
