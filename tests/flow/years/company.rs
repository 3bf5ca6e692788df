//! The company: its node, the model of that node, and what actors and checks share.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use anyhow::{Result, anyhow};
use fastrand::Rng;
use watchword_api::{self as api, GrantView, GroupSpec};
use watchword_core::time::Timestamp;

use super::agency::Agency;
use super::calendar::until_next_morning;
use super::file::ConfigurationFile;
use super::front::Fronts;
use super::grant::{Cause, Grant};
use super::model::{
    App, DirectoryState, GROUPS, INACTIVE_DAYS, Ledger, Model, Person, Policy, Source, User, Visit,
};
use super::story::Story;
use super::token::Token;
use crate::harness::{MailServer, Nas, Scene};

/// The users who stay for all three years, so that their counters grow old.
pub(super) const FOUNDERS: [(&str, &str, Source); 6] = [
    ("dora", "Midsummer240619", Source::Radius),
    ("dirk", "harbour lights 170583", Source::Ldap),
    ("dana", "on call again", Source::Ldap),
    ("lena", "Wintergarden202612", Source::Local),
    ("luis", "correct horse", Source::Local),
    (ADMINISTRATOR, "battery staple", Source::Local),
];
pub(super) const ADMINISTRATOR: &str = "adam";
/// The owner, who only reviews restores.
pub(super) const OWNER: &str = "olga";

pub(crate) struct Company {
    pub(super) at: Scene,
    pub(super) fronts: Fronts,
    pub(super) file: ConfigurationFile,
    pub(super) agency: Agency,
    /// It gets the alerts.
    pub(super) pager: MailServer,
    /// The warehouse's gateway, once it has one.
    pub(super) switch: Option<Nas>,
    pub(super) random: Rng,
    pub(super) story: Story,
    pub(super) model: Model,
    pub(super) grants: Vec<Grant>,
    pub(super) day: u32,
    /// The users whom a change has affected today.
    pub(super) changed: BTreeSet<User>,
    pub(super) denials_today: u32,
    /// The accepted sign-ins in the node's log, except those by a bypass or a pass.
    pub(super) sign_in_log: Vec<(Timestamp, Visit)>,
    /// How many back-channel logouts have been checked.
    pub(super) logouts_read: usize,
    /// The day on which the state should have stopped growing, and its size in bytes.
    pub(super) settled_size: Option<(u32, usize)>,
    /// The day of the latest restore.
    pub(super) restored: Option<u32>,
    pub(super) totals: Totals,
}

/// How much a run has checked.
#[derive(Default)]
pub(crate) struct Totals {
    pub(super) accepted: u32,
    pub(super) denied: u32,
    pub(super) working_grants: u32,
    pub(super) ended_grants: u32,
    pub(super) logouts: u32,
    pub(super) previews: u32,
    pub(super) reports: u32,
    pub(super) campaigns: u32,
    pub(super) clock_jumps: u32,
    pub(super) retention_cuts: u32,
    pub(super) outages: u32,
    pub(super) emergency_sign_ins: u32,
    /// Sign-ins during an outage that no password and passcode could let succeed.
    pub(super) kept_out: u32,
    /// Late shifts that were worked to their end, and those that were watched while nobody came.
    pub(super) shifts: u32,
    pub(super) quiet_shifts: u32,
    /// Each is for a gateway that the company broke.
    pub(super) gateway_alerts: u32,
    pub(super) state_bytes: usize,
    /// The days on which the configuration file had an expired exemption.
    pub(super) files_with_expired: u32,
}

impl Company {
    pub(super) async fn found(at: Scene, seed: u64, story: Story) -> Result<Self> {
        at.begin_time_lapse().await;
        at.set("user.inactive_days", &INACTIVE_DAYS.to_string()).await;
        // The model knows when sessions expire, but not when they were last used.
        at.set("console.idle_minutes", "0").await;
        // The default would let the state of so small a company grow for a century.
        at.set("attempts.kept", "1024").await;
        let pager = at.mail_server().await;
        at.set("alert.mail", "on-call@example.org").await;
        for group in GROUPS {
            at.perform(api::AddGroup { body: GroupSpec { name: group.to_owned() } }).await?;
        }
        let policies = App::ALL.map(|app| (app, Policy::default())).into();
        let mut company = Self {
            fronts: Fronts::add(&at).await?,
            file: ConfigurationFile::create(&at).await?,
            agency: Agency::default(),
            pager,
            switch: None,
            at,
            random: Rng::with_seed(seed),
            story,
            model: Model {
                people: Vec::new(),
                policies,
                campaign: None,
                plan: None,
                directory: DirectoryState::Up,
                ledger: Ledger::default(),
            },
            grants: Vec::new(),
            day: 0,
            changed: BTreeSet::new(),
            denials_today: 0,
            sign_in_log: Vec::new(),
            logouts_read: 0,
            settled_size: None,
            restored: None,
            totals: Totals::default(),
        };
        for (name, password, source) in FOUNDERS {
            let is_administrator = name == ADMINISTRATOR;
            let person = Person { is_administrator, ..Person::new(name, password, source) };
            let user = company.add_user(person).await?;
            company.add_token(user).await?;
        }
        company.at.user(OWNER).await;
        let body = GrantView { role: "owner".to_owned(), groups: Vec::new() };
        company.at.perform(api::AddAdministrator { user: OWNER.to_owned(), body }).await?;
        company.file.export(&company.at).await?;
        Ok(company)
    }

