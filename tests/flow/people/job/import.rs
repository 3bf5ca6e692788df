//! The preview of an import, its updates, and its undoing.

use serde_json::json;
use watchword_api::{self as api, InvitationSpec, JobState, NamesEdit, UserState};

use super::{Desk, exists, members, rows, staff};
use crate::harness::{Outcome as _, days, flow, flow_of_three, minutes, text, texts};

const KEY: &str = "MFRGGZDFMZTWQ2LKMFRGGZDFMZTWQ2LK";
const FIRST: &str =
    "username,full_name,groups,state\nann,Ann Koch,vpn;staff,active\nbob,Bob,,active\n";
const SECOND: &str = "username,full_name,groups,phone,state,aliases\n\
                      ann,Ann Wolf,staff;wifi,+49 171 2345678,disabled,awolf\n\
                      bob,Bob,,,active,\n\
                      cy,Cy,vpn,+49 171 2345679,disabled,\n";

#[test]
fn the_preview_shows_what_is_stored_and_what_differs_and_an_update_is_a_choice() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FIRST, false).await;
        let preview = desk.preview(SECOND).await;
        let expected = [
            "ann changed [full_name: Ann Koch > Ann Wolf] [groups: staff, vpn > staff, wifi] \
             [state: enabled > disabled] [aliases: awolf] [phone: +491712345678]",
            "cy added [full_name: Cy] [groups: vpn] [phone: +491712345679] [state: disabled]",
            "bob unchanged",
        ];
        assert_eq!(rows(&preview), expected);
        assert_eq!(preview.notes, [""; 0], "the column state is applied");
        assert!(!exists(&at, "cy").await);

        let added = desk.run(&preview, false).await;
        assert_eq!((added.counts.added, added.counts.changed), (1, 0));
        assert_eq!(at.view("cy").await.state, UserState::Disabled);
        assert_eq!(at.view("ann").await.full_name, "Ann Koch");

        let updated = desk.import(SECOND, true).await;
        let ann = at.view("awolf").await;
        assert_eq!((&*ann.full_name, ann.state), ("Ann Wolf", UserState::Disabled));
        assert_eq!((ann.groups.join(" "), ann.devices.len()), ("staff wifi".to_owned(), 1));
        assert_eq!(desk.preview(SECOND).await.counts.unchanged, 3);

        assert_eq!(rows(&desk.undo(&updated).await), ["ann changed"]);
        let ann = at.view("ann").await;
        assert_eq!((&*ann.full_name, ann.state), ("Ann Koch", UserState::Enabled));
        assert_eq!(ann.groups, ["staff", "vpn"]);
        assert!(ann.devices.is_empty() && ann.aliases.is_empty(), "{ann:?}");
    });
}

#[test]
fn an_update_changes_only_the_attributes_that_have_a_column_and_can_be_undone() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let file = "Username,First Name,Last Name,attribute:office,attribute:office\n\
                    ann,Ann,Koch,Rome,Oslo\nbob,Bob,,\"two\nlines\",\n";
        let first = desk.import(file, false).await;
        assert_eq!((first.counts.added, first.counts.refused), (1, 1), "{:?}", rows(&first));
        let attributes = async || json!(at.view("ann").await.attributes);
        let before =
            json!({ "given_name": ["Ann"], "surname": ["Koch"], "office": ["Rome", "Oslo"] });
        assert_eq!(attributes().await, before);
        assert_eq!(desk.preview(file).await.counts.unchanged, 1);

        let preview = desk.preview("username,attribute:office,attribute:title\nann,,Dr\n").await;
        let said = "ann changed [attribute:office: Rome, Oslo > ] [attribute:title:  > Dr]";
        assert_eq!(rows(&preview), [said]);
        let updated = desk.run(&preview, true).await;
        let after = json!({ "given_name": ["Ann"], "surname": ["Koch"], "title": ["Dr"] });
        assert_eq!(attributes().await, after);
        desk.undo(&updated).await;
        assert_eq!(attributes().await, before);
    });
}

