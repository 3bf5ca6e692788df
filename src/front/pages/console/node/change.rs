//! Changes to nodes that stay: their name, site and vote, who leads, and who is in service.

use std::collections::{BTreeMap, BTreeSet};

use watchword_api::{
    DrainMember, DryRun, EditMember, EditSettings, LeaderView, MemberEdit, MemberRole, MemberState,
    MemberView, MemberVote, RemoveJoinToken, SettingsEdit, ShowStatus, TransferLeadership,
};
use watchword_sign_in::{PageError, PageResult};

use super::{TIMEOUT, find, members, page_of, title};
use crate::console::component::{Card, Field, Form, Text, View, capital};
use crate::console::shared::form_data::{FormData, parse_number};
use crate::console::shared::request::ConsoleRequest;

/// In the list of sites, this comes before each name, so that no site can be called like [`NEW`].
const KNOWN: &str = "at ";
/// The choice of a site that has no node yet.
const NEW: &str = "new";

/// The fields that ask for a site. The known ones are chosen, so that no slip makes a new one.
pub(super) fn site_fields(members: &[MemberView], site: Option<&str>) -> [Field; 2] {
    let known: BTreeSet<_> = members.iter().filter_map(|member| member.site.as_deref()).collect();
    let known = known.into_iter().map(|site| (format!("{KNOWN}{site}"), site));
    let options = [(String::new(), "No site")].into_iter().chain(known);
    [
        Field::choice("site", "Site", options.chain([(NEW.to_owned(), "New site")]))
            .hint("A site is a fault domain, such as a data centre.")
            .value(site.map(|site| format!("{KNOWN}{site}")).unwrap_or_default()),
        Field::text("new_site", "Site name").only_if("site", NEW),
    ]
}

/// The site that was chosen in [`site_fields`].
pub(super) fn chosen_site(form: &FormData) -> Result<Option<String>, PageError> {
    match form.get("site") {
        NEW => form.text("new_site").map(Some).ok_or_else(|| {
            PageError::refused("enter a name for the new site, or select an existing site")
                .in_field("new_site")
        }),
        chosen => Ok(chosen.strip_prefix(KNOWN).map(str::to_owned)),
    }
}

pub(super) async fn edit(cx: ConsoleRequest) -> PageResult {
    let id = cx.query.number("node")?;
    let members = members(&cx).await?;
    let member = find(&members, id)?;
    let (form, edit) = Form::editing(&cx, fields(member, &members));
    let view = View::new(format!("Edit {}", member.label()));
    cx.ask(view.with(Card::of(form.back(page_of(member)))), async {
        let changes = edit.changes(cx.form())?;
        let site = changes.text("site").map(|_| chosen_site(cx.form())).transpose()?;
        let body = MemberEdit {
            name: changes.text("name"),
            site: site.map(Option::unwrap_or_default),
            vote: changes.read("vote", FormData::choice).transpose()?,
            address: changes.text("address"),
            priority: changes.text("priority").map(|text| parse_number(&text)).transpose()?,
        };
        cx.call(EditMember { id, body }).await?;
        cx.done("nodes", "Node saved.")
    })
    .await
}

fn fields(member: &MemberView, members: &[MemberView]) -> Vec<Field> {
    let name = Field::text("name", "Name")
        .hint(
            "Letters, digits and hyphens, such as fra-1. You can use the name instead of the node \
         ID in commands.",
        )
        .value(member.name.clone().unwrap_or_default());
    let votes = [
        (MemberVote::Automatic, "Automatic", "Voters are distributed across sites automatically."),
        (MemberVote::Always, "Always", "The node remains a voter even when it is down."),
        (MemberVote::Never, "Never", "The node never becomes a voter or the leader."),
    ];
    let votes = votes.map(|(vote, label, note)| (vote.as_str(), label, note));
    let priority = Field::number("priority", "Leader priority", 0..=255, "(0 to 255)")
        .hint(
            "The voter with the highest priority becomes the leader, regardless of the preferred \
         site. Default: 100.",
        )
        .value(member.priority.to_string());
    let address = Field::text("address", "Cluster address")
        .hint("The hostname and port that other nodes use to connect to this node.")
        .value(&member.address);
    let rare = (!member.is_witness).then_some(priority).into_iter().chain([address]);
    let mut fields = vec![name];
    fields.extend(site_fields(members, member.site.as_deref()));
    fields.push(Field::cards("vote", "Voting", votes).value(member.vote.as_str()));
    fields.extend(Field::folded("Advanced", rare));
    fields
}

