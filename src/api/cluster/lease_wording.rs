//! The sentences about sites that go on alone. Commands, pages and alerts all use these.

use crate::wording::listed;
use crate::{Advice, Remedy};
use crate::{LeaseState, LeaseView, LeasesView, TermsView};

/// What it costs to let a site go on alone. The command and the console show it to the administrator.
pub const ALONE_PRICE: [&str; 3] = [
    "While the deputy is cut off or down, half of its people's time-based codes are refused, \
     wherever they sign in: they must enter the next code, and many gateways show only that the \
     sign-in has failed.",
    "If you disable somebody or remove a method during a cut, the site goes on letting that person \
     in until the link is back or the lease has ended.",
    "Each side counts wrong guesses by itself, so an attacker who reaches both gets up to five more \
     before each lock.",
];

/// What an administrator must know before reclaiming leases.
pub const RECLAIM_RISK: &str = "If a deputy that was removed or left behind still runs, it goes on \
     accepting codes that the cluster will then accept too, so a code can count twice. Reclaim the \
     leases only if all such nodes are switched off for good.";

impl TermsView {
    /// "for 8 hours, for all applications that it can serve, and for everybody".
    pub fn summary(&self) -> String {
        let hours = match self.hours {
            1 => "1 hour".to_owned(),
            hours => format!("{hours} hours"),
        };
        let clients = match &self.clients[..] {
            [] => "all applications that it can serve".to_owned(),
            clients => listed(clients, "and"),
        };
        let people = match &self.groups[..] {
            [] => "everybody".to_owned(),
            groups => format!("the members of {}", listed(groups, "and")),
        };
        format!("for {hours}, for {clients}, and for {people}")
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
                    "{site} would go on alone: its deputy, {deputy}, holds a lease until {until}."
                )
            }
            LeaseState::Alone => format!(
                "{site} has been alone{since}: its deputy, {deputy}, decides sign-ins without the \
                 cluster until {until} at the latest."
            ),
            LeaseState::Silent => format!(
                "{site} cannot go on alone: its deputy, {deputy}, decides nothing, because {}.",
                self.obstacle.as_deref().unwrap_or("it is not ready")
            ),
            LeaseState::ProbablyAlone => format!(
                "{site} has probably been alone{since}: this node reaches its deputy, {deputy}, but no \
                 majority. The deputy may decide sign-ins until {until}."
            ),
            LeaseState::OutOfReach => format!(
                "{site} may be alone: its deputy, {deputy}, has not answered{since}, and nobody here can \
                 tell whether it is cut off or down. It may decide sign-ins until {until}. Meanwhile, \
                 its people may have to enter a second time-based code."
            ),
            LeaseState::Removed => format!(
                "{site} may be alone: its deputy, {deputy}, was removed, and may decide sign-ins until \
                 {until} if it still runs. Meanwhile, its people may have to enter a second time-based \
                 code. {RECLAIM_ADVICE}."
            ),
            LeaseState::NotTaken => format!(
                "{site} cannot go on alone now: its deputy, {deputy}, has stopped, or has not taken its \
                 lease yet."
            ),
            LeaseState::Lapsed => format!(
                "{site} cannot go on alone: the lease of its deputy, {deputy}, ended at {until}."
            ),
            LeaseState::Ending => format!("{deputy} is no longer the deputy of {site}."),
        }
    }

    /// Says how many logins wait for the cluster, if any do.
    pub fn waiting_note(&self) -> Option<String> {
        self.waiting_logins.filter(|count| *count > 0).map(|count| match count {
            1 => "1 sign-in waits to be handed in.".to_owned(),
            count => format!("{count} sign-ins wait to be handed in."),
        })
    }

    /// Says that the deputy's codes are nobody's, if they are.
    pub fn closed_note(&self) -> Option<String> {
        let Self { site, deputy_name: deputy, .. } = self;
        Some(format!(
            "Until {}, the people of {site} may have to enter a second time-based code: {deputy} has \
             ended without giving its lease back, and may have accepted every second code.",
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

impl LeasesView {
    /// Says what `recover` or a restore has left behind, while that matters.
    pub fn lost_note(&self) -> Option<Advice> {
        let until = self.lost_until.as_deref()?;
        Some(match self.lost_can_end_sooner {
            true => lost_leases_note(until),
            false => format!(
                "Until {until}, everybody may have to enter a second time-based code: a deputy that the \
                 cluster has lost may have accepted every second code."
            ).into(),
        })
    }
}

/// Says that a deputy of the earlier cluster may decide until `until`.
pub fn lost_leases_note(until: &str) -> Advice {
    let text = format!(
        "Until {until}, everybody may have to enter a second time-based code: a deputy that the cluster has \
         lost by a restore, a recovery or a wrong clock may still accept every second code. {RECLAIM_ADVICE}."
    );
    Advice::new(text, Remedy::ReclaimLeases)
}

pub(super) const RECLAIM_ADVICE: &str = "If it is permanently shut down, reclaim its lease";
