//! The result of a preview, as a part of a page and as a file.

use std::collections::BTreeMap;

use askama::Template;
use watchword_api::{AffectedUser, ImpactEffect, ImpactGroup, ImpactReport};

use crate::console::component::{
    Cell, Stack, Table, Text, Tone, capital, counted, figure, headcount,
};

/// The most users that the page lists for one effect.
const USERS_MAX: usize = 200;
const COLUMNS: [&str; 5] = ["User", "Applications", "Reason", "Sign-ins", "Last sign-in"];

/// What was evaluated, each effect, and the assumptions.
pub(super) fn of(report: &ImpactReport) -> Stack {
    if report.applications.is_empty() {
        let text = "This change does not affect the policy of any application.";
        return Stack::default().with(Text::new(text));
    }
    let evaluated = format!(
        "Evaluated {} by {} at {}.",
        counted(report.sign_ins, "sign-in", "sign-ins"),
        headcount(report.users),
        counted(report.applications.len() as u64, "application", "applications")
    );
    Stack::default()
        .with(Text::new(evaluated))
        .with(Effects { rows: report.effects.iter().map(EffectRow::of).collect() })
        .with(Text::quiet(report.assumptions.join(" ")))
}

/// All affected users.
pub(super) fn export(report: &ImpactReport) -> Table {
    let rows = report.effects.iter().flat_map(|group| {
        group.users.iter().map(move |user| {
            let mut row = cells(group.effect, user);
            row.push(Cell::text(capital(group.effect.phrase())));
            row
        })
    });
    Table::new(&[COLUMNS.as_slice(), &["Effect"]].concat(), rows)
}

#[derive(Template)]
#[template(path = "console/effects.html")]
struct Effects {
    rows: Vec<EffectRow>,
}

struct EffectRow {
    count: Cell,
    phrase: &'static str,
    reasons: String,
    users: Option<Table>,
    /// Says who is missing from `users`.
    more: Option<Text>,
}

impl EffectRow {
    fn of(group: &ImpactGroup) -> Self {
        let tone = match group.effect {
            _ if group.count == 0 => Tone::Plain,
            ImpactEffect::LosesAccess => Tone::Bad,
            ImpactEffect::MayLoseAccess
            | ImpactEffect::NeedsOtherMethod
            | ImpactEffect::SkipsMfa => Tone::Warn,
            ImpactEffect::GainsAccess => Tone::Good,
        };
        let rows = group.users.iter().take(USERS_MAX).map(|user| cells(group.effect, user));
        let more = format!("Showing the first {USERS_MAX}. Export the list to see all users.");
        Self {
            count: Cell::pill(tone, &headcount(group.count)),
            phrase: group.effect.phrase(),
            reasons: reasons(group),
            users: (!group.users.is_empty()).then(|| Table::new(&COLUMNS, rows)),
            more: (group.users.len() > USERS_MAX).then(|| Text::quiet(more)),
        }
    }
}

/// Such as "No allowed method: 30. Not enrolled: 7."
fn reasons(group: &ImpactGroup) -> String {
    let mut counts = BTreeMap::<_, u64>::new();
    for reason in group.users.iter().flat_map(|user| &user.reasons) {
        *counts.entry(*reason).or_default() += 1;
    }
    let mut sentences = Vec::new();
    for (reason, count) in counts {
        sentences.push(format!("{}: {}.", capital(&reason.explain(group.effect)), figure(count)));
    }
    let hidden = group.count.saturating_sub(group.users.len() as u64);
    if hidden > 0 {
        sentences.push(format!("Outside the groups of your role: {}.", figure(hidden)));
    }
    sentences.join(" ")
}

fn cells(effect: ImpactEffect, user: &AffectedUser) -> Vec<Cell> {
    vec![
        Cell::text(user.label()),
        Cell::text(user.applications.join(", ")),
        Cell::text(capital(&user.explanation(effect))),
        Cell::number(user.sign_ins),
        Cell::time(&user.last_sign_in),
    ]
}
