//! Settings: shows them, changes them, and goes back to earlier ones.

use std::collections::BTreeSet;
use std::sync::Arc;

use url::{Host, Url};
use watchword_admin_kit::address::{SYSLOG_PORT, host_and_port};
use watchword_admin_kit::error::done;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, Country, RetentionHoldView, SettingView, SettingsChangeView, SettingsEdit,
    SettingsView,
};
use watchword_auth::{PagePorts, PasskeySite};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::Command;
use watchword_core::command::{ChangeSettings, Entry};
use watchword_core::history::retention::Log;
use watchword_core::history::secret::{HIDDEN, without_secret};
use watchword_core::limits::URL_BYTES_MAX;
use watchword_core::node::{Nodes, is_same_site};
use watchword_core::settings::{Kind, Setting, Settings, SettingsChange, Value, table};
use watchword_core::state::State;
use watchword_core::user::first_method::parse_networks;
use watchword_core::user::naming::realm::Realm;
use watchword_delivery::letter::is_time_zone;
use watchword_delivery::{Webhook, is_mail_address};
use watchword_keys::tls::parse_digests;

use crate::{ClusterSettings, public_url};

/// The setting that decides when a node with a wrong clock is taken out of service.
const CLOCK_LIMIT: &str = "clock.error_seconds_max";
/// The setting that names the site of the leader.
const PREFERRED_SITE: &str = "cluster.preferred_site";

/// New values by their keys. `None` is the default.
type SettingValues = Vec<(Arc<str>, Option<Value>)>;

/// Checks each value by itself, without a node.
///
/// # Errors
/// Names the limit that a value breaks.
pub fn check_settings(edit: &SettingsEdit) -> Result<()> {
    values(edit).map(drop)
}

fn values(edit: &SettingsEdit) -> Result<SettingValues> {
    let value = |key: &str, text: &str| -> Result<Value> {
        // Its own errors say more than those for texts.
        if ["alert.webhook", "alert.heartbeat_url"].contains(&key) && !text.is_empty() {
            check_webhook(text).map_err(|reason| invalid(key, format!("{key}: {reason}")))?;
        }
        let parsed = Setting::parse(key, text);
        let value = parsed.map_err(|error| invalid(key, error.to_string()))?;
        match &value {
            Value::Text(text)
                if ["app.url", "app.previous_url"].contains(&key) && !text.is_empty() =>
            {
                Ok(Value::Text(origin(key, text)?.into()))
            }
            Value::Text(text) => check_text(key, text).map(|()| value.clone()),
            _ => Ok(value),
        }
    };
    let changes = edit.changes.iter().map(|(key, text)| {
        Ok((Arc::from(&**key), text.as_deref().map(|text| value(key, text)).transpose()?))
    });
    changes.collect()
}

/// Checks texts that must have a certain form.
fn check_text(key: &str, text: &str) -> Result<()> {
    let all = |fits: &dyn Fn(&str) -> bool| text.split(',').all(|one| fits(one.trim()));
    let (fits, expected) = match key.split_once(':').map_or(key, |(of_all, _)| of_all) {
        "portal.country" => (
            text.is_empty() || text.parse::<Country>().is_ok(),
            "an ISO 3166 country code, such as GB",
        ),
        "syslog.server" => {
            (text.is_empty() || host_and_port(text, SYSLOG_PORT).is_some(), "HOST[:PORT]")
        }
        "syslog.transport" => (matches!(text, "tls" | "tcp"), "tls or tcp"),
        "syslog.framing" => (matches!(text, "counted" | "lines"), "\"counted\" or \"lines\""),
        "syslog.fingerprint" => (
            text.is_empty() || parse_digests(&[text.to_owned()]).is_ok(),
            "a SHA-256 fingerprint (64 hexadecimal digits)",
        ),
        "notify.mail" | "alert.mail" | "report.mail" => {
            (text.is_empty() || all(&is_mail_address), "a comma-separated list of email addresses")
        }
        "user.realms" => (
            text.is_empty() || all(&|one| Realm::parse(one).is_some()),
            "a comma-separated list of NAME or NAME=DOMAIN, such as contoso=example.org",
        ),
        "user.time_zone" => {
            (text.is_empty() || is_time_zone(text), "a time zone, such as Europe/Berlin")
        }
        "portal.colour" => (text.is_empty() || is_colour(text), "#RRGGBB"),
        _ => return Ok(()),
    };
    if fits { Ok(()) } else { Err(invalid(key, format!("{key} must be {expected}"))) }
}

