//! The metrics of the leases.

use watchword_admin_kit::Caller;
use watchword_api::LeaseState;
use watchword_core::alone::Lease;
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;

use super::view::{Standing, now, site_of, standing};

/// The names and the values of gauges.
type Gauges = Vec<(&'static str, u64)>;

/// The site, the id and the gauges of each deputy.
pub fn deputy_gauges(caller: &Caller) -> Vec<(String, NodeId, Gauges)> {
    let state = caller.cluster.state();
    let seconds = |time: Option<Timestamp>| time.map_or(0, |time| time.seconds());
    let gauges = |(deputy, lease): (NodeId, &Lease)| {
        let Standing { state: standing, since, until } = standing(caller, &state, deputy, lease);
        let mut gauges: Gauges = vec![
            ("watchword_site_alone", standing.may_be_alone().into()),
            ("watchword_site_alone_since_timestamp_seconds", seconds(since)),
            ("watchword_lease_end_timestamp_seconds", seconds(until)),
            ("watchword_lease_objection_timestamp_seconds", seconds(lease.last_objection)),
        ];
        if deputy == caller.node() {
            let waiting = caller.logins.deputy.deputy_status().waiting_logins;
            gauges.push(("watchword_deputy_silent", (standing == LeaseState::Silent).into()));
            gauges.push(("watchword_deputy_waiting_logins", waiting as u64));
        }
        (site_of(&state, deputy), deputy, gauges)
    };
    state.leases().iter().map(gauges).collect()
}

/// For how many more seconds some odd time steps are nobody's.
pub fn seconds_of_closed_steps(caller: &Caller) -> u64 {
    caller.cluster.look(|state| {
        let (leases, now) = (state.leases(), now(state));
        let ends = leases.iter().map(|(_, lease)| lease.doubt_until);
        ends.chain(leases.lost_until(now)).max().map_or(0, |end| end.ms_since(now) / 1000)
    })
}
