//! Compares how long a client waits with the time that users have to answer on their phones.

use watchword_api::{Advice, Remedy};
use watchword_core::client::Client;
use watchword_core::factor::Factor;
use watchword_core::limits::CLIENT_TIMEOUT_MS;
use watchword_core::provider::Medium;
use watchword_core::state::State;

/// Seconds that the time-out should be longer than the users' time: the answer has to travel, too.
const MARGIN: u64 = 10;

/// Warns if a client waits for too short a time.
pub(super) fn advice(state: &State, client: &Client) -> Option<Advice> {
    // Programs, plug-ins and web applications do not wait for their users.
    if client.kind.calls_api() || client.privacyidea().is_some() || client.web().is_some() {
        return None;
    }
    let (settings, policy) = (state.settings(), &client.policy);
    let may_ask = |factor| {
        let groups = policy.second_factor_of.iter().map(|(_, demanded)| demanded);
        groups.chain([&policy.second_factor]).any(|demanded| demanded.allows(factor))
    };
    let has = |medium| !state.carriers(medium).is_empty();
    // The login shows a number as a challenge. A client does not wait for the answer to that.
    let asks_app = may_ask(Factor::App) && !policy.number_matching;
    let has_apps = has(Medium::Push) || !settings.app_url().is_empty();
    let ways = [
        (
            asks_app && has_apps,
            "approve a push notification",
            "app.seconds",
            settings.app_seconds(),
        ),
        (
            may_ask(Factor::Call) && has(Medium::Call),
            "answer a voice call",
            "call.seconds",
            settings.call_seconds(),
        ),
    ];
    let waits = client.pace.timeout_ms / 1000;
    let late = ways.into_iter().filter(|(is_used, .., seconds)| *is_used && *seconds > waits);
    let (_, how, key, seconds) = late.max_by_key(|(.., seconds)| *seconds)?;
    let (name, most) = (&client.name, CLIENT_TIMEOUT_MS.end() / 1000);
    let finding = format!(
        "application {name} times out after {waits} s, but users have {seconds} s to {how}"
    );
    if waits >= most {
        return Some(Advice::new(finding, Remedy::apply_settings([(key, most)])));
    }
    let timeout = (seconds + MARGIN).min(most);
    let text = format!(
        "{finding}; set the timeout to {timeout} s, both in the application and in Watchword"
    );
    let remedy = Remedy::edit_application(name, &[("timeout", &format!("{timeout}s"))]);
    Some(Advice::new(text, remedy))
}
