//! The security check, as a page and as a file for auditors.

use askama::Template;
use axum::routing::get;
use watchword_api::{
    CheckSecurity, ExposedSecret, ListExposedSecrets, ListSettings, ListUsers, MfaException,
    MfaExceptionKind, SecurityRecommendation, SecurityReport, SecurityRow, SecuritySeverity,
    UserStatus,
};
use watchword_base::clock::{self, rfc3339};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, Cell, Figures, Table, Text, Tone, View, counted, figure, headcount,
};
use crate::console::report::still_counting;
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::{application, people, policy, remedy, setting};

/// Exceptions on the page. The file has all.
const ROWS_MAX: usize = 500;

/// The checks that have passed, folded.
#[derive(Template)]
#[template(path = "console/passed_checks.html")]
struct PassedChecks {
    summary: String,
    goals: Vec<&'static str>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/security", CheckSecurity::NEEDS, get(show)),
        Route::new("/security/export", CheckSecurity::NEEDS, get(export)),
        Route::new("/security/exposed", ListExposedSecrets::NEEDS, get(exposed)),
        Route::new("/security/exposed/export", ListExposedSecrets::NEEDS, get(export_exposed)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let report = cx.call(CheckSecurity {}).await?;
    let view = View::new("Security check")
        .offering([Action::link("Export for auditors", "security/export")])
        .with_all((!report.is_complete).then(still_counting))
        .with_all(report.is_limited.then(|| Text::notice(Tone::Plain, "", SecurityReport::LIMITED)))
        .with(figures(&report))
        .with(exceptions(&cx, &report))
        .with(recommendations(&cx, &report));
    cx.show(view)
}

async fn export(cx: ConsoleRequest) -> PageResult {
    let report = cx.call(CheckSecurity {}).await?;
    // Nobody must take such a file for whole.
    if !report.is_complete {
        return Err(PageError::refused("This node is still reading the logs. Try again later."));
    }
    let cells = |row: SecurityRow| {
        vec![
            Cell::text(row.record),
            Cell::text(row.code),
            Cell::text(row.description),
            Cell::text(row.application),
            Cell::text(row.applies_to),
            row.count.map(Cell::number).unwrap_or_default(),
            Cell::text(row.set_by),
            Cell::time(&row.set_at),
            Cell::time(&row.expires),
        ]
    };
    let table = Table::new(&SecurityRow::HEADINGS, report.rows().into_iter().map(cells));
    csv_export::table("security-check", &table)
}

async fn exposed(cx: ConsoleRequest) -> PageResult {
    let secrets = cx.call(ListExposedSecrets {}).await?;
    let table = exposed_table(secrets.iter().take(ROWS_MAX));
    let all = secrets.len();
    let more = format!("Showing the first {ROWS_MAX} rows. Export the list to see all {all}.");
    let card = Card::of(table.otherwise("No secret is marked as exposed."))
        .with_all((all > ROWS_MAX).then(|| Text::quiet(more)));
    let view = View::new("Exposed secrets")
        .lead("These secrets are from before a host was compromised. Each is listed until you replace or remove it.")
        .offering([Action::link("Export CSV", "security/exposed/export")]);
    cx.show(view.with(card))
}

async fn export_exposed(cx: ConsoleRequest) -> PageResult {
    let secrets = cx.call(ListExposedSecrets {}).await?;
    csv_export::table("exposed-secrets", &exposed_table(secrets.iter()))
}

fn exposed_table<'a>(secrets: impl Iterator<Item = &'a ExposedSecret>) -> Table {
    let row = |secret: &ExposedSecret| {
        let (name, step) = secret.kind.wording();
        vec![
            Cell::text(name),
            Cell::text(&secret.holder),
            Cell::text(&secret.detail),
            Cell::text(step),
        ]
    };
    Table::new(&["Secret", "Holder", "Detail", "Next step"], secrets.map(row))
}

fn figures(report: &SecurityReport) -> Figures {
    let ways = report.exceptions.len() as u64;
    let figures = [
        report.mfa_sign_ins.map(|share| (share.percent(), "of sign-ins used MFA in 30 days")),
        report.passkey_users.map(|share| (share.percent(), "of users have a passkey")),
        Some((figure(ways), if ways == 1 { "way in without MFA" } else { "ways in without MFA" })),
    ];
    Figures { figures: figures.into_iter().flatten().collect() }
}

