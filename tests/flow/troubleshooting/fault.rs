//! What can go wrong around the nodes, and which cause `diagnose` must then name.
//!
//! A fault changes only the world: the network, a gateway, a server, or the configuration.

use fastrand::Rng;
use watchword_api::{self as api, CauseCode};
use watchword_sim::peer::provider::CARRIER;

use super::site::{
    Application, BUSY_GATEWAYS, DIRECTORY, NODES, Site, USERS, WIFI_GATEWAY, home_node,
};
use crate::harness::{LdapMood, Nas, Outcome as _, minutes, texts};

const LDAP_SERVER: &str = "controller1";

/// A fault, with the number of its gateway or node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    PolicyChange,
    ApplicationRemoved,
    SyncDisablesUsers,
    GatewayBlocked(usize),
    WrongSecret(usize),
    NewAddress(usize),
    StopsSigning(usize),
    Firewall(usize),
    ProviderDown,
    DirectoryDown,
    DirectoryCertificate,
    ServiceAccountRejected,
    DirectoryBusy,
    NodeLosesDirectory(usize),
    WrongClock(usize),
    NodeDown(usize),
    /// Only this node keeps running.
    QuorumLost(usize),
}

/// Something that one fault breaks, and without which another would have no effect.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Gateway(usize),
    Node(usize),
    /// The ability to lose a node.
    Redundancy,
    Quorum,
    Directory,
    /// The ability of every node to reach the directory.
    DirectoryLinks,
}

impl Fault {
    /// One fault of each kind.
    pub(super) fn kinds(random: &mut Rng) -> [Self; 17] {
        let gateway = random.usize(0..BUSY_GATEWAYS);
        let node = random.usize(0..NODES);
        [
            Self::WrongSecret(gateway),
            Self::DirectoryDown,
            Self::NewAddress(gateway),
            Self::StopsSigning(gateway),
            Self::Firewall(gateway),
            Self::NodeDown(node),
            Self::PolicyChange,
            Self::ProviderDown,
            Self::QuorumLost(node),
            Self::WrongClock(node),
            Self::NodeLosesDirectory(node),
            Self::DirectoryCertificate,
            Self::ServiceAccountRejected,
            Self::DirectoryBusy,
            Self::GatewayBlocked(gateway),
            Self::ApplicationRemoved,
            Self::SyncDisablesUsers,
        ]
    }

    /// Whether both faults leave a trace when they happen at once.
    pub(super) fn can_accompany(self, other: Self) -> bool {
        self != other && !self.hides(other) && !other.hides(self)
    }

    fn hides(self, other: Self) -> bool {
        let used = [other.breaks(), other.needs()].concat();
        self.breaks().iter().any(|part| used.contains(part))
    }

    fn breaks(self) -> Vec<Part> {
        use Fault::*;
        match self {
            PolicyChange | SyncDisablesUsers | ProviderDown => vec![],
            ApplicationRemoved => vec![Part::Gateway(WIFI_GATEWAY)],
            GatewayBlocked(gateway)
            | WrongSecret(gateway)
            | NewAddress(gateway)
            | StopsSigning(gateway)
            | Firewall(gateway) => vec![Part::Gateway(gateway)],
            DirectoryDown | DirectoryCertificate | ServiceAccountRejected | DirectoryBusy => {
                vec![Part::Directory]
            }
            NodeLosesDirectory(_) => vec![Part::DirectoryLinks],
            WrongClock(node) | NodeDown(node) => vec![Part::Node(node), Part::Redundancy],
            QuorumLost(_) => vec![Part::Quorum, Part::Redundancy],
        }
    }

    fn needs(self) -> Vec<Part> {
        use Fault::*;
        match self {
            WrongSecret(_) | NewAddress(_) | StopsSigning(_) | DirectoryDown | WrongClock(_)
            | NodeDown(_) | QuorumLost(_) => vec![],
            ApplicationRemoved
            | GatewayBlocked(_)
            | DirectoryCertificate
            | ServiceAccountRejected
            | DirectoryBusy => vec![Part::Quorum],
            PolicyChange | SyncDisablesUsers | ProviderDown => vec![Part::Quorum, Part::Directory],
            // Nobody can know whether a gateway is still asking a node that is down.
            Firewall(gateway) => vec![Part::Quorum, Part::Node(home_node(gateway))],
            NodeLosesDirectory(node) => vec![Part::Quorum, Part::Directory, Part::Node(node)],
        }
    }

    pub(super) fn is_of_nodes(self) -> bool {
        self.breaks().contains(&Part::Redundancy)
    }

    /// Whether the node is switched off by it.
    pub(super) fn stops(self, node: usize) -> bool {
        self == Self::NodeDown(node) || matches!(self, Self::QuorumLost(left) if left != node)
    }

