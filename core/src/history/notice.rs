//! Notices of sensitive changes, which the leader sends to the alert recipients.
//!
//! A notice keeps the recipients and providers as they were before its change. So nobody can silence the
//! alerts without telling those who got them.

use std::sync::Arc;

use super::record::Event;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::{ErasePerson, Refusal};
use crate::id::SourceId;
use crate::limits::AUDIT_NOTICES_MAX;
use crate::login::access::widening::UserBaseline;
use crate::provider::{Medium, ProviderEntry, ProviderFields};
use crate::settings::Settings;
use crate::sha256::sha256_of;
use crate::state::State;
use crate::time::Timestamp;

/// For how long one notice stands for all that its batch changes.
const BATCH_NOTICE_MS: u64 = 3_600_000;

/// What changes many users, one record after the other. It gets one notice, not thousands.
#[derive(Clone, Copy)]
pub(crate) enum Batch<'a> {
    /// An import or bulk action, by its ID.
    Job(&'a str),
    /// One sync of a directory, by its number.
    Run(SourceId, u64),
    /// What a source reports outside a sync, as a SCIM client does.
    Reports(SourceId),
    /// The departures that were approved at a source.
    Departures(SourceId),
}

impl Batch<'_> {
    fn key(self) -> [u8; 32] {
        match self {
            Self::Job(id) => sha256_of(&[b"job", id.as_bytes()]),
            Self::Run(source, run) => sha256_of(&[b"run", &source.0, &run.to_be_bytes()]),
            Self::Reports(source) => sha256_of(&[b"reports", &source.0]),
            Self::Departures(source) => sha256_of(&[b"departures", &source.0]),
        }
    }
}

/// A notice that waits to be sent. Its key is the number of its audit record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuditNotice {
    /// What makes the change sensitive.
    pub topic: AuditTopic,
    /// Where it goes.
    pub routes: Arc<AlertRoutes>,
    /// When the change was made, by the measured time.
    pub measured: Timestamp,
}

/// A kind of sensitive change. The gravest comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuditTopic {
    /// A role was changed, assigned or removed.
    Roles,
    /// An API key was created.
    Keys,
    /// Somebody can now sign in without their second factor.
    Exemptions,
    /// Token keys or a backup were exported.
    Exports,
    /// An alert recipient was added.
    Recipients,
    /// MFA was turned off for somebody, or stays off for longer.
    MfaDisabled,
    /// An SMTP server that carries alerts was changed or removed.
    MailServer,
    /// A user was erased, and with the user all audit records about the account.
    Erasure,
    /// A log's retention was changed.
    Retention,
    /// Somebody gets fewer alerts, notices or records than before.
    Silenced,
}

/// Where alerts go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertRoutes {
    /// Email addresses.
    pub mail: Vec<Arc<str>>,
    /// The URL in `alert.webhook`. Empty: there is none.
    pub webhook: Arc<str>,
    /// The webhooks that are providers.
    pub webhooks: Vec<ProviderEntry>,
    /// The SMTP servers.
    pub mail_servers: Vec<ProviderEntry>,
}

impl AuditTopic {
    /// Its word in the setting `audit.notices`. `None`: it is always announced.
    fn word(self) -> Option<&'static str> {
        match self {
            Self::Roles => Some("roles"),
            Self::Keys => Some("keys"),
            Self::Exemptions => Some("exemptions"),
            Self::Exports => Some("exports"),
            Self::Recipients => Some("recipients"),
            Self::MfaDisabled
            | Self::MailServer
            | Self::Erasure
            | Self::Retention
            | Self::Silenced => None,
        }
    }

    /// The topic that an audit record shows by itself.
    fn of_event(event: &Event) -> Option<Self> {
        // A sync can give a role, too, through a group.
        if event.changes.iter().any(|change| change.field.starts_with("roles.")) {
            return Some(Self::Roles);
        }
        match event.action.as_str() {
            "role.set" | "role.remove" => Some(Self::Roles),
            "key.add" | "key.take_over" => Some(Self::Keys),
            "user.exempt" | "user.bypass" | "user.issue_pass" => Some(Self::Exemptions),
            "device.export" | "backup.download" => Some(Self::Exports),
            ErasePerson::ACTION => Some(Self::Erasure),
            _ => None,
        }
    }

    /// The topic that only a comparison of the states shows. Of several, the gravest.
    fn between(before: &State, after: &State) -> Option<Self> {
        let old = before.oversight_routes();
        let new = after.oversight_routes();
        if after.silences(before) {
            Some(Self::Silenced)
        } else if before.configured_retention() != after.configured_retention() {
            Some(Self::Retention)
        } else if !old.mail.is_empty() && is_any_redirected(&old.mail_servers, &new.mail_servers) {
            Some(Self::MailServer)
        } else if before.rules().announces_mfa_off && after.has_turned_mfa_off(before) {
            Some(Self::MfaDisabled)
        } else if new.has_more_recipients_than(&old) {
            Some(Self::Recipients)
        } else {
            after.has_new_exception(before).then_some(Self::Exemptions)
        }
    }
}

