//! Administrators send each change to several nodes, under the same request. It happens once.
//! Meanwhile a user gets a role and loses it again, and makes changes all the time.
//!
//! The user is an owner, and changes the own record. So the history of one user has everything:
//! the changes of the role, and the changes that need it.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Result, anyhow};
use serde_json::{Value, json};

use super::actor::client::Operator;
use super::actor::users::{Pool, User};
use super::{Stage, Workload};
use crate::checker::{Check, Checker};
use crate::generator::Generator;
use crate::history::Kind;
use crate::rng::Rng;

pub(super) const NAME: &str = "change";
const EDITORS: usize = 2;
const EDIT_GAP: Duration = Duration::from_millis(250);
const TURN_GAP: Duration = Duration::from_millis(500);
/// Greatest number of nodes that get the same request.
const COPIES_MAX: usize = 3;
/// Number of times that one user gets or loses the role. Then all clients go on with the next user.
const TURNS_MAX: usize = 20;

/// The workload of this module.
pub(super) struct Change {
    pool: Pool,
    /// The current user, as a place in the pool. The user at place 0 stays an owner, because
    /// nobody can take the role from the last owner.
    user: AtomicUsize,
    requests: AtomicU64,
    ids: Rng,
}

impl Change {
    pub(super) fn new(rng: &Rng) -> Self {
        let (user, requests) = (AtomicUsize::new(1), AtomicU64::new(1));
        Self { pool: Pool::new(NAME, 500, rng), user, requests, ids: rng.fork("requests") }
    }

    fn user(&self) -> Result<&User> {
        self.pool.at(self.user.load(Ordering::Relaxed))
    }

    fn new_request(&self) -> u64 {
        self.requests.fetch_add(1, Ordering::Relaxed)
    }

    /// Gives the role to the current user, and takes it away, again and again.
    fn turn(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut operators = operators(stage);
        let rng = stage.rng_of(NAME, number);
        let mut generator = Generator::new(stage.phase, rng, TURN_GAP, &[(1, ())]);
        let (keeper, first) = (self.pool.at(0)?, self.new_request());
        let (mut is_kept, mut has_role, mut turns) = (false, false, 0);
        while generator.draw().is_some() {
            let user = if is_kept { self.user()? } else { keeper };
            let request = if is_kept { self.new_request() } else { first };
            let (f, arguments): (_, &[&str]) = if has_role {
                ("depose", &["admin", "remove", &user.name])
            } else {
                ("promote", &["admin", "add", &user.name, "--role", "owner"])
            };
            let outcome =
                self.send(&mut operators, generator.rng(), f, user, request, arguments)?;
            if !is_kept {
                is_kept = outcome == Kind::Ok;
                continue;
            }
            has_role ^= outcome == Kind::Ok;
            turns += 1;
            // A change of the role that may still happen later would explain all later edits.
            if outcome == Kind::Info || turns == TURNS_MAX {
                self.user.fetch_add(1, Ordering::Relaxed);
                (has_role, turns) = (false, 0);
            }
        }
        Ok(())
    }

    /// Edits the current user, mostly with no more rights than this user has.
    fn edit(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        let mut operators = operators(stage);
        let rng = stage.rng_of(NAME, number);
        let mix = [(3, "edit-as"), (1, "edit")];
        let mut generator = Generator::new(stage.phase, rng, EDIT_GAP, &mix);
        while let Some(f) = generator.draw() {
            let (user, request) = (self.user()?, self.new_request());
            let value = request.to_string();
            let mut arguments = vec!["user", "edit", &user.name, "--full-name", &value];
            if f == "edit-as" {
                arguments.extend(["--as", &user.name]);
            }
            self.send(&mut operators, generator.rng(), f, user, request, &arguments)?;
        }
        Ok(())
    }

