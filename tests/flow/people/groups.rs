//! Groups: local ones, those of a SCIM client, their roles, and who may see them.

use serde_json::json;
use watchword_api::{
    self as api, GrantView, GroupLinkSpec, GroupOrder, GroupQuery, GroupSpec, GroupView, RoleFilter,
};

use super::scim::client::ScimClient;
use super::{console, follow};
use crate::harness::{Outcome as _, Scene, assert_says, flow, press, text, texts};

async fn show(at: &Scene, name: &str) -> GroupView {
    at.perform(api::ShowGroup { name: name.to_owned() }).await.done()
}

/// The names that `query` selects, read two at a time.
async fn names(at: &Scene, mut query: GroupQuery) -> Vec<String> {
    let mut names = Vec::new();
    query.limit = Some(2);
    loop {
        let page = at.perform(api::ListGroups { query: query.clone() }).await.done();
        names.extend(page.items.into_iter().map(|group| group.name));
        query.after = page.next;
        if query.after.is_none() {
            assert_eq!(page.total, Some(names.len()));
            return names;
        }
    }
}

fn grant(role: &str, groups: &[&str]) -> GrantView {
    GrantView { role: role.to_owned(), groups: texts(groups).unwrap_or_default() }
}

#[test]
fn groups_are_counted_sorted_and_paged() {
    flow(async |at| {
        at.user("ann").in_groups(&["Staff", "board", "VPN users"]).with_hotp().await;
        at.user("bob").in_groups(&["Staff", "VPN users"]).await;
        at.user("cy").in_groups(&["Staff"]).await;
        at.user("di").in_groups(&["Staff", "alumni"]).await;
        at.edit_user("di", |edit| edit.enabled = Some(false)).await.done();

        let all = GroupQuery::default;
        assert_eq!(names(&at, all()).await, ["alumni", "board", "Staff", "VPN users"]);
        let largest = GroupQuery { sort: Some(GroupOrder::Members), descending: true, ..all() };
        assert_eq!(names(&at, largest).await, ["Staff", "VPN users", "board", "alumni"]);
        let enrolled = GroupQuery { sort: Some(GroupOrder::Enrolled), ..all() };
        assert_eq!(names(&at, enrolled).await, ["alumni", "Staff", "VPN users", "board"]);
        assert_eq!(names(&at, GroupQuery { q: text("USERS vpn"), ..all() }).await, ["VPN users"]);
        let staff = show(&at, "Staff").await;
        assert_eq!((staff.members, staff.enrolled), (3, Some(1)));
        let unknown = at.perform(api::ShowGroup { name: "staff".to_owned() }).await;
        assert_eq!(unknown.refused(), "group \"staff\" not found");

        let body = GroupSpec { name: "Interns".to_owned() };
        at.perform(api::AddGroup { body }).await.done();
    });
}

#[test]
fn a_group_is_created_filled_allowed_renamed_and_deleted_only_when_unused() {
    flow(async |at| {
        let mut tab = console(&at, "owner", &[]).await;
        at.user("jo").with_hotp().await;
        at.client("vpn").await;
        tab.open("/groups").await;
        follow(&mut tab, "Create group").await;
        press(&mut tab, "Create group", &[("name", " ")]).await;
        assert_says(&tab, "Enter a group name");
        press(&mut tab, "Create group", &[("name", "R&D / Lab")]).await;
        follow(&mut tab, "Add member").await;
        press(&mut tab, "Add member", &[("user", "jo")]).await;
        assert_eq!(at.view("jo").await.groups, ["R&D / Lab"]);

        follow(&mut tab, "Allow in application").await;
        press(&mut tab, "Allow group", &[("application", "vpn")]).await;
        assert_says(&tab, "Members may sign in");
        let query = api::CoverageQuery { application: text("vpn"), ..Default::default() };
        assert_eq!(at.perform(api::CountCoverage { query }).await.done().asked, 1, "not desk");

        follow(&mut tab, "Rename").await;
        press(&mut tab, "Rename group", &[("name", "Lab")]).await;
        assert_eq!(Vec::from_iter(show(&at, "Lab").await.applications()), ["vpn"]);
        at.edit_client("vpn", |policy| policy.second_factor_of = texts(&["Lab: none"]))
            .await
            .done();
        tab.open("/groups").await;
        assert_says(&tab, "Lab Local 1 Exempt vpn");
        assert_eq!(
            at.perform(api::RemoveGroup { name: "Lab".to_owned() }).await.refused(),
            "group \"Lab\" is in use by application \"vpn\" and a group override of application \
             \"vpn\"; remove it there first"
        );
        tab.open("/groups/named/Lab/delete").await;
        assert_says(&tab, "Lab is in use");

        tab.open("/groups/named/Lab/remove-member").await;
        press(&mut tab, "Remove member", &[("user", "jo")]).await;
        assert_eq!(show(&at, "Lab").await.members, 0);
        at.perform(api::RemoveApplication { name: "vpn".to_owned() }).await.done();
        follow(&mut tab, "Delete").await;
        press(&mut tab, "Delete group", &[]).await;
        assert_says(&tab, "Group Lab deleted");
        tab.open("/audit").await;
        assert_says(&tab, "desk deleted the group Lab.");
    });
}

