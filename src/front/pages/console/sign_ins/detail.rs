//! One sign-in: how far it got, why it ended, and what to do next.

use axum::extract::Path;
use watchword_api::{
    AttemptQuery, AttemptView, ListAttempts, ReasonCode, ShowApplication, ShowAttempt,
    SignInResult, SignInStage,
};
use watchword_base::clock;
use watchword_sign_in::{PageError, PageResult};

use super::{browser, current_rule, origin, reason, result, user_link};
use crate::console::application;
use crate::console::component::{Action, Card, CardColumns, Cell, Facts, Table, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

const STAGES: [(SignInStage, &str); 5] = [
    (SignInStage::Lookup, "User lookup"),
    (SignInStage::Account, "Account status"),
    (SignInStage::Primary, "Primary authentication"),
    (SignInStage::Access, "Application access"),
    (SignInStage::SecondFactor, "Second factor"),
];
/// How far before and after a sign-in the page looks for the user's other requests.
const NEARBY_MS: u64 = 10 * 60 * 1000;
const NEARBY_MAX: usize = 5;

pub(super) async fn show(Path(number): Path<u64>, cx: ConsoleRequest) -> PageResult {
    let attempt = cx.call(ShowAttempt { number }).await?;
    let (nearby, rule) =
        futures::try_join!(nearby(&cx, &attempt), current_rule::card(&cx, &attempt))?;
    let steps = Card::new("Steps").with(steps(&attempt, &nearby));
    let nearby = (!nearby.is_empty())
        .then(|| Card::new("Related requests").with(super::table_of_user(&nearby)));
    let all = Action::link("View user's sign-ins", address("sign-ins", [("user", name(&attempt))]));
    let title = if attempt.test.is_some() { "Test sign-in details" } else { "Sign-in details" };
    let view = View::new(title).state(result(&attempt)).offering([all]);
    cx.show(view.with_all(explanation(&attempt)).with(CardColumns {
        wide: [steps].into_iter().chain(rule).chain(nearby).collect(),
        narrow: vec![Card::new("Request").with(request(&cx, &attempt))],
    }))
}

fn name(attempt: &AttemptView) -> &str {
    attempt.user.as_deref().unwrap_or(&attempt.username)
}

/// The user's other requests to the same application around that time, oldest first. These include
/// the earlier steps of this sign-in.
async fn nearby(cx: &ConsoleRequest, attempt: &AttemptView) -> Result<Vec<AttemptView>, PageError> {
    let (Some(user), Ok(time)) = (&attempt.user, humantime::parse_rfc3339(&attempt.time)) else {
        return Ok(Vec::new());
    };
    let time = clock::in_ms(time.duration_since(std::time::UNIX_EPOCH).unwrap_or_default());
    let query = AttemptQuery {
        user: Some(user.clone()),
        application: Some(attempt.application.clone()),
        since: Some(time.saturating_sub(NEARBY_MS)),
        until: Some(time + NEARBY_MS),
        limit: Some(NEARBY_MAX),
        ..AttemptQuery::default()
    };
    let earlier = AttemptQuery { before: Some(attempt.number), ..query.clone() };
    let later = AttemptQuery { from: Some(attempt.number + 1), ..query };
    let (earlier, later) = futures::try_join!(
        cx.call(ListAttempts { query: earlier }),
        cx.call(ListAttempts { query: later })
    )?;
    Ok([earlier.items, later.items].concat())
}

fn explanation(attempt: &AttemptView) -> Option<Text> {
    let reason = format!("{}.", attempt.reason_label());
    match attempt.result() {
        SignInResult::Denied | SignInResult::Incomplete => {
            Some(Text::notice(Tone::Warn, reason, attempt.next_step.as_str()))
        }
        SignInResult::Continued => Some(Text::notice(
            Tone::Plain,
            "",
            "This sign-in continued in a subsequent request. See that request for the result.",
        )),
        SignInResult::Allowed => attempt.alone.as_ref()?.objection.as_ref().map(|_| {
            let advice =
                "The cluster would have denied this sign-in. End the session in the application.";
            Text::notice(Tone::Warn, "Allowed in offline mode.", advice)
        }),
    }
}

/// The log has only the reason. A node takes the steps in a fixed order, so the reason tells the rest.
fn steps(attempt: &AttemptView, nearby: &[AttemptView]) -> Table {
    let columns = ["Step", "Result", "Details"];
    let failed_at = attempt.reason_code.map_or(Some(SignInStage::Request), ReasonCode::failed_at);
    let (Some(code), false) = (attempt.reason_code, failed_at == Some(SignInStage::Request)) else {
        return Table::new(
            &columns,
            [vec![Cell::text("Request"), result(attempt), reason(attempt)]],
        );
    };
    let with_password = wrong_password_beside(attempt, nearby);
    let row = |(stage, label): (SignInStage, &str)| {
        let pill = |tone, text| (Cell::pill(tone, text), Cell::default());
        let (outcome, details) = match (stage, failed_at) {
            (_, Some(failed)) if stage == failed => (result(attempt), reason(attempt)),
            (_, Some(failed)) if stage > failed => pill(Tone::Plain, "Not evaluated"),
            (SignInStage::Lookup, _) if code == ReasonCode::UnknownUserAllowed => {
                pill(Tone::Warn, "Not found")
            }
            (SignInStage::Account, _) if code == ReasonCode::DisabledUserAllowed => {
                pill(Tone::Warn, "Disabled")
            }
            // A directory is also asked about names that are no user's yet.
            (SignInStage::Lookup | SignInStage::Account, _) if attempt.user.is_none() => {
                pill(Tone::Plain, "No matching user")
            }
            (SignInStage::Primary, _) if let Some(other) = with_password => {
                (result(other), reason(other))
            }
            (SignInStage::Access, _) if with_password.is_some() => {
                pill(Tone::Plain, "Not evaluated")
            }
            (SignInStage::SecondFactor, _) if attempt.method_id.is_none() => {
                (Cell::pill(Tone::Plain, "Not prompted"), reason(attempt))
            }
            (SignInStage::SecondFactor, _) => (Cell::pill(Tone::Good, "Passed"), reason(attempt)),
            _ => pill(Tone::Good, "Passed"),
        };
        vec![Cell::text(label), outcome, details]
    };
    Table::new(&columns, STAGES.map(row))
}

/// A wrong password that ends in digits also counts as a wrong passcode, in a record of its own just
/// before. Returns the record of the password, if `attempt` is that of such a passcode.
fn wrong_password_beside<'a>(
    attempt: &AttemptView,
    nearby: &'a [AttemptView],
) -> Option<&'a AttemptView> {
    let next = nearby.iter().find(|other| other.number > attempt.number)?;
    let [time, then] = [attempt, next].map(|it| humantime::parse_rfc3339(&it.time).ok());
    let is_same_request = then?.duration_since(time?).is_ok_and(|gap| gap.as_secs() <= 1);
    let codes = (attempt.reason_code?, next.reason_code?);
    (is_same_request && codes == (ReasonCode::WrongPasscode, ReasonCode::WrongPassword))
        .then_some(next)
}

