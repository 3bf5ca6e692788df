//! Finds the change in the audit log that has opened each gap.
//!
//! It reads the changes from the newest back, and stops when each line has one. The names and values of their
//! fields are part of the history's digest, so no release changes them.

use std::ops::ControlFlow;

use watchword_admin_kit::Result;
use watchword_admin_kit::history::statistics::StatisticsCache;
use watchword_admin_kit::history::statistics::change_index::ChangeFilter;
use watchword_admin_kit::history::{NodeHistory, audit};
use watchword_api::{Offer, Provenance};
use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::access::permission::Permission;
use watchword_core::campaign::Goal;
use watchword_core::client::LookupAccount;
use watchword_core::history::record::{Event, FieldChange, Record};
use watchword_core::login::access::gap::{Exception, Gap};

use super::Check;
use super::line::Line;

const CLIENT_ADD: &str = "client.add";
const CLIENT_EDIT: &str = "client.edit";
const POLICY_SET: &str = "policy.set";
const GROUP_RENAME: &str = "group.rename";
const CAMPAIGN_SET: &str = "campaign.set";

/// The actions that open one sort of gap. Each sort is searched by itself: there may be 100,000 invitations, and
/// an old rule must not make the node read them all.
type Actions = &'static [&'static str];

const RULES: Actions = &[CLIENT_ADD, CLIENT_EDIT, POLICY_SET, GROUP_RENAME];
const EXEMPTIONS: Actions = &["user.exempt"];
const BYPASSES: Actions = &["user.bypass"];
const PASSES: Actions = &["user.issue_pass"];
const INVITATIONS: Actions = &["user.invite", CAMPAIGN_SET];
const SETTINGS: Actions = &["settings.set"];

/// The numbers of the records with these actions, the newest first.
pub(super) struct Changes {
    actions: Actions,
    numbers: Vec<u64>,
}

/// `None`: this node has not read its whole archive yet.
pub(super) async fn changes_that_open_gaps(history: &NodeHistory) -> Result<Option<Vec<Changes>>> {
    history
        .with_statistics(|statistics| {
            let all = [RULES, EXEMPTIONS, BYPASSES, PASSES, INVITATIONS, SETTINGS];
            Ok(statistics.map(|cache| Vec::from(all.map(|actions| Changes::of(cache, actions)))))
        })
        .await
}

impl Changes {
    fn of(cache: &StatisticsCache, actions: Actions) -> Self {
        let mut numbers = Vec::new();
        for &action in actions {
            let sought = ChangeFilter { action, ..ChangeFilter::default() };
            numbers.extend(cache.changes(sought, &(0..u64::MAX), Order::NewestFirst, usize::MAX).0);
        }
        numbers.sort_unstable_by(|one, other| other.cmp(one));
        Self { actions, numbers }
    }
}

/// Adds to `lines` who has set them, as far as the caller may see that. Blocks.
pub(super) fn find(
    check: &Check,
    cluster: &Cluster,
    changes: &[Changes],
    lines: &mut [Line],
) -> Result<(), HistoryError> {
    let reach = check.reach(Permission::SeeChanges);
    let is_visible = |line: &Line| {
        reach.covers(line.gap.user().and_then(|id| check.state.user(id)).map(|user| &**user))
    };
    for Changes { actions, numbers } in changes {
        let sought =
            lines.iter_mut().filter(|it| actions_of(&it.gap) == *actions && is_visible(it));
        let mut open: Vec<_> = sought.map(Search::new).collect();
        for &number in numbers {
            if open.is_empty() {
                break;
            }
            cluster.visit_history(number..number + 1, Order::NewestFirst, None, |_, record| {
                if let Record::Event(event) = record {
                    open.retain_mut(|search| search.see(check, number, &event).is_continue());
                }
                ControlFlow::Continue(())
            })?;
        }
    }
    Ok(())
}

fn actions_of(gap: &Gap) -> Actions {
    match gap {
        Gap::Rule(..) | Gap::LookupAccount(..) => RULES,
        Gap::ExemptUser(..) => EXEMPTIONS,
        Gap::Bypass(_) => BYPASSES,
        Gap::AccessPass(_) => PASSES,
        Gap::Invitations => INVITATIONS,
        Gap::SelfServiceBypass => SETTINGS,
    }
}

/// The search for one line. It has the names that its records had at the change that is read next.
struct Search<'a> {
    line: &'a mut Line,
    application: Option<String>,
    policy: Option<String>,
    /// The group or the network.
    subject: Option<String>,
}

impl<'a> Search<'a> {
    fn new(line: &'a mut Line) -> Self {
        line.view.provenance =
            if line.is_default() { Provenance::Default } else { Provenance::BeforeLog };
        let view = &line.view;
        let (application, policy, subject) =
            (view.application.clone(), view.policy.clone(), view.subject.clone());
        Self { line, application, policy, subject }
    }

