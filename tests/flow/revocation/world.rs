//! The cluster of a history, and what its acts share.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use anyhow::{Context, Result, anyhow};
use fastrand::Rng;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use watchword_admin::{ActorContext, Admin, AdminError, Dispatch};
use watchword_api::{self as api, Operation};
use watchword_core::State;
use watchword_core::access::actor::Actor;
use watchword_core::id::UserId;

use super::act::job::Job;
use super::act::phone::LostPhone;
use super::act::source::Sources;
use super::act::{self, Act, file};
use super::intent::Intent;
use super::judge::Judge;
use crate::harness::Scene;

/// Few names, so that namesakes are common.
const NAMES: [&str; 3] = ["ada", "ben", "cat"];
const DOMAINS: [&str; 4] = ["", "@plant.example", "@plant.example", "@partner.example"];
/// The owner whose changes are reverted. No act changes this account.
pub(super) const INTRUDER: &str = "mallory";

pub(super) struct World {
    pub(super) at: Scene,
    pub(super) random: Rng,
    pub(super) judge: Judge,
    /// Who performs the operations. `None`: the node's host.
    pub(super) actor: Option<Actor>,
    pub(super) sources: Sources,
    pub(super) jobs: Vec<Job>,
    /// What the intruder has done since the last revert.
    pub(super) intrusion: Intent,
    /// The number of the human behind each account.
    pub(super) holders: BTreeMap<UserId, usize>,
    /// The accounts that a source has ever deactivated.
    pub(super) leavers: BTreeSet<UserId>,
    pub(super) lost_phones: Vec<LostPhone>,
    pub(super) acknowledged: usize,
    counter: usize,
    story: Vec<String>,
}

impl World {
    pub(super) async fn create(at: Scene, seed: u64) -> Result<Self> {
        at.user(file::ADMINISTRATOR).await;
        at.user(INTRUDER).await;
        let owner = parse(json!({ "role": "owner" }));
        at.perform(api::AddAdministrator { user: INTRUDER.to_owned(), body: owner }).await?;
        let sources = file::set_up(&at).await?;
        let applied = at.entries();
        let mut judge = Judge::new(at.look(State::clone), applied, &at.keys());
        judge.users.extend(judge.state().find_user(file::ADMINISTRATOR)?);
        let mut world = Self {
            at,
            random: Rng::with_seed(seed),
            judge,
            actor: None,
            sources,
            jobs: Vec::new(),
            intrusion: Intent::default(),
            holders: BTreeMap::new(),
            leavers: BTreeSet::new(),
            lost_phones: Vec::new(),
            acknowledged: 0,
            counter: 0,
            story: Vec::new(),
        };
        for act in act::FIRST {
            world.act(*act).await?;
        }
        Ok(world)
    }

    pub(super) async fn act_at_random(&mut self, acts: &[&[Act]]) -> Result<()> {
        let act = self.choose(&acts.concat());
        self.act(act).await
    }

    /// An act that the node refuses names nothing.
    pub(super) async fn act(&mut self, act: Act) -> Result<()> {
        let intent = match (act.perform)(self).await {
            Ok(intent) => intent,
            Err(error) if error.is::<AdminError>() || error.is::<act::NothingToDo>() => {
                self.note(&format!("refused: {error}"));
                return self.judge(act.name, Intent::default()).await;
            }
            Err(error) => return Err(self.failure(act.name, &error)),
        };
        self.acknowledged += 1;
        self.judge(act.name, intent).await
    }

    /// Checks the entries that `what` has caused.
    pub(super) async fn judge(&mut self, what: &str, intent: Intent) -> Result<()> {
        let keys = self.at.keys();
        let entries = self.at.take_entries();
        let checked = act::source::follow_links(self)
            .and_then(|links| self.judge.judge(intent.and(links), entries, &keys));
        self.note(&format!("= {what}"));
        checked.map_err(|error| self.failure(what, &error))
    }

    /// Checks the state of a node that was restored, whose log does not continue the earlier one.
    pub(super) fn judge_restored_state(&mut self) -> Result<()> {
        let links = act::source::follow_links(self)?;
        self.judge.resume(links, self.at.look(State::clone), self.at.applied(), &self.at.keys())
    }

    fn failure(&self, what: &str, error: &anyhow::Error) -> anyhow::Error {
        anyhow!("{what}: {error:#}\n  {}", self.story.join("\n  "))
    }

    /// Adds a line to the story that a failure prints.
    pub(super) fn note(&mut self, line: &str) {
        self.story.push(line.to_owned());
    }

    pub(super) async fn perform<O: Operation>(&self, operation: O) -> Result<O::Answer, AdminError>
    where
        Admin: Dispatch<O>,
    {
        let actor = self.actor.clone();
        let work = async move |admin: Admin| match actor {
            Some(actor) => {
                admin.with_context(ActorContext::new(actor, "", None)).call(operation).await
            }
            None => admin.call(operation).await,
        };
        self.at.admin(work).await
    }

    /// Chooses one, and adds it to the story.
    pub(super) fn pick<T: Clone + Debug>(&mut self, choices: &[T]) -> Result<T> {
        let choice = self.random.choice(choices).context(act::NothingToDo)?.clone();
        self.note(&format!("{choice:?}"));
        Ok(choice)
    }

    pub(super) fn choose<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.random.usize(..choices.len())].clone()
    }

    /// An account that exists. Half of the time it is the latest one that lost something.
    pub(super) fn pick_user(&mut self) -> Result<Account> {
        let state = self.judge.state();
        let mut accounts: Vec<_> = self
            .judge
            .users
            .iter()
            .filter(|id| state.user(**id).is_some())
            .map(|&id| Account { id, name: state.own_name(id).to_string() })
            .collect();
        let latest = self.judge.revocations().iter().rev().find_map(|it| it.cause.user());
        if accounts.iter().any(|it| Some(it.id) == latest) && self.random.bool() {
            accounts.retain(|it| Some(it.id) == latest);
        }
        self.pick(&accounts)
    }

    /// A username, which may be in use.
    pub(super) fn some_name(&mut self) -> String {
        let name = format!("{}{}", self.choose(&NAMES), self.choose(&DOMAINS));
        self.note(&name);
        name
    }

    /// A number that it has not returned before.
    pub(super) fn next_number(&mut self) -> usize {
        self.counter += 1;
        self.counter
    }

    /// Returns the accounts that the current act has added, as those of new humans.
    pub(super) fn adopt_local_accounts(&mut self) -> Vec<UserId> {
        let state = self.at.look(State::clone);
        let is_new = |id: &UserId| self.judge.state().user(*id).is_none();
        let local = state.users_after(None).filter(|(_, user)| user.link.is_none());
        let added: Vec<_> = local.map(|(id, _)| id).filter(is_new).collect();
        for id in &added {
            let human = self.next_number();
            self.holders.insert(*id, human);
            self.judge.users.insert(*id);
        }
        added
    }
}

#[derive(Clone, Debug)]
pub(super) struct Account {
    pub(super) id: UserId,
    pub(super) name: String,
}

/// The body of a request, as a program would write it.
pub(super) fn parse<T: DeserializeOwned>(body: Value) -> T {
    serde_json::from_value(body).expect("the API has these fields")
}
