//! A group's page: what needs attention, its members, where it is used, and its roles.

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AddGroupMember, EditApplication, GroupUseKind, GroupUseView, GroupView, LinkGroup,
    ListAdministrators, ListApplications, ListWaitingLeavers, RemoveGroup, RemoveGroupMember,
    RenameGroup, ShowGroup, ShowSource, UserStatus,
};
use watchword_sign_in::PageResult;

use crate::console::component::{
    Action, Card, Cell, Facts, Table, Text, Tone, View, capital, counted, figure, headcount,
};
use crate::console::group::list::exemption_pill;
use crate::console::group::{link_page, load, page_of, role};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::segment;
use crate::console::{application, people, setting, source};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/groups/named/{name}", ShowGroup::NEEDS, get(show))]
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let group = load(&cx, &name).await?;
    let below = |label: &str, page: &str| Action::link(label, format!("{}/{page}", page_of(&name)));
    let actions = [
        below("Allow in application", "allow").first().when(cx.may::<EditApplication>()),
        below("Link to sync source", "link")
            .when(group.origin.is_none() && cx.may_for_all::<LinkGroup>()),
        below("Rename", "rename").when(cx.may_for_all::<RenameGroup>()),
        below("Delete", "delete").dangerous().when(cx.may_for_all::<RemoveGroup>()),
    ];
    let view = View { state: exemption_pill(&group), ..View::new(&name) };
    let view = view.offering(actions.into_iter().flatten());
    let sees_uses = cx.may::<ListApplications>() || !group.uses.is_empty();
    cx.show(
        view.with_all(notices(&cx, &group))
            .with(members(&cx, &group))
            .with_all(sees_uses.then(|| Card::new("Used by").with(use_table(&group))))
            .with_all(cx.may::<ListAdministrators>().then(|| role::card(&cx, &group))),
    )
}

fn notices(cx: &ConsoleRequest, group: &GroupView) -> Vec<Text> {
    let offer = |notice: Text, label: &'static str, to: String, is_offered: bool| {
        if is_offered { notice.link(label, to) } else { notice }
    };
    let mut notices = Vec::new();
    let may_link = cx.may_for_all::<LinkGroup>();
    if let Some(origin) = group.origin.as_ref().filter(|origin| origin.missing) {
        let notice = Text::notice(
            Tone::Bad,
            format!("Missing from {}.", origin.source),
            "If the group was deleted and created again, link this group to the new one. A new \
             group does not get this group's access by its name.",
        );
        let to = link_page(&group.name, &origin.source, "");
        notices.push(offer(notice, "Link group", to, may_link));
    }
    if let Some(name) = group.source().filter(|_| group.waiting > 0) {
        let notice = Text::notice(
            Tone::Warn,
            format!("{} pending removal.", counted(group.waiting, "member is", "members are")),
            format!(
                "{name} no longer lists them. They keep its stricter policy until this is approved."
            ),
        );
        let to = format!("{}/waiting", source::page_of(name));
        notices.push(offer(notice, "Review", to, cx.may::<ListWaitingLeavers>()));
    }
    let mut rules = group.given_by.iter().filter(|supplier| supplier.rule.is_some());
    let by_rule = rules.find(|supplier| group.convertible_to(&supplier.source).is_some());
    if let Some(supplier) = by_rule.filter(|_| group.origin.is_none()) {
        let notice = Text::notice(
            Tone::Plain,
            format!("A sync rule of {} fills this group.", supplier.source),
            "Only the first matching rule applies to a user, so members may be missing.",
        );
        let to = link_page(&group.name, &supplier.source, "");
        notices.push(offer(notice, "Convert to synced group", to, may_link));
    }
    notices
}