#[test]
fn a_role_of_a_group_follows_membership_and_never_becomes_a_direct_one() {
    flow(async |at| {
        let mut tab = console(&at, "owner", &[]).await;
        at.user("bob").in_groups(&["Support"]).await;
        let (name, user) = (|| "Support".to_owned(), || "bob".to_owned());
        let roles = async || {
            let all = at.perform(api::ListAdministrators {}).await.done();
            let bob = all.into_iter().find(|one| one.username == "bob")?;
            let inherited =
                bob.group_roles.iter().map(|it| format!("{} via {}", it.grant.role, it.via));
            Some(Vec::from_iter(bob.roles.iter().map(|it| it.role.clone()).chain(inherited)))
        };
        let owner = at.perform(api::AddGroupRole { name: name(), body: grant("owner", &[]) }).await;
        assert!(owner.refused().contains("assign it to individual users"));
        tab.open("/groups/named/Support/role").await;
        assert!(!tab.page.0.contains(r#"value="owner""#));
        press(&mut tab, "Assign role", &[("role", "helpdesk")]).await;
        assert_says(&tab, "1 member has no method yet");
        tab.open("/administrators").await;
        assert_says(&tab, "bob helpdesk all users Group Support");

        at.perform(api::AddAdministrator { user: user(), body: grant("auditor", &[]) })
            .await
            .done();
        assert_eq!(roles().await, texts(&["auditor", "helpdesk via Support"]));
        let remove = || api::RemoveAdministrator { user: user(), query: RoleFilter::default() };
        at.perform(remove()).await.done();
        assert_eq!(roles().await, texts(&["helpdesk via Support"]));
        assert!(at.perform(remove()).await.refused().contains("as a member of group \"Support\""));

        at.perform(api::RemoveGroupMember { name: name(), user: user() }).await.done();
        assert_eq!(roles().await, None);
        at.perform(api::AddGroupMember { name: name(), user: user() }).await.done();
        assert_eq!(roles().await, texts(&["helpdesk via Support"]));
        at.perform(api::RemoveGroupRole { name: name(), query: RoleFilter::default() })
            .await
            .done();
        assert_eq!(roles().await, None);
    });
}

#[test]
fn a_role_for_some_groups_sees_only_these_and_changes_none() {
    flow(async |at| {
        at.user("jo").in_groups(&["Sales", "Board"]).await;
        at.client_with("payroll", |policy| policy.allowed_groups = texts(&["Sales"])).await;
        let mut tab = console(&at, "administrator", &["Sales"]).await;
        tab.open("/groups").await;
        assert_says(&tab, "1 group");
        follow(&mut tab, "Sales").await;
        for hidden in ["Board", "payroll", "Add member", "Rename"] {
            assert!(!tab.page.text().contains(hidden), "{hidden}");
        }
        tab.open("/groups/named/Board").await;
        let existing = (tab.status, tab.page.news());
        tab.open("/groups/named/Nothing").await;
        assert_eq!((tab.status, tab.page.news()), existing);
        assert_ne!(tab.status, 200);
        tab.open("/groups/named/Sales/rename").await;
        press(&mut tab, "Rename group", &[("name", "Board 2")]).await;
        assert_eq!(at.view("jo").await.groups, ["Board", "Sales"]);
    });
}

#[test]
fn a_local_group_takes_synced_users_and_is_linked_to_a_scim_group() {
    flow(async |at| {
        let mut tab = console(&at, "owner", &[]).await;
        at.user("jo").in_groups(&["vpn"]).await;
        let entra = ScimClient::connect(&at, "entra").await;
        let sam = entra.add("/Users", json!({ "userName": "sam" })).await;
        entra.add("/Users", json!({ "userName": "tia" })).await;
        entra
            .add("/Groups", json!({ "displayName": "Remote", "members": [{ "value": sam }] }))
            .await;
        let (name, user) = ("vpn".to_owned(), "tia".to_owned());
        at.perform(api::AddGroupMember { name, user }).await.done();
        let (name, user) = ("Remote".to_owned(), "sam".to_owned());
        let synced = at.perform(api::RemoveGroupMember { name, user }).await;
        assert!(synced.refused().contains("make the change in the source"));

        let link = |group: Option<String>| {
            let body = GroupLinkSpec { source: "entra".to_owned(), group };
            api::LinkGroup { name: "vpn".to_owned(), body }
        };
        assert!(at.perform(link(None)).await.refused().contains("specify the group to link to"));
        assert!(at.perform(link(text("Remot"))).await.refused().contains("has not sent a group"));
        let remote = show(&at, "Remote").await.origin.expect("it is synced").id;
        tab.open("/groups/named/vpn/link").await;
        assert!(tab.page.0.contains(&remote), "it is offered");
        press(&mut tab, "Link group", &[("group", remote.as_str())]).await;
        assert_says(&tab, "Group linked");
        let run = api::RunSource { name: "entra".to_owned(), body: api::RunSpec::default() };
        at.perform(run).await.done();
        assert_eq!(names(&at, GroupQuery::default()).await, ["vpn"]);
        let vpn = show(&at, "vpn").await;
        assert_eq!((vpn.source(), vpn.members), (Some("entra"), 3));
    });
}

#[test]
fn members_are_added_all_or_none() {
    flow(async |at| {
        at.perform(api::AddGroup { body: GroupSpec { name: "temps".to_owned() } }).await.done();
        at.user("ann").await;
        at.user("bob").await;
        let edit = async |body| {
            let body = serde_json::from_value(body).expect("an edit");
            at.perform(api::EditGroupMembers { name: "temps".to_owned(), body }).await
        };
        let why = edit(json!({ "add": ["ann", "nobody", "bob"] })).await.expect_err("no such user");
        assert!(why.to_string().contains("nobody"), "{why}");
        assert_eq!(show(&at, "temps").await.members, 0);
        let (both, other) =
            tokio::join!(edit(json!({ "add": ["ann", "bob"] })), edit(json!({ "add": ["ann"] })));
        assert!(both.is_ok() && other.is_ok(), "{both:?} {other:?}");
        edit(json!({ "remove": ["ann"] })).await.done();
        assert_eq!(
            (show(&at, "temps").await.members, at.view("bob").await.groups),
            (1, vec!["temps".to_owned()])
        );
    });
}