impl AlertRoutes {
    fn is_empty(&self) -> bool {
        self.mail.is_empty() && self.webhook.is_empty() && self.webhooks.is_empty()
    }

    fn has_more_recipients_than(&self, other: &Self) -> bool {
        is_any_missing(&self.mail, &other.mail)
            || self.webhook != other.webhook
            || self.webhooks.len() > other.webhooks.len()
    }
}

impl State {
    /// Where alerts go now: to the owners, until somebody names recipients.
    pub fn alert_routes(&self) -> AlertRoutes {
        let mut routes = self.named_routes();
        if routes.is_empty() && !routes.mail_servers.is_empty() {
            let owners = self.admitted_owners().filter_map(|id| self.user(id));
            routes.mail = owners.map(|owner| owner.profile.mail.clone()).collect();
            routes.mail.retain(|address| !address.is_empty());
        }
        routes
    }

    /// Where notices of sensitive changes go.
    fn notice_routes(&self) -> AlertRoutes {
        if self.rules().notifies_owners { self.alert_routes() } else { self.named_routes() }
    }

    fn named_routes(&self) -> AlertRoutes {
        AlertRoutes {
            mail: addresses(&self.settings.alert_mail()),
            webhook: self.settings.alert_webhook(),
            webhooks: self.carriers(Medium::Alert),
            mail_servers: self.carriers(Medium::Mail),
        }
    }

    /// The notices that wait, by the numbers of their audit records.
    pub fn audit_notices(&self) -> impl Iterator<Item = (u64, &AuditNotice)> {
        self.audit_notices.iter().map(|(number, notice)| (*number, notice))
    }

    /// Checks that `actor` may have turned the state `before` into this one.
    ///
    /// # Errors
    /// When the change shortens a retention or silences a recipient, and `actor` is no owner.
    pub fn check_oversight(&self, before: &Self, actor: &Actor) -> Result<(), Refusal> {
        let weakens = || {
            self.configured_retention().is_shorter_than(before.configured_retention())
                || self.silences(before)
        };
        if !before.rules().protects_logs || !weakens() {
            return Ok(());
        }
        match before.check_permission(actor, Permission::EditAdministrators, None) {
            Err(Refusal::NotPermitted(_)) => Err(Refusal::OversightNeedsOwner),
            checked => checked,
        }
    }

    /// Queues a notice for the next audit record, if the change from the state `before` is sensitive.
    pub(crate) fn announce_difference(&mut self, before: &Self) {
        if before.rules().protects_logs
            && let Some(topic) = AuditTopic::between(before, self)
            && before.announces(topic)
        {
            let is_loss = topic == AuditTopic::Silenced;
            let routes = if is_loss { before.oversight_routes() } else { before.notice_routes() };
            self.queue_notice(topic, routes);
        }
    }

