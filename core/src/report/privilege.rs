//! The register of who had which role or exemption, from when until when.
//!
//! It follows the tables that decide, after each entry. So it also knows what a sync, a group or an expiry
//! has changed, and no command has to tell it.

use std::ops::Range;
use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::role::Grant;
use crate::campaign::Campaign;
use crate::client::{Client, ExemptionScope, UserExemption};
use crate::command::Command;
use crate::history::retention::Log;
use crate::id::{CampaignId, ClientId, UserId};
use crate::limits::ENDED_TENURES_MAX;
use crate::login::access::gap::Exception;
use crate::persistent_map::{OrdMap, changes};
use crate::state::State;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// The register.
#[derive(Clone, Default)]
pub(crate) struct Privileges {
    /// It knows all tenures that lasted until this time or longer.
    pub(crate) since: Timestamp,
    pub(crate) current: OrdMap<PrivilegeHolder, Arc<[Tenure]>>,
    /// In the order in which they ended.
    pub(crate) ended: OrdMap<u64, Arc<Tenure>>,
}

/// Who has a privilege.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PrivilegeHolder {
    /// A user.
    User(UserId),
    /// An application.
    Client(ClientId),
}

/// Something that an auditor asks about. Names are those of the time when it was given.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Privilege {
    /// A user's role.
    Role(Grant),
    /// A user needs no second factor.
    Exemption {
        /// Where.
        scope: ExemptionScope,
        /// The name of that application or policy.
        scope_name: Arc<str>,
        /// The reason that was given.
        reason: Arc<str>,
    },
    /// An application lets users in without a second factor.
    Exception(Exception),
}

/// A privilege over time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tenure {
    /// Who has it.
    pub holder: PrivilegeHolder,
    /// The holder's name when it began.
    pub name: SmolStr,
    /// What it is.
    pub privilege: Privilege,
    /// Who has given it. Empty: a node, or unknown.
    pub by: SmolStr,
    /// When it began. `None`: before the register did.
    pub since: Option<Timestamp>,
    /// When it has ended, or expires.
    pub until: Option<Timestamp>,
}

/// The tables that the register follows, as they were before an entry.
pub(crate) struct PrivilegedTables {
    administrators: OrdMap<UserId, Arc<[Grant]>>,
    exemptions: OrdMap<(UserId, ExemptionScope), Arc<UserExemption>>,
    clients: OrdMap<ClientId, Arc<Client>>,
    campaigns: OrdMap<CampaignId, Arc<Campaign>>,
}

impl Privilege {
    /// A renamed application is still the same exemption.
    fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (
                Self::Exemption { scope, reason, .. },
                Self::Exemption { scope: their_scope, reason: their_reason, .. },
            ) => scope == their_scope && reason == their_reason,
            _ => self == other,
        }
    }
}

impl Privileges {
    /// Forgets an erased user.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        let holder = PrivilegeHolder::User(user);
        self.current.remove(&holder);
        for (number, _) in self.ended.clone().iter().filter(|(_, it)| it.holder == holder) {
            self.ended.remove(number);
        }
    }

    /// Forgets the tenures that ended before `time`, and the oldest if there are too many.
    pub(crate) fn forget_before(&mut self, time: Timestamp) {
        while let Some(&(number, ref oldest)) = self.ended.get_min()
            && let Some(until) = oldest.until
            && (until < time || self.ended.len() > ENDED_TENURES_MAX)
        {
            self.since = self.since.max(until);
            self.ended.remove(&number);
        }
    }

    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let begun =
            |it: &Tenure| Tenure { since: it.since.map(|at| shift.moment(at)), ..it.clone() };
        let ended =
            |it: &Tenure| Tenure { until: it.until.map(|at| shift.moment(at)), ..begun(it) };
        self.since = shift.moment(self.since);
        self.current = self
            .current
            .iter()
            .map(|(key, all)| (*key, Arc::from_iter(all.iter().map(begun))))
            .collect();
        self.ended = self.ended.iter().map(|(key, it)| (*key, Arc::new(ended(it)))).collect();
    }
}

impl State {
    /// The tenures that lasted at some time during `period`.
    pub fn tenures(&self, period: Range<Timestamp>) -> impl Iterator<Item = &Tenure> {
        let ended = self.privileges.ended.iter().map(|(_, it)| &**it);
        let all = ended.chain(self.privileges.current.iter().flat_map(|(_, all)| all.iter()));
        let known_since = self.privileges.since;
        all.filter(move |it| {
            it.since.unwrap_or(known_since) < period.end
                && it.until.is_none_or(|until| until > period.start)
        })
    }

    /// From this time on, [`State::tenures`] lacks none.
    pub fn tenures_complete_since(&self) -> Timestamp {
        self.privileges.since
    }