fn members(cx: &ConsoleRequest, group: &GroupView) -> Card {
    let page = page_of(&group.name);
    let all = people::list::page_of(UserStatus::NotDisabled, &group.name);
    let mut facts = vec![("Enabled members", Cell::text(headcount(group.members)).to(all))];
    facts.extend(group.enrolled_percent().map(|share| ("Enrolled", Cell::percent(share))));
    if group.unenrolled() > 0 {
        let to = people::list::page_of(UserStatus::Unenrolled, &group.name);
        facts.push(("Not enrolled", Cell::text(figure(group.unenrolled())).to(to)));
    }
    match &group.origin {
        Some(origin) => {
            let to = cx.may::<ShowSource>().then(|| source::page_of(&origin.source));
            facts.push(("Source", Cell::text(&origin.source).to(to)));
            facts.push(("Source group", Cell::text(&origin.name).note(&origin.dn)));
        }
        None => facts.push(("Source", Cell::text("Local"))),
    }
    let is_open = !group.is_from_directory();
    let actions = [
        Action::link("Add member", format!("{page}/add-member"))
            .when(is_open && cx.may_for_all::<AddGroupMember>()),
        Action::link("Remove member", format!("{page}/remove-member"))
            .when(is_open && cx.may_for_all::<RemoveGroupMember>()),
    ];
    let hint = (!is_open).then(|| {
        Text::quiet(
            "Manage members in the directory. Members of nested groups are included. Users who \
             match no sync rule are not.",
        )
    });
    Card::new("Members")
        .offering(actions.into_iter().flatten())
        .with(Facts::of_cells(facts.into_iter().map(|(name, cell)| (name.to_owned(), cell))))
        .with_all(hint)
}

/// The places that refer to a group. The nodes list only those that the administrator may open.
pub(super) fn use_table(group: &GroupView) -> Table {
    let row = |place: &GroupUseView| {
        vec![
            Cell::text(capital(&place.description)).to(page_of_use(place)),
            Cell::text(effect(group, place)),
        ]
    };
    Table::new(&["Place", "Effect"], group.uses.iter().map(row))
        .otherwise("This group is not in use.")
}

fn page_of_use(place: &GroupUseView) -> Option<String> {
    let name = place.name.as_deref();
    match place.kind {
        GroupUseKind::Allowed | GroupUseKind::Override | GroupUseKind::ReplyRule => {
            name.map(application::page_of)
        }
        GroupUseKind::Policy => name.map(|name| format!("policies/named/{}", segment(name))),
        GroupUseKind::Administrator => Some("administrators".to_owned()),
        GroupUseKind::GroupRole => name.map(page_of),
        GroupUseKind::Key => None,
        GroupUseKind::Campaign => name.map(crate::console::campaign::page_of),
        GroupUseKind::Deputy => Some("nodes".to_owned()),
        GroupUseKind::Setting => name.map(setting::page_of),
        GroupUseKind::Source => name.map(source::page_of),
    }
}

fn effect(group: &GroupView, place: &GroupUseView) -> String {
    let name = place.name.as_deref().unwrap_or_default();
    match place.kind {
        GroupUseKind::Allowed => "Members may sign in".to_owned(),
        GroupUseKind::Override => {
            let exemption = group.exemptions.iter().find(|it| it.application == name);
            match exemption.map(|it| it.until.as_deref()) {
                Some(Some(until)) => format!("Exempt from MFA until {until}"),
                Some(None) => "Exempt from MFA".to_owned(),
                None => "Own allowed methods".to_owned(),
            }
        }
        GroupUseKind::Policy => "Group override".to_owned(),
        GroupUseKind::ReplyRule => "Reply attributes for members".to_owned(),
        GroupUseKind::Administrator | GroupUseKind::GroupRole => {
            format!("{name} manages the members")
        }
        GroupUseKind::Campaign => "Members take part".to_owned(),
        GroupUseKind::Key => "Scoped to members".to_owned(),
        GroupUseKind::Deputy => "Offline sign-ins for members".to_owned(),
        GroupUseKind::Setting => "Own value for members".to_owned(),
        GroupUseKind::Source => "May add members".to_owned(),
    }
}