    /// The same for a change of one user, which leaves the policies and the recipients as they are.
    pub(crate) fn announce_user_difference(
        &mut self,
        before: &UserBaseline,
        batch: Option<Batch<'_>>,
    ) {
        if !self.rules().announces_mfa_off {
            return;
        }
        let now = self.time;
        let is_recent = |announced: &Timestamp| now.ms_since(*announced) < BATCH_NOTICE_MS;
        let key = batch.map(Batch::key);
        let is_announced =
            key.and_then(|key| self.announced_batches.get(&key)).is_some_and(is_recent);
        if is_announced || !self.has_turned_mfa_off_for(before, self) {
            return;
        }
        self.queue_notice(AuditTopic::MfaDisabled, self.notice_routes());
        if let Some(key) = key
            && self.audit_notices.contains_key(&self.history.next)
        {
            let recent = self.announced_batches.iter().filter(|(_, time)| is_recent(time));
            self.announced_batches = recent.map(|(key, time)| (*key, *time)).collect();
            self.announced_batches.insert(key, now);
        }
    }

    /// The same if `event`, the next audit record, is sensitive by itself.
    pub(super) fn announce_if_sensitive(&mut self, event: &Event) {
        if self.rules().protects_logs
            && let Some(topic) = AuditTopic::of_event(event)
            && self.announces(topic)
        {
            self.queue_notice(topic, self.notice_routes());
        }
    }

    fn announces(&self, topic: AuditTopic) -> bool {
        topic.word().is_none_or(|word| self.settings.audit_notices().iter().any(|it| it == word))
    }

    fn queue_notice(&mut self, topic: AuditTopic, routes: AlertRoutes) {
        let number = self.history.next;
        if routes.is_empty() || self.audit_notices.contains_key(&number) {
            return;
        }
        if self.audit_notices.len() >= AUDIT_NOTICES_MAX {
            // A flood of lesser changes must not push out the notice that the recipients were removed.
            let lesser = self.audit_notices().filter(|(_, it)| it.topic < topic);
            let Some((latest, _)) = lesser.last() else { return };
            self.audit_notices.remove(&latest);
        }
        let notice =
            AuditNotice { topic, routes: Arc::new(routes), measured: self.history.measured };
        self.audit_notices.insert(number, notice);
    }

    /// The routes of alerts, and the addresses that hear of fraud.
    fn oversight_routes(&self) -> AlertRoutes {
        let mut routes = self.named_routes();
        routes.mail.extend(addresses(&self.settings.notify_mail()));
        routes
    }

    /// Whether somebody who got alerts, notices or records in the state `before` no longer does.
    fn silences(&self, before: &Self) -> bool {
        let old = &before.settings;
        let new = &self.settings;
        let drops_address = [Settings::alert_mail, Settings::notify_mail]
            .iter()
            .any(|list| is_any_missing(&addresses(&list(old)), &addresses(&list(new))));
        let replaces_target =
            [Settings::alert_webhook, Settings::alert_heartbeat_url, Settings::syslog_server]
                .iter()
                .any(|target| !target(old).is_empty() && target(old) != target(new));
        let drops_topic = old.audit_notices().iter().any(|it| !new.audit_notices().contains(it));
        let old = before.oversight_routes();
        let new = self.oversight_routes();
        let drops_last_server =
            !old.mail.is_empty() && !old.mail_servers.is_empty() && new.mail_servers.is_empty();
        drops_address
            || replaces_target
            || drops_topic
            || drops_last_server
            || is_any_redirected(&old.webhooks, &new.webhooks)
    }
}

fn addresses(list: &str) -> Vec<Arc<str>> {
    list.split(',').map(str::trim).filter(|it| !it.is_empty()).map(Arc::from).collect()
}

/// Whether `others` lack one of `addresses`.
fn is_any_missing(addresses: &[Arc<str>], others: &[Arc<str>]) -> bool {
    addresses.iter().any(|address| !others.iter().any(|it| it.eq_ignore_ascii_case(address)))
}

/// Whether one of the providers `before` is gone, or has more than a new name.
fn is_any_redirected(before: &[ProviderEntry], after: &[ProviderEntry]) -> bool {
    before.iter().any(|(id, old)| {
        let new = after.iter().find(|(other, _)| other == id);
        new.is_none_or(|(_, new)| {
            let name = old.fields.name.clone();
            let gets_updates = old.fields.gets_updates;
            let limits = old.fields.limits;
            ProviderFields { name, gets_updates, limits, ..new.fields.clone() } != old.fields
        })
    })
}