    /// Breaks if `event` has opened the gap.
    fn see(&mut self, check: &Check, number: u64, event: &Event) -> ControlFlow<()> {
        if !self.is_opened_by(check, event) {
            self.undo_rename(event);
            return ControlFlow::Continue(());
        }
        let (change, view) = (audit::view(number, event), &mut self.line.view);
        view.provenance = Provenance::Recorded;
        (view.set_by, view.set_at) = (Some(change.by), Some(change.time));
        self.line.set = Some(event.time);
        ControlFlow::Break(())
    }

    fn is_opened_by(&self, check: &Check, event: &Event) -> bool {
        let is_about = |name: &Option<String>| name.as_deref() == Some(event.about.as_str());
        let is_its_record = || match event.action.as_str() {
            CLIENT_ADD | CLIENT_EDIT => is_about(&self.application),
            POLICY_SET => is_about(&self.policy),
            _ => false,
        };
        match &self.line.gap {
            Gap::Rule(_, exception) => {
                is_its_record() && adds(event, |field, value| self.says(exception, field, value))
            }
            gap @ Gap::LookupAccount(..) => {
                let is_it = |value: &str| match gap.lookup_account(&check.state) {
                    Some(LookupAccount::Entry { dn, .. }) => **dn == *value,
                    Some(LookupAccount::User(id)) => id.to_string() == value,
                    None => false,
                };
                is_its_record()
                    && adds(event, |field, value| field.contains("lookup_accounts") && is_it(value))
            }
            Gap::ExemptUser(user, _) => {
                event.user == Some(*user)
                    && adds(event, |field, value| match field {
                        "client" => self.application.as_deref() == Some(value),
                        "policy" => self.policy.as_deref() == Some(value),
                        _ => false,
                    })
            }
            Gap::Bypass(user) | Gap::AccessPass(user) => event.user == Some(*user),
            Gap::Invitations if event.action == CAMPAIGN_SET => {
                let mut campaigns = check.state.campaigns();
                campaigns.any(|(_, it)| *it.name == *event.about && it.goal == Goal::Enrol)
            }
            Gap::Invitations => true,
            Gap::SelfServiceBypass => adds(event, |field, value| {
                field.starts_with("portal.offers") && lists(value, Offer::Bypass.name())
            }),
        }
    }

    /// Whether a field with this value means that a record has `exception`.
    fn says(&self, exception: &Exception, field: &str, value: &str) -> bool {
        let subject = self.subject.as_deref().unwrap_or_default();
        match exception {
            Exception::PasswordOnly => field == "policy.second_factor" && value == "none",
            Exception::Group(_) => {
                field.starts_with("policy.second_factor_of.")
                    && value.strip_suffix(", none") == Some(subject)
            }
            Exception::TrustedNetwork(_) => {
                field == "policy.trusted_networks" && lists(value, subject)
            }
            Exception::UnknownUsers => field == "policy.require_user_match" && value == "no",
            Exception::DisabledUsers => field == "policy.exemptions.disabled" && value == "yes",
            Exception::Undelivered => field == "policy.exemptions.undelivered" && value == "yes",
            Exception::Unenrolled => field == "policy.exemptions.unenrolled_until",
            Exception::Remembered => field == "policy.remembering.for_ms",
            Exception::Browser => field == "policy.remember_browser_ms" && value != "0",
            Exception::OldServer => field == "policy.old_server.directory",
            Exception::Burst => field.ends_with(".burst_ms") && value != "0",
        }
    }

    /// Goes on under the name that a record had before `event`.
    fn undo_rename(&mut self, event: &Event) {
        let name = match event.action.as_str() {
            CLIENT_ADD | CLIENT_EDIT => &mut self.application,
            POLICY_SET => &mut self.policy,
            GROUP_RENAME => &mut self.subject,
            _ => return,
        };
        let is_rename = |change: &&FieldChange| {
            change.field == "name" && name.is_some() && change.after.as_deref() == name.as_deref()
        };
        if let Some(rename) = event.changes.iter().find(is_rename) {
            *name = rename.before.as_deref().map(str::to_owned);
        }
    }
}

/// Whether a field `fits` after the change, and none did before. An item that only moves in a list is not added.
fn adds(event: &Event, fits: impl Fn(&str, &str) -> bool) -> bool {
    let has = |side: fn(&FieldChange) -> Option<&str>| {
        event.changes.iter().any(|change| side(change).is_some_and(|it| fits(&change.field, it)))
    };
    has(|change| change.after.as_deref()) && !has(|change| change.before.as_deref())
}

fn lists(list: &str, item: &str) -> bool {
    list.split(',').any(|listed| listed.trim() == item)
}
