//! One question for a member's report, at both ends.
//!
//! The question says what the asker has already, and the answer leaves that out. The first release
//! ignores the question, and always sends its whole report.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tonic::{Response, Status};
use watchword_proto::{Frame, Question};

use super::report::{HealthReport, ReportExtension};
use super::rest::LeaderView;
use crate::Cluster;
use crate::member::rollback_guard;
use crate::peer::client;
use crate::peer::heartbeat::REST;
use crate::raft_types::{NodeId, TypeConfig};
use crate::time::clock_sync::in_ms;

/// How long a question waits for its answer, besides the round trips.
const TIMEOUT: Duration = Duration::from_secs(1);
/// How long a later answer still counts as a round trip, so that the next questions wait longer.
const LATE: Duration = Duration::from_secs(10);

/// What a question asks for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    /// The member's own report.
    Report,
    /// Also what it knows about the other members.
    Roster,
}

/// Asks one member. If it does not answer, nothing is noted. Returns what it says as the leader, if
/// it leads a quorum and was asked for its roster.
pub(super) async fn ask(
    cluster: &Cluster,
    id: NodeId,
    address: &str,
    wanted: Wanted,
) -> Option<LeaderView> {
    let (survey, network) = (&cluster.inner.survey, &cluster.inner.network);
    let is_me = id == cluster.inner.node_id;
    let question = cluster.question_to(id, wanted).ok()?;
    let asked = survey.time.elapsed_ms();
    let answer = timed_survey(cluster, id, address, question).await?;
    let answered = survey.time.elapsed_ms();
    let answer = match answer {
        Ok(answer) => answer,
        Err(_) if is_me => return None,
        Err(status) => {
            network.note(id, &status);
            return None;
        }
    };
    if !is_me && !cluster.keeps(id, rollback_guard::reminded(answer.metadata())) {
        return None;
    }
    let mut answer = answer.into_inner();
    let report = client::open::<HealthReport>(&answer).ok()?;
    if is_me {
        if report.instance != cluster.inner.instance {
            survey.note_duplicate(address);
        }
        return None;
    }
    // As if the member had looked at its clock half way between question and answer.
    let distance = in_ms(report.clock).saturating_sub(i64::midpoint(asked, answered));
    if answer.time_confirmed && network.obeys(id) && survey.time.adopt_confirmation(distance) {
        tracing::info!("accepting the time because it was confirmed on node {id}");
    }
    let (instance, roster) = (report.instance, answer.roster.take());
    cluster.note_report(id, distance, report, answer);
    // A witness may be in the wrong hands, so it speaks only for itself.
    let roster = roster.filter(|_| !network.kinds().is_witness(id))?;
    let view = LeaderView::of(&roster, distance);
    survey.note_roster(cluster.inner.node_id, (id, instance), distance, roster);
    view
}

/// Returns the answer of one member if it comes in time, and measures the round trip even if it
/// does not. A late report itself is useless: nobody knows when the member looked at its clock.
async fn timed_survey(
    cluster: &Cluster,
    id: NodeId,
    address: &str,
    question: Frame,
) -> Option<Result<Response<Frame>, Status>> {
    let mut peer = cluster.inner.network.peer(id, address)?;
    let round_trips = cluster.timeouts().round_trips().clone();
    let is_other = id != cluster.inner.node_id;
    // A member that this node seldom asks needs a new connection first.
    let trips = if cluster.inner.survey.hears(id) { 2 } else { 3 };
    let call = TypeConfig::spawn(async move {
        let asked = TypeConfig::now();
        let _open = round_trips.open_question(id);
        let answer = TypeConfig::timeout(LATE, peer.survey(question)).await.ok()?;
        if answer.is_ok() && is_other {
            round_trips.note(id, asked);
        }
        Some(answer)
    });
    TypeConfig::timeout(cluster.timeouts().for_node(id, TIMEOUT, trips), call).await.ok()?.ok()?
}

impl Cluster {
    /// The question to `id`. A resting learner sends its own report along to its leader.
    fn question_to(&self, id: NodeId, wanted: Wanted) -> Result<Frame, Status> {
        let (survey, rests) = (&self.inner.survey, self.inner.contact.rests_under(id));
        let (instance, checkpoint) = survey.latest_checkpoint_of(id).unwrap_or_default();
        let roster = (wanted == Wanted::Roster).then(|| survey.roster_revision(id, instance));
        let frame = if rests { self.report_for(id, u64::MAX)? } else { client::frame(&())? };
        Ok(Frame { question: Some(Question { instance, checkpoint, roster, rests }), ..frame })
    }

    /// Returns this node's answer to the question of the member `asker`.
    pub(crate) fn answer_to(&self, asker: NodeId, mut frame: Frame) -> Result<Frame, Status> {
        let Some(question) = frame.question.take() else { return self.report_for(asker, 0) };
        if question.rests {
            self.let_rest(asker, frame);
        } else {
            self.inner.network.resting().wake(asker);
        }
        // What the asker has from another process says nothing about this one.
        let known = |index: u64| if question.instance == self.inner.instance { index } else { 0 };
        let roster = question.roster.filter(|_| !self.runs_as_witness());
        let roster = roster.map(|revision| self.roster_since(known(revision)));
        Ok(Frame { roster, ..self.report_for(asker, known(question.checkpoint))? })
    }

    /// Takes the report of a learner in place of asking for it, if this node leads.
    fn let_rest(&self, learner: NodeId, frame: Frame) {
        let Ok(report) = client::open::<HealthReport>(&frame) else { return };
        let (survey, network) = (&self.inner.survey, &self.inner.network);
        let raft = self.inner.raft.server_metrics().borrow_watched().clone();
        let is_led = raft.current_leader == Some(self.inner.node_id)
            && raft.vote.leader_id.term == report.term
            && raft.membership_config.membership().non_write_voter_ids().any(|id| id == learner);
        // Only the process that answers at the learner's address, not a copy of it.
        let is_known =
            survey.latest_checkpoint_of(learner).is_some_and(|it| it.0 == report.instance);
        if !is_led || !is_known || network.kinds().is_witness(learner) {
            return;
        }
        let way = self.timeouts().for_node(learner, Duration::ZERO, 1) / 2;
        let way_ms = i64::try_from(way.as_millis()).unwrap_or(0);
        let distance = survey.time.distance(report.clock).saturating_add(way_ms);
        network.resting().renew(learner, report.term);
        self.note_report(learner, distance, report, frame);
    }

    fn note_report(&self, id: NodeId, clock_distance_ms: i64, report: HealthReport, frame: Frame) {
        let survey = &self.inner.survey;
        let rests = self.inner.network.resting().includes(id) || self.inner.contact.rests_under(id);
        survey.note(id, clock_distance_ms, report, ReportExtension::read(frame));
        survey.note_pace(id, if rests { REST } else { Duration::ZERO }, self.inner.view.applied());
    }
}