    /// Sends a request to two or more nodes, at the same time or one after the other. Returns the
    /// outcome for all copies together.
    fn send(
        &self,
        operators: &mut [Operator<'_>],
        rng: &mut Rng,
        f: &str,
        user: &User,
        request: u64,
        arguments: &[&str],
    ) -> Result<Kind> {
        let mut id = self.ids.fork(&request.to_string());
        let id = format!("{:016x}{:016x}", id.next_u64(), id.next_u64());
        let arguments = &[arguments, &["--request", &id]].concat();
        let key = &format!("{NAME}/{}", user.name);
        let mut hosts: Vec<usize> = (0..operators.len()).collect();
        rng.shuffle(&mut hosts);
        hosts.truncate(2 + rng.below(COPIES_MAX - 1));
        let copies = operators.iter_mut().zip(hosts);
        let copies = copies.map(|(operator, host)| {
            move || operator.change(f, key, json!(request), host, arguments)
        });
        let outcomes: Result<Vec<Kind>> = if rng.one_in(2) {
            copies.map(|mut copy| copy()).collect()
        } else {
            thread::scope(|scope| {
                let copies: Vec<_> = copies.map(|copy| scope.spawn(copy)).collect();
                let ended = copies.into_iter().map(thread::ScopedJoinHandle::join);
                ended.map(|ended| ended.map_err(|_| anyhow!("a thread panicked"))?).collect()
            })
        };
        let outcomes = outcomes?;
        let first = [Kind::Ok, Kind::Info].into_iter().find(|kind| outcomes.contains(kind));
        Ok(first.unwrap_or(Kind::Fail))
    }
}

impl Workload for Change {
    fn name(&self) -> &'static str {
        NAME
    }

    fn about(&self) -> &'static str {
        "a change that is sent again happens once, and none without the right to it"
    }

    fn users(&self) -> String {
        self.pool.rows()
    }

    fn clients(&self) -> usize {
        1 + EDITORS
    }

    fn client(&self, stage: &Stage<'_>, number: usize) -> Result<()> {
        if number == 0 { self.turn(stage, number) } else { self.edit(stage, number) }
    }

    fn final_reads(&self, stage: &Stage<'_>) -> Result<()> {
        let mut operator = Operator::new(stage);
        for place in 0..=self.user.load(Ordering::Relaxed) {
            let user = &self.pool.at(place)?.name;
            let audit = ["audit", "--user", user, "--limit", "1000"];
            for host in 0..stage.db.size() {
                operator.read_at_last("final", &format!("{NAME}/{user}"), host, &audit, changes)?;
            }
        }
        Ok(())
    }

    fn checks(&self, nodes: usize) -> Vec<Check> {
        let nodes = (1..=nodes).map(|number| format!("n{number}")).collect();
        vec![Check::new("change/", Checker::Change { nodes })]
    }
}

/// Returns clients for the copies of a request, one for each node.
fn operators<'a>(stage: &'a Stage<'a>) -> Vec<Operator<'a>> {
    (0..stage.db.size()).map(|_| Operator::new(stage)).collect()
}

/// Returns the changes in a user's history: for an edit the number of its request, for a change of
/// the role its name.
fn changes(history: &Value) -> Option<Value> {
    let mut edits: HashMap<&str, u64> = HashMap::new();
    let mut changes = Vec::new();
    for event in history.as_array()? {
        let fields = event.get("fields")?.as_array()?;
        let after = |name: &str| {
            let field = fields.iter().find(|one| one.get("field").is_some_and(|it| it == name))?;
            field.get("after")
        };
        match event.get("action")?.as_str()? {
            "user.edit" => {
                // If an edit is made once more, the field has its value already. But the request is
                // the same.
                let request = event.get("request")?.as_str()?;
                if let Some(value) = after("profile.full_name") {
                    edits.insert(request, value.as_str()?.parse().ok()?);
                }
                changes.push(json!(edits.get(request)));
            }
            "admin.set" => {
                let is_taken = after("roles.owner").is_some_and(Value::is_null);
                changes.push(json!(if is_taken { "depose" } else { "promote" }));
            }
            _ => {}
        }
    }
    Some(Value::Array(changes))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(action: &str, request: &str, field: Option<(&str, Value)>) -> Value {
        let field = field.map(|(field, after)| json!({ "field": field, "after": after }));
        let fields: Vec<Value> = field.into_iter().collect();
        json!({ "action": action, "request": request, "fields": fields })
    }

    #[test]
    fn a_history_shows_also_what_was_made_once_more() {
        let named = |value: &str| Some(("profile.full_name", json!(value)));
        let history = json!([
            event("user.add", "a", Some(("name", json!("jo")))),
            event("admin.set", "b", Some(("roles.owner", json!("everybody")))),
            event("user.edit", "c", named("7")),
            event("user.edit", "d", named("8")),
            event("user.edit", "d", None),
            event("user.edit", "c", named("7")),
            event("admin.set", "e", Some(("roles.owner", Value::Null))),
            event("user.edit", "f", None),
        ]);
        let expected = json!(["promote", 7, 8, 8, 7, "depose", null]);
        assert_eq!(changes(&history), Some(expected));
    }
}
