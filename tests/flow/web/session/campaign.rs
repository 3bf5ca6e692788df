//! A campaign's prompt at a web sign-in.

use watchword_api::{CampaignGoal, CampaignSpec};

use super::*;
use crate::harness::{flow, minutes};
use crate::people::campaign::{add, retirement};

#[test]
fn the_prompt_can_be_skipped_for_the_day_until_the_deadline() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let spec = CampaignSpec {
            goal: Some(CampaignGoal::Add),
            old_method: None,
            message: text("Ask Kim in room 4."),
            ..retirement(&at, "sales").await
        };
        add(&at, spec).await;
        let mut tab = at.web_tab();
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        tab.assert_says("Ask Kim in room 4.");
        tab.press("Not now", &[]).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"][1], "otp");
        assert_eq!(at.view("jo").await.campaigns[0].skips, 1);

        let mut other = at.web_tab();
        wiki.sign_in(&mut other, ("jo", &jo), 1).await;
        assert_eq!(wiki.claims(&at, &other).await["amr"][1], "otp");

        at.pass(minutes(65)).await;
        let mut late = at.web_tab();
        late.open(&wiki.link()).await;
        late.type_password("jo", PASSWORD).await;
        late.assert_says("Set it up now");
        assert!(!late.page.text().contains("Not now"));
    });
}
