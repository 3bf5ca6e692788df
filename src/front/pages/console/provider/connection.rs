//! The fields that say how nodes connect to a provider: its host, its certificate, and how long they
//! wait.

use watchword_api::{PROVIDER_TIMEOUT_MS, ProviderView};

use crate::console::component::{Field, Mistake};
use crate::console::shared::form_data::FormData;

/// What the nodes take if nothing is said.
pub(super) const USUAL_TIMEOUT_MS: u64 = 5_000;

pub(super) fn host_field(label: &str, example: &str) -> Field {
    Field::text("host", label)
        .sent_as(&["address"])
        .hint(format!("Hostname or IP address, such as {example}."))
}

/// The host with its port, as the API takes them. A port may also be pasted behind the host.
pub(super) fn address(form: &FormData) -> Result<String, Mistake> {
    let text = "Enter the server's hostname or IP address";
    let host = form.given("host").ok_or(Mistake { field: "host", text })?;
    let is_bare_ipv6 = host.parse::<std::net::Ipv6Addr>().is_ok();
    let host = if is_bare_ipv6 { format!("[{host}]") } else { host.to_owned() };
    let Some(port) = form.given("port") else { return Ok(host) };
    if host.contains(':') && !host.ends_with(']') {
        return Err(Mistake { field: "host", text: "Enter the hostname without a port" });
    }
    match port.parse::<u16>() {
        Ok(1..) => Ok(format!("{host}:{port}")),
        _ => Err(Mistake { field: "port", text: "Enter a port from 1 to 65535" }),
    }
}

pub(super) fn timeout_field(now_ms: u64) -> Field {
    let seconds = 1..=PROVIDER_TIMEOUT_MS.end() / 1_000;
    Field::number("timeout", "Timeout", seconds, "seconds")
        .sent_as(&["timeout_ms"])
        .value(now_ms.div_ceil(1_000).to_string())
}

pub(super) fn timeout_ms(form: &FormData) -> Result<Option<u64>, Mistake> {
    let seconds = form.optional_number("timeout");
    let seconds =
        seconds.map_err(|_| Mistake { field: "timeout", text: "Enter a whole number" })?;
    Ok(seconds.map(|seconds| seconds.saturating_mul(1_000)))
}

/// The fields for the provider's own limits on these `units`.
pub(super) fn limit_fields(units: &'static str, now: Option<&ProviderView>) -> [Field; 2] {
    let field = |name, label, value: Option<u32>| {
        Field::number(name, label, 0..=u32::MAX.into(), units)
            .optional()
            .hint("Leave blank to use the preset. 0 means no limit.")
            .value(value.map(|value| value.to_string()).unwrap_or_default())
    };
    [
        field("per_minute", "Limit per minute", now.and_then(|now| now.per_minute)),
        field("per_day", "Limit per day", now.and_then(|now| now.per_day)),
    ]
}

pub(super) fn limit(form: &FormData, field: &'static str) -> Result<Option<u32>, Mistake> {
    form.given(field)
        .map(str::parse)
        .transpose()
        .map_err(|_| Mistake { field, text: "Enter a whole number" })
}

pub(super) fn trust_fields(authorities: &[String], fingerprints: &[String]) -> [Field; 2] {
    [
        Field::lines("authorities", "CA certificate")
            .hint("PEM format. Required only if the nodes' operating system does not trust the CA.")
            .value(authorities.join("\n")),
        Field::lines("fingerprints", "Server certificate fingerprints")
            .hint("Alternative to a CA certificate. Enter one SHA-256 fingerprint per line.")
            .value(fingerprints.join("\n")),
    ]
}

pub(super) fn authorities(form: &FormData) -> Option<Vec<String>> {
    form.text("authorities").map(|pem| vec![pem])
}

/// Those that were typed, and the one that a button has accepted.
pub(super) fn fingerprints(form: &FormData) -> Option<Vec<String>> {
    Some([form.list("fingerprints"), form.list("trust")].concat()).filter(|all| !all.is_empty())
}
