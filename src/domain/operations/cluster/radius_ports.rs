//! Where a node answers RADIUS, as gateways reach it.

use std::net::{IpAddr, SocketAddr};

use url::Url;
use watchword_admin_kit::Caller;
use watchword_api::RadiusListenerView;
use watchword_core::state::State;

pub fn radius_listeners(caller: &Caller, state: &State) -> Vec<RadiusListenerView> {
    let own = state.nodes().get(caller.node()).and_then(|node| node.address.rsplit_once(':'));
    let own = caller.host.full_host_name.as_deref().or(own.map(|(host, _)| host));
    // A single node need not have an address for peers. The portal's host is then its own.
    let portal = Url::parse(&state.settings().app_url()).ok();
    let portal =
        portal.as_ref().and_then(Url::host_str).filter(|_| state.nodes().full().count() == 1);
    let hosts = own.into_iter().chain(portal).map(|host| host.trim_matches(['[', ']']));
    let own_host = hosts.min_by_key(|host| is_local(host)).unwrap_or("localhost");
    let view = |address: &SocketAddr| {
        let host = match address.ip().is_unspecified() {
            true => own_host.to_owned(),
            false => address.ip().to_string(),
        };
        RadiusListenerView { is_local: is_local(&host), host, port: address.port() }
    };
    let mut views: Vec<_> = caller.host.radius_addresses.iter().map(view).collect();
    // The wildcards of IPv4 and IPv6 are one server.
    views.dedup_by(|one, other| one.host == other.host && one.port == other.port);
    views
}

fn is_local(host: &str) -> bool {
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}
