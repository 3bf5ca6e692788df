//! Nodes that come and go: add, replace and remove.

use watchword_api::{AddJoinToken, MemberState, MemberView, NewNode, RemoveMember, ShowStatus};
use watchword_sign_in::{PageError, PageResult};

use super::change::{chosen_site, site_fields};
use super::{find, members, page_of, problem, title, tolerance};
use crate::console::component::{
    Action, Actions, Card, Field, Form, Live, SecretBox, Stack, Text, Tone, View,
};
use crate::console::remedy;
use crate::console::shared::request::ConsoleRequest;

/// How long the token for a further node lasts, in seconds.
const TOKEN_SECONDS: u64 = 3_600;

const KINDS: [(&str, &str, &str); 3] = [
    ("full", "Full node", "Processes sign-ins and can act as a voter."),
    ("learner", "Branch node (learner)", "Processes sign-ins but does not participate in quorum."),
    (
        "witness",
        "Witness",
        "Provides a quorum vote only and has no access to data. Deploy at a third site.",
    ),
];

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let members = members(&cx).await?;
    let mut fields = vec![
        Field::cards("kind", "Node type", KINDS).value(cx.query.given("kind").unwrap_or("full")),
        Field::text("name", "Name").hint("For example, fra-1. Defaults to the hostname."),
    ];
    fields.extend(site_fields(&members, None));
    fields.push(Field::hidden("newest", newest(&members).to_string()));
    let form = Form::new(&cx, "Generate join command", fields).back("nodes");
    cx.ask(View::new("Add node").with(Card::of(form)), async {
        let form = cx.form();
        let new = NewNode {
            name: form.text("name"),
            site: chosen_site(form)?,
            is_witness: form.get("kind") == "witness",
            is_learner: form.get("kind") == "learner",
            replaces: None,
        };
        new.check(&members)
            .map_err(|invalid| PageError::refused(invalid.reason).in_field(invalid.field))?;
        let taken = new.site.as_ref().filter(|_| new.is_witness).filter(|site| {
            members.iter().any(|it| it.votes && !it.is_witness && it.site.as_ref() == Some(*site))
        });
        let warning = taken.map(|site| {
            let text = "A witness adds site redundancy only at a site with no other voter.";
            Text::notice(
                Tone::Warn,
                format!("An outage at {site} would also affect this witness."),
                text,
            )
        });
        let card = joining(&cx, &new, &members).await?;
        cx.show(View::new("Add node").with_all(warning).with(card))
    })
    .await
}

/// Makes a token, and says how the node joins by it.
async fn joining(
    cx: &ConsoleRequest,
    new: &NewNode,
    members: &[MemberView],
) -> Result<Card, PageError> {
    let seconds = new.replaces.map_or(TOKEN_SECONDS, |_| NewNode::REPLACEMENT_SECONDS);
    let token = cx.call(AddJoinToken { body: new.token(seconds) }).await?;
    let text = new.join_command(members, &token.token);
    let how = format!(
        "Install the package on the new host, then run this command as root to join the cluster \
         and start the node. The command is valid for one node and expires at {}.",
        token.expires
    );
    let secrecy = match new.is_witness {
        true => {
            "This join token is valid only for a witness and gives no access to encryption keys."
        }
        false => {
            "Keep the join token secret. Any node that joins with it receives all encryption keys."
        }
    };
    // A reload shows the same line, so the page must not wait for a node that has used it.
    let newest = cx.form().get("newest").parse().unwrap_or_else(|_| newest(members));
    Ok(Card::of(Text::new(how))
        .with(SecretBox { text })
        .with(Text::quiet(secrecy))
        .with(Live::once(format!("joining?after={newest}"), waiting()))
        .with(Actions::new([Action::link("Back to cluster", "nodes")])))
}

/// Each new node gets a higher id than this.
fn newest(members: &[MemberView]) -> u64 {
    members.iter().map(|member| member.node).max().unwrap_or_default()
}

fn waiting() -> Text {
    Text::notice(
        Tone::Plain,
        "Waiting for the node to join.",
        "The node appears here and on the Cluster page after it joins.",
    )
}

/// Says how the nodes are that have joined after the node with the id `after`.
pub(in crate::console) async fn arrivals(
    cx: &ConsoleRequest,
    after: u64,
) -> Result<Stack, PageError> {
    let (status, members) = futures::try_join!(cx.call(ShowStatus {}), members(cx))?;
    let new: Vec<_> = members.iter().filter(|member| member.node > after).collect();
    if new.is_empty() {
        return Ok(Stack::default().with(waiting()));
    }
    let news = |member: &&MemberView| match member.state {
        MemberState::Ready | MemberState::Up => Text::notice(
            Tone::Good,
            format!("{} joined the cluster and is ready.", title(member)),
            "",
        ),
        MemberState::Down | MemberState::NotReady | MemberState::Drained => {
            let strong = format!("{} joined the cluster but is not ready yet.", title(member));
            Text::notice(Tone::Plain, strong, problem(member))
        }
    };
    let next = match members.len() {
        ..3 => Text::new("A two-node cluster cannot tolerate a node failure.")
            .link("Add a third node", "nodes/add"),
        _ => Text::new(tolerance(&status)),
    };
    Ok(Stack::default().with_all(new.iter().map(news)).with(next))
}

pub(super) async fn remove(cx: ConsoleRequest) -> PageResult {
    let (id, replaces) = (cx.query.number("node")?, cx.query.has("replace"));
    let (status, members) = futures::try_join!(cx.call(ShowStatus {}), members(&cx))?;
    let member = find(&members, id)?;
    let (verb, next) = match replaces {
        true => ("Replace", " The next page shows the join command for the replacement node."),
        false => ("Remove", ""),
    };
    let stranded = cx.call_if_allowed(watchword_api::ShowStrandedGateways { id }).await?;
    let stranded = stranded
        .and_then(|it| it.warning())
        .map(|it| format!(" {}", crate::console::component::sentence(&it)));
    let stranded = stranded.unwrap_or_default();
    let what = format!(
        "The node is permanently removed from the cluster, and its data can no longer be \
         used.{stranded}{next} Current status: {}",
        tolerance(&status)
    );
    let button = format!("{verb} {}", member.label());
    cx.ask(cx.warning(format!("{button}?"), &what, &button, &page_of(member)), async {
        // The token comes first: the node that makes this page may be the one that leaves.
        let joining = match replaces {
            true => Some(joining(&cx, &NewNode::in_place_of(member), &members).await?),
            false => None,
        };
        let name = title(member);
        let removal = cx.call(RemoveMember { id }).await?;
        let news = match removal.left {
            true => format!("{name} removed. You can now shut it down."),
            false => format!(
                "{name} is being removed. It is still required for quorum, so keep it running \
                 until it no longer appears in the list."
            ),
        };
        // The page of the nodes says by itself what a deputy has left behind.
        let Some(joining) = joining else { return cx.done("nodes", &news) };
        let lease = removal.lease_warning().map(|advice| remedy::notice(&cx, Tone::Warn, &advice));
        let view = View::new(button.as_str());
        cx.show(view.with(Text::notice(Tone::Good, "", news)).with_all(lease).with(joining))
    })
    .await
}
