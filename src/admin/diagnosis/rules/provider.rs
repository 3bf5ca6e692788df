//! Providers that deliver no SMS, calls, push notifications or emails.

use watchword_api::{CauseCode, DependencyKind, DependencyView, HealthLevel, Medium, Permission};
use watchword_base::clock::{self, rfc3339};
use watchword_base::output::escaped;
use watchword_core::id::ProviderId;
use watchword_core::time::Timestamp;

use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::facts::Facts;

/// The latest message that any node has given to a provider in the period.
struct LatestMessage<'a> {
    time: Timestamp,
    failure: Option<&'a str>,
}

/// A provider fails if it has not taken the latest message. An idle node remembers an older failure.
pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    let mut causes = Vec::new();
    for (id, provider) in facts.state.providers() {
        let medium = provider.fields.gateway.medium();
        let Some(messages) = messages(medium) else { continue };
        let Some(LatestMessage { time, failure: Some(failure) }) = latest_message(facts, id) else {
            continue;
        };
        let name = &provider.fields.name;
        let text = format!("Provider \"{name}\" is failing to deliver {messages}: {failure}");
        let edit = facts.changes.about("provider.edit", name).next();
        let cause = Cause::new(CauseCode::ProviderFailing, name, &text)
            .with_detail(&format!("The latest failure was at {}", rfc3339(time)))
            .with_change(facts, "The provider was changed", edit);
        causes.push(cause.with_effect(Effect::Delivery(medium)));
    }
    causes
}

pub(super) fn dependencies(facts: &Facts<'_>) -> Vec<DependencyView> {
    let mut all = Vec::new();
    for (id, provider) in facts.state.providers() {
        let Some(messages) = messages(provider.fields.gateway.medium()) else { continue };
        let (health, status) = match latest_message(facts, id) {
            Some(LatestMessage { failure: Some(_), .. }) => (HealthLevel::Bad, "Failing"),
            Some(_) => (HealthLevel::Good, "Delivering"),
            None => (HealthLevel::Good, "No recent messages"),
        };
        all.push(DependencyView {
            kind: DependencyKind::Provider,
            name: escaped(&provider.fields.name).into_owned(),
            health,
            status: status.to_owned(),
            note: format!("Sends {messages}"),
        });
    }
    all.retain(|it| it.health != HealthLevel::Good || facts.permits(Permission::SeeProviders));
    all
}

/// What such a provider sends. `None`: no sign-in needs it.
fn messages(medium: Medium) -> Option<&'static str> {
    match medium {
        Medium::Text => Some("SMS"),
        Medium::Call => Some("voice calls"),
        Medium::Push => Some("push notifications"),
        Medium::Mail => Some("email"),
        Medium::Alert => None,
    }
}

fn latest_message<'a>(facts: &'a Facts<'_>, id: ProviderId) -> Option<LatestMessage<'a>> {
    let all = facts.nodes.dependencies.values().flat_map(|record| &record.deliveries);
    let latest = all.filter(|it| it.provider == id).min_by_key(|it| it.age)?;
    let time = facts.period.now.minus_ms(clock::in_ms(latest.age));
    (time >= facts.period.since)
        .then_some(LatestMessage { time, failure: latest.failure.as_deref() })
}
