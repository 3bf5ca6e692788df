//! Requests with a wrong shared secret and real usernames arrive.
//!
//! From the address of the idle VPN gateway, anybody could have sent them, and nobody is paged. When they replace
//! the traffic of the warehouse's busy switch, somebody is paged and repairs it.

use anyhow::Result;
use watchword_api::AlertCode;

use super::late_shift::{SCANNER, SCANNERS, sign_in, switch};
use crate::harness::{Question, minutes};
use crate::years::calendar::DAY_MS;
use crate::years::check::gateways::{Watch, record_gateways};
use crate::years::company::{Company, FOUNDERS};
use crate::years::model::App;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // This user is still present at the end.
    let Some(user) = company.pick(|it| it.idle_ms() < 20 * DAY_MS) else {
        return Ok(());
    };
    let switch = switch(company).await?;
    sign_in(company, &switch, 1).await?;
    record_gateways(company).await?;
    let mut watch = Watch::new(&company.at);
    company.wait(minutes(25)).await;
    watch.expect(None).await?;
    company.story.add(None, "a stranger uses the VPN gateway's address during a stocktake");
    for _ in 0..9 {
        for (name, ..) in FOUNDERS {
            company.fronts.send_with_wrong_secret(name);
        }
        sign_in(company, &switch, SCANNERS).await?;
        company.wait(minutes(1)).await;
        watch.expect(None).await?;
    }

    company.story.add(None, "the warehouse's switch gets a wrong shared secret");
    let broken = switch.knowing("the secret of another gateway");
    for _ in 0..2 {
        for _ in 0..SCANNERS {
            broken.send(&Question::login(SCANNER, "unread"));
        }
        company.wait(minutes(3)).await;
    }
    watch.expect(Some(AlertCode::GatewaySecretMismatch)).await?;
    company.totals.gateway_alerts += 1;

    sign_in(company, &switch, 1).await?;
    let visit = company.visit(user, App::Vpn);
    company.sign_in(visit).await?;
    watch.expect(None).await?;
    // The console shows dropped requests for ten minutes.
    company.wait(minutes(11)).await;
    Ok(())
}
