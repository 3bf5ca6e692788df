//! Directories that some or all nodes cannot use.

use watchword_api::{
    AlertCode, AlertView, CauseCode, DependencyKind, DependencyView, HealthLevel, Permission,
    Remedy, counted, quoted,
};
use watchword_auth::{Condition, DirectoryHealth};
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::node::NodeId;

use crate::diagnosis::cause::{Cause, Effect};
use crate::diagnosis::collect::directories_in_use;
use crate::diagnosis::facts::Facts;

/// What one node has seen of a directory.
#[derive(Clone, Copy)]
struct Sighting<'a> {
    node: NodeId,
    health: &'a DirectoryHealth,
}

/// What all nodes have seen of one directory.
struct Survey<'a> {
    facts: &'a Facts<'a>,
    id: DirectoryId,
    name: &'a str,
    sightings: Vec<Sighting<'a>>,
}

pub(super) fn causes(facts: &Facts<'_>) -> Vec<Cause> {
    surveys(facts).iter().flat_map(Survey::causes).collect()
}

pub(super) fn dependencies(facts: &Facts<'_>) -> Vec<DependencyView> {
    let mut all: Vec<_> = surveys(facts).iter().map(Survey::dependency).collect();
    all.retain(|it| it.health != HealthLevel::Good || facts.permits(Permission::SeeDirectories));
    all
}

/// Whether the outage plan of `directory` lets `user` in anywhere. `None`: there is no plan.
pub(super) fn plan_coverage(
    facts: &Facts<'_>,
    directory: DirectoryId,
    user: UserId,
) -> Option<String> {
    let state = facts.state;
    let name = state.own_name(user);
    let mut obstacle = None;
    for client in state.outage_plan(directory)?.clients.iter() {
        match state.outage_access(directory, user, *client, facts.period.now) {
            Ok(_) => return Some(format!("The outage plan covers {name}")),
            Err(found) => obstacle = obstacle.or(Some(found)),
        }
    }
    Some(format!("The outage plan does not cover {name}: {}", obstacle?))
}

fn surveys<'a>(facts: &'a Facts<'a>) -> Vec<Survey<'a>> {
    let mut surveys = Vec::new();
    for id in directories_in_use(facts.state) {
        let Some(directory) = facts.state.directory(id) else { continue };
        let sightings = facts.nodes.dependencies.iter().filter_map(|(node, record)| {
            let health = record.directories.iter().find(|it| it.directory == id)?;
            Some(Sighting { node: *node, health })
        });
        surveys.push(Survey { facts, id, name: &directory.name, sightings: sightings.collect() });
    }
    surveys.sort_by_key(|survey| survey.name);
    surveys
}

