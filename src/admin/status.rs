//! The status of this node, to which most domains contribute.

use watchword_admin_kit::error::WAITING;
use watchword_admin_kit::host::ldap_ports::ldap_listeners;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, AlertCode, StatusView};
use watchword_base::compiled_here;
use watchword_domain_applications::gateway::drill::running_drill;
use watchword_domain_applications::gateway::redundancy as gateway;
use watchword_domain_operations::cluster::api_port::api_listener;
use watchword_domain_operations::cluster::lease::view::leases;
use watchword_domain_operations::cluster::radius_ports::radius_listeners;
use watchword_domain_operations::cluster::status::{certificate, replica_status};
use watchword_domain_operations::restore_review;

use crate::{Admin, DirectoryStatus, Dispatcher};

#[compiled_here]
impl Handler<api::ShowStatus> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::ShowStatus) -> Result<StatusView> {
        let admin = &self.admin(caller);
        // These read all gateways, which health checks must not.
        let state = admin.cluster.state();
        Ok(StatusView {
            gateway_risks: gateway::risks(&state, None),
            restore_review: restore_review::alert(&state).map(|alert| alert.text),
            drill: running_drill(&state),
            ..admin.status()
        })
    }
}

impl Admin {
    /// The condition of the node and the cluster, as far as this node knows.
    pub fn status(&self) -> StatusView {
        let state = self.cluster.state();
        let mut status = StatusView {
            data_keys_held: self.keys.ids().len(),
            alerts: self.own_alerts(&state),
            directories: DirectoryStatus::of(self).views(&state),
            radius: radius_listeners(self, &state),
            ldap: ldap_listeners(self, &state),
            api: api_listener(self, &state),
            https: self.services.certificates.own_https(&state, &self.host.certificates),
            alone: leases(self, &state),
            backup: self.services.backups.own_status(self, &state),
            ..replica_status(&self.cluster, self.host.data_dir.as_deref())
        };
        // Balancers must go on sending clients to a deputy that is alone.
        if self.serves_alone() {
            (status.ready, status.not_ready, status.not_ready_code) = (true, None, None);
        }
        if status.ready && state.is_outdated() {
            status.ready = false;
            status.not_ready = Some(WAITING.to_owned());
            status.not_ready_code = Some(AlertCode::NodeNotReady);
        }
        let shown = self
            .host
            .certificates
            .iter()
            .filter_map(|(name, shown)| certificate(name, &shown.chain()));
        status.certificates.extend(shown);
        status
    }

    /// The gauges of this node's backups, by name. There are none while backups are off.
    pub fn backup_gauges(&self) -> Vec<(&'static str, u64)> {
        self.services.backups.gauges(self)
    }
}
