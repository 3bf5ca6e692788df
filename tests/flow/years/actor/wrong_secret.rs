//! The VPN gateway gets a wrong shared secret. A few users try it, and somebody is paged and repairs it.

use anyhow::Result;
use watchword_api::AlertCode;

use crate::harness::minutes;
use crate::years::calendar::DAY_MS;
use crate::years::check::gateways::{Watch, record_gateways};
use crate::years::company::{Company, FOUNDERS};
use crate::years::model::App;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // This user is still present when the gateway is repaired.
    let Some(user) = company.pick(|it| it.idle_ms() < 20 * DAY_MS) else {
        return Ok(());
    };
    record_gateways(company).await?;
    let mut watch = Watch::new(&company.at);
    company.wait(minutes(25)).await;
    watch.expect(None).await?;
    company.story.add(None, "the VPN gateway gets a wrong shared secret");
    for _ in 0..2 {
        for (name, ..) in FOUNDERS {
            company.fronts.send_with_wrong_secret(name);
        }
        company.wait(minutes(3)).await;
    }
    watch.expect(Some(AlertCode::GatewaySecretMismatch)).await?;
    company.totals.gateway_alerts += 1;

    let visit = company.visit(user, App::Vpn);
    company.sign_in(visit).await?;
    watch.expect(None).await?;
    // The console shows dropped requests for ten minutes.
    company.wait(minutes(11)).await;
    Ok(())
}