fn check_webhook(url: &str) -> Result<(), String> {
    if url.ends_with(HIDDEN) {
        return Err("this URL is masked; enter the full URL".to_owned());
    }
    Webhook::new(url, None).map(drop).map_err(|error| error.to_string())
}

/// Refuses addresses at which no passkey could work. The change may set `app.url`, too.
fn check_passkey_origins(settings: &Settings, changes: &SettingValues) -> Result<()> {
    let new = |wanted: &str| {
        let (_, value) = changes.iter().find(|(key, _)| &**key == wanted)?;
        Some(value.as_ref().map(Value::to_string).unwrap_or_default())
    };
    let Some(origins) = new("passkey.origins").filter(|origins| !origins.is_empty()) else {
        return Ok(());
    };
    let app_url = new("app.url").unwrap_or_else(|| settings.app_url().to_string());
    let flaw = match PasskeySite::new(&app_url, "", &PagePorts::default()) {
        Some(site) => site.flaw(&origins),
        None => Some("passkeys require a public URL with a hostname; set app.url first".to_owned()),
    };
    flaw.map_or(Ok(()), |flaw| Err(invalid("passkey.origins", format!("passkey.origins: {flaw}"))))
}

fn check_enrolment_networks(changes: &SettingValues) -> Result<()> {
    for (key, value) in changes {
        if let ("enrolment.networks", Some(Value::Text(networks))) = (&**key, value)
            && let Err(item) = parse_networks(networks)
        {
            let reason = format!(
                "{key}: invalid IP address or range {item:?}; use a format such as 192.0.2.0/24, \
                 and separate items with commas"
            );
            return Err(invalid(key, reason));
        }
    }
    Ok(())
}

/// Refuses a preferred site at which no node could lead: most likely its name is mistyped.
fn check_preferred_site(nodes: &Nodes, changes: &SettingValues) -> Result<()> {
    let typed = changes.iter().find_map(|(key, value)| match value {
        Some(Value::Text(site)) if &**key == PREFERRED_SITE && !site.is_empty() => Some(site),
        _ => None,
    });
    let Some(typed) = typed else { return Ok(()) };
    let able = nodes.present().filter(|(_, node)| node.may_lead());
    let sites: BTreeSet<&str> = able.filter_map(|(_, node)| node.site.as_deref()).collect();
    if sites.iter().any(|site| is_same_site(site, typed)) {
        return Ok(());
    }
    let advice = match sites.is_empty() {
        true => "assign nodes to sites first".to_owned(),
        false => format!("available sites: {}", Vec::from_iter(sites).join(", ")),
    };
    Err(invalid(
        PREFERRED_SITE,
        format!("{PREFERRED_SITE}: no node at {typed:?} can become the leader; {advice}"),
    ))
}

/// The error for a value that the setting `key` cannot have.
fn invalid(key: &str, reason: String) -> AdminError {
    api::InvalidRequest::new(reason).at(["changes", key]).into()
}

/// `#RRGGBB`.
fn is_colour(text: &str) -> bool {
    let digits = text.strip_prefix('#').unwrap_or_default();
    digits.len() == 6 && digits.bytes().all(|digit| digit.is_ascii_hexdigit())
}

/// Returns `app.url` as browsers write its origin, because links, passkeys and the signatures of
/// providers must agree with them letter by letter.
fn origin(key: &str, text: &str) -> Result<String> {
    let invalid = |advice: &str| invalid(key, format!("{key} must be https://HOST[:PORT]{advice}"));
    let url = Url::parse(text).map_err(|_| invalid(""))?;
    let is_reachable = match url.host() {
        Some(Host::Domain(name)) => {
            let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
            name.split('.').all(|label| !label.is_empty() && label.bytes().all(fits))
        }
        Some(Host::Ipv4(address)) => !address.is_unspecified(),
        Some(Host::Ipv6(address)) => !address.is_unspecified(),
        None => false,
    };
    // Browsers also trust `http://localhost`, where people try things.
    let is_safe =
        matches!((url.scheme(), url.host_str()), ("https", _) | ("http", Some("localhost")));
    if !is_safe || !is_reachable || url.port() == Some(0) {
        return Err(invalid(""));
    }
    let origin = url.origin().ascii_serialization();
    match url.as_str().trim_end_matches('/') == origin {
        true => Ok(origin),
        false => Err(invalid(&format!(" without a path; try {origin}"))),
    }
}

