//! The sentences about sites that go on alone. Commands, pages and alerts all use these.

use crate::wording::listed;
use crate::{Advice, Remedy};
use crate::{LeaseState, LeaseView, LeasesView, TermsView};

/// What it costs to let a site go on alone. The command and the console show it to the administrator.
pub const ALONE_PRICE: [&str; 3] = [
    "While the deputy node is disconnected or down, half of the TOTP passcodes for covered \
     users are rejected at any site. Affected users must enter the next passcode. Many gateways \
     show only a generic sign-in error.",
    "If you disable a user or remove a method while the site is disconnected, the user can \
     still sign in there until the site reconnects or the lease expires.",
    "The site and the cluster count failed attempts separately, so an attacker who can reach \
     both gets up to five extra attempts before each lockout.",
];

/// What an administrator must know before reclaiming leases.
pub const RECLAIM_RISK: &str = "If a removed or lost deputy node is still running, a passcode could be used twice: once on \
 that node and once in the cluster. Reclaim leases only if all such nodes are permanently shut \
 down.";

impl TermsView {
    /// "for up to 8 hours, covering all users on all supported applications".
    pub fn summary(&self) -> String {
        let hours = match self.hours {
            1 => "1 hour".to_owned(),
            hours => format!("{hours} hours"),
        };
        let clients = match &self.clients[..] {
            [] => "all supported applications".to_owned(),
            clients => listed(clients, "and"),
        };
        let people = match &self.groups[..] {
            [] => "all users".to_owned(),
            groups => format!("members of {}", listed(groups, "and")),
        };
        format!("for up to {hours}, covering {people} on {clients}")
    }
}

impl LeaseView {
    /// Its state, in a sentence or two.
    pub fn summary(&self) -> String {
        let Self { site, deputy_name: deputy, .. } = self;
        let since = self.since.as_ref().map(|time| format!(" since {time}")).unwrap_or_default();
        let until = self.until.as_deref().unwrap_or("the end of its lease");
        match self.state {
            LeaseState::Ready => {
                format!(
                    "{site} is ready for offline mode. The deputy node ({deputy}) holds a lease \
                     until {until}."
                )
            }
            LeaseState::Alone => format!(
                "{site} has been in offline mode{since}. The deputy node ({deputy}) can process \
                 sign-ins without the cluster until {until}."
            ),
            LeaseState::Silent => format!(
                "Offline mode is unavailable at {site}. The deputy node ({deputy}) cannot \
                 process sign-ins: {}.",
                self.obstacle.as_deref().unwrap_or("the node is not ready")
            ),
            LeaseState::ProbablyAlone => format!(
                "{site} appears to have been in offline mode{since}. This node has no quorum \
                 but can reach the deputy node ({deputy}), which can process sign-ins until \
                 {until}."
            ),
            LeaseState::OutOfReach => format!(
                "{site} may be in offline mode. The deputy node ({deputy}) has not \
                 responded{since} and is either disconnected or down. It can process sign-ins \
                 until {until}. During this time, the site's users may have to enter a second \
                 TOTP passcode."
            ),
            LeaseState::Removed => format!(
                "{site} may be in offline mode. The deputy node ({deputy}) was removed but can \
                 process sign-ins until {until} if it is still running. During this time, the \
                 site's users may have to enter a second TOTP passcode. {RECLAIM_ADVICE}."
            ),
            LeaseState::NotTaken => format!(
                "Offline mode is currently unavailable at {site}. The deputy node ({deputy}) is \
                 stopped or has not acquired its lease yet."
            ),
            LeaseState::Lapsed => format!(
                "Offline mode is unavailable at {site}. The lease for the deputy node \
                 ({deputy}) expired at {until}."
            ),
            LeaseState::Ending => format!("{deputy} is no longer the deputy node for {site}."),
        }
    }

    /// Says how many logins wait for the cluster, if any do.
    pub fn waiting_note(&self) -> Option<String> {
        self.waiting_logins.filter(|count| *count > 0).map(|count| match count {
            1 => "1 offline sign-in is waiting to be reconciled.".to_owned(),
            count => format!("{count} offline sign-ins are waiting to be reconciled."),
        })
    }

    /// Says that the deputy's codes are nobody's, if they are.
    pub fn closed_note(&self) -> Option<String> {
        let Self { site, deputy_name: deputy, .. } = self;
        Some(format!(
            "Until {}, users at {site} may have to enter a second TOTP passcode. The deputy \
             node ({deputy}) stopped without releasing its lease and may have accepted the \
             passcodes reserved for it.",
            self.closed_until.as_ref()?
        ))
    }

    /// Says that the deputy has lately let in somebody whom the cluster would have refused, if it has.
    pub fn objection_note(&self) -> Option<Advice> {
        let text = format!(
            "In offline mode, {} allowed sign-ins that the cluster would have denied. They were \
             reconciled at {}.",
            self.site,
            self.recent_objection.as_ref()?
        );
        Some(Advice::new(text, Remedy::ReviewOfflineSignIns))
    }

    /// The step that the summary recommends, if it does.
    pub fn remedy(&self) -> Option<Remedy> {
        (self.state == LeaseState::Removed).then_some(Remedy::ReclaimLeases)
    }

    /// All that the command line says beside the summary.
    pub fn notes(&self) -> Vec<String> {
        let command = self.remedy().and_then(|remedy| remedy.command());
        let command = command.map(|command| format!("To do so, run: {command}"));
        let objection = self.objection_note().map(|advice| advice.to_string());
        [command, self.waiting_note(), self.closed_note(), objection]
            .into_iter()
            .flatten()
            .collect()
    }
}

impl LeaseState {
    /// What the console and the command line show for it.
    pub fn label(self) -> &'static str {
        match self {
            Self::Ready => "Ready",
            Self::Alone => "Active",
            Self::Silent => "Unavailable",
            Self::ProbablyAlone => "Active (unconfirmed)",
            Self::OutOfReach => "Deputy node unreachable",
            Self::Removed => "Deputy node removed",
            Self::NotTaken => "No lease",
            Self::Lapsed => "Lease expired",
            Self::Ending => "Releasing lease",
        }
    }
}

impl LeasesView {
    /// Says what `recover` or a restore has left behind, while that matters.
    pub fn lost_note(&self) -> Option<Advice> {
        let until = self.lost_until.as_deref()?;
        Some(match self.lost_can_end_sooner {
            true => lost_leases_note(until),
            false => format!(
                "Until {until}, users may have to enter a second TOTP passcode. A deputy node \
                 that is no longer in the cluster may have accepted the passcodes reserved for \
                 it."
            )
            .into(),
        })
    }
}

/// Says that a deputy of the earlier cluster may decide until `until`.
pub fn lost_leases_note(until: &str) -> Advice {
    let text = format!(
        "Until {until}, users may have to enter a second TOTP passcode. A deputy node that was \
         lost after a restore, disaster recovery or clock error may still accept the passcodes \
         reserved for it. {RECLAIM_ADVICE}."
    );
    Advice::new(text, Remedy::ReclaimLeases)
}

pub(super) const RECLAIM_ADVICE: &str =
    "If the deputy node is permanently shut down, reclaim its lease";
