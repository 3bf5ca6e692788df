//! Sites that may go on alone when they are cut off, and the leases of their deputies.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use watchword_core::limits::ALONE_HOURS;
use watchword_core::node::NodeId;

use crate::DryRun;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Json, NoContent};

operations! {
    tag: "Nodes";
    service: Nodes;

    /// Show which sites may go on alone, and which are alone.
    ShowLeases: GET "/leases" {
        audience: Needs(SeeNodes),
        answer: Json<LeasesView>,
    }

    /// Let a site go on alone when it is cut off, or replace its terms.
    AllowAlone: PUT "/sites/{site}/alone" {
        audience: Needs(EditNodes),
        influence: Everybody,
        path: { site: String },
        query: DryRun,
        body: Json<AloneSpec>,
        answer: Json<AloneView>,
    }

    /// No longer let a site go on alone.
    ForbidAlone: DELETE "/sites/{site}/alone" {
        audience: Needs(EditNodes),
        influence: Everybody,
        path: { site: String },
        answer: NoContent,
    }

    /// Confirm that this deputy's disk is current and its clock is correct, so that it resumes its lease.
    ResumeLease: POST "/resume-lease" {
        audience: Local(EditNodes),
        influence: Everybody,
        answer: NoContent,
    }

    /// End the leases of deputies that are gone and switched off for good.
    ReclaimLeases: POST "/leases/reclaim" {
        audience: Needs(EditNodes),
        influence: Everybody,
        answer: NoContent,
    }
}

/// What a site may do when it is cut off.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AloneSpec {
    /// For how long it may decide logins alone.
    #[schemars(range(min = *ALONE_HOURS.start(), max = *ALONE_HOURS.end()))]
    pub hours: u32,
    /// The id or the name of the node that decides. Absent: the site's present deputy, or else its
    /// most suitable node.
    #[serde(default)]
    pub deputy: Option<String>,
    /// The names of the applications. Empty: all that use RADIUS, LDAP or the API's logins.
    #[serde(default)]
    pub clients: Vec<String>,
    /// The groups whose members may log in there. Empty: everybody.
    #[serde(default)]
    pub groups: Vec<String>,
}

/// The permission of a site, as it was given.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct AloneView {
    /// The site, as its nodes spell it.
    pub site: String,
    /// The id of its deputy.
    pub deputy: NodeId,
    /// The deputy's name, or else "node 3".
    pub deputy_name: String,
    /// What the site may do.
    pub terms: TermsView,
    /// How many users the terms cover now.
    pub users: usize,
    /// What will not work, or may be a mistake. Each is a sentence or two.
    pub warnings: Vec<String>,
}

/// What a deputy may decide alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TermsView {
    /// For how long.
    pub hours: u32,
    /// For which applications. Empty: all that use RADIUS, LDAP or the API's logins.
    pub clients: Vec<String>,
    /// For the members of which groups. Empty: for everybody.
    pub groups: Vec<String>,
}

/// The leases, as far as the asked node knows.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct LeasesView {
    /// One for each deputy, by site. A site has two while its deputy changes.
    pub leases: Vec<LeaseView>,
    /// Until when a deputy that `recover`, a restore or a wrong clock has left behind may still decide.
    /// Until then, every second time-based code of all users is refused.
    pub lost_until: Option<String>,
    /// Whether reclaiming the leases would end that sooner.
    #[serde(default)]
    pub lost_can_end_sooner: bool,
}

/// A deputy and its lease.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LeaseView {
    /// The deputy's site.
    pub site: String,
    /// The deputy's id.
    pub deputy: NodeId,
    /// Its name, or else "node 3".
    pub deputy_name: String,
    /// `ready`, `alone`, `silent`, `probably alone`, `out of reach`, `removed`, `not taken`, `lapsed`
    /// or `ending`.
    pub state: LeaseState,
    /// Since when it is alone, cut off or out of reach, if that is known.
    pub since: Option<String>,
    /// When the lease ends, or has ended. The deputy extends it each minute while it reaches the
    /// cluster. `null`: nobody holds it.
    pub until: Option<String>,
    /// What the deputy may decide. `null`: the site may no longer go on alone.
    pub terms: Option<TermsView>,
    /// Why the deputy decides nothing alone. Only the deputy knows this.
    pub obstacle: Option<String>,
    /// Logins that it has decided alone, and has not handed in yet. `null`: only the deputy knows
    /// this, and it was not asked or has not answered.
    pub waiting_logins: Option<usize>,
    /// Until when every second time-based code of its users is refused everywhere, because the
    /// deputy has ended without giving its lease back.
    pub closed_until: Option<String>,
    /// When it has last handed in logins.
    pub last_hand_in: Option<String>,
    /// When it has handed in a login that the cluster would have refused, if that was within a day.
    pub recent_objection: Option<String>,
}

state_words! {
    /// What a deputy does, as far as the asked node knows.
    LeaseState {
        /// It holds its lease, and would go on alone.
        Ready = "ready",
        /// It decides logins alone. Only the deputy itself can say this.
        Alone = "alone",
        /// It should decide alone, but cannot. Only the deputy itself can say this.
        Silent = "silent",
        /// It answers the asked node, which reaches no majority.
        ProbablyAlone = "probably alone",
        /// It does not answer the asked node: it is alone, or down.
        OutOfReach = "out of reach",
        /// It was removed from the cluster with its lease, and may not know that.
        Removed = "removed",
        /// It has not taken its lease yet, or has given it back when it stopped.
        NotTaken = "not taken",
        /// It has not extended its lease in time.
        Lapsed = "lapsed",
        /// The site may no longer go on alone, and the lease is about to be forgotten.
        Ending = "ending",
    }
}

impl LeaseState {
    /// Whether the deputy decides alone, or may do so.
    pub fn may_be_alone(self) -> bool {
        match self {
            Self::Alone | Self::ProbablyAlone | Self::OutOfReach | Self::Removed => true,
            Self::Ready | Self::Silent | Self::NotTaken | Self::Lapsed | Self::Ending => false,
        }
    }
}

impl LeasesView {
    /// Whether there is nothing to show.
    pub fn is_empty(&self) -> bool {
        self.leases.is_empty() && self.lost_until.is_none()
    }

    /// Whether [`ReclaimLeases`] has anything to end.
    pub fn can_reclaim(&self) -> bool {
        self.lost_can_end_sooner || self.leases.iter().any(|it| it.state == LeaseState::Removed)
    }
}