    pub(super) async fn begin_day(&mut self, day: u32) {
        self.day = day;
        self.story.set_day(day);
        self.changed.clear();
        self.denials_today = 0;
        // The other days leave the counting to the next report.
        if self.one_in(3) {
            self.at.count_totals().await;
        }
        self.wait(until_next_morning()).await;
    }

    pub(super) async fn wait(&mut self, time: Duration) {
        self.at.skip(time).await;
        self.end_lapsed_grants(Cause::Time);
    }

    pub(super) fn one_in(&mut self, count: u32) -> bool {
        self.random.u32(..count) == 0
    }

    pub(super) fn choose<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.random.usize(..choices.len())]
    }

    /// One of the users who are [present](Person::is_present), and whom `fits` accepts.
    pub(super) fn pick(&mut self, fits: impl Fn(&Person) -> bool) -> Option<User> {
        let users = self.users(|person| person.is_present() && fits(person));
        self.random.choice(users)
    }

    pub(super) fn users(&self, fits: impl Fn(&Person) -> bool) -> Vec<User> {
        (0..self.model.people.len()).filter(|&user| fits(&self.model.people[user])).collect()
    }

    pub(super) fn name(&self, user: User) -> String {
        self.model.people[user].name.clone()
    }

    /// Adds an event to the story of `user`.
    pub(super) fn note(&self, user: User, event: &str) {
        self.story.add(Some(&self.model.people[user].name), event);
    }

    /// The error for a broken promise. The report shows the story of `user`.
    pub(super) fn failure(&self, user: User, problem: &str) -> anyhow::Error {
        self.note(user, problem);
        anyhow!("{}: {problem}", self.name(user))
    }

    /// Call this after a change to `user` at the node and in the model. Today's checks then cover the user.
    pub(super) fn note_change(&mut self, user: User, event: &str) {
        self.note(user, event);
        self.changed.insert(user);
        for grant in self.grants.iter_mut().filter(|grant| grant.visit.user == user) {
            grant.is_due = true;
        }
        self.end_lapsed_grants(Cause::Change);
    }

    /// Adds a user without a method, in some groups.
    pub(super) async fn add_user(&mut self, mut person: Person) -> Result<User> {
        person.groups = GROUPS.into_iter().filter(|_| self.random.bool()).collect();
        let groups = Vec::from_iter(person.groups.iter().copied());
        let account = self.at.user(&person.name).in_groups(&groups);
        match person.source {
            Source::Local => drop(account.with_password(&person.password).await),
            Source::Ldap | Source::Radius => {
                self.fronts.add_to_directory(&person);
                account.await;
            }
        }
        if person.is_administrator {
            let body = GrantView { role: "helpdesk".to_owned(), groups: Vec::new() };
            self.at.perform(api::AddAdministrator { user: person.name.clone(), body }).await?;
        }
        let event = format!("joins with a {:?} password, in {groups:?}", person.source);
        self.model.people.push(person);
        let user = self.model.people.len() - 1;
        self.note_change(user, &event);
        Ok(user)
    }

    /// Gives a token to a user who has none.
    pub(super) async fn add_token(&mut self, user: User) -> Result<()> {
        let token = Token::new(&mut self.random);
        self.at.perform(api::AddToken { user: self.name(user), body: token.spec() }).await?;
        let event = format!("gets a {:?} token that gains {} ms a day", token.kind, token.gain_ms);
        if !self.model.people[user].has_enrolled {
            self.revoke(|grant| grant.visit.user == user && grant.visit.app != App::Mail);
        }
        self.model.people[user].token = Some(token);
        self.model.people[user].has_enrolled = true;
        self.note_change(user, &event);
        Ok(())
    }

    pub(super) async fn remove_token(&mut self, user: User) {
        self.at.revoke_first_device(&self.name(user)).await;
        self.model.people[user].token = None;
        self.revoke(|grant| grant.visit.user == user);
        self.note_change(user, "the token is removed");
    }

    /// Call this when the node has started again.
    pub(super) fn note_start(&mut self, event: &str) {
        self.story.add(None, event);
        // These are connections.
        self.grants.retain(|grant| grant.visit.app != App::Mail);
        for grant in &mut self.grants {
            grant.is_due = true;
        }
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            accepted,
            denied,
            working_grants,
            ended_grants,
            logouts,
            previews,
            reports,
            campaigns,
            clock_jumps,
            retention_cuts,
            outages,
            emergency_sign_ins,
            kept_out,
            shifts,
            quiet_shifts,
            gateway_alerts,
            state_bytes,
            files_with_expired,
        } = self;
        write!(
            formatter,
            "{accepted} accepted and {denied} denied sign-ins, {working_grants} uses of working \
             and {ended_grants} of ended grants, {logouts} logouts, {previews} previews, \
             {reports} reports, {campaigns} campaigns, \
             {clock_jumps} clock jumps, {retention_cuts} retention cuts, {outages} directory outages \
             with {emergency_sign_ins} emergency sign-ins and {kept_out} kept out, {shifts} worked \
             and {quiet_shifts} quiet late shifts, {gateway_alerts} true gateway alerts, \
             {files_with_expired} days with an expired exemption in the file, a state \
             of {state_bytes} bytes"
        )
    }
}