/// The values that a setting takes.
fn range(setting: &Setting) -> String {
    let values = match &setting.kind {
        Kind::Integer { min, max, .. } => format!("{min} to {max}"),
        Kind::Text { .. } => "text".to_owned(),
        Kind::SecretUrl => format!("a URL of up to {URL_BYTES_MAX} bytes"),
        Kind::Message(_) => {
            format!("text; add a language suffix for translations, such as {}.de", setting.key)
        }
        Kind::Order { among } => format!("one or more of {}", among.join(", ")),
        Kind::Words { among, .. } => format!("any of {}, or none", among.join(", ")),
        Kind::Language => "a two-letter language code".to_owned(),
        Kind::Picture => "a PNG or SVG file".to_owned(),
    };
    match setting.is_by_group() {
        true => format!("{values}; can be set per group, such as {}:staff", setting.key),
        false => values,
    }
}

fn settings_view(state: &State, sees_secrets: bool) -> SettingsView {
    let settings = state.settings();
    let value = |setting: &Setting| {
        let value = settings.value(setting).to_string();
        if sees_secrets { value } else { without_secret(setting.key, &value).into_owned() }
    };
    let row = |setting: &Setting| SettingView {
        key: setting.key.to_owned(),
        value: value(setting),
        is_default: settings.explicit(setting.key).is_none(),
        range: range(setting),
        doc: setting.doc.to_owned(),
    };
    let in_one_language = settings.in_particular().filter_map(|(key, value)| {
        let of_all = row(Setting::find(key).ok()?);
        let (key, value) = (key.to_string(), value.to_string());
        Some(SettingView { key, value, is_default: false, ..of_all })
    });
    let rows = table().map(row).chain(in_one_language).collect();
    let retention_hold = state.retention_hold().map(|hold| RetentionHoldView {
        sign_in_days: hold.former.sign_in_days,
        audit_days: hold.former.audit_days,
        until: rfc3339(hold.until),
    });
    SettingsView {
        revision: settings.revision(),
        settings: rows,
        warnings: Vec::new(),
        retention_hold,
    }
}

/// A change, as people read it.
fn change_view(change: &SettingsChange) -> SettingsChangeView {
    let text = |key: &str, value: &Option<Value>| match value {
        Some(value) => Value::Text(without_secret(key, &value.to_string()).into()).brief(),
        None => "(default)".to_owned(),
    };
    let changes = &change.changes;
    SettingsChangeView {
        revision: change.revision,
        time: rfc3339(change.time),
        by: change.by.to_string(),
        changes: changes
            .iter()
            .map(|(key, before, after)| {
                format!("{key}: {} -> {}", text(key, before), text(key, after))
            })
            .collect(),
    }
}

#[compiled_here]
impl Handler<api::ListSettings> for ClusterSettings {
    async fn handle(&self, caller: &Caller, _: api::ListSettings) -> Result<SettingsView> {
        let state = caller.state_for(api::ListSettings::NEEDS).await?;
        Ok(settings_view(&state, sees_secrets(caller, &state)))
    }
}

#[compiled_here]
impl Handler<api::EditSettings> for ClusterSettings {
    async fn handle(&self, caller: &Caller, op: api::EditSettings) -> Result<SettingsView> {
        let edit = op.body;
        if op.query.dry_run {
            return try_settings(caller, edit).await;
        }
        let Some(changes) = checked_changes(caller, &edit).await? else {
            return caller.call(self, api::ListSettings {}).await;
        };
        change_settings(caller, changes, edit.if_revision).await
    }

    fn repetition(op: &api::EditSettings) -> Repetition {
        Repetition::unless(op.query.dry_run)
    }
}

#[compiled_here]
impl Handler<api::ListSettingsHistory> for ClusterSettings {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListSettingsHistory,
    ) -> Result<Vec<SettingsChangeView>> {
        let state = caller.state_for(api::ListSettingsHistory::NEEDS).await?;
        Ok(state.settings().history().iter().map(change_view).collect())
    }
}

