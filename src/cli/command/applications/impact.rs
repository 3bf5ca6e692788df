//! `--preview`: shows whom a change of an application or a shared policy would affect.

use watchword_api::{
    AccessChange, ImpactQuery, ImpactReport, ImpactStatus, PreviewApplicationEdit,
    PreviewPolicyAssignment, PreviewPolicyEdit,
};

use crate::client::connection::Connection;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_json, print_line, print_note, progress_bar, table,
};
use crate::{Done, Failure, NodeArgs};

/// Prints the impact of `change`, and saves nothing. With `--preview`, return this in place of saving.
pub(crate) fn preview(node: &NodeArgs, change: &AccessChange, format: FormatArgs) -> Done {
    let report = final_report(&Connection::open(node)?, change)?;
    if let Some(obstacle) = report.status.obstacle() {
        return Err(Failure::new(format!("cannot preview this change: {obstacle}")));
    }
    if format.format == Format::Json {
        return print_json(&report);
    }
    summary(&report).iter().try_for_each(|line| print_line(line))?;
    if report.effects.iter().any(|group| !group.users.is_empty()) {
        print_line("")?;
        format.print(&report, listing)?;
    }
    if !report.applications.is_empty() {
        report.assumptions.iter().for_each(|assumption| print_note(assumption));
    }
    print_note("Nothing was saved. To save the change, run the command without --preview.");
    Ok(())
}

/// Asks until the node has read the sign-in log. Each request waits at the node, so this needs no pause.
fn final_report(node: &Connection, change: &AccessChange) -> Result<ImpactReport, Failure> {
    let ask = |query| match change.clone() {
        AccessChange::Application { name, edit } => {
            node.call(PreviewApplicationEdit { name, query, body: edit })
        }
        AccessChange::Policy { name, edit } => {
            node.call(PreviewPolicyEdit { name, query, body: edit })
        }
        AccessChange::Assignment { name, assignment } => {
            node.call(PreviewPolicyAssignment { name, query, body: assignment })
        }
    };
    let mut report = ask(ImpactQuery::default())?;
    let bar = progress_bar(100, "reading the sign-in log");
    while report.status == ImpactStatus::Running {
        // Another node may answer, and be less far.
        bar.set_position(report.percent.max(bar.position()));
        report = ask(ImpactQuery { log_position: Some(report.log_position) })?;
    }
    bar.finish_and_clear();
    Ok(report)
}

fn summary(report: &ImpactReport) -> Vec<String> {
    if report.applications.is_empty() {
        return vec!["This change does not affect the policy of any application.".to_owned()];
    }
    let mut lines = vec![format!(
        "Evaluated {} by {} at {}.",
        counted(report.sign_ins, "sign-in"),
        counted(report.users, "user"),
        counted(report.applications.len(), "application")
    )];
    for group in &report.effects {
        let hidden = match group.count.saturating_sub(group.users.len() as u64) {
            0 => String::new(),
            hidden => format!(" ({hidden} outside the groups of your role)"),
        };
        lines.push(format!("{} {}{hidden}", counted(group.count, "user"), group.effect.phrase()));
    }
    lines
}

fn listing(report: &ImpactReport) -> Listing {
    let mut table =
        table(&["USER", "EFFECT", "REASON", "APPLICATIONS", "SIGN-INS", "LAST SIGN-IN"])
            .sparing(&["SIGN-INS", "LAST SIGN-IN"]);
    for group in &report.effects {
        table.add_rows(group.users.iter().map(|user| {
            [
                user.label().to_owned(),
                group.effect.to_string(),
                user.explanation(group.effect),
                user.applications.join(", "),
                user.sign_ins.to_string(),
                user.last_sign_in.clone(),
            ]
        }));
    }
    table
}
