//! Nodes that come and go: add, replace and remove.

use watchword_api::{AddJoinToken, MemberView, NewNode, RemoveMember, ShowStatus};
use watchword_sign_in::{PageError, PageResult};

use super::change::{chosen_site, site_fields};
use super::{find, members, page_of, title, tolerance};
use crate::console::component::{Action, Actions, Card, Field, Form, SecretBox, Text, Tone, View};
use crate::console::request::ConsoleRequest;

/// How long a join token lasts, in seconds.
const TOKEN_SECONDS: u64 = 3_600;

const KINDS: [(&str, &str, &str); 3] = [
    ("full", "A full node", "Answers sign-ins, and votes if that helps."),
    ("learner", "A branch", "Answers sign-ins, and never votes."),
    ("witness", "A witness", "Only votes, and can read nothing. For a third site."),
];

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let members = members(&cx).await?;
    let mut fields = vec![
        Field::cards("kind", "What is it?", KINDS).value(cx.query.given("kind").unwrap_or("full")),
        Field::text("name", "Name").hint("Such as fra-1. Without one, it is named after its host."),
    ];
    fields.extend(site_fields(&members, None));
    let form = Form::new(&cx, "Show the command", fields).back("nodes");
    cx.ask(View::new("Add a node").with(Card::of(form)), async {
        let form = cx.form();
        let new = NewNode {
            name: form.text("name"),
            site: chosen_site(form)?,
            is_witness: form.get("kind") == "witness",
            is_learner: form.get("kind") == "learner",
            replaces: None,
        };
        new.check(&members).map_err(|refusal| PageError::Refused(refusal.to_string()))?;
        let taken = new.site.as_ref().filter(|_| new.is_witness).filter(|site| {
            members.iter().any(|it| it.votes && !it.is_witness && it.site.as_ref() == Some(*site))
        });
        let warning = taken.map(|site| {
            let text = "A witness helps only at a site that has no other voter.";
            Text::notice(Tone::Warn, format!("It would be lost together with {site}."), text)
        });
        let card = joining(&cx, &new, &members).await?;
        cx.show(View::new("Add a node").with_all(warning).with(card))
    })
    .await
}

/// Makes a token, and says how the node joins by it.
async fn joining(
    cx: &ConsoleRequest,
    new: &NewNode,
    members: &[MemberView],
) -> Result<Card, PageError> {
    let token = cx.call(AddJoinToken { body: new.token(TOKEN_SECONDS) }).await?;
    let text = format!("{} --no-serve", new.join_command(members, &token.token));
    let how = format!(
        "Install Watchword on the new host, and run this there as root, with an empty data directory. \
         It works once, until {}.",
        token.expires
    );
    let secrecy = match new.is_witness {
        true => "This token admits only a witness. Nobody can get a key with it.",
        false => "Keep the token secret: a node that joins with it gets every key.",
    };
    Ok(Card::of(Text::new(how))
        .with(SecretBox { text })
        .with(Text::new("Then run “systemctl start watchword” there."))
        .with(Text::quiet(secrecy))
        .with(Actions::new([Action::link("Back to the nodes", "nodes")])))
}

pub(super) async fn remove(cx: ConsoleRequest) -> PageResult {
    let (id, replaces) = (cx.query.number("node")?, cx.query.has("replace"));
    let (status, members) = futures::try_join!(cx.call(ShowStatus {}), members(&cx))?;
    let member = find(&members, id)?;
    let (verb, next) = match replaces {
        true => ("Replace", " The next page has the command by which another takes its place."),
        false => ("Remove", ""),
    };
    let what = format!(
        "The node leaves the cluster for ever, and its data is of no use any more.{next} Before that: {}",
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
        let news = match cx.call(RemoveMember { id }).await?.left {
            true => format!("{name} is removed. You can switch it off."),
            false => format!(
                "{name} is leaving. Its vote is still needed: let it run until it is gone from the list."
            ),
        };
        let Some(joining) = joining else { return cx.done("nodes", &news) };
        let view = View::new(button.as_str());
        cx.show(view.with(Text::notice(Tone::Good, "", news)).with(joining))
    })
    .await
}
