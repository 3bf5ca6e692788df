//! Host names and ports.

use watchword_core::state::State;

/// The usual ports with TLS, and without.
pub const SYSLOG_PORT: u16 = 6514;

/// The host at which people reach the nodes over HTTPS, if the settings name one.
pub fn public_host(state: &State) -> Option<String> {
    let url =
        url::Url::parse(&state.settings().app_url()).ok().filter(|it| it.scheme() == "https")?;
    Some(url.host_str()?.trim_matches(['[', ']']).to_owned())
}

/// `HOST[:PORT]`, an IPv6 address in brackets; `None` when it is something else.
pub fn host_and_port(text: &str, standard: u16) -> Option<(&str, u16)> {
    let text = text.strip_suffix('/').unwrap_or(text);
    let (host, port) = match text.strip_prefix('[') {
        Some(rest) => {
            let (host, port) = rest.split_once(']')?;
            host.parse::<std::net::Ipv6Addr>().ok()?;
            (host, if port.is_empty() { None } else { Some(port.strip_prefix(':')?) })
        }
        None => match text.split_once(':') {
            Some((host, port)) => (host, Some(port)),
            None => (text, None),
        },
    };
    let port = port.map_or(Ok(standard), str::parse).ok()?;
    let is_name = !host.is_empty() && !host.contains(['/', '?', '#', '@', ' ', '[', ']']);
    (is_name && port != 0).then_some((host, port))
}
