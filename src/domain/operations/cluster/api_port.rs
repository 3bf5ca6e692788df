//! Where a node serves the API, as programs reach it.

use std::net::{IpAddr, SocketAddr};

use data_encoding::HEXLOWER;
use watchword_admin_kit::Caller;
use watchword_api::ApiListenerView;
use watchword_core::sha256::sha256;
use watchword_core::state::State;

pub fn api_listener(caller: &Caller, state: &State) -> Option<ApiListenerView> {
    let address = caller.host.api_address?;
    let (_, certificate) =
        caller.host.certificates.iter().find(|(section, _)| *section == "https")?;
    let (own_host, _) = state.nodes().get(caller.node())?.address.rsplit_once(':')?;
    let (ip, own_host) = (address.ip(), own_host.trim_matches(['[', ']']));
    let is_name_better = !ip.is_loopback() && certificate.is_for(own_host);
    let host = match ip.is_unspecified() || is_name_better {
        true => own_host.to_owned(),
        false => ip.to_string(),
    };
    let (authority, is_local) = match host.parse::<IpAddr>() {
        Ok(ip) => (SocketAddr::new(ip, address.port()).to_string(), ip.is_loopback()),
        Err(_) => (format!("{host}:{}", address.port()), host == "localhost"),
    };
    let chain = certificate.chain();
    let fingerprint = HEXLOWER.encode(&sha256(chain.first()?));
    Some(ApiListenerView { url: format!("https://{authority}"), is_local, fingerprint })
}
