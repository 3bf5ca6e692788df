//! A gateway pages somebody only if the company has broken it.

use std::time::Duration;

use anyhow::{Result, ensure};
use watchword_api::{self as api, AlertCode};
use watchword_domain_applications::gateway::watch::GatewayWatch;

use super::logouts;
use crate::harness::Scene;
use crate::years::company::Company;

/// The leader's watch over the gateways. Its own timer would hardly run here.
pub(crate) struct Watch {
    at: Scene,
    /// It is with the node during a look.
    inner: Option<GatewayWatch>,
}

/// Each actor repairs what it breaks, so no gateway has a fault.
pub(super) async fn check(company: &mut Company) -> Result<()> {
    if company.day.is_multiple_of(7) {
        record_gateways(company).await?;
    }
    Watch::new(&company.at).expect(None).await
}

/// Has the node record the gateways that it has heard, as it watches no others. It does not do that at the moment
/// of a leap, when most of its timers fire here.
pub(in crate::years) async fn record_gateways(company: &mut Company) -> Result<()> {
    // The jump of the timers would cut a logout short.
    logouts::check(company).await?;
    company.at.run_timers(Duration::from_secs(4)).await;
    Ok(())
}

impl Watch {
    /// It must not outlive a restart of the node.
    pub(crate) fn new(at: &Scene) -> Self {
        Self { at: at.clone(), inner: None }
    }

    /// Has the node judge its gateways, and learn their habits. It records what it finds twice.
    pub(crate) async fn look(&mut self) -> Result<()> {
        let earlier = self.inner.take();
        let looking = self.at.admin(async move |admin| {
            let mut watch = earlier.unwrap_or_else(|| admin.gateway_watch());
            watch.look().await?;
            watch.look().await?;
            Ok(watch)
        });
        self.inner = Some(looking.await?);
        Ok(())
    }

    /// Looks, and requires exactly this alert about a gateway, or none.
    pub(crate) async fn expect(&mut self, code: Option<AlertCode>) -> Result<()> {
        self.look().await?;
        // Listing all alerts takes too long to do it each day.
        let has_fault = self.at.look(|state| state.gateways().coverage.faults().next().is_some());
        if code.is_none() && !has_fault {
            return Ok(());
        }
        let mut alerts = self.at.perform(api::ListAlerts {}).await?;
        alerts.retain(|alert| alert.code.is_some_and(AlertCode::is_gateway_fault));
        ensure!(code.is_some(), "false gateway alert: {alerts:?}");
        let is_right = matches!(&alerts[..], [alert] if alert.code == code && alert.is_critical());
        ensure!(is_right, "a broken gateway must raise {code:?}, not {alerts:?}");
        Ok(())
    }
}
