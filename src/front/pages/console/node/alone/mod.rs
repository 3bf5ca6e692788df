//! Which sites may go on alone when they are cut off, and what their deputies do.

mod terms;

use axum::routing::get;
use watchword_api::{
    AllowAlone, ForbidAlone, LeaseState, LeaseView, LeasesView, ListAttempts, RECLAIM_RISK,
    ReclaimLeases, ShowLeases, ShowStatus, SiteView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Table, Text, Tone, View, sentence};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;
use crate::console::sign_ins;

pub(in crate::console) const PAGE: &str = "nodes/alone";
pub(super) const TITLE: &str = "Offline mode";

pub(super) fn routes() -> [Route; 4] {
    [
        Route::new("/nodes/alone", ShowLeases::NEEDS, get(show)),
        Route::new("/nodes/alone/allow", AllowAlone::NEEDS, get_or_post(terms::allow)),
        Route::new("/nodes/alone/forbid", ForbidAlone::NEEDS, get_or_post(forbid)),
        Route::new("/nodes/alone/reclaim", ReclaimLeases::NEEDS, get_or_post(reclaim)),
    ]
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let (status, all) = futures::try_join!(cx.call(ShowStatus {}), cx.call(ShowLeases {}))?;
    let sites = status.survival.map(|survival| survival.sites).unwrap_or_default();
    let others = sites.iter().filter_map(|site| site_row(&cx, site, &all));
    let rows = all.leases.iter().map(|lease| lease_row(&cx, lease)).chain(others);
    let table = Table::new(&["Site", "Status", "Scope", "Actions"], rows)
        .otherwise("No sites configured. Edit each node to assign it to a site.");
    let actions = [
        Some(Action::link("Back to cluster", "nodes")),
        Action::link("View offline sign-ins", sign_ins::DECIDED_ALONE)
            .when(cx.may::<ListAttempts>()),
        Action::link("Reclaim leases", "nodes/alone/reclaim")
            .when(all.can_reclaim() && cx.may::<ReclaimLeases>()),
    ];
    let view = View::new(TITLE).lead(
        "If a site is disconnected from the cluster, its deputy node can continue to process \
         sign-ins. Passcode replay protection remains in effect.",
    );
    let view = view.offering(actions.into_iter().flatten()).with_all(notices(&cx, &all));
    cx.show(view.with(Card::of(table)))
}

/// What needs attention about the deputies.
pub(super) fn notices(cx: &ConsoleRequest, all: &LeasesView) -> Vec<Text> {
    let notice = |tone, text: String| match cx.path == PAGE {
        true => Text::notice(tone, "", text),
        false => Text::notice(tone, "", text).link("View offline mode status", PAGE),
    };
    let mut notices = Vec::new();
    for lease in &all.leases {
        let tone = tone(lease.state);
        notices
            .extend(matches!(tone, Tone::Warn | Tone::Bad).then(|| notice(tone, lease.summary())));
        notices.extend(lease.closed_note().map(|text| notice(Tone::Warn, text)));
        notices.extend(lease.objection_note().map(|note| match cx.may::<ListAttempts>() {
            true => {
                Text::notice(Tone::Bad, "", note.text).link("View sign-ins", sign_ins::OBJECTED)
            }
            false => Text::notice(Tone::Bad, "", note.text),
        }));
    }
    notices.extend(all.lost_note().map(|note| notice(Tone::Warn, note.text)));
    notices
}

fn tone(state: LeaseState) -> Tone {
    match state {
        LeaseState::Ready => Tone::Good,
        LeaseState::NotTaken | LeaseState::Ending => Tone::Plain,
        LeaseState::Alone
        | LeaseState::ProbablyAlone
        | LeaseState::OutOfReach
        | LeaseState::Removed => Tone::Warn,
        LeaseState::Silent | LeaseState::Lapsed => Tone::Bad,
    }
}

fn lease_row(cx: &ConsoleRequest, lease: &LeaseView) -> Vec<Cell> {
    let note = match lease.state {
        LeaseState::NotTaken => {
            Some("The deputy node is stopped or has not acquired its lease yet.".into())
        }
        _ => lease.waiting_note(),
    };
    let link = |label, page| Action::link(label, page_for(page, &lease.site)).about(&lease.site);
    let is_allowed = lease.terms.is_some();
    let actions = [
        link("Edit", "allow").when(is_allowed && cx.may::<AllowAlone>()),
        link("Disable", "forbid").when(is_allowed && cx.may::<ForbidAlone>()),
    ];
    vec![
        Cell::text(&lease.site).note(format!("Deputy node: {}", lease.deputy_name)),
        Cell::pill(tone(lease.state), lease.state.label()).note(note.unwrap_or_default()),
        Cell::text(lease.terms.as_ref().map(|it| sentence(&it.summary())).unwrap_or_default()),
        Cell::actions(actions.into_iter().flatten()),
    ]
}

/// The row of a site that could be allowed to go on alone. `None`: it cannot, or is allowed already.
fn site_row(cx: &ConsoleRequest, site: &SiteView, all: &LeasesView) -> Option<Vec<Cell>> {
    let name = site.name.as_ref().filter(|_| site.has_full_node && allowed(all, site).is_none())?;
    let allow = Action::link("Enable", page_for("allow", name)).about(name);
    let note = if site.goes_on_alone {
        "This site can maintain quorum independently and does not need a deputy node."
    } else {
        ""
    };
    Some(vec![
        Cell::text(name),
        Cell::pill(Tone::Plain, "disabled").note(note),
        Cell::default(),
        Cell::actions(allow.when(cx.may::<AllowAlone>())),
    ])
}

/// The lease of the node that an administrator has made the deputy of `site`.
pub(super) fn allowed<'a>(all: &'a LeasesView, site: &SiteView) -> Option<&'a LeaseView> {
    all.leases.iter().find(|lease| lease.terms.is_some() && site.nodes.contains(&lease.deputy))
}

fn page_for(form: &str, site: &str) -> String {
    address(&format!("{PAGE}/{form}"), [("site", site)])
}

/// The site that the address names.
fn named_site(cx: &ConsoleRequest) -> Result<&str, PageError> {
    cx.query.given("site").ok_or_else(|| PageError::refused("select a site first"))
}

async fn forbid(cx: ConsoleRequest) -> PageResult {
    let site = named_site(&cx)?;
    let what = format!(
        "Users will not be able to sign in at {site} while it is disconnected. If the deputy \
         node is currently disconnected, it stays in offline mode until it reconnects or its \
         lease expires."
    );
    let question = format!("Disable offline mode for {site}?");
    cx.ask(cx.warning(question, &what, "Disable offline mode", PAGE), async {
        cx.call(ForbidAlone { site: site.to_owned() }).await?;
        cx.done(PAGE, &format!("Offline mode disabled for {site}."))
    })
    .await
}

async fn reclaim(cx: ConsoleRequest) -> PageResult {
    let question = "Reclaim leases from removed or lost deputy nodes?".to_owned();
    let view = cx.warning(question, RECLAIM_RISK, "Reclaim leases", PAGE);
    cx.ask(view, async {
        cx.call(ReclaimLeases {}).await?;
        cx.done(PAGE, "Leases reclaimed. Normal passcode validation will resume in a few minutes.")
    })
    .await
}