/// A gateway's name or address, which leads to its sign-ins.
fn gateway_link(gateway: &str) -> Cell {
    Cell::text(gateway).to(address("sign-ins", [("gateway", gateway), ("hours", "720")]))
}

fn request(cx: &ConsoleRequest, attempt: &AttemptView) -> Facts {
    let is_listed = attempt.client_kind.is_some() && cx.may::<ShowApplication>();
    let application =
        super::application(attempt).to(is_listed.then(|| application::page_of(&attempt.client)));
    let remote = address("sign-ins", [("remote", &*attempt.remote), ("hours", "720")]);
    let typed = Some(&attempt.username).filter(|typed| *typed != name(attempt));
    let alone = attempt.alone.as_ref();
    let gateway = attempt.gateway.as_ref();
    let has_message = !attempt.text.is_empty() && attempt.test.is_none();
    let facts = [
        ("Time", Some(Cell::text(&attempt.time))),
        ("User", Some(Cell::text(name(attempt)).to(user_link(cx, attempt)))),
        ("Username entered", typed.map(Cell::text)),
        ("Application", Some(application)),
        (
            "IP address",
            (!origin(attempt).is_empty()).then(|| Cell::text(&attempt.remote).to(remote)),
        ),
        ("Gateway name", gateway.and_then(|it| it.name.as_deref()).map(gateway_link)),
        ("Gateway address", gateway.map(|it| gateway_link(&it.address))),
        ("NAS IP address", gateway.and_then(|it| it.nas_address.as_deref()).map(gateway_link)),
        ("Browser", attempt.browser.as_ref().map(|it| Cell::text(browser(Some(it))))),
        ("Method", attempt.method_name.as_ref().map(Cell::text)),
        ("Method ID", attempt.method_id.as_ref().map(Cell::text)),
        ("Message", has_message.then(|| Cell::text(&attempt.text))),
        (
            "Node",
            attempt.node.map(|id| {
                Cell::text(attempt.node_name.clone().unwrap_or_else(|| format!("Node {id}")))
            }),
        ),
        ("Offline site", alone.map(|alone| Cell::text(&alone.site))),
        ("Reconciled", alone.map(|alone| Cell::text(&alone.handed_in))),
        ("Reason code", attempt.reason_code.map(|code| Cell::copyable(code.as_str()))),
        ("Sign-in ID", Some(Cell::text(attempt.number.to_string()))),
    ];
    Facts::of_cells(facts.into_iter().filter_map(|(name, cell)| Some((name.to_owned(), cell?))))
}
