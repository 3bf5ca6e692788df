//! The devices behind a RADIUS application: which nodes they reach, whether they fail over, and who is
//! connected to them. `docs/develop/decisions/gateways.md` has the design.

mod accounting;
mod block;
mod coverage;
mod description;
mod disconnect;
mod drill;
mod fault;
mod habits;
mod identity;
mod label;
mod report;
mod route;
mod session;
mod trial;

use core::net::IpAddr;

pub use self::accounting::{AccountingEvent, AccountingReport};
pub use self::block::GatewayBlocks;
pub use self::coverage::{Coverage, Sighting};
pub use self::description::{SessionAttribute, SessionDescription, SessionValue};
pub(crate) use self::disconnect::RecentDisconnect;
pub use self::disconnect::{
    DisconnectOutcome, DisconnectRule, DisconnectTarget, SESSION_NOT_FOUND,
};
pub use self::drill::{
    Drill, DrillEnd, DrillEnding, DrillRole, DrillTotals, Drills, GatewayResult,
};
pub use self::fault::{GatewayFault, GatewayFaultCause};
pub use self::habits::GatewayHabits;
pub use self::identity::GatewayIdentity;
pub(crate) use self::report::GatewayDetails;
pub use self::report::{GatewayReport, SecretStatus, ShownSecret};
pub use self::route::Routes;
pub use self::session::{GatewaySession, GatewaySessions, SessionKey, SessionStatus};
pub use self::trial::{DrillRequest, DrillVerdict, Handling, SignInKey};
pub(crate) use self::trial::{IgnoredSignIn, Trial, TrialStage};
use crate::client::Client;
use crate::id::ClientId;
use crate::state::State;
use crate::time_correction::Shift;

/// One sender of RADIUS requests. Behind a load balancer that hides its senders, this is the balancer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RadiusGateway {
    /// Its application.
    pub client: ClientId,
    /// Its source address, in canonical form.
    pub address: IpAddr,
}

/// All that the state knows about gateways.
#[derive(Clone, Default)]
pub struct Gateways {
    /// At which nodes they were seen.
    pub coverage: Coverage,
    /// The failover drills.
    pub drills: Drills,
    /// The sessions at applications that use Disconnect.
    pub sessions: GatewaySessions,
    /// Those whose requests are dropped.
    pub blocks: GatewayBlocks,
}

impl Gateways {
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        self.coverage.correct_time(shift);
        self.drills.correct_time(shift);
        self.sessions.correct_time(shift);
    }
}

impl State {
    /// All that the state knows about gateways.
    pub fn gateways(&self) -> &Gateways {
        &self.gateways
    }

    /// Whether the application of `gateway` still takes requests from its address.
    pub fn has_gateway(&self, gateway: RadiusGateway) -> bool {
        let client = self.client(gateway.client).filter(|client| client.kind.reply().is_some());
        client.is_some_and(|client| {
            let ranges = client.radius().map(|radius| &radius.addresses);
            ranges.is_none_or(|ranges| ranges.iter().any(|range| range.contains(&gateway.address)))
        })
    }

    /// Drops what depended on the `old` record of an application that was edited or removed.
    pub(crate) fn follow_gateway_client(&mut self, id: ClientId, old: &Client) {
        let gateways = self.gateways.coverage.of_client(id);
        let gone: Vec<_> = gateways.filter(|gateway| !self.has_gateway(*gateway)).collect();
        for gateway in gone {
            self.gateways.coverage.forget(gateway);
        }
        if old.policy.disconnect.is_some() && self.disconnect_rule(id).is_none() {
            self.gateways.sessions.forget_client(id);
        }
    }
}
