//! Emails the evidence report after each month or quarter.

use std::collections::BTreeSet;
use std::time::Duration;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::EvidenceReport;
use watchword_base::error_chain::chain;
use watchword_core::command::NoteReportMailed;
use watchword_core::provider::Medium;
use watchword_core::report::totals::Day;
use watchword_core::state::State;
use watchword_delivery::Message;

use super::period::Period;
use super::{Reporter, now};

const SEND_TIMEOUT: Duration = Duration::from_secs(60);
/// Pause after a failure. Each attempt verifies the whole archive.
const RETRY: Duration = Duration::from_secs(3_600);
/// The rows of a section that an email lists.
const ROWS_MAX: usize = 200;

/// What this leader knows of the reports that are due.
#[derive(Default)]
pub(super) struct Mailing {
    /// Who has got the report about which days, while others have not.
    delivered: BTreeSet<(String, Day, Day)>,
    retry: Option<tokio::time::Instant>,
}

impl Mailing {
    /// Sends the reports about the periods that have ended since the last ones.
    pub(super) async fn send_due(&mut self, reporter: &Reporter) -> Result<()> {
        let due = reporter.replica.cluster.look(due_periods)?;
        let Some(until) = due.iter().map(|period| period.days.end).max() else { return Ok(()) };
        if self.retry.is_some_and(|retry| tokio::time::Instant::now() < retry) {
            return Ok(());
        }
        self.retry = Some(tokio::time::Instant::now() + RETRY);
        reporter.count_sign_ins().await?;
        let state = reporter.replica.cluster.read_archived().await?;
        let mut failure = None;
        for period in due {
            failure = failure.or(self.send(reporter, &state, period).await.err());
        }
        failure.map_or(Ok(()), Err)?;
        reporter.replica.propose_alone(NoteReportMailed { until }.into()).await?;
        *self = Self::default();
        Ok(())
    }

    async fn send(&mut self, reporter: &Reporter, state: &State, period: Period) -> Result<()> {
        let days = period.days.clone();
        let report = reporter.evidence(state.clone(), period).await?;
        let settings = state.settings();
        let servers = state.carriers(Medium::Mail);
        let mut failure = None;
        for address in settings.report_mail().split(',').map(str::trim) {
            let delivery = (address.to_owned(), days.start, days.end);
            if self.delivered.contains(&delivery) {
                continue;
            }
            let message = Message::Mail {
                to: address.into(),
                subject: format!("{}: {}", report.organisation, report.title()),
                text: text(&report),
                app_url: settings.app_url(),
                rich: None,
            };
            match reporter.deliveries.send(&servers, &message, SEND_TIMEOUT).await {
                Ok(_) => _ = self.delivered.insert(delivery),
                Err(error) => {
                    failure = Some(AdminError::Conflict(format!("{address}: {}", chain(&error))))
                }
            }
        }
        failure.map_or(Ok(()), Err)
    }
}

/// The last month and quarter, as far as they are scheduled, were not sent, and have any data.
fn due_periods(state: &State) -> Result<Vec<Period>> {
    let settings = state.settings();
    if settings.report_mail().is_empty() {
        return Ok(Vec::new());
    }
    let mut due = Vec::new();
    for word in settings.report_schedule() {
        let last = if word == "quarterly" { "last-quarter" } else { "last-month" };
        let period = Period::parse(last, state, now(state))?;
        let begun = state.totals().gaps().next().map(|gap| gap.end);
        let has_data = begun.is_some_and(|begun| begun < period.time().end);
        if has_data && period.days.end > state.totals().mailed_until() {
            due.push(period);
        }
    }
    Ok(due)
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
