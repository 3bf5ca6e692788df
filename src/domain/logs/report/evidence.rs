//! Puts the evidence report together.

use std::ops::{ControlFlow, Range};

use watchword_admin_kit::application::gap_kind as exception_kind;
use watchword_admin_kit::gateway::drill_summary;
use watchword_admin_kit::history::audit::{self, end_before, first_since};
use watchword_admin_kit::history::gap::gap_view;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, EvidenceReport, Operation, TenureView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::access::actor::Actor;
use watchword_core::client::ExemptionScope;
use watchword_core::history::record::{Event, Record};
use watchword_core::history::retention::Log;
use watchword_core::login::access::gap::{Exception, Gap};
use watchword_core::report::privilege::{Privilege, PrivilegeHolder, Tenure};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::emergency::emergencies;
use super::period::Period;
use super::usage::Usage;
use super::{Reporter, now};
use crate::Reports;
use crate::verification::verify_archive;

#[compiled_here]
impl Handler<api::ShowEvidence> for Reports {
    async fn handle(&self, caller: &Caller, op: api::ShowEvidence) -> Result<EvidenceReport> {
        let state = caller.cluster.read_archived().await?;
        // An incomplete report would be worse than none, so its reader needs them for all users.
        api::ShowEvidence::DECLARATION
            .permissions()
            .try_for_each(|it| state.check_permission(&caller.context.actor, it, None))?;
        let period = op.query.period.as_deref().unwrap_or("last-quarter");
        let period = Period::parse(period, &state, now(&state))?;
        Reporter::new(caller).evidence(state, period).await
    }
}

/// The temporary ways in that were granted during a period.
#[derive(Default)]
struct Granted {
    bypasses: Vec<TenureView>,
    passes: Vec<TenureView>,
}

impl Reporter {
    pub(super) async fn evidence(&self, state: State, period: Period) -> Result<EvidenceReport> {
        let verification = verify_archive(&self.history, &Actor::Node(self.replica.node())).await?;
        let cluster = self.replica.cluster.clone();
        let reporting = off_thread(move || {
            let time = period.time();
            let if_late = |since: Timestamp| (since > time.start).then(|| rfc3339(since));
            let Granted { bypasses, passes } = granted(&cluster, &state, &time)?;
            let mut tenures: Vec<_> = state.tenures(time.clone()).collect();
            tenures.sort_by_key(|it| (it.name.clone(), it.since));
            let (roles, exemptions): (Vec<_>, Vec<_>) =
                tenures.into_iter().partition(|it| matches!(it.privilege, Privilege::Role(_)));
            let views =
                |all: Vec<&Tenure>| all.into_iter().map(|it| tenure_view(&state, it)).collect();
            let drills = state.gateways().drills.iter().filter(|drill| time.contains(&drill.since));
            let gaps = state.closed_gaps().iter().filter(|gap| {
                let lost = gap.period();
                lost.start < time.end && lost.end >= time.start
            });
            Ok(EvidenceReport {
                organisation: state.settings().portal_name().to_string(),
                generated: rfc3339(now(&state)),
                usage: Usage::of_all(&cluster, &state)?.with_coverage(true).report(&period, None),
                gaps: gaps.map(gap_view).collect(),
                administrators: views(roles),
                exemptions: views(exemptions),
                tenures_complete_since: if_late(state.tenures_complete_since()),
                bypasses,
                access_passes: passes,
                audit_complete_since: if_late(state.complete_since(Log::Audit)),
                emergencies: emergencies(&cluster, &state, &time)?,
                drills: drills.map(|drill| drill_summary(&state, drill)).collect(),
                sign_in_retention_days: state.retention().sign_in_days,
                audit_retention_days: state.retention().audit_days,
                verification,
            })
        });
        reporting.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

/// Blocks.
fn granted(
    cluster: &Cluster,
    state: &State,
    time: &Range<Timestamp>,
) -> Result<Granted, HistoryError> {
    let history = state.history();
    let first = first_since(history, Some(time.start.0));
    let records = first..end_before(history, Some(time.end.0)).max(first);
    let mut granted = Granted::default();
    let see = |number, record| {
        if let Record::Event(event) = record
            && time.contains(&event.time)
        {
            match event.action.as_str() {
                "user.bypass" => granted.bypasses.push(grant_view(number, &event)),
                "user.issue_pass" => granted.passes.push(grant_view(number, &event)),
                _ => {}
            }
        }
        ControlFlow::Continue(())
    };
    cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
    Ok(granted)
}

fn grant_view(number: u64, event: &Event) -> TenureView {
    let entry = audit::view(number, event);
    let after = |ending| {
        let mut fields =
            entry.fields.iter().filter(|it| it.field.rsplit('.').next() == Some(ending));
        fields.find_map(|it| it.after.clone())
    };
    let detail = after("reason").unwrap_or_default();
    let until = after("until");
    TenureView { name: entry.about, detail, by: entry.by, since: Some(entry.time), until }
}

fn tenure_view(state: &State, tenure: &Tenure) -> TenureView {
    let detail = match &tenure.privilege {
        Privilege::Role(grant) => {
            let scope =
                (!grant.groups.is_empty()).then(|| format!(" for {}", grant.groups.join(", ")));
            let via = grant.via.map(|id| match state.group(id) {
                Some(group) => format!(", as a member of {}", group.name),
                None => ", as a member of a deleted group".to_owned(),
            });
            format!("{}{}{}", grant.role, scope.unwrap_or_default(), via.unwrap_or_default())
        }
        Privilege::Exemption { scope, scope_name, reason } => {
            let kind =
                if matches!(scope, ExemptionScope::Policy(_)) { "under the policy" } else { "at" };
            let reason = if reason.is_empty() { String::new() } else { format!(": {reason}") };
            format!("Exempt {kind} {scope_name}{reason}")
        }
        Privilege::Exception(exception) => described(tenure.holder, exception),
    };
    TenureView {
        name: tenure.name.to_string(),
        detail,
        by: tenure.by.to_string(),
        since: tenure.since.map(rfc3339),
        until: tenure.until.map(rfc3339),
    }
}

/// In the words of the security check.
fn described(holder: PrivilegeHolder, exception: &Exception) -> String {
    let PrivilegeHolder::Client(client) = holder else { return String::new() };
    let label = exception_kind(&Gap::Rule(client, exception.clone())).label();
    match exception {
        Exception::Group(group) => format!("{label} {group}"),
        Exception::TrustedNetwork(network) => format!("{label} {network}"),
        _ => label.to_owned(),
    }
}
