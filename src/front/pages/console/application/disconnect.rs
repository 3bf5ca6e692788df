//! The fields with which a RADIUS application ends sessions at its gateways.

use watchword_api::{
    ClientType, ClientView, DISCONNECT_ATTRIBUTES, DISCONNECT_LIMIT_DEFAULT, DISCONNECT_LIMIT_MAX,
    DISCONNECT_PORT_DEFAULT, DISCONNECT_PRESETS, PolicyChange,
};

use crate::console::component::{Changes, Field, Mistake};

const SWITCH: &str = "uses_disconnect";
const PRESET: &str = "disconnect_preset";
const CUSTOM: &str = "custom";
const TARGET: &str = "disconnect_target";
const FIXED: &str = "fixed";
const TARGETS: [(&str, &str); 3] = [
    ("source", "The gateway’s source address"),
    ("nas-ip", "Its NAS-IP-Address (behind a load balancer)"),
    (FIXED, "A fixed IP address"),
];

/// Empty for other kinds of application.
pub(super) fn fields(client: &ClientView) -> Vec<Field> {
    if client.kind != ClientType::Radius {
        return Vec::new();
    }
    let now = client.disconnect.as_ref();
    let attributes = now.map_or("standard", |now| &now.attributes);
    let is_preset = DISCONNECT_PRESETS.iter().any(|preset| preset.id == attributes);
    let presets = DISCONNECT_PRESETS
        .iter()
        .map(|preset| (preset.id, preset.title))
        .chain([(CUSTOM, "Custom attributes")]);
    let switch =
        Field::switch(SWITCH, "Disconnect users who lose access (RFC 5176)", now.is_some())
            .hint("Without this, blocking a user does not end a VPN or Wi-Fi session.");
    let names = DISCONNECT_ATTRIBUTES.map(|(name, _)| (name, name));
    let address = now.map_or("source", |now| &now.address);
    let is_fixed = TARGETS.iter().all(|(target, _)| *target != address);
    vec![
        switch,
        Field::choice(PRESET, "Gateway type", presets)
            .value(if is_preset { attributes } else { CUSTOM })
            .only_if(SWITCH, "yes"),
        Field::ticks("disconnect", "Attributes", names)
            .value(if is_preset { String::new() } else { attributes.replace(',', "\n") })
            .only_if(PRESET, CUSTOM),
        Field::choice(TARGET, "Send requests to", TARGETS)
            .value(if is_fixed { FIXED } else { address })
            .only_if(SWITCH, "yes"),
        Field::text("disconnect_address", "IP address")
            .value(if is_fixed { address } else { "" })
            .only_if(TARGET, FIXED),
        Field::number("disconnect_port", "Disconnect port", 1..=u16::MAX.into(), "(UDP)")
            .hint("Unless you change it, the port follows the gateway type.")
            .value(now.map_or(DISCONNECT_PORT_DEFAULT, |now| now.port).to_string())
            .only_if(SWITCH, "yes"),
        Field::number(
            "disconnect_limit",
            "Approval threshold",
            0..=DISCONNECT_LIMIT_MAX.into(),
            "users per hour",
        )
        .hint("Further disconnects wait for an administrator's approval.")
        .value(now.map_or(DISCONNECT_LIMIT_DEFAULT, |now| now.limit).to_string())
        .only_if(SWITCH, "yes"),
    ]
}

/// `policy` with what was changed in these fields.
pub(super) fn read(changes: &Changes<'_>, policy: PolicyChange) -> Result<PolicyChange, Mistake> {
    let form = changes.form;
    if !form.has(SWITCH) {
        return Ok(PolicyChange {
            disconnect: changes.text(SWITCH).map(|_| "none".to_owned()),
            ..policy
        });
    }
    let attributes = match form.get(PRESET) {
        CUSTOM => form.ticked("disconnect").join(","),
        preset => preset.to_owned(),
    };
    if attributes.is_empty() {
        return Err(Mistake { field: "disconnect", text: "Select at least one attribute" });
    }
    let address = match form.get(TARGET) {
        FIXED => form
            .given("disconnect_address")
            .ok_or(Mistake { field: "disconnect_address", text: "Enter an IP address" })?,
        target => target,
    };
    let is_changed = |names: &[&str]| names.iter().any(|name| changes.text(name).is_some());
    Ok(PolicyChange {
        disconnect: is_changed(&[SWITCH, PRESET, "disconnect"]).then_some(attributes),
        disconnect_address: is_changed(&[TARGET, "disconnect_address"]).then(|| address.to_owned()),
        disconnect_port: number(changes, "disconnect_port")?,
        disconnect_limit: number(changes, "disconnect_limit")?,
        ..policy
    })
}

fn number<T: std::str::FromStr>(
    changes: &Changes<'_>,
    field: &'static str,
) -> Result<Option<T>, Mistake> {
    let parsed = changes.text(field).map(|text| text.parse()).transpose();
    parsed.map_err(|_| Mistake { field, text: "Enter a whole number in the allowed range" })
}
