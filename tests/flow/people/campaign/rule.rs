//! What a campaign changes about sign-ins, and what it says beforehand.

use watchword_api::{AccessRule, CampaignDraft, CampaignState, MemberFilter, UserAccessQuery};

use super::*;
use crate::harness::{Accepted, Pages, Rejected, days, flow, minutes};

fn with_grace(spec: CampaignSpec) -> CampaignSpec {
    CampaignSpec { grace_applications: texts(&["vpn"]), ..spec }
}

#[test]
fn each_wave_has_its_own_deadline_and_the_earlier_of_two_counts() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("ann").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.user("bob").with_password(PASSWORD).in_groups(&["field"]).await;
        at.user("both").with_password(PASSWORD).in_groups(&["sales", "field"]).await;
        at.user("other").with_password(PASSWORD).await;
        let enrolled =
            at.user("eve").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        add(&at, with_grace(enrolment(&at, "sales", 1).await)).await;
        add(&at, with_grace(enrolment(&at, "field", 3).await)).await;
        for name in ["ann", "bob", "both"] {
            assert_eq!(vpn.login(name, PASSWORD).await, Accepted, "{name}");
        }
        assert_eq!(vpn.login("other", PASSWORD).await, Rejected);
        assert_ne!(vpn.login("eve", PASSWORD).await, Accepted, "she still needs her passcode");
        assert_eq!(vpn.login("eve", &enrolled.both(0)).await, Accepted);

        at.pass(minutes(55)).await;
        at.user("late").with_password(PASSWORD).in_groups(&["sales"]).await;
        assert_eq!(vpn.login("late", PASSWORD).await, Accepted);
        at.pass(minutes(10)).await;
        for name in ["ann", "both", "late"] {
            assert_eq!(vpn.login(name, PASSWORD).await, Rejected, "{name}");
        }
        assert_eq!(vpn.login("bob", PASSWORD).await, Accepted);
        let sales = show(&at, "sales").await;
        assert_eq!((sales.state, sales.done, sales.remaining), (CampaignState::Overdue, 1, 3));
    });
}

#[test]
fn a_retired_method_stops_at_the_deadline_for_those_whom_the_preview_has_named() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        let al = at.user("al").with_password(PASSWORD).with_hotp().await;
        let change = retirement(&at, "sales").await;
        let body = CampaignDraft { campaign: None, change: change.clone() };
        let preview = at.perform(api::PreviewCampaign { body }).await.done();
        assert_eq!((preview.remaining, preview.losing_access), (1, 1));
        assert!(preview.warnings.iter().any(|it| it.contains("vpn")), "{:?}", preview.warnings);
        assert!(at.perform(api::ListCampaigns {}).await.done().is_empty());

        add(&at, change).await;
        let losing = UserFilter {
            campaign: text("sales"),
            progress: Some(MemberFilter::LosingAccess),
            ..UserFilter::default()
        };
        assert_eq!(usernames(&at, losing).await, ["jo"]);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        at.pass(minutes(65)).await;
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
        assert_eq!(vpn.login("al", &al.both(0)).await, Accepted);
        let query = UserAccessQuery { application: text("vpn"), from: None };
        let access = at.perform(api::ShowUserAccess { user: "jo".to_owned(), query }).await.done();
        assert_eq!(access[0].access.rule, AccessRule::CampaignDeadline);

        at.perform(api::RemoveCampaign { name: "sales".to_owned() }).await.done();
        assert_eq!(vpn.login("jo", &jo.both(2)).await, Accepted);
    });
}

#[test]
fn a_user_whose_method_is_retired_gets_no_grace_period() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.exempt = text("unenrolled:2999-01-01")).await;
        at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales", "field"]).await;
        add(&at, retirement(&at, "sales").await).await;
        add(&at, with_grace(enrolment(&at, "field", 9).await)).await;
        at.pass(minutes(65)).await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
    });
}

#[test]
fn a_campaign_that_cannot_work_is_refused() {
    flow(async |at| {
        at.user("jo").in_groups(&["sales"]).await;
        let spec = retirement(&at, "sales").await;
        for (body, reason) in [
            (CampaignSpec { deadline: text("2001-01-01"), ..spec.clone() }, "deadline"),
            (CampaignSpec { deadline: text("soon"), ..spec.clone() }, "soon"),
            (CampaignSpec { groups: texts(&["nobody"]), ..spec.clone() }, "group"),
            (CampaignSpec { groups: None, ..spec.clone() }, "group"),
            (
                CampaignSpec { methods: Some(vec![MethodType::Authenticator]), ..spec.clone() },
                "retired",
            ),
            (CampaignSpec { old_method: None, ..spec.clone() }, "method"),
        ] {
            let why = at.perform(api::AddCampaign { body }).await.refused();
            assert!(why.contains(reason), "{why}");
        }
    });
}

#[test]
fn a_retired_method_opens_the_portal_but_yields_no_recovery_codes() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        add(&at, retirement(&at, "sales").await).await;
        let offers = async |counter| {
            let mut browser = at.browser(Pages::Portal);
            browser.sign_in("jo", PASSWORD, &jo.passcode(counter)).await;
            at.perform_as(browser.secret(), api::ShowAccount {}).await.done().offers
        };
        let ended = ["codes", "authenticator"];
        let before = offers(0).await;
        assert!(ended.iter().all(|offer| before.iter().any(|it| it == offer)), "{before:?}");
        at.pass(minutes(65)).await;
        let after = offers(1).await;
        assert!(after.iter().all(|offer| !ended.contains(&offer.as_str())), "{after:?}");
    });
}

#[test]
fn a_user_who_is_disabled_for_inactivity_is_not_counted() {
    flow(async |at| {
        at.user("idle").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.pass(days(40)).await;
        at.user("new").with_password(PASSWORD).in_groups(&["sales"]).await;
        at.set("user.inactive_days", "30").await;
        assert_eq!(add(&at, enrolment(&at, "sales", 100).await).await.remaining, 1);
        assert!(at.view("idle").await.campaigns.is_empty());
    });
}
