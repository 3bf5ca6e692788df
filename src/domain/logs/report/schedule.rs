//! Emails the evidence report after each month or quarter.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::Mutex;
use watchword_admin_kit::Result;
use watchword_admin_kit::outbox::{Finished, MessageSource, Recipient};
use watchword_api::EvidenceReport;
use watchword_base::compiled_here;
use watchword_core::command::NoteReportMailed;
use watchword_core::outbox::{MessageId, Outbox, Priority, Topic, address_digest};
use watchword_core::report::totals::Day;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::Message;

use super::period::Period;
use super::{Reporter, now};

/// The rows of a section that an email lists.
const ROWS_MAX: usize = 200;

/// The reports about the periods that have ended since the last ones.
pub struct ReportEmails {
    reporter: Reporter,
    /// By their first day. Making one verifies the whole archive, so all its recipients share it.
    reports: Mutex<BTreeMap<Day, EvidenceReport>>,
}

impl ReportEmails {
    pub fn new(reporter: Reporter) -> Self {
        Self { reporter, reports: Mutex::default() }
    }
}

#[compiled_here]
impl MessageSource for ReportEmails {
    fn owns(&self, id: MessageId) -> bool {
        matches!(id.topic, Topic::Report { .. })
    }

    fn candidates(&self, state: &State, _: Timestamp) -> Vec<MessageId> {
        let due = due_periods(state);
        due.iter().flat_map(|period| emails(state, period)).map(|(id, _)| id).collect()
    }

    fn is_due(&self, state: &State, id: MessageId, now: Timestamp) -> bool {
        self.candidates(state, now).contains(&id)
    }

    fn recipient(&self, state: &State, id: MessageId, _: Timestamp) -> Option<Recipient> {
        let (_, address) =
            emails(state, &period_of(state, id)?).into_iter().find(|it| it.0 == id)?;
        Recipient::mail(address, Priority::Requested)
    }

    async fn write(&self, state: &State, id: MessageId, to: Arc<str>) -> Result<Option<Message>> {
        let Some(period) = period_of(state, id) else { return Ok(None) };
        let mut reports = self.reports.lock().await;
        let first_day = period.days.start;
        let report = match reports.remove(&first_day) {
            Some(report) => report,
            None => {
                self.reporter.count_sign_ins().await?;
                let state = self.reporter.replica.cluster.read_archived().await?;
                self.reporter.evidence(state, period).await?
            }
        };
        let subject = format!("{}: {}", report.organisation, report.title());
        let text = text(&report);
        reports.insert(first_day, report);
        Ok(Some(Message::Mail {
            to,
            subject,
            text,
            app_url: state.settings().app_url(),
            rich: None,
        }))
    }

    async fn settle(&self, _: &[Finished], outbox: &Outbox) -> Result<()> {
        let state = self.reporter.replica.cluster.state();
        let Some(until) = due_periods(&state).iter().map(|period| period.days.end).max() else {
            return Ok(());
        };
        if !self.candidates(&state, state.time()).into_iter().all(|id| outbox.is_finished(id)) {
            return Ok(());
        }
        self.reports.lock().await.clear();
        self.reporter.replica.propose_alone(NoteReportMailed { until }.into()).await
    }
}

/// The emails about `period`, each with its address.
fn emails(state: &State, period: &Period) -> Vec<(MessageId, Arc<str>)> {
    let email = |address: &str| {
        let topic = Topic::Report {
            start: period.days.start,
            end: period.days.end,
            to: address_digest(address),
        };
        (MessageId { user: None, topic }, address.into())
    };
    let addresses = state.settings().report_mail();
    addresses.split(',').map(str::trim).filter(|it| !it.is_empty()).map(email).collect()
}

fn period_of(state: &State, id: MessageId) -> Option<Period> {
    let Topic::Report { start, end, .. } = id.topic else { return None };
    scheduled_periods(state).into_iter().find(|period| period.days == (start..end))
}

/// The scheduled periods that were not sent, and have any data.
fn due_periods(state: &State) -> Vec<Period> {
    let begun = state.totals().gaps().next().map(|gap| gap.end);
    let mut due = scheduled_periods(state);
    due.retain(|period| begun.is_some_and(|begun| begun < period.time().end));
    due.retain(|period| period.days.end > state.totals().mailed_until());
    due
}

/// The last month and quarter, as far as they are scheduled. A clock in 1970 has neither.
fn scheduled_periods(state: &State) -> Vec<Period> {
    let settings = state.settings();
    if settings.report_mail().is_empty() {
        return Vec::new();
    }
    let mut periods = Vec::new();
    for word in settings.report_schedule() {
        let last = if word == "quarterly" { "last-quarter" } else { "last-month" };
        periods.extend(Period::parse(last, state, now(state)));
    }
    periods
}

fn text(report: &EvidenceReport) -> String {
    let mut parts = vec![format!("{}\n{}", report.title(), report.subtitle())];
    for section in report.sections() {
        let mut lines = vec![section.title.to_uppercase()];
        lines.extend(section.note.clone());
        lines.extend(section.rows.is_empty().then(|| section.otherwise.to_owned()));
        for row in section.rows.iter().take(ROWS_MAX) {
            let mut cells = section.headings().into_iter().zip(section.texts(row));
            let name = cells.next().map(|(_, name)| name).unwrap_or_default();
            let cells: Vec<_> = cells.filter(|(_, text)| !text.is_empty()).collect();
            let labelled =
                |(heading, text): &(&str, String)| format!("{}: {text}", heading.to_lowercase());
            lines.push(match cells.as_slice() {
                [(_, only)] => format!("- {name}: {only}"),
                _ => {
                    format!("- {name} ({})", Vec::from_iter(cells.iter().map(labelled)).join("; "))
                }
            });
        }
        let more = section.rows.len().saturating_sub(ROWS_MAX);
        lines.extend((more > 0).then(|| format!("The full report has {more} more rows.")));
        parts.push(lines.join("\n"));
    }
    parts.push(
        "To print or export this report, open Reports in the console. You are receiving this email because \
         your address is listed in the report.mail setting."
            .to_owned(),
    );
    parts.join("\n\n")
}
