//! What OpenID Connect, SAML and forward-auth share: the mapping of attributes, and the filter on groups.

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{Advice, ClientEdit, ClientProtocol, listed};
use watchword_core::client::{Client, MappedAttribute, UserAttribute, WebClient, WebProtocol};
use watchword_core::command::ClientFields;
use watchword_core::state::State;
use watchword_core::user::attribute::{GIVEN_NAME, SID, SURNAME};

use super::changed_list;

/// The attributes that a source reads only if it is told to, each with what people call it.
const SYNCED: [(&str, &str); 3] = [(GIVEN_NAME, "given name"), (SURNAME, "surname"), (SID, "SID")];

/// The mapping that was `typed`, or else `old`.
pub(super) fn changed(
    typed: &Option<Vec<String>>,
    old: &[MappedAttribute],
) -> Result<Arc<[MappedAttribute]>> {
    let mapping = changed_list(typed, old, parse)?;
    let mut names: Vec<_> = mapping.iter().map(|attribute| &attribute.name).collect();
    names.sort_unstable();
    if let Some([name, _]) = names.windows(2).find(|pair| pair.first() == pair.last()) {
        return Err(AdminError::field(
            "attributes",
            format!("attribute {name} is listed more than once"),
        ));
    }
    Ok(mapping)
}

/// Removes and adds single attributes.
pub(crate) fn edit_mapping(fields: &mut ClientFields, edit: &ClientEdit) -> Result<()> {
    if edit.add_attributes.is_empty() && edit.remove_attributes.is_empty() {
        return Ok(());
    }
    let protocol = if let ClientFields::Web(web) = fields { Some(&mut web.protocol) } else { None };
    let stored = match protocol {
        Some(WebProtocol::Oidc(oidc)) => &mut oidc.attributes,
        Some(WebProtocol::Saml(saml)) => &mut saml.attributes,
        Some(WebProtocol::Proxy(proxy)) => &mut proxy.attributes,
        Some(WebProtocol::Entra(_)) | None => {
            return Err(AdminError::invalid(
                "only OpenID Connect, SAML and forward-auth applications have attribute mappings",
            ));
        }
    };
    let mut mapping = stored.to_vec();
    for name in &edit.remove_attributes {
        if stored.iter().all(|it| &*it.name != name.trim()) {
            let known: Vec<_> = stored.iter().map(|it| &*it.name).collect();
            let known = if known.is_empty() { "none".to_owned() } else { listed(known, "and") };
            let reason = format!("attribute {name:?} not found; the application has {known}");
            return Err(AdminError::field("remove_attributes", reason));
        }
        mapping.retain(|it| &*it.name != name.trim());
    }
    for text in &edit.add_attributes {
        let added = parse(text)?;
        match mapping.iter_mut().find(|it| it.name == added.name) {
            Some(same) => *same = added,
            None => mapping.push(added),
        }
    }
    *stored = mapping.into();
    Ok(())
}

pub(super) fn parse(text: &str) -> Result<MappedAttribute> {
    text.parse().map_err(|reason: String| AdminError::field("attributes", reason))
}

/// Applies the fields that the API has in each protocol, and the state in none.
pub(super) fn with_shared_fields(web: WebClient, change: &ClientProtocol) -> Result<WebClient> {
    let (filter, signal) = match change {
        ClientProtocol::Oidc(it) => (&it.group_filter, it.phishing_resistant_signal),
        ClientProtocol::Saml(it) => (&it.group_filter, it.phishing_resistant_signal),
        ClientProtocol::ForwardAuth(it) => (&it.group_filter, None),
        _ => return Ok(web),
    };
    Ok(WebClient {
        group_filter: changed_list(filter, &web.group_filter, |pattern| Ok(pattern.into()))?,
        signals_phishing_resistance: signal.unwrap_or(web.signals_phishing_resistance),
        ..web
    })
}

/// Sources from before feature level 4 read no further attributes, so their users would lack the values.
pub(crate) fn source_advice(state: &State, client: &Client) -> Option<Advice> {
    let protocol = &client.web()?.protocol;
    let name_id = if let WebProtocol::Saml(saml) = protocol { saml.name_id.as_ref() } else { None };
    let values = protocol.attributes().iter().map(|it| &it.value).chain(name_id);
    let needed: Vec<_> = values.filter_map(UserAttribute::stored_name).collect();
    let mut gaps = Vec::new();
    for (_, source) in state.sources() {
        let is_read = |name: &str| source.attributes.iter().any(|it| &*it.name == name);
        let unread = SYNCED.into_iter().filter(|(name, _)| needed.contains(name) && !is_read(name));
        let unread: Vec<_> = unread.map(|(_, label)| label).collect();
        if !unread.is_empty() {
            gaps.push(format!("source {} does not sync the {}", source.name, listed(unread, "or")));
        }
    }
    (!gaps.is_empty()).then(|| {
        let text = format!(
            "the attribute mapping of application {} needs values that some users lack: {}; add \
             them to the source's user attributes",
            client.name,
            listed(gaps, "and")
        );
        text.into()
    })
}
