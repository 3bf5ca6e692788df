//! Advice for the refusals that are usual at a new application, where that for help desks would mislead.

use watchword_admin_kit::history::refusal_advice::is_outer_name;
use watchword_api::{AttemptView, ReasonCode, listed};
use watchword_core::client::{Client, Source};
use watchword_core::state::State;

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
        let more = if client.ldap().is_some() { login.next_step.as_str() } else { "" };
        let advice = format!(
            "Only users who were synced from {synchronised} or added manually can sign in. If \
             the username is correct, check that {name} is in a group covered by a sync rule. \
             {more}"
        );
        return (code == ReasonCode::UnknownUser
            && !synchronised.is_empty()
            && !is_outer_name(name))
        .then(|| advice.trim_end().to_owned());
    };
    if code == ReasonCode::UserDisabled && user.is_leaver() {
        return Some(format!(
            "{name} is no longer covered by a sync rule, or the account is disabled in the \
             directory. Check the user's group memberships."
        ));
    }
    if !matches!(
        code,
        ReasonCode::NoPassword
            | ReasonCode::NotInDirectory
            | ReasonCode::WrongPassword
            | ReasonCode::DirectoryEntryNotFound
    ) {
        return None;
    }
    match (user.password.is_some(), user.link.is_some()) {
        (true, false) if !directories.is_empty() && !sources.contains(&Source::Local) => {
            Some(format!(
                "{name} has a local password, but this application uses only {directories} for \
                 primary authentication. Test with a directory account."
            ))
        }
        (false, true) if sources == [Source::Local] => Some(format!(
            "{name} is a directory user, but this application accepts only local passwords. \
             Edit the application and select the directory for primary authentication."
        )),
        _ => None,
    }
}