impl Survey<'_> {
    fn causes(&self) -> Vec<Cause> {
        let mut causes: Vec<_> = self
            .outage()
            .or_else(|| self.refusal())
            .into_iter()
            .map(|it| self.with_plan(it))
            .collect();
        if let Some(emergency) = self.emergency() {
            match causes.first_mut() {
                Some(cause) => cause.add_detail(&emergency),
                None => causes.push(Cause::new(CauseCode::OutagePlanActive, self.name, &emergency)),
            }
        }
        causes.extend(self.partial_outage());
        causes
    }

    /// Points to a plan that could help, but is not active. Only this cause can start one.
    fn with_plan(&self, cause: Cause) -> Cause {
        if cause.code() != CauseCode::DirectoryUnreachable
            || self.facts.state.outage_plan(self.id).is_none()
            || self.emergency().is_some()
        {
            return cause;
        }
        cause
            .with_detail(&format!(
                "The directory has an outage plan, which is not active. To start it, run \
                 `watchword directory outage start {}`",
                quoted(self.name)
            ))
            .with_remedy(Remedy::ReviewOutagePlan { directory: self.name.to_owned() })
    }

    /// The nodes that cannot use it.
    fn lost(&self) -> impl Iterator<Item = &Sighting<'_>> {
        self.sightings.iter().filter(|it| it.health.condition.needs_help())
    }

    /// A helper counts although its own probe may have been too slow for this diagnosis.
    fn is_reached(&self) -> bool {
        self.sightings.iter().any(|it| match it.health.condition {
            Condition::Reachable | Condition::Busy | Condition::Rejected => true,
            _ => it.health.helper.is_some(),
        })
    }

    fn earliest(&self, condition: Condition) -> Option<&DirectoryHealth> {
        let all = self.sightings.iter().map(|it| it.health);
        all.filter(|it| it.condition == condition).min_by_key(|it| it.since)
    }

    /// No node can use it. A certificate error comes first: it shows that the network is open.
    fn outage(&self) -> Option<Cause> {
        if self.is_reached() {
            return None;
        }
        let name = self.name;
        if let Some(health) = self.earliest(Condition::CertificateError) {
            let what = format!("The certificate of directory \"{name}\" has not been trusted");
            let remedy = Remedy::TrustDirectory { directory: name.to_owned() };
            return Some(
                self.cause(CauseCode::DirectoryCertificate, &what, health).with_remedy(remedy),
            );
        }
        if let Some(health) = self.earliest(Condition::Misconfigured) {
            let what = format!("The settings of directory \"{name}\" have not worked");
            return Some(self.cause(CauseCode::DirectoryMisconfigured, &what, health));
        }
        let what = format!("No node has reached directory \"{name}\"");
        Some(self.cause(
            CauseCode::DirectoryUnreachable,
            &what,
            self.earliest(Condition::Unreachable)?,
        ))
    }

    /// It answers, but checks no passwords. One node's word counts, because a probe cannot see this.
    fn refusal(&self) -> Option<Cause> {
        let name = self.name;
        if let Some(alert) = self.service_account_alert() {
            return Some(self.linked(Cause::of_alert(CauseCode::DirectoryRejected, name, alert)));
        }
        if let Some(health) = self.earliest(Condition::Rejected) {
            let what = format!("Directory \"{name}\" has rejected Watchword's requests");
            return Some(self.cause(CauseCode::DirectoryRejected, &what, health));
        }
        let what = format!("Directory \"{name}\" has been busy or too slow");
        Some(self.cause(CauseCode::DirectoryBusy, &what, self.earliest(Condition::Busy)?))
    }

    fn service_account_alert(&self) -> Option<&AlertView> {
        let codes = [AlertCode::ServiceAccountRejected, AlertCode::ServiceAccountPasswordExpired];
        let mut alerts = self.facts.nodes.statuses.iter().flat_map(|status| &status.alerts);
        alerts.find(|it| it.subject == self.name && it.code.is_some_and(|it| codes.contains(&it)))
    }

    fn partial_outage(&self) -> Option<Cause> {
        let first = self.lost().min_by_key(|it| it.health.since).filter(|_| self.is_reached())?;
        let text = format!(
            "Directory \"{}\" has been unavailable to {} since {}: {}",
            self.name,
            self.facts.node_names(self.lost().map(|it| it.node)),
            rfc3339(first.health.since),
            first.health.reason,
        );
        let cause = Cause::new(CauseCode::DirectoryPartial, self.name, &text);
        if self.lost().all(|it| it.health.helper.is_some()) {
            return Some(cause.with_detail("Another node checks the passwords, so sign-ins work"));
        }
        let detail = "No other node checks the passwords meanwhile, so sign-ins there fail";
        Some(cause.with_detail(detail).with_effect(Effect::Directory(self.id)))
    }

    fn emergency(&self) -> Option<String> {
        let emergency = self.facts.state.emergency(self.id)?;
        emergency.is_active(self.facts.period.now).then(|| {
            format!(
                "The outage plan of directory \"{}\" is active until {}, so only its users can sign in",
                self.name,
                rfc3339(emergency.until)
            )
        })
    }

    fn cause(&self, code: CauseCode, what: &str, health: &DirectoryHealth) -> Cause {
        let text = format!("{what} since {}: {}", rfc3339(health.since), health.reason);
        self.linked(Cause::new(code, self.name, &text))
    }

    /// An edit resets what the nodes know of a directory, so each failure has followed the latest one.
    fn linked(&self, cause: Cause) -> Cause {
        let edit = self.facts.changes.about("directory.edit", self.name).next();
        let cause = cause.with_change(self.facts, "The directory's settings were changed", edit);
        cause.with_effect(Effect::Directory(self.id))
    }

    fn dependency(&self) -> DependencyView {
        let reaching =
            self.sightings.iter().filter(|it| it.health.condition == Condition::Reachable);
        let reaching = reaching.count();
        let (health, status) = match self.outage().or_else(|| self.refusal()) {
            Some(cause) => (HealthLevel::Bad, cause.code().title().to_owned()),
            None if self.lost().next().is_some() => {
                let all = counted(self.facts.nodes.dependencies.len(), "node");
                (HealthLevel::Warning, format!("{reaching} of {all}"))
            }
            None if reaching == 0 => (HealthLevel::Warning, "No recent response".to_owned()),
            None => (HealthLevel::Good, "Reachable".to_owned()),
        };
        let helped = self.lost().filter_map(|it| {
            let helper = self.facts.node_name(it.health.helper?);
            Some(format!("{} cannot reach it, and asks {helper}", self.facts.node_name(it.node)))
        });
        let plan = self.emergency().map(|_| "Outage plan active".to_owned());
        let note = helped.chain(plan).collect::<Vec<_>>().join("; ");
        let name = escaped(self.name).into_owned();
        DependencyView { kind: DependencyKind::Directory, name, health, status, note }
    }
}
