//! Warns if an application remembers MFA by IP address, but its gateways give no address that counts.

use std::net::IpAddr;

use watchword_api::{Advice, Remedy};
use watchword_base::sender;
use watchword_core::client::{Client, Scope};
use watchword_core::gateway::RadiusGateway;
use watchword_core::id::ClientId;
use watchword_core::login::attempt::{Asker, Attempt, Verdict};
use watchword_core::state::State;

/// The accepted sign-ins that are looked at, and the latest records among which they are sought.
const SAMPLE: usize = 20;
const SEARCHED_MAX: usize = 100_000;

/// Judges by the latest accepted sign-ins. Without any, there is no advice.
pub(super) fn advice(state: &State, id: ClientId, client: &Client) -> Option<Advice> {
    client
        .policy
        .remembering
        .filter(|rule| rule.scope == Scope::Address && client.kind.reply().is_some())?;
    let attempts = state.attempts();
    let latest = (attempts.first()..attempts.next())
        .rev()
        .take(SEARCHED_MAX)
        .filter_map(|it| attempts.get(it));
    let accepted = latest
        .filter(|it| it.asker == Asker::Client(id) && matches!(it.verdict, Verdict::Accepted(_)));
    let sample: Vec<_> = accepted.take(SAMPLE).collect();
    if sample.is_empty() {
        return None;
    }
    // Only a request that is no EAP shows in the capabilities whether the gateway signs.
    let capabilities = client.radius().map(|radius| radius.capabilities);
    let cause = if sample.iter().all(|attempt| lacks_address(state, id, client, attempt)) {
        "the gateway does not send the user's IP address"
    } else if capabilities.is_some_and(|it| it.is_no_proxy && !it.signs)
        && client.policy.eap.is_empty()
    {
        "the gateway does not sign its requests, so the user's IP address cannot be trusted"
    } else {
        return None;
    };
    let text = format!(
        "remembered MFA has no effect: it applies to the same IP address, and {cause}; fix that on the \
         gateway, or remember MFA for any IP address"
    );
    Some(Advice::new(text, Remedy::edit_application(&client.name, &[("remember-scope", "client")])))
}

/// Without an address from the gateway, the record has the gateway's own.
fn lacks_address(state: &State, id: ClientId, client: &Client, attempt: &Attempt) -> bool {
    let is_gateway = |address: IpAddr| {
        state.gateways().coverage.has(RadiusGateway { client: id, address })
            || client.radius().is_some_and(|radius| radius.addresses.contains(&address.into()))
    };
    !sender::is_place(&attempt.remote) || attempt.remote.parse().is_ok_and(is_gateway)
}
