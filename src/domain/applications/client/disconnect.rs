//! An application's Disconnect settings: reads them from a request, and shows them.

use std::net::IpAddr;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    Advice, DISCONNECT_ATTRIBUTES, DISCONNECT_LIMIT_DEFAULT, DISCONNECT_PORT_DEFAULT,
    DISCONNECT_PRESETS, DisconnectPreset, DisconnectView, PolicyChange, Remedy,
};
use watchword_core::gateway::{DisconnectRule, DisconnectTarget, SessionAttribute};
use watchword_core::id::ClientId;
use watchword_core::limits::DISCONNECT_LIMIT_MAX;
use watchword_core::state::State;

/// What an edit of the application `id` has done to its sessions, if an administrator must act.
pub(super) fn warning(before: &State, after: &State, id: ClientId) -> Option<Advice> {
    if before.disconnect_rule(id).is_some() && after.disconnect_rule(id).is_none() {
        let text = "Disconnect is off, and its sessions and queued disconnects are discarded; \
                    sessions that are still connected can be ended only on the gateway";
        return Some(text.to_owned().into());
    }
    let is_held = after.held_sessions(id).count() > before.held_sessions(id).count();
    let text = "this change exceeds the approval threshold, so users who lost access stay connected \
                until you approve";
    is_held.then(|| Advice::new(text, Remedy::ReviewDisconnects))
}

/// `old` with these changes. A new preset brings its port, unless the administrator has chosen another.
pub(super) fn changed(
    change: &PolicyChange,
    old: Option<&DisconnectRule>,
) -> Result<Option<Arc<DisconnectRule>>> {
    let attributes = match (change.disconnect.as_deref().map(str::trim), old) {
        (Some("" | "none"), _) | (None, None) => return check_unused(change).map(|()| None),
        (Some(text), _) => parse_attributes(text)?,
        (None, Some(old)) => old.attributes.clone(),
    };
    let own_port = old.filter(|old| old.port != default_port(&old.attributes)).map(|old| old.port);
    let rule = DisconnectRule {
        target: match &change.disconnect_address {
            Some(text) => parse_target(text.trim())?,
            None => old.map_or(DisconnectTarget::Source, |old| old.target),
        },
        port: change.disconnect_port.or(own_port).unwrap_or_else(|| default_port(&attributes)),
        limit: change
            .disconnect_limit
            .or(old.map(|old| old.limit))
            .unwrap_or(DISCONNECT_LIMIT_DEFAULT),
        attributes,
    };
    if rule.port == 0 {
        return Err(AdminError::field(
            "disconnect_port",
            "the Disconnect port must be between 1 and 65535",
        ));
    }
    if rule.limit > DISCONNECT_LIMIT_MAX {
        let text =
            format!("the Disconnect approval threshold must be {DISCONNECT_LIMIT_MAX} or less");
        return Err(AdminError::field("disconnect_limit", text));
    }
    Ok(Some(Arc::new(rule)))
}

pub(super) fn view(rule: &DisconnectRule) -> DisconnectView {
    let names = DISCONNECT_ATTRIBUTES
        .iter()
        .filter(|(_, it)| rule.attributes.contains(it))
        .map(|(name, _)| *name);
    let listed = || names.collect::<Vec<_>>().join(",");
    DisconnectView {
        attributes: preset_of(&rule.attributes).map_or_else(listed, |preset| preset.id.to_owned()),
        address: match rule.target {
            DisconnectTarget::Source => "source".to_owned(),
            DisconnectTarget::NasAddress => "nas-ip".to_owned(),
            DisconnectTarget::Fixed(address) => address.to_string(),
        },
        port: rule.port,
        limit: rule.limit,
    }
}

fn check_unused(change: &PolicyChange) -> Result<()> {
    if change.disconnect_address.is_some()
        || change.disconnect_port.is_some()
        || change.disconnect_limit.is_some()
    {
        let text = "the Disconnect address, port and threshold require Disconnect; select a preset";
        return Err(AdminError::field("disconnect", text));
    }
    Ok(())
}

fn parse_attributes(text: &str) -> Result<Arc<[SessionAttribute]>> {
    if let Some(preset) =
        DISCONNECT_PRESETS.iter().find(|preset| preset.id.eq_ignore_ascii_case(text))
    {
        return Ok(preset.attributes.into());
    }
    let invalid = |text: String| AdminError::field("disconnect", text);
    let mut attributes = Vec::new();
    for name in text.split(',').map(str::trim) {
        let known =
            DISCONNECT_ATTRIBUTES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let (_, attribute) = known.ok_or_else(|| {
            invalid(format!(
                "unknown Disconnect preset or attribute {name:?}; use none, one of {}, or a list of {}",
                DISCONNECT_PRESETS.map(|preset| preset.id).join(", "),
                DISCONNECT_ATTRIBUTES.map(|(name, _)| name).join(", ")
            ))
        })?;
        attributes.push(*attribute);
    }
    attributes.sort_unstable();
    attributes.dedup();
    if attributes.contains(&SessionAttribute::UserName)
        && attributes.contains(&SessionAttribute::EapIdentity)
    {
        return Err(invalid(
            "user-name and eap-identity both set User-Name; use one of them".to_owned(),
        ));
    }
    if !attributes.iter().any(|attribute| attribute.identifies_session()) {
        return Err(invalid(format!(
            "{text:?} identifies only the gateway; add an attribute such as user-name"
        )));
    }
    Ok(attributes.into())
}

fn parse_target(text: &str) -> Result<DisconnectTarget> {
    let address =
        text.parse::<IpAddr>().ok().filter(|it| !it.is_unspecified() && !it.is_multicast());
    match (text, address) {
        ("source", _) => Ok(DisconnectTarget::Source),
        ("nas-ip", _) => Ok(DisconnectTarget::NasAddress),
        (_, Some(address)) => Ok(DisconnectTarget::Fixed(address.to_canonical())),
        (_, None) => Err(AdminError::field(
            "disconnect_address",
            format!("invalid Disconnect address {text:?}; use source, nas-ip or an IP address"),
        )),
    }
}

fn preset_of(attributes: &[SessionAttribute]) -> Option<&'static DisconnectPreset> {
    DISCONNECT_PRESETS.iter().find(|preset| preset.attributes == attributes)
}

fn default_port(attributes: &[SessionAttribute]) -> u16 {
    preset_of(attributes).map_or(DISCONNECT_PORT_DEFAULT, |preset| preset.port)
}
