//! Advice for the refusals that are usual at a new application, where that for help desks would mislead.

use watchword_api::{AttemptView, ReasonCode, listed};
use watchword_core::client::{Client, Source};
use watchword_core::state::State;

use crate::login::refusal_advice::is_outer_name;

/// Better advice than `login` has, if there is any.
pub(super) fn advice(state: &State, client: &Client, login: &AttemptView) -> Option<String> {
    let code = login.reason_code?;
    let (name, sources) = (&login.username, client.policy.first_factor.sources());
    let directories = sources.iter().filter_map(|source| match source {
        Source::Local => None,
        Source::Directory(id) => Some(state.directory(*id)?.name.to_string()),
    });
    let directories = listed(directories, "and");
    let Some((_, user)) = state.named(name) else {
        let synchronised = listed(state.sources().map(|(_, source)| &source.name), "and");
        // The usual advice for LDAP is about lookup accounts.
        let more = if client.ldap().is_some() { login.advice.as_str() } else { "" };
        let advice = format!(
            "Watchword has only the people whom the rules of {synchronised} bring in, and those who were added by hand. \
             If the name is right, check that a rule covers a group of {name}. {more}"
        );
        return (code == ReasonCode::UnknownUser
            && !synchronised.is_empty()
            && !is_outer_name(name))
        .then(|| advice.trim_end().to_owned());
    };
    if code == ReasonCode::UserDisabled && user.is_leaver() {
        return Some(format!(
            "No rule covers {name} any more, or the directory has disabled the account. Check the person's groups there."
        ));
    }
    if !matches!(
        code,
        ReasonCode::NoPassword | ReasonCode::WrongPassword | ReasonCode::DirectoryEntryNotFound
    ) {
        return None;
    }
    match (user.password.is_some(), user.link.is_some()) {
        (true, false) if !directories.is_empty() && !sources.contains(&Source::Local) => {
            Some(format!(
                "{name} has a password in Watchword, but this application asks only {directories}, where that password \
             does not count. Try it with an account from there."
            ))
        }
        (false, true) if sources == [Source::Local] => Some(format!(
            "{name} comes from a directory, but this application checks only passwords that Watchword keeps. \
             Edit it, and let the directory check the password."
        )),
        _ => None,
    }
}
