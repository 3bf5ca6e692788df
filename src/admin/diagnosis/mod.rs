//! Names the likely causes of failed sign-ins.
//!
//! [`collect`] asks all nodes what they have seen. That and this node's logs are the [`Facts`], of which
//! the [`rules`] and the [`tables`] are pure functions. Nothing here needs a quorum or writes an entry.

mod cause;
mod changes;
pub(crate) mod collect;
mod facts;
mod rules;
mod spelling;
mod subject;
mod tables;

use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, DIAGNOSIS_MINUTES, DIAGNOSIS_MINUTES_MAX, DiagnosisView, Operation as _, counted,
};
use watchword_base::compiled_here;

use self::cause::Cause;
use self::changes::RecentChanges;
use self::collect::ClusterReport;
use self::facts::{Facts, Period, Reader};
use self::subject::Subject;
use crate::Dispatcher;

#[compiled_here]
impl Handler<api::Diagnose> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::Diagnose) -> Result<DiagnosisView> {
        let minutes = op.query.minutes.unwrap_or(DIAGNOSIS_MINUTES);
        if !(1..=DIAGNOSIS_MINUTES_MAX).contains(&minutes) {
            let reason = format!("minutes must be between 1 and {DIAGNOSIS_MINUTES_MAX}");
            return Err(AdminError::field("minutes", reason));
        }
        let caller = caller.accepting_last_state(&api::Diagnose::DECLARATION);
        // The read waits for an election, which the nodes' reports would mistake for an outage.
        let state = caller.state_for(api::Diagnose::NEEDS).await?;
        let reader = Reader::new(&state, caller.context.actor.clone())?;
        let subject = Subject::find(&caller, &state, op.query.user.as_deref()).await?;
        let report = ClusterReport::collect(&caller, &state).await;
        let cluster = caller.cluster.clone();
        let judging = watchword_cluster::off_thread(move || -> Result<DiagnosisView> {
            let period = Period::new(report.time(), minutes);
            let user = subject.as_ref().and_then(Subject::user);
            let changes = RecentChanges::read(&cluster, &state, period.since, user)?;
            let facts = Facts::new(&state, reader, period, report, changes);
            Ok(diagnosis(&facts, subject.as_ref()))
        });
        judging.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

fn diagnosis(facts: &Facts<'_>, subject: Option<&Subject>) -> DiagnosisView {
    let causes = rules::causes(facts, subject);
    let traffic = tables::traffic(facts, &causes);
    DiagnosisView {
        summary: summary(facts, &causes),
        minutes: facts.period.minutes,
        since_ms: facts.period.since.0,
        user: subject.map(|subject| subject.view(facts)),
        total: facts.reader.sees_everybody.then_some(traffic.total),
        gateways: traffic.gateways,
        other_gateways: traffic.other_gateways,
        nodes: traffic.nodes,
        reasons: tables::reasons(facts),
        dependencies: rules::dependencies(facts),
        changes: tables::changes(facts, &causes),
        silent_nodes: facts.nodes.silent.clone(),
        causes: causes.into_iter().map(Cause::into_view).collect(),
    }
}

fn summary(facts: &Facts<'_>, causes: &[Cause]) -> String {
    if let Some(first) = causes.first() {
        return first.text().to_owned();
    }
    let allowed = facts.sign_ins.iter().filter(|it| it.is_allowed()).count();
    let gap = match facts.nodes.silent.len() {
        0 => String::new(),
        count => format!(", but {} did not report", counted(count, "node")),
    };
    let scope = if facts.lacks_earlier_sign_ins() { ", counting only the latest" } else { "" };
    format!(
        "Nothing stands out in {}{gap}: {} allowed, {} failed{scope}.",
        facts.period,
        counted(allowed, "sign-in"),
        facts.sign_ins.len() - allowed,
    )
}
