//! Under which names, and for how long, synced users can sign in.

use watchword_api as api;
use watchword_auth::AppAnswer;

use super::{add_source, run, with_people};
use crate::adfs::Farm;
use crate::harness::{Accepted, Outcome as _, Question, Rejected, flow, text};

#[test]
fn an_email_address_matches_only_as_a_whole() {
    flow(async |at| {
        with_people(&at, 1).await;
        at.company().change(0, |it| it.mail = "administrator@club.example".to_owned());
        run(&at).await;
        let codes = at.add_codes("p0", 2).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let windows = at.plug_in("windows", |_| {}).await;
        for name in ["administrator", "CLUB\\administrator", "administrator@corp.example"] {
            assert_eq!(vpn.login(name, &codes[0]).await, Rejected, "{name}");
            assert_ne!(windows.check(name, &codes[0], "").await.result(), "ACCEPT", "{name}");
        }
        let with_realm = format!("user=administrator&realm=club.example&pass={}", codes[0]);
        assert_ne!(windows.send("POST", "/validate/check", with_realm).await.result(), "ACCEPT");
        assert_eq!(vpn.login("Administrator@Club.example", &codes[0]).await, Accepted);

        // A gateway may have stripped the domain, so the rest does not pass as an unknown name.
        at.edit_client("vpn", |it| it.require_user_match = Some(false)).await.done();
        assert_eq!(vpn.login("administrator", "anything").await, Rejected);

        at.company().change(0, |it| it.mail = "administrator@corp".to_owned());
        run(&at).await;
        assert_eq!(vpn.login("CORP\\administrator", &codes[1]).await, Rejected);

        // Nor does it give the user a further domain.
        at.company().change(0, |it| it.mail = "p0@lab.example".to_owned());
        at.company().change(0, |it| it.names.push("CORP\\p0".to_owned()));
        run(&at).await;
        let farm = Farm::add(&at, "farm", false).await;
        assert_eq!(farm.choices(&at, "LAB%5Cp0", "one").await["namesake"], true);
        assert_eq!(vpn.login("p0", &codes[1]).await, Accepted);

        // AD FS sends UPNs, and the source has given the user another one.
        assert_eq!(farm.choices(&at, "p0@lab.example", "one").await["namesake"], true);
        assert_eq!(farm.choices(&at, "p0@corp.example", "one").await["namesake"], false);
    });
}

#[test]
fn part_of_an_email_address_does_not_skip_the_second_factor_as_an_unknown_name() {
    flow(async |at| {
        at.directory(|_, typed| (typed == "horse").then(Vec::new)).await;
        let vpn = at
            .client_with("vpn", |it| {
                (it.first_factor, it.require_user_match) = (text("corp"), Some(false));
            })
            .await;
        at.company().put(0, "p0@staff");
        at.company().change(0, |it| it.mail = "john.smith@corp.example".to_owned());
        add_source(&at, "staff", api::RuleSpec::default()).await;
        at.perform(api::RunSource { name: "staff".to_owned(), body: Default::default() })
            .await
            .done();
        assert_eq!(at.view("p0").await.mail, "john.smith@corp.example");
        assert_eq!(vpn.login("stranger", "horse").await, Accepted);
        assert_eq!(vpn.login("john.smith", "horse").await, Rejected);
    });
}

#[test]
fn an_email_address_still_matches_only_as_a_whole_after_its_user_is_unlinked() {
    flow(async |at| {
        with_people(&at, 2).await;
        at.company().change(0, |it| it.mail = "root@club.example".to_owned());
        run(&at).await;
        at.perform(api::RemoveSource { name: "corp".to_owned() }).await.done();
        let codes = at.add_codes("p0", 2).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        for name in ["root", "CLUB\\root", "root@corp.example"] {
            assert_eq!(vpn.login(name, &codes[0]).await, Rejected, "{name}");
        }
        assert_eq!(vpn.login("root@club.example", &codes[0]).await, Accepted);

        // This user's address is also the user name, which namesakes must type with a domain.
        at.user("p1@lab.example").await;
        assert_eq!(
            vpn.login("CORP\\p1", &at.add_codes("p1@corp.example", 2).await[0]).await,
            Accepted
        );
    });
}

#[test]
fn a_leaver_is_denied_where_disabled_users_are_exempt() {
    flow(async |at| {
        with_people(&at, 3).await;
        let (codes, app) = (at.add_codes("p0", 2).await, at.app("p0").await);
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let farm = Farm::add(&at, "farm", true).await;
        for name in ["vpn", "farm"] {
            at.edit_client(name, |it| it.exempt = text("disabled")).await.done();
        }
        // These two sign-ins are under way when the user leaves.
        let unredeemed = farm.login(&at, "p0", text(&codes[0])).await;
        let waiting = vpn.send(&Question::login("p0", "push"));
        let push = app.wait_for(1).await.remove(0);
        at.company().delete(0);
        assert_eq!(run(&at).await.left, 1);

        assert_eq!(vpn.login("p0", &codes[1]).await, Rejected);
        assert_eq!(farm.redeem(&at, &unredeemed, "p0", "one").await, 409);
        app.answer(push, AppAnswer::Approve.into()).await.refused();
        assert_eq!(vpn.receive(&waiting).await.code, Rejected);
    });
}