    /// Begins the register with what there is. Nobody knows since when.
    pub(crate) fn begin_privileges(&mut self) {
        self.privileges.since = self.time;
        let administrators = self.administrators().map(|(id, _)| id);
        let users = administrators.chain(self.user_exemptions().map(|(id, ..)| id));
        let clients = self.clients_with_portal().map(|(id, _)| PrivilegeHolder::Client(id));
        let holders: Vec<_> = users.map(PrivilegeHolder::User).chain(clients).collect();
        for holder in holders {
            self.settle_tenures(holder, None, &SmolStr::default());
        }
    }

    pub(crate) fn privileged_tables(&self) -> PrivilegedTables {
        PrivilegedTables {
            administrators: self.administrators.clone(),
            exemptions: self.user_exemptions.clone(),
            clients: self.clients.clone(),
            campaigns: self.campaigns.records.clone(),
        }
    }

    /// Records what `command` has changed in the tables.
    pub(crate) fn follow_privileges(&mut self, before: &PrivilegedTables, command: &Command) {
        if !self.rules().has_totals {
            return;
        }
        let mut holders = Vec::new();
        for change in changes(&before.administrators, &self.administrators) {
            holders.push(PrivilegeHolder::User(*change.key));
        }
        for change in changes(&before.exemptions, &self.user_exemptions) {
            holders.push(PrivilegeHolder::User(change.key.0));
        }
        for change in changes(&before.clients, &self.clients) {
            holders.push(PrivilegeHolder::Client(*change.key));
        }
        for change in changes(&before.campaigns, &self.campaigns.records) {
            let campaigns = change.before.into_iter().chain(change.after);
            let clients = campaigns.flat_map(|it| it.grace_clients.iter());
            holders.extend(clients.copied().map(PrivilegeHolder::Client));
        }
        if holders.is_empty() {
            return;
        }
        let by = command.actor().map(|actor| self.actor_name(actor)).unwrap_or_default();
        for holder in holders {
            self.settle_tenures(holder, Some(self.time), &by);
        }
        self.privileges.forget_before(self.expired_before(Log::Audit));
    }

    /// Ends the tenures that `holder` no longer has, and begins the new ones at `since`.
    fn settle_tenures(&mut self, holder: PrivilegeHolder, since: Option<Timestamp>, by: &SmolStr) {
        let now = self.time;
        let name = match holder {
            PrivilegeHolder::User(id) => self.own_name(id),
            PrivilegeHolder::Client(id) => self.client(id).map_or("", |it| &it.name).into(),
        };
        let mut before =
            self.privileges.current.get(&holder).map(|it| it.to_vec()).unwrap_or_default();
        let mut current = Vec::new();
        for (privilege, until) in self.privileges_of(holder) {
            let lasts = |it: &Tenure| it.until == until || it.until.is_none_or(|end| end > now);
            let known = before.iter().position(|it| it.privilege.is_same(&privilege) && lasts(it));
            current.push(match known {
                Some(place) => Tenure { until, ..before.remove(place) },
                None => {
                    Tenure { holder, name: name.clone(), privilege, by: by.clone(), since, until }
                }
            });
        }
        let register = &mut self.privileges;
        for tenure in before {
            let until = Some(tenure.until.map_or(now, |end| end.min(now)));
            let number = register.ended.get_max().map_or(0, |(number, _)| number + 1);
            register.ended.insert(number, Arc::new(Tenure { until, ..tenure }));
        }
        if current.is_empty() {
            register.current.remove(&holder);
        } else {
            register.current.insert(holder, current.into());
        }
    }

    /// What `holder` has now, each with its expiry.
    fn privileges_of(&self, holder: PrivilegeHolder) -> Vec<(Privilege, Option<Timestamp>)> {
        match holder {
            PrivilegeHolder::User(id) => {
                let roles =
                    self.grants(id).iter().map(|grant| (Privilege::Role(grant.clone()), None));
                let exemptions = self.exemptions_of(id).map(|(scope, exemption)| {
                    let scope_name = match scope {
                        ExemptionScope::Client(id) => self.client(id).map(|it| it.name.clone()),
                        ExemptionScope::Policy(id) => self.policy(id).map(|it| it.name.clone()),
                    };
                    let scope_name = scope_name.unwrap_or_default();
                    let reason = exemption.reason.clone();
                    (Privilege::Exemption { scope, scope_name, reason }, exemption.until)
                });
                roles.chain(exemptions).collect()
            }
            PrivilegeHolder::Client(id) => {
                let Some(client) = self.client(id) else { return Vec::new() };
                let exceptions = self.exceptions_of(id, client, self.time).into_iter();
                exceptions.map(|(it, until)| (Privilege::Exception(it), until)).collect()
            }
        }
    }
}