    /// The gateway whose requests arrive, but are dropped because of it.
    pub(super) fn dropped_gateway(self) -> Option<usize> {
        use Fault::*;
        match self {
            GatewayBlocked(gateway)
            | WrongSecret(gateway)
            | NewAddress(gateway)
            | StopsSigning(gateway) => Some(gateway),
            _ => None,
        }
    }

    /// The cause that `diagnose` must name, and its subject.
    pub(super) fn cause(self, site: &Site) -> (CauseCode, String) {
        let address = |gateway: usize| site.gateways[gateway].address.clone();
        let id = |node| site.at.node(node).node_id().to_string();
        let directory = DIRECTORY.to_owned();
        match self {
            Self::PolicyChange => (CauseCode::PolicyDenies, Application::Vpn.name().to_owned()),
            Self::ApplicationRemoved => {
                (CauseCode::ApplicationRemoved, Application::Wifi.name().to_owned())
            }
            Self::SyncDisablesUsers => (CauseCode::SyncDisabledUsers, directory),
            Self::GatewayBlocked(gateway) => (CauseCode::GatewayBlocked, address(gateway)),
            Self::WrongSecret(gateway) => (CauseCode::GatewayWrongSecret, address(gateway)),
            Self::NewAddress(gateway) => (CauseCode::GatewayNewAddress, address(gateway)),
            Self::StopsSigning(gateway) => (CauseCode::GatewayUnsigned, address(gateway)),
            Self::Firewall(gateway) => (CauseCode::GatewaySilent, address(gateway)),
            Self::ProviderDown => (CauseCode::ProviderFailing, "texts".to_owned()),
            Self::DirectoryDown => (CauseCode::DirectoryUnreachable, directory),
            Self::DirectoryCertificate => (CauseCode::DirectoryCertificate, directory),
            Self::ServiceAccountRejected => (CauseCode::DirectoryRejected, directory),
            Self::DirectoryBusy => (CauseCode::DirectoryBusy, directory),
            Self::NodeLosesDirectory(_) => (CauseCode::DirectoryPartial, directory),
            Self::WrongClock(node) => (CauseCode::ClockWrong, id(node)),
            Self::NodeDown(node) => (CauseCode::NodeDown, id(node)),
            Self::QuorumLost(_) => (CauseCode::NoQuorum, String::new()),
        }
    }

    pub(super) async fn inject(self, site: &Site) {
        let at = &site.at;
        match self {
            Self::PolicyChange => {
                let vpn = Application::Vpn.name();
                at.edit_client(vpn, |policy| policy.groups = texts(&["board"])).await.done();
            }
            Self::ApplicationRemoved => {
                let name = Application::Wifi.name().to_owned();
                at.perform(api::RemoveApplication { name }).await.done();
            }
            Self::SyncDisablesUsers => {
                (0..USERS).for_each(|user| at.company().change(user, |it| it.is_disabled = true));
                site.sync().await;
            }
            Self::GatewayBlocked(gateway) => {
                let gateway = &site.gateways[gateway];
                let application = gateway.application.name().to_owned();
                let address = gateway.address.clone();
                at.perform(api::BlockGateway { application, address }).await.done();
            }
            Self::WrongSecret(gateway) => {
                site.gateways[gateway].nas.replace_with(|nas| nas.knowing("a mistyped secret"));
            }
            Self::NewAddress(gateway) => {
                let gateway = &site.gateways[gateway];
                let moved = Nas::start(at, &format!("{}-moved", gateway.name)).await;
                gateway.nas.replace(moved.knowing(&gateway.application.secret()));
            }
            Self::StopsSigning(gateway) => site.gateways[gateway].signs.set(false),
            Self::Firewall(gateway) => at.cut(site.gateways[gateway].name),
            Self::ProviderDown => at.cut(CARRIER),
            Self::DirectoryDown => (0..NODES).for_each(|node| site.directory.drop_packets(node)),
            Self::DirectoryCertificate => {
                (0..NODES).for_each(|node| site.directory.intercept(node));
                at.restart_server(LDAP_SERVER).await;
            }
            Self::ServiceAccountRejected => {
                site.directory.set_mood(LdapMood::RejectsAccount);
                at.restart_server(LDAP_SERVER).await;
            }
            Self::DirectoryBusy => site.directory.set_mood(LdapMood::Busy),
            Self::NodeLosesDirectory(node) => site.directory.drop_packets(node),
            Self::WrongClock(node) => at.node(node).put_ahead(minutes(5)),
            Self::NodeDown(_) | Self::QuorumLost(_) => {
                for node in (0..NODES).filter(|node| self.stops(*node)) {
                    at.node(node).kill().await;
                }
            }
        }
    }
}
