//! The fields with which a RADIUS application ends sessions at its gateways.

use watchword_api::{
    ClientType, ClientView, DISCONNECT_ATTRIBUTES, DISCONNECT_LIMIT_DEFAULT, DISCONNECT_LIMIT_MAX,
    DISCONNECT_PORT_DEFAULT, DISCONNECT_PRESETS, PolicyChange,
};

use crate::console::component::{Changes, Field, Mistake};

const SWITCH: &str = "uses_disconnect";
const PRESET: &str = "disconnect_preset";
const CUSTOM: &str = "custom";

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
    let names = DISCONNECT_ATTRIBUTES.map(|(name, _)| name).join(", ");
    vec![
        switch,
        Field::choice(PRESET, "Gateway type", presets).value(if is_preset { attributes } else { CUSTOM }).only_if(SWITCH, "yes"),
        Field::text("disconnect", "Attributes")
            .hint(format!("Comma-separated list of: {names}."))
            .value(if is_preset { "" } else { attributes })
            .only_if(PRESET, CUSTOM),
        Field::text("disconnect_address", "Disconnect address")
            .hint("Enter “source” for the gateway’s source address, “nas-ip” behind a load balancer, or an IP address.")
            .value(now.map_or("source", |now| &now.address))
            .only_if(SWITCH, "yes"),
        Field::number("disconnect_port", "Disconnect port", 1..=u16::MAX.into(), "(UDP)")
            .hint("Unless you change it, the port follows the gateway type.")
            .value(now.map_or(DISCONNECT_PORT_DEFAULT, |now| now.port).to_string())
            .only_if(SWITCH, "yes"),
        Field::number("disconnect_limit", "Approval threshold", 0..=DISCONNECT_LIMIT_MAX.into(), "users per hour")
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
        CUSTOM => form
            .text("disconnect")
            .ok_or(Mistake { field: "disconnect", text: "Enter at least one attribute" })?,
        preset => preset.to_owned(),
    };
    let is_changed = [SWITCH, PRESET, "disconnect"].iter().any(|name| changes.text(name).is_some());
    Ok(PolicyChange {
        disconnect: is_changed.then_some(attributes),
        disconnect_address: changes.text("disconnect_address"),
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
