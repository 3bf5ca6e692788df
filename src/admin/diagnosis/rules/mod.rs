//! The rules that name causes. Each is a pure function of the facts.
//!
//! A consequence is no second cause: where one fault explains another, only the first is named.

mod account;
mod directory;
mod gateway;
mod node;
mod path;
mod policy;
mod provider;
mod sync;
mod user;

use watchword_api::DependencyView;

use super::cause::Cause;
use super::facts::Facts;
use super::subject::Subject;

/// All causes. Those that concern `subject` come first, and then those with the widest effect.
pub(super) fn causes(facts: &Facts<'_>, subject: Option<&Subject>) -> Vec<Cause> {
    let mut causes = node::causes(facts);
    causes.extend(directory::causes(facts));
    causes.extend(gateway::causes(facts));
    causes.extend(policy::causes(facts));
    causes.extend(sync::causes(facts));
    causes.extend(provider::causes(facts));
    causes.sort_by_key(Cause::code);
    match subject {
        Some(subject) => user::explain(facts, subject, causes),
        None => causes,
    }
}

/// Anybody who may diagnose sees a directory or provider that fails, as with alerts.
pub(super) fn dependencies(facts: &Facts<'_>) -> Vec<DependencyView> {
    let nodes = node::dependency(facts).into_iter();
    nodes.chain(directory::dependencies(facts)).chain(provider::dependencies(facts)).collect()
}