#[test]
fn an_update_enables_nobody_whatever_the_cell_says() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import("username,disabled\nann,yes\nbob,yes\n", false).await;
        let regions = desk.preview("username,State\nann,Ohio\nbob,Texas\n").await;
        assert_eq!(rows(&regions), ["ann unchanged", "bob unchanged"]);
        assert!(regions.notes.concat().contains("State was ignored"), "{:?}", regions.notes);
        let gaps = desk.preview("username,disabled\nann,\nbob,no\n").await;
        let bob = "bob unchanged: the enabled state in the file is ignored for existing users";
        assert_eq!(rows(&gaps), ["ann unchanged", bob]);
    });
}

#[test]
fn a_row_that_may_mean_two_people_changes_neither() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let people = "username,aliases\nann@a.example,\nann@b.example,\njo,jmiller\nmo,\n";
        assert_eq!(desk.import(people, false).await.counts.added, 4);
        let file =
            "username,full_name,aliases\nann,Which,\njo,Jo,\njmiller,Other,\nmo,Mo,jmiller\n";
        let said = rows(&desk.import(file, true).await);
        assert!(
            said[0].starts_with("ann refused: the username is ambiguous (it matches ann@a"),
            "{said:?}"
        );
        assert_eq!(said[1], "jmiller refused: duplicate of line 3 (user jo)");
        assert!(said[2].starts_with("mo refused"), "its alias is somebody else's: {said:?}");
        for (name, full_name) in
            [("ann@a.example", ""), ("ann@b.example", ""), ("jo", "Jo"), ("mo", "")]
        {
            assert_eq!(at.view(name).await.full_name, full_name, "{name}");
        }
    });
}

#[test]
fn neither_an_update_nor_its_undoing_overwrites_what_somebody_has_changed_since() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import(FIRST, false).await;
        let preview =
            desk.preview("username,full_name,groups\nann,Ann Wolf,wifi\nbob,Robert,\n").await;
        at.edit_user("bob", |edit| edit.full_name = text("Bobby")).await.done();
        let done = desk.run(&preview, true).await;
        assert_eq!(
            rows(&done)[0],
            "bob refused: full name changed or confirmed since the job was created"
        );

        at.edit_user("ann", |edit| {
            (edit.full_name, edit.groups) = (text("Dr Ann Wolf"), texts(&["wifi", "board"]));
        })
        .await
        .done();
        let undone = desk.undo(&done).await;
        assert_eq!(
            rows(&undone),
            ["ann changed: full name changed or confirmed since the job was created"]
        );
        let ann = at.view("ann").await;
        assert_eq!(
            (&*ann.full_name, ann.groups.join(" ")),
            ("Dr Ann Wolf", "board staff vpn".into())
        );
        assert_eq!(at.view("bob").await.full_name, "Bobby");
    });
}

#[test]
fn undo_deletes_only_those_whom_nobody_has_touched_also_after_a_new_data_key() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let file = format!(
            "username,password,hotp_key,serial\nplain,,,\nsealed,correct horse,{KEY},1001\n\
             aliased,,,\ninvited,,,\nreset,correct horse,,\nrenamed,,,\n"
        );
        let done = desk.import(&file, false).await;
        assert_eq!(done.counts.added, 6, "{:?}", rows(&done));
        let body = NamesEdit { add: vec!["other".to_owned()], ..NamesEdit::default() };
        at.perform(api::EditNames { user: "aliased".to_owned(), body }).await.done();
        at.edit_user("reset", |edit| edit.password = text("battery staple")).await.done();
        at.edit_user("renamed", |edit| edit.username = text("married")).await.done();
        at.user("renamed").await;
        at.run(|node| node.rekey()).await.done();
        let body =
            InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: false };
        at.perform(api::InviteUser { user: "invited".to_owned(), body }).await.done();

        let undone = desk.undo(&done).await;
        assert_eq!((undone.counts.changed, undone.counts.refused), (2, 4), "{:?}", rows(&undone));
        for name in ["aliased", "invited", "reset", "married", "renamed"] {
            assert!(exists(&at, name).await, "{name}");
        }
        assert!(!exists(&at, "plain").await && !exists(&at, "sealed").await);
        let again = desk.import(&file, false).await;
        assert_eq!(again.counts.added, 2, "the token is not left in stock: {:?}", rows(&again));
    });
}

