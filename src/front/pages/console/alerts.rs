//! The alerts page, and the notices by which other pages show alerts.

use axum::routing::get;
use watchword_api::{self as api, AlertKind, AlertView, DismissFraudReport, ListAlerts};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Live, Table, Text, Tone, View, counted};
use crate::console::destination::Destination;
use crate::console::directory;
use crate::console::people::{self, person};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;

pub(super) const PAGE: &str = "alerts";
/// Alerts that another page shows in full.
const NOTICES_MAX: usize = 3;
/// More rows would make the page too heavy.
const ROWS_MAX: usize = 100;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/alerts", ListAlerts::NEEDS, get(list)).with_alerts(),
        Route::new("/live/alert-count", ListAlerts::NEEDS, get(count)).with_alerts(),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let recipients = Action::link("Edit recipients", "settings?topic=alerts");
    let view = View::new("Alerts")
        .lead(
            "Alerts clear automatically when the cause is resolved. Alerts about failed requests \
             clear after the next successful one. Fraud reports remain for 30 days, or until you \
             dismiss them.",
        )
        .offering(recipients.when(cx.may::<api::EditSettings>()));
    cx.show(view.with(Card::of(Live::new(PAGE, table(&cx).await?))))
}

/// The label of the link in the header. To ask all nodes takes too long for each page, so a script
/// fetches this afterwards.
async fn count(cx: ConsoleRequest) -> Result<String, PageError> {
    Ok(match current(&cx).await?.len() as u64 {
        0 => String::new(),
        count => counted(count, "alert", "alerts"),
    })
}

pub(super) async fn table(cx: &ConsoleRequest) -> Result<Table, PageError> {
    let alerts = current(cx).await?;
    let row = |alert: &AlertView| {
        let dismiss = person::dismiss_fraud(&alert.subject).field("back", PAGE);
        let actions = [
            destination(alert).link(cx),
            dismiss.when(alert.kind == AlertKind::Fraud && cx.may::<DismissFraudReport>()),
        ];
        let actions = actions.into_iter().flatten().map(|action| action.about(&alert.subject));
        let severity = if is_severe(alert) { "Critical" } else { "Warning" };
        vec![
            Cell::text(alert.title()).note(&alert.text),
            Cell::pill(tone(alert), severity),
            Cell::actions(actions),
        ]
    };
    let more = alerts.len().checked_sub(ROWS_MAX).filter(|more| *more > 0);
    let more = more.map(|more| vec![Cell::text(format!("And {more} more."))]);
    let rows = alerts.iter().take(ROWS_MAX).map(row).chain(more);
    Ok(Table::new(&["Alert", "Severity", "Actions"], rows).otherwise("No active alerts."))
}

/// What needs attention, as far as the administrator may know it. The severe ones come first.
pub(super) async fn current(cx: &ConsoleRequest) -> Result<Vec<AlertView>, PageError> {
    let mut alerts = match &cx.alerts {
        Some(alerts) => alerts.clone(),
        None => cx.call_if_allowed(ListAlerts {}).await?.unwrap_or_default(),
    };
    alerts.sort_by_key(|alert| !is_severe(alert));
    Ok(alerts)
}

/// The same, of one kind.
pub(super) async fn of_kind(
    cx: &ConsoleRequest,
    kind: AlertKind,
) -> Result<Vec<AlertView>, PageError> {
    Ok(current(cx).await?.into_iter().filter(|alert| alert.kind == kind).collect())
}

/// The first few alerts, each with a link to where it can be fixed, and a link to the rest.
pub(super) fn notices(cx: &ConsoleRequest, alerts: &[AlertView]) -> Vec<Text> {
    let notice = |alert: &AlertView| {
        let Destination { label, page, needs } = destination(alert);
        if !cx.caller.has(needs) {
            Text::notice(tone(alert), "", format!("{} Contact an administrator.", alert.text))
        } else if cx.path == page {
            Text::notice(tone(alert), "", &alert.text)
        } else {
            Text::notice(tone(alert), "", &alert.text).link(label, page)
        }
    };
    let more = alerts.len().checked_sub(NOTICES_MAX).filter(|more| *more > 0).map(|more| {
        let more = counted(more as u64, "more alert", "more alerts");
        Text::new(format!("{more}.")).link("View all alerts", PAGE)
    });
    alerts.iter().take(NOTICES_MAX).map(notice).chain(more).collect()
}