fn exceptions(cx: &ConsoleRequest, report: &SecurityReport) -> Card {
    let columns =
        ["Exception", "Application", "Applies to", "Used in 30 days", "Set by", "Expires"];
    let in_a_week = rfc3339(clock::now().plus_ms(7 * 24 * 3_600_000));
    let mut shown: Vec<_> = report.exceptions.iter().collect();
    let (title, otherwise) = match cx.query.get("only") {
        "exemptions" => {
            shown.retain(|it| is_exemption(it));
            ("Exemptions", "No exemptions.")
        }
        "expiring" => {
            shown.retain(|it| {
                is_exemption(it) && it.expires.as_ref().is_some_and(|end| *end <= in_a_week)
            });
            ("Exemptions that expire within a week", "None.")
        }
        _ => ("Ways in without MFA", "Every sign-in requires MFA."),
    };
    let rows = shown.iter().take(ROWS_MAX).map(|it| exception_row(cx, it));
    let table = Table::new(&columns, rows).otherwise(otherwise);
    let all = shown.len();
    let is_cut = all > ROWS_MAX;
    let more = format!("Showing the first {ROWS_MAX} rows. Export the check to see all {all}.");
    let ended = report.ended_exception_uses.filter(|uses| *uses > 0).map(|uses| {
        let sign_ins = counted(uses, "other sign-in", "other sign-ins");
        format!("{sign_ins} used an exception that has since ended, such as a one-time bypass.")
    });
    let period = format!("Sign-ins are counted from {}.", report.since);
    let notes = [is_cut.then_some(more), ended, report.mfa_sign_ins.map(|_| period)];
    // To sort only the first rows would mislead.
    Card::new(title)
        .offering(
            Action::link("View all", "security")
                .about("ways in")
                .when(all < report.exceptions.len()),
        )
        .with(if is_cut { table } else { table.sortable(cx) })
        .with_all(notes.into_iter().flatten().map(Text::quiet))
}

/// Whether the overview counts it: it belongs to an application's policy, or exempts one user.
fn is_exemption(exception: &MfaException) -> bool {
    use MfaExceptionKind::{AccessPass, Bypass, Invitations, SelfServiceBypass, ServiceAccount};
    ![Bypass, AccessPass, Invitations, SelfServiceBypass, ServiceAccount].contains(&exception.kind)
}

fn exception_row(cx: &ConsoleRequest, exception: &MfaException) -> Vec<Cell> {
    let policy = exception.policy.as_ref().filter(|_| exception.application.is_some());
    let applies_to = match (&exception.username, exception.users) {
        (None, Some(users)) => headcount(users),
        _ => exception.applies_to(),
    };
    vec![
        Cell::text(exception.title()).to(page_of(cx, exception)),
        Cell::text(exception.scope())
            .note(policy.map(|name| format!("Policy: {name}")).unwrap_or_default()),
        Cell::text(applies_to),
        exception.uses.map(Cell::number).unwrap_or_default(),
        Cell::text(exception.author()).note(exception.set_at.clone().unwrap_or_default()),
        match &exception.expires {
            Some(time) => Cell::time(time),
            None => Cell::pill(Tone::Bad, "Never").labelled(),
        },
    ]
}

/// The page on which an exception can be removed, if the administrator may open it.
fn page_of(cx: &ConsoleRequest, exception: &MfaException) -> Option<String> {
    match (exception.kind, &exception.username, &exception.policy) {
        (MfaExceptionKind::Invitations, ..) => {
            cx.may::<ListUsers>().then(|| people::list::page_of(UserStatus::Invited, ""))
        }
        (MfaExceptionKind::SelfServiceBypass, ..) => {
            cx.may::<ListSettings>().then(|| setting::page_of("portal.offers"))
        }
        (_, Some(username), _) => Some(people::person::page_of(username)),
        (_, None, Some(name)) => Some(policy::page_of(name)),
        (_, None, None) => exception.application.as_deref().map(application::page_of),
    }
}

fn recommendations(cx: &ConsoleRequest, report: &SecurityReport) -> Card {
    let row = |failed: &SecurityRecommendation| {
        let tone = match failed.severity {
            SecuritySeverity::High => Tone::Bad,
            SecuritySeverity::Medium => Tone::Warn,
            SecuritySeverity::Low => Tone::Plain,
        };
        let action = failed.advice.remedy.as_ref().and_then(|step| remedy::action(cx, step));
        vec![
            Cell::pill(tone, failed.severity.as_str()),
            Cell::text(&failed.finding).note(&failed.advice.text),
            Cell::actions(action.map(|action| action.about(&failed.finding))),
        ]
    };
    let rows = report.recommendations.iter().map(row);
    let table = Table::new(&["Severity", "Finding", "Actions"], rows);
    let passed = PassedChecks {
        summary: counted(report.passed.len() as u64, "check passed", "checks passed"),
        goals: report.passed.iter().map(|code| code.goal()).collect(),
    };
    Card::new("Recommendations").with(table.otherwise("No recommendations.")).with(passed)
}