#[compiled_here]
impl Handler<api::RollBackSettings> for ClusterSettings {
    async fn handle(&self, caller: &Caller, op: api::RollBackSettings) -> Result<SettingsView> {
        let revision = op.revision;
        let state = caller.state_for(api::RollBackSettings::NEEDS).await?;
        let changes = state.settings().changes_back_to(revision).ok_or_else(|| {
            AdminError::NotFound { what: "settings revision", name: revision.to_string() }
        })?;
        if changes.is_empty() {
            return caller.call(self, api::ListSettings {}).await;
        }
        change_settings(caller, changes, Some(state.settings().revision())).await
    }
}

/// Scripts that change settings compare them with what they want, so they need whole values.
fn sees_secrets(caller: &Caller, state: &State) -> bool {
    state.check_some(&caller.context.actor, api::EditSettings::NEEDS).is_ok()
}

/// Returns the settings as they would be after `edit`. Changes nothing.
async fn try_settings(caller: &Caller, edit: SettingsEdit) -> Result<SettingsView> {
    let changes = checked_changes(caller, &edit).await?;
    let mut state = caller.state_for(api::ListSettings::NEEDS).await?;
    let (before, revision) = (state.clone(), state.settings().revision());
    if let Some(changes) = changes {
        let command = settings_command(caller, changes, edit.if_revision).await?;
        caller.check(&state, &command)?;
        done(state.apply(u64::MAX, &Entry { time: clock::now(), command }))?;
        state.check_oversight(&before, &caller.context.actor)?;
    }
    let warnings = warnings(before, state.clone()).await?;
    Ok(SettingsView { revision, warnings, ..settings_view(&state, sees_secrets(caller, &state)) })
}

/// The values of `edit`. `None`: all settings have them already.
async fn checked_changes(caller: &Caller, edit: &SettingsEdit) -> Result<Option<SettingValues>> {
    let changes = values(edit)?;
    // The history tells what was changed, and nothing else.
    let state = caller.state_for(api::EditSettings::NEEDS).await?;
    let settings = state.settings();
    let is_so = |(key, value): &(Arc<str>, Option<Value>)| {
        Setting::find(key).is_ok() && settings.explicit(key) == value.as_ref()
    };
    let is_expected = edit.if_revision.is_none_or(|revision| revision == settings.revision());
    if is_expected && changes.iter().all(is_so) {
        return Ok(None);
    }
    check_passkey_origins(settings, &changes)?;
    check_enrolment_networks(&changes)?;
    for (key, _) in &changes {
        let Ok(row) = Setting::find(key) else { continue };
        state.check_setting_level(row)?;
    }
    check_preferred_site(state.nodes(), &changes)?;
    Ok(Some(changes))
}

/// Refuses a limit that the nodes' clocks break now. It would take nodes out of service, and if
/// they were a majority, nobody could undo the change.
async fn check_clocks(caller: &Caller, limit: Option<&Value>) -> Result<()> {
    let limit = match limit {
        Some(Value::Integer(seconds)) => *seconds,
        _ => Settings::default().clock_error_seconds_max(),
    };
    caller.cluster.ask_members().await;
    let status = caller.cluster.status();
    let own = status.clock_error_ms.unwrap_or(0);
    let peers =
        status.peers.iter().filter(|peer| peer.is_up() && !status.witnesses.contains(&peer.id));
    let errors = peers.map(|peer| (peer.id, own.saturating_add(peer.clock_offset_ms)));
    for (node, error_ms) in errors.chain([(status.node_id, own)]) {
        let seconds = error_ms.unsigned_abs().div_ceil(1000);
        if seconds > limit {
            return Err(AdminError::Conflict(format!(
                "cannot set {CLOCK_LIMIT} to {limit}: the clock on node {node} differs from \
                 the other nodes by {seconds} s; correct the clock first"
            )));
        }
    }
    Ok(())
}

async fn change_settings(
    caller: &Caller,
    changes: SettingValues,
    if_revision: Option<u64>,
) -> Result<SettingsView> {
    let before = caller.cluster.state();
    caller.propose(settings_command(caller, changes, if_revision).await?).await?;
    let view = caller.call(&ClusterSettings, api::ListSettings {}).await?;
    let after = caller.cluster.state();
    Ok(SettingsView { warnings: warnings(before, after).await?, ..view })
}

