//! The evidence report of each quarter equals the model's own counts.

use anyhow::{Result, bail, ensure};
use watchword_api::{self as api, EvidenceQuery, PeriodQuery, ReasonCode, TenureView};
use watchword_base::clock;
use watchword_core::time::Timestamp;

use crate::harness::text;
use crate::years::calendar::{DAY_MS, midnight_in, quarter};
use crate::years::company::{ADMINISTRATOR, Company, OWNER};
use crate::years::file::AUDITOR;
use crate::years::model::Figures;

/// The audit log still has all of the fourth quarter before the present one.
const QUARTERS_BACK: u64 = 3;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    let today = midnight_in(0);
    // A short run sees no end of a quarter.
    if quarter(today).1.start != today && company.day != 25 {
        return Ok(());
    }
    let mut time = today;
    for _ in 0..=QUARTERS_BACK {
        check_quarter(company, time).await?;
        time = quarter(time).1.start.minus_ms(DAY_MS);
    }
    Ok(())
}

async fn check_quarter(company: &mut Company, time: Timestamp) -> Result<()> {
    let (name, period) = quarter(time);
    let query = EvidenceQuery { period: Some(name.clone()) };
    let report = company.at.perform(api::ShowEvidence { query }).await?;
    let founded = clock::now().minus_ms(u64::from(company.day + 1) * DAY_MS);
    let Some(sign_ins) = report.usage.sign_ins else {
        ensure!(period.end <= founded, "{name} has no data");
        return Ok(());
    };
    let mut figures = Figures { users: sign_ins.users.unwrap_or(0), ..Figures::default() };
    for application in &report.usage.applications {
        let unanswered = unanswered(company, &name, &application.name).await?;
        let counts = [application.sign_ins.allowed, application.sign_ins.denied - unanswered];
        if counts != [0, 0] {
            figures.applications.insert(application.name.clone(), counts);
        }
    }
    let ledger = &company.model.ledger;
    let expected = ledger.figures(&period);
    if figures != expected {
        let differs =
            |app: &String| figures.applications.get(app) != expected.applications.get(app);
        let logged = company.at.attempts().await.into_iter().filter(|it| differs(&it.client));
        let logged = logged.filter(|it| !it.continued);
        let logged: Vec<_> =
            logged.map(|it| format!("{} {}: {}", it.time, it.username, it.basis)).collect();
        bail!("{name} has {figures:?}, not {expected:?}; the log has {logged:#?}");
    }

    let names = |views: &[TenureView]| Vec::from_iter(views.iter().map(|it| it.name.clone()));
    for (listed, granted) in
        [(&report.bypasses, &ledger.bypasses), (&report.access_passes, &ledger.passes)]
    {
        let granted = granted.iter().filter(|(time, _)| period.contains(time));
        let granted: Vec<_> = granted.map(|(_, user)| user.clone()).collect();
        ensure!(names(listed) == granted, "{name} lists {listed:?}, not {granted:?}");
    }
    let started = ledger.emergencies.iter().filter(|time| period.contains(time)).count();
    let listed = &report.emergencies;
    ensure!(listed.len() == started, "{name} lists {listed:?}, not {started} emergencies");
    let administrators = names(&report.administrators);
    let mut appointed = vec![ADMINISTRATOR, AUDITOR, OWNER];
    if ledger.auditor_left.is_some_and(|left| left <= period.start) {
        appointed.retain(|it| *it != AUDITOR);
    }
    ensure!(administrators == appointed, "{name} has the administrators {administrators:?}");
    company.totals.reports += 1;
    Ok(())
}

/// Whether a node records an unanswered prompt or request depends on its timers, which hardly run here.
async fn unanswered(company: &Company, period: &str, application: &str) -> Result<u64> {
    let query = PeriodQuery { period: text(period), application: text(application), group: None };
    let report = company.at.perform(api::ShowPeriodReport { query }).await?;
    let codes = [ReasonCode::PromptUnanswered, ReasonCode::DirectoryUnavailable];
    Ok(codes.iter().filter_map(|code| report.reason_codes.get(code)).sum())
}
