//! What a change of the public URL breaks. Browsers, phones and applications have stored the old one, and
//! fail without a trace at the nodes.

use std::collections::BTreeSet;

use url::Url;
use watchword_api::listed;
use watchword_core::client::ClientKind;
use watchword_core::settings::Settings;
use watchword_core::state::State;
use watchword_core::user::device::Kind;

/// One sentence for each kind of thing that stops working when the settings of `before` become `after`.
/// It reads all devices if the URL changes.
pub(crate) fn consequences(before: &State, after: &Settings) -> Vec<String> {
    let (old, new) = (before.settings().app_url(), after.app_url());
    if old.is_empty() || old == new || after.previous_url().is_some_and(|kept| kept == old) {
        return Vec::new();
    }
    let (mut passkey_users, mut phones) = (BTreeSet::new(), 0_usize);
    for (_, device) in before.devices() {
        match device.kind {
            Kind::Passkey(_) if host(&old) != host(&new) => passkey_users.extend(device.user),
            Kind::App { .. } => phones += 1,
            _ => {}
        }
    }
    let clients = before.clients().filter(|(id, client)| match client.kind {
        ClientKind::Web(_) | ClientKind::Adfs(_) | ClientKind::PrivacyIdea(_) => true,
        ClientKind::Sdk => before.source_of_client(*id).is_some(),
        ClientKind::Radius(_) | ClientKind::Radsec(_) | ClientKind::Ldap(_) => false,
    });
    let applications = listed(clients.map(|(_, client)| &client.name), "and");
    let users = passkey_users.len();
    let mut all: Vec<_> = [
        (users > 0).then(|| format!("Passkeys will stop working (affected users: {users}).")),
        (phones > 0).then(|| {
            format!("Enrolled phones will stop working unless {old} stays reachable (affected phones: {phones}).")
        }),
        (!applications.is_empty()).then(|| {
            format!("Applications configured with the URL {old} will stop working: {applications}.")
        }),
    ]
    .into_iter()
    .flatten()
    .collect();
    if !all.is_empty() {
        all.push(format!(
            "To keep them working while you move them, set the previous public URL \
             (app.previous_url) to {old}."
        ));
    }
    all
}

fn host(url: &str) -> Option<String> {
    Some(Url::parse(url).ok()?.host_str()?.to_owned())
}