async fn settings_command(
    caller: &Caller,
    changes: SettingValues,
    if_revision: Option<u64>,
) -> Result<Command> {
    if let Some((_, limit)) = changes.iter().find(|(key, _)| &**key == CLOCK_LIMIT) {
        check_clocks(caller, limit.as_ref()).await?;
    }
    let by = caller.cluster.look(|state| caller.caller_name(state));
    Ok(ChangeSettings { by, if_revision, changes }.into())
}

/// What stops working because the settings have changed. Two of the answers need a look at all users.
pub async fn warnings(before: State, after: State) -> Result<Vec<String>> {
    let (old, new) = (before.settings(), after.settings());
    let has_moved = old.app_url() != new.app_url();
    let may_disable = old.inactive_days() != new.inactive_days();
    let mut found = retention_warnings(&before, &after);
    if !has_moved && !may_disable {
        return Ok(found);
    }
    let found = watchword_cluster::off_thread(move || {
        if has_moved {
            found.extend(public_url::consequences(&before, after.settings()));
        }
        if may_disable {
            found.extend(inactivity_warning(&before, &after));
        }
        found
    });
    found.await.map_err(|_| AdminError::UnexpectedResult)
}

/// Says which records a shorter retention deletes, and when.
fn retention_warnings(before: &State, after: &State) -> Vec<String> {
    let old = before.configured_retention();
    let new = after.configured_retention();
    let when = match after.retention_hold() {
        Some(hold) => {
            format!("from {} on. Until then, you can undo this change", rfc3339(hold.until))
        }
        None => "immediately".to_owned(),
    };
    let logs = [(Log::SignIns, "Sign-in"), (Log::Audit, "Audit")];
    let shortened = logs.into_iter().filter(|(log, _)| new.days(*log) < old.days(*log));
    let warning = |(log, name): (Log, &str)| {
        let days = new.days(log);
        let plural = if days == 1 { "" } else { "s" };
        format!(
            "{name} log records older than {days} day{plural} are permanently deleted, also from backups, {when}."
        )
    };
    shortened.map(warning).collect()
}

/// Says how many users are inactive only by the new limit. `None`: nobody is.
fn inactivity_warning(before: &State, after: &State) -> Option<String> {
    let now = clock::now();
    let disabled = after.users_after(None).filter(|&(id, user)| {
        user.enabled && after.is_inactive((id, user), now) && !before.is_inactive((id, user), now)
    });
    let users = match disabled.count() {
        0 => return None,
        1 => "1 user who has".to_owned(),
        count => format!("{count} users who have"),
    };
    Some(format!(
        "This change disables {users} not signed in within the new limit. An administrator can \
         unlock them."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn app_url(text: &str) -> Result<String, String> {
        let changes = [("app.url".to_owned(), Some(text.to_owned()))].into();
        let values = values(&SettingsEdit { changes, if_revision: None });
        let (_, value) = values.map_err(|error| error.to_string())?.remove(0);
        Ok(value.expect("a value").to_string())
    }

    #[test]
    fn the_public_address_is_stored_as_browsers_write_it_or_refused() {
        for (typed, stored) in [
            ("", ""),
            ("https://mfa.example.org:8443/", "https://mfa.example.org:8443"),
            ("HTTPS://MFA.Example.org:443", "https://mfa.example.org"),
            ("https://mfa.bücher.example", "https://mfa.xn--bcher-kva.example"),
            ("https://[2001:DB8:0::1]:8443", "https://[2001:db8::1]:8443"),
            ("http://localhost:8080", "http://localhost:8080"),
        ] {
            assert_eq!(app_url(typed).as_deref(), Ok(stored));
        }
        for typed in ["/mfa", "/MultiFactorAuth/", "?a=b", "/#top"] {
            let refused = app_url(&format!("https://example.org{typed}")).expect_err(typed);
            assert!(refused.ends_with("try https://example.org"), "{refused}");
        }
        for typed in [
            "mfa.example.org",
            "http://mfa.example.org",
            "https://jo:secret@mfa.example.org",
            "https://mfa.example.org:0",
            "https://mfa.example.org:84430",
            "https://*.example.org",
            "https://0.0.0.0:8443",
        ] {
            assert!(app_url(typed).is_err(), "{typed}");
        }
    }
}