fn is_severe(alert: &AlertView) -> bool {
    alert.is_critical() || matches!(alert.kind, AlertKind::Fraud | AlertKind::Objection)
}

fn tone(alert: &AlertView) -> Tone {
    if is_severe(alert) { Tone::Bad } else { Tone::Warn }
}

fn destination(alert: &AlertView) -> Destination {
    use AlertKind::*;
    use api::AlertCode::{GuessBudgetSpent, PasscodeGuessing, WidespreadGuessing};
    let to = Destination::new;
    let subject = &alert.subject;
    match alert.kind {
        Refusals if alert.code == Some(api::AlertCode::RecoveryPending) => {
            to("Review request", people::recovery_request::PAGE, api::ListRecoveries::NEEDS)
        }
        Node | Leader | Disk | Tolerance | Site => {
            to("View cluster", "nodes", api::ListMembers::NEEDS)
        }
        Certificate if alert.code == Some(api::AlertCode::ServiceAccountPasswordExpiring) => {
            to("View directory", &directory::page_of(subject), api::ShowDirectory::NEEDS)
        }
        Certificate if alert.code == Some(api::AlertCode::ApiKeyHeld) => {
            to("View applications", "applications", api::ListKeys::NEEDS)
        }
        Certificate if alert.code == Some(api::AlertCode::PreviousSecretExpiring) => {
            to("View gateways", crate::console::gateway::PAGE, api::ListGateways::NEEDS)
        }
        Certificate => to("View certificates", "certificate", api::ShowCertificate::NEEDS),
        Alone | Deputy | Codes => Destination::offline_mode(),
        Objection => Destination::objected_sign_ins(),
        Backup => to("View backups", "backups", api::ShowBackups::NEEDS),
        Syslog => to("View settings", "settings?topic=alerts", api::ListSettings::NEEDS),
        Directory if let Some(name) = directory::outage::directory_of(alert) => {
            directory::outage::destination(name)
        }
        Directory => to("Test directory", &directory::page_of(subject), api::ShowDirectory::NEEDS),
        Sync if matches!(
            alert.code,
            Some(api::AlertCode::SyncedGroupMissing | api::AlertCode::GroupLinkPending)
        ) =>
        {
            to("View group", &super::group::page_of(subject), api::ListGroups::NEEDS)
        }
        Restore if alert.code == Some(api::AlertCode::RestoreNeedsReview) => {
            to("Review the restore", super::restore_review::PAGE, api::ShowRestoreReview::NEEDS)
        }
        Sync | Leavers | Restore => Destination::sync_source(subject),
        Invitations => to("View SMTP server", "mail-server", api::ListProviders::NEEDS),
        Provider => to("View providers", "providers", api::ListProviders::NEEDS),
        Gateway if alert.remedy == Some(api::Remedy::ReviewDisconnects) => {
            Destination::disconnects()
        }
        Gateway if alert.code.is_some_and(api::AlertCode::is_gateway_fault) => {
            to("Diagnose", super::sign_ins::diagnosis::PAGE, api::Diagnose::NEEDS)
        }
        Gateway => to("View applications", "applications", api::ListApplications::NEEDS),
        Fraud => to("View user", &person::page_of(subject), api::ShowUser::NEEDS),
        Refusals if matches!(alert.code, Some(PasscodeGuessing | GuessBudgetSpent)) => {
            to("View user", &person::page_of(subject), api::ShowUser::NEEDS)
        }
        Refusals if alert.code == Some(WidespreadGuessing) => {
            let page = people::list::page_of(api::UserStatus::Guessed, "");
            to("View users", &page, api::ListUsers::NEEDS)
        }
        Refusals => {
            to("View sign-ins", "sign-ins?result=refused&hours=1", api::ListAttempts::NEEDS)
        }
    }
}
