//! Says what is wrong with some gateways, and which change may have caused it.

use std::collections::BTreeSet;

use watchword_admin_kit::history::attempt::last_client_name;
use watchword_api::{CauseCode, Remedy, listed};
use watchword_base::clock::rfc3339;
use watchword_core::gateway::{GatewayFaultCause, RadiusGateway, SecretStatus};
use watchword_domain_applications::gateway::fault_alert::{describe, label, next_step};

use super::{Fault, Finding};
use crate::diagnosis::cause::{Cause, Effect, FailingGateway};
use crate::diagnosis::facts::Facts;
use crate::diagnosis::tables::drop_label;

/// The cause of `findings`, which have the same fault.
pub(super) fn cause(facts: &Facts<'_>, findings: &[Finding]) -> Option<Cause> {
    let first = findings.iter().min_by_key(|it| it.since)?;
    let client = first.gateway.client;
    let has_one_application = findings.iter().all(|it| it.gateway.client == client);
    let application = last_client_name(facts.state, client).filter(|_| has_one_application);
    let subject = match findings {
        _ if first.fault == Fault::Removed => application.unwrap_or_default().to_owned(),
        [only] => only.gateway.address.to_string(),
        _ => String::new(),
    };
    let gateways: Vec<_> = findings.iter().map(|it| it.gateway).collect();
    let mut cause = Cause::new(code(first.fault), subject, &text(facts, first, &gateways))
        .with_detail(&format!("The failure began at {}", rfc3339(first.since)))
        .with_effect(Effect::Gateways(findings.iter().map(failing).collect()));
    if let Some(application) = application {
        cause = with_change(cause, facts, first, application);
        if first.fault != Fault::Removed {
            let application = application.to_owned();
            cause = cause.with_remedy(Remedy::ReviewApplication { application });
        }
    }
    Some(cause.with_detail(first.judged.map_or("", next_step)))
}

fn code(fault: Fault) -> CauseCode {
    match fault {
        Fault::WrongSecret => CauseCode::GatewayWrongSecret,
        Fault::Unsigned => CauseCode::GatewayUnsigned,
        Fault::NewAddress => CauseCode::GatewayNewAddress,
        Fault::Silent => CauseCode::GatewaySilent,
        Fault::Blocked => CauseCode::GatewayBlocked,
        Fault::Removed => CauseCode::ApplicationRemoved,
        Fault::Unmatched | Fault::Unlisted | Fault::Limit(_) => CauseCode::GatewayFailing,
    }
}

fn failing(finding: &Finding) -> FailingGateway {
    let new_address = match finding.judged {
        Some(GatewayFaultCause::NewAddress(address)) => Some(address),
        _ => None,
    };
    FailingGateway { gateway: finding.gateway, new_address, since: finding.since }
}

fn text(facts: &Facts<'_>, first: &Finding, gateways: &[RadiusGateway]) -> String {
    if let Some(cause) = first.judged {
        return describe(facts.state, cause, gateways);
    }
    let why = match first.fault {
        Fault::Blocked => "Blocked by an administrator".to_owned(),
        Fault::Removed => "The application was removed".to_owned(),
        Fault::Limit(cause) => drop_label(cause),
        _ => "The IP address was removed from the application".to_owned(),
    };
    let names = gateways.iter().filter_map(|it| last_client_name(facts.state, it.client));
    let names: BTreeSet<_> = names.map(|name| format!("\"{name}\"")).collect();
    format!(
        "Requests from {} for {} are dropped: {why}",
        listed(gateways.iter().map(|it| label(facts.state, *it)), "and"),
        listed(names, "and")
    )
}

/// Links the latest change to what the fault is about, unless the gateway has worked since.
fn with_change(cause: Cause, facts: &Facts<'_>, finding: &Finding, application: &str) -> Cause {
    let (what, fields): (&str, &[&str]) = match finding.fault {
        Fault::WrongSecret => ("The secret", &["secret"]),
        Fault::Unsigned => ("The signing requirement", &["message_authenticator", "proxy_state"]),
        Fault::Unmatched => ("The NAS-Identifier list", &["nas_identifiers", "shared_address"]),
        Fault::NewAddress | Fault::Unlisted => ("The IP address list", &["addresses"]),
        Fault::Limit(_) => ("The rate limit", &["rate_per_second"]),
        Fault::Silent => return cause,
        Fault::Blocked => {
            let about = format!("{application} ({})", finding.gateway.address);
            let block = facts.changes.about("gateway.block", &about).next();
            return cause.with_change(facts, "The gateway was blocked", block);
        }
        Fault::Removed => {
            let removal = facts.changes.about("client.remove", application).next();
            return cause.with_change(facts, "The application was removed", removal);
        }
    };
    let secret_of = |gateway: RadiusGateway| facts.state.gateway_secret(gateway, facts.period.now);
    let heard = facts.traffic.last_heard(finding.gateway);
    let edit = facts.changes.about("client.edit", application).find(|it| it.touches(fields));
    // It has worked with the previous secret for a while, or is refused only some of the time.
    let may_have_worked = matches!(finding.fault, Fault::Limit(_))
        || secret_of(finding.gateway) == Some(SecretStatus::Invalid);
    let edit = edit.filter(|it| may_have_worked || heard <= Some(it.event.time));
    let cause = cause.with_change(facts, &format!("{what} of \"{application}\" was changed"), edit);
    if finding.fault != Fault::WrongSecret || cause.change().is_none() {
        return cause;
    }
    let mut others = facts.state.gateways().coverage.of_client(finding.gateway.client);
    match others.find(|it| *it != finding.gateway && secret_of(*it) == Some(SecretStatus::Current))
    {
        Some(other) => cause.with_detail(&format!(
            "Gateway {} already uses the new one",
            label(facts.state, other)
        )),
        None => cause,
    }
}