/// Asks at which site the leader should be.
pub(super) async fn prefer(cx: ConsoleRequest) -> PageResult {
    let (status, members) = futures::try_join!(cx.call(ShowStatus {}), members(&cx))?;
    let sites = status.survival.map(|survival| survival.sites).unwrap_or_default();
    let now = sites.into_iter().find(|site| site.is_preferred).and_then(|site| site.name);
    let able = sites_that_can_lead(&members);
    let view = View::new("Preferred site")
        .lead("Sign-ins are fastest at the leader's site. Select the site with the most sign-ins.");
    if able.is_empty() {
        let text = Text::new("No sites configured. Edit each node to assign it to a site.");
        return cx.show(view.with(Card::of(text.link("View nodes", "nodes"))));
    }
    let mut options = vec![("", "Automatic (lowest quorum latency)")];
    options.extend(able.into_iter().map(|site| (site, site)));
    let field = Field::choice("site", "Preferred site", options).value(now.unwrap_or_default());
    cx.ask(view.with(Card::of(Form::new(&cx, "Save", [field]).back("nodes"))), async {
        let site = cx.form().text("site");
        let news = match &site {
            Some(site) => {
                format!(
                    "Preferred site set to {site}. This site hosts the leader whenever possible."
                )
            }
            None => "Preferred site cleared.".to_owned(),
        };
        let changes = BTreeMap::from([("cluster.preferred_site".to_owned(), site)]);
        let body = SettingsEdit { changes, if_revision: None };
        cx.call(EditSettings { query: DryRun::default(), body }).await?;
        cx.done("nodes", &news)
    })
    .await
}

fn sites_that_can_lead(members: &[MemberView]) -> BTreeSet<&str> {
    let able = members.iter().filter(|it| !it.is_witness && it.vote != MemberVote::Never);
    able.filter_map(|member| member.site.as_deref()).collect()
}

/// What takes one click, because it can be taken back.
pub(super) async fn act(cx: ConsoleRequest) -> PageResult {
    let form = cx.form();
    let news = match form.get("act") {
        "revoke" => {
            cx.call(RemoveJoinToken { id: form.get("token").into() }).await?;
            "Join token revoked.".to_owned()
        }
        "transfer" => {
            let node = form.number("node")?;
            cx.call(TransferLeadership { body: LeaderView { leader: Some(node) } }).await?;
            let name = wait_until_seen(&cx, node, |it| it.role == MemberRole::Leader).await?;
            format!("{name} is now the leader.")
        }
        act @ ("drain" | "undrain") => {
            let (node, is_drain) = (form.number("node")?, act == "drain");
            let drained = cx.call(DrainMember { id: node, body: is_drain }).await?;
            let is_done = |it: &MemberView| (it.state == MemberState::Drained) == is_drain;
            let name = wait_until_seen(&cx, node, is_done).await?;
            let warnings =
                drained.warnings().into_iter().map(|warning| format!(" {}.", capital(&warning)));
            match is_drain {
                true => {
                    format!("{name} is drained and out of service.{}", warnings.collect::<String>())
                }
                false => format!("{name} is back in service."),
            }
        }
        _ => return Err(PageError::refused("Unknown action.")),
    };
    cx.done("nodes", &news)
}

/// Waits a moment until this node knows what was done to another, and returns that one's title. Nodes
/// hear of each other within seconds, and the next page should not contradict its news.
async fn wait_until_seen(
    cx: &ConsoleRequest,
    node: u64,
    is_done: impl Fn(&MemberView) -> bool,
) -> Result<String, PageError> {
    for _ in 0..10 {
        if is_done(find(&members(cx).await?, node)?) {
            break;
        }
        tokio::time::sleep(TIMEOUT).await;
    }
    Ok(title(find(&members(cx).await?, node)?))
}