#[test]
fn undo_keeps_users_and_groups_that_somebody_has_come_to_need() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        at.client("vpn").await;
        at.groups(&["earlier"]).await;
        at.user("old").await;
        let file = "username,groups\nplain,earlier;lone;scoped\nnoted,sales;twin\nheld,\nexempt,\n\
                    old,moved\n";
        let done = desk.import(file, true).await;
        assert_eq!((done.counts.added, done.counts.changed), (4, 1), "{:?}", rows(&done));
        let note = || api::NoteSpec { text: "HR-1".to_owned() };
        at.perform(api::AddNote { user: "noted".to_owned(), body: note() }).await.done();
        at.perform(api::HoldUser { user: "held".to_owned(), body: note() }).await.done();
        let body = api::UserExemptionSpec {
            application: text("vpn"),
            policy: None,
            until: "never".to_owned(),
            reason: "HR-1".to_owned(),
        };
        at.perform(api::ExemptUser { user: "exempt".to_owned(), body }).await.done();
        Desk::new(&at, "hugo", "helpdesk", &["scoped"]).await;
        at.perform(api::RemoveGroup { name: "twin".to_owned() }).await.done();
        at.groups(&["twin"]).await;

        let undone = desk.undo(&done).await;
        for name in ["noted", "held", "exempt"] {
            assert!(exists(&at, name).await, "{name}");
        }
        let groups: std::collections::BTreeSet<_> =
            at.look(|state| state.groups().map(|(_, group)| group.name.to_string()).collect());
        let kept = ["earlier", "sales", "scoped", "twin"];
        assert_eq!(Vec::from_iter(groups), kept, "{:?} {:?}", rows(&undone), undone.notes);
        assert!(undone.notes.contains(&"kept group \"sales\": it has members".to_owned()));
    });
}

#[test]
#[ignore = "slow"]
fn an_import_outlasts_its_leader_and_counts_and_undoes_each_row_once() {
    flow_of_three(async |at| {
        let leader = at.leader();
        let desk = Desk::owner(&at).await.at_node((leader.number() + 1) % 3);
        let preview = desk.preview(&staff(600)).await;
        desk.begin(&preview).await;
        leader.kill().await;
        desk.at.wait(minutes(1)).await;
        let done = desk.rested(&preview.id).await;
        assert_eq!((done.state, done.counts.added), (JobState::Done, 600), "{:?}", done.counts);
        assert_eq!(desk.undo(&done).await.counts.changed, 600);
        assert_eq!(members(&desk.at, "staff").await, 0);
    });
}

#[test]
fn a_preview_is_forgotten_after_an_hour_and_a_result_after_a_day() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        let (done, preview) = (desk.import(FIRST, false).await, desk.preview(SECOND).await);
        let listed = async || -> Vec<String> {
            let jobs = at.perform(api::ListJobs {}).await.done().jobs;
            jobs.into_iter().map(|job| job.id).collect()
        };
        assert_eq!(listed().await, [preview.id, done.id.clone()]);
        at.pass(minutes(61)).await;
        assert_eq!(listed().await, [done.id]);
        at.pass(days(1)).await;
        assert_eq!(listed().await, [""; 0]);
    });
}

#[test]
fn row_of_another_domain_does_not_change_a_user_without_one() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import("username,mail\njo,jo.doe@example.org\n", false).await;
        let rename = async |name: &str| {
            let job = desk.import(&format!("username,full_name\n{name},{name}\n"), true).await;
            assert_eq!(job.counts.changed == 1, at.view("jo").await.full_name == name, "{name}");
            job.counts.changed == 1
        };
        for name in ["jo@partner.example", "PARTNER\\jo", "jo@example.org.partner.example"] {
            assert!(!rename(name).await, "{name}");
            at.edit_user(name, |it| it.enabled = Some(false)).await.refused();
        }
        at.set("user.realms", "contoso").await;
        for name in ["jo", "jo@example.org", "EXAMPLE\\jo", "CONTOSO\\jo"] {
            assert!(rename(name).await, "{name}");
        }
    });
}

#[test]
fn misspelt_group_in_a_file_takes_nobody_out_of_a_group() {
    flow(async |at| {
        let desk = Desk::owner(&at).await;
        desk.import("username,groups\njo,staff\n", false).await;
        let job = desk.import("username,groups\njo,Staff\nmo,staf\n", true).await;
        assert_eq!(job.counts.refused, 2, "{:?}", rows(&job));
        assert!(rows(&job).iter().all(|row| row.contains("did you mean \"staff\"")));
        assert_eq!(at.view("jo").await.groups, ["staff"]);
    });
}
