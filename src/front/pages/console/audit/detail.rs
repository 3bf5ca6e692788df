//! The fields of a change as sentences.
//!
//! The history names fields as the state does, and has all of them. People read only those that
//! somebody has chosen. The export has the others, too.

use watchword_api::{AuditView, FieldView};

use crate::console::administrator::role::permissions_in_words;
use crate::console::audit::{passkey, policy};
use crate::console::component::{capital, duration};
use crate::console::setting::change_in_words;

/// How the history shows a secret.
const SECRET: &str = "(secret)";
/// The longest value in a sentence, in letters.
const VALUE_MAX: usize = 200;

/// Parts of a name that only say where the state keeps a field.
const CONTAINERS: [&str; 7] = ["fields", "gateway", "kind", "oath", "policy", "profile", "value"];
/// Fields that the nodes keep for themselves, by any part of their name.
const BOOKKEEPING: [&str; 23] = [
    "admitted",
    "admitted_by",
    "by",
    "caller",
    "created",
    "devices",
    "deviation",
    "digits",
    "drift",
    "earlier",
    "exported",
    "habits",
    "has_enrolled",
    "holder",
    "imported",
    "issuer",
    "link",
    "next_counter",
    "nt_hash",
    "renewable_from",
    "set",
    "since",
    "valid_since",
];
/// What is worth saying about a new record. All else has its default, or is on the record's page.
const ESSENTIALS: [&str; 10] = [
    "addresses",
    "allowed_groups",
    "domain",
    "full_name",
    "groups",
    "label",
    "mail",
    "sender",
    "source",
    "until",
];
/// What a run of a source counts.
const RUN_COUNTS: [(&str, &str); 8] = [
    ("read", "read"),
    ("added", "added"),
    ("linked", "linked"),
    ("changed", "updated"),
    ("returned", "reprovisioned"),
    ("left", "deprovisioned"),
    ("waiting", "pending deprovisioning"),
    ("passed_over", "skipped"),
];
/// The words of the console, where the state has others.
const NAMES: &[(&str, &str)] = &[
    ("account.1", "account"),
    ("account.2", "password"),
    ("aliases", "aliases"),
    ("application_name", "name in applications"),
    ("application", "display name"),
    ("disconnect.attributes", "Disconnect attributes"),
    ("client", "application"),
    ("disconnect.limit", "Disconnect approval threshold"),
    ("disconnect.port", "Disconnect port"),
    ("disconnect.target", "Disconnect address"),
    ("eap", "EAP methods"),
    ("exemptions.disabled", "Allow disabled users to sign in without MFA"),
    ("exemptions.undelivered", "Allow sign-in without MFA during SMS and voice outages"),
    ("exemptions.unenrolled_until", "grace period end date"),
    ("label", "name"),
    ("mail", "email address"),
    ("octets", "size in bytes"),
    ("old_server.directory", "legacy MFA server"),
    ("old_server.until", "legacy MFA server end date"),
    ("pace.patience_ms", "timeout"),
    ("pace.rate_per_second", "rate limit (requests per second)"),
    ("passcode_input", "passcode entry mode"),
    ("passkey_alone", "Allow passwordless sign-in with a passkey"),
    ("password.hash", "password"),
    ("pin.hash", "PIN"),
    ("pin.is_temporary", "temporary PIN"),
    ("previous_secret.secret", "previous shared secret"),
    ("previous_secret.until", "previous shared secret expiry"),
    ("protocol.app_id", "app ID"),
    ("protocol.authority", "Microsoft cloud URL"),
    ("protocol.client_id", "client ID"),
    ("protocol.default_scopes", "default scopes"),
    ("protocol.entity_id", "entity ID"),
    ("protocol.logout_uris", "sign-out URIs"),
    ("protocol.name_id", "NameID value"),
    ("protocol.name_id_format", "NameID format"),
    ("protocol.offline_ms", "offline access lifetime"),
    ("protocol.origins", "sites"),
    ("protocol.redirect_uris", "redirect URIs"),
    ("protocol.secret.digest", "client secret"),
    ("protocol.tenants", "tenants"),
    ("remember_browser_ms", "remembered browser duration"),
    ("remembering.for_ms", "remembered MFA duration"),
    ("remembering.scope", "remembered MFA scope"),
    ("require_user_match", "Deny unknown users"),
    ("second_factor_ms", "MFA validity period"),
    ("secret", "shared secret"),
    ("votes", "vote"),
];

/// A sentence for each field that people want to read.
pub(super) fn of(change: &AuditView) -> Vec<String> {
    let action = &*change.action;
    let is_covered = |field: &FieldView| policy::covers(field) || passkey::covers(field);
    let told = change.fields.iter().filter(|field| field.tells() && !is_covered(field));
    if action == "settings.set" {
        return change.fields.iter().map(setting).collect();
    }
    if action == "source.run" {
        return run(&change.fields);
    }
    if action == "passkey.roots" {
        return passkey::roots(&change.fields);
    }
    if action.starts_with("site.") {
        return change
            .fields
            .iter()
            .filter(|_| action == "site.allow_alone")
            .filter_map(term)
            .collect();
    }
    let is_new = action.ends_with(".add");
    // A record that is removed loses all its fields.
    let is_gone = [".remove", ".delete", ".revoke", ".end", ".lose", ".forget", ".unblock"];
    let is_gone = is_gone.iter().any(|verb| action.ends_with(verb))
        || action.contains(".withdraw")
        || action == "user.revoke_pass";
    let sentence = |field: &FieldView| {
        let is_essential =
            field.field.rsplit('.').next().is_some_and(|it| ESSENTIALS.contains(&it))
                && !field.field.contains("attributes.");
        match special(action, field) {
            Some(sentence) => Some(sentence),
            None if is_gone || is_bookkeeping(action, field) => None,
            None if is_new && (!is_essential || action == "device.add") => None,
            None => general(field, is_new),
        }
    };
    let demands = if is_new || is_gone { Vec::new() } else { policy::of(change) };
    let strength = change.fields.iter().filter(|_| !is_gone).filter_map(passkey::sentence);
    demands.into_iter().chain(strength).chain(told.filter_map(sentence)).collect()
}

/// A value between quotation marks.
pub(super) fn quoted(value: &str) -> String {
    match value.char_indices().nth(VALUE_MAX).and_then(|(end, _)| value.get(..end)) {
        Some(beginning) => format!("“{beginning}…”"),
        None => format!("“{value}”"),
    }
}

fn setting(FieldView { field, before, after }: &FieldView) -> String {
    match &**field {
        "revoked" => revoked(after.as_deref().unwrap_or_default()),
        key => change_in_words(key, before.as_deref(), after.as_deref()),
    }
}

/// What a run of a source has done.
fn run(fields: &[FieldView]) -> Vec<String> {
    let value = |name: &str| fields.iter().find(|it| it.field == name)?.after.as_deref();
    let count = |(name, label): (&str, &str)| Some(format!("{} {label}", value(name)?));
    let counts: Vec<_> = RUN_COUNTS.into_iter().filter_map(count).collect();
    let counts = match counts.is_empty() {
        true => "No users changed.".to_owned(),
        false => format!("Users: {}.", counts.join(", ")),
    };
    let failure = value("failure").map(|why| format!("Sync failed: {}.", quoted(why)));
    let full = value("full").map(|why| format!("Full sync. {why}"));
    let server = value("server").map(|server| format!("Server: {server}."));
    failure.into_iter().chain([counts]).chain(full).chain(server).collect()
}

/// One of the terms on which a site may go on alone.
fn term(FieldView { field, before, after }: &FieldView) -> Option<String> {
    Some(match (&**field, after.as_deref().filter(|value| !value.is_empty())) {
        ("deputy", Some(id)) => format!("Deputy node: {id}."),
        ("hours", Some(hours)) => format!("Duration in hours: {hours}."),
        ("clients", Some(names)) => format!("Applications: {}.", quoted(names)),
        ("clients", None) if before.is_some() => "Applies to all applications.".to_owned(),
        ("groups", Some(names)) => format!("Groups: {}.", quoted(names)),
        ("groups", None) if before.is_some() => "Applies to all users.".to_owned(),
        _ => return None,
    })
}

fn revoked(count: &str) -> String {
    format!("Sessions, links or API keys revoked: {count}.")
}

fn special(action: &str, FieldView { field, after, .. }: &FieldView) -> Option<String> {
    if let Some(role) = field.strip_prefix("roles.").filter(|_| action.starts_with("admin.")) {
        return Some(match after.as_deref() {
            Some("everybody") => format!("Assigned the {role} role."),
            Some(groups) => {
                format!("Assigned the {role} role, scoped to groups {}.", quoted(groups))
            }
            None => format!("Removed the {role} role."),
        });
    }
    let after = after.as_deref()?;
    match &**field {
        "reason" if action == "user.verify" => Some(format!("Result: {after}.")),
        "reason" | "block.reason" | "bypass.reason" => Some(format!("Reason: {}.", quoted(after))),
        "until" | "expires" | "block.until" | "bypass.until" => Some(format!("Expires: {after}.")),
        "revoked" => Some(revoked(after)),
        "every_hours" => Some(format!("Backup interval in hours: {after}.")),
        "keep" if action == "backup.schedule" => {
            Some(format!("Backups retained per node: {after}."))
        }
        "uses" | "uses_left" => Some(format!("Maximum uses: {after}.")),
        "permissions" if action == "role.set" => {
            Some(format!("Permissions: {}.", permissions_in_words(after.split(", "))))
        }
        "reminders" => Some(format!("Reminder number: {after}.")),
        _ => None,
    }
}

fn is_bookkeeping(action: &str, FieldView { field, before, after }: &FieldView) -> bool {
    // Keys, digests and ids say nothing to a reader.
    let is_opaque = |value: &String| {
        let is_id = |id: &str| id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_size = |size: &str| size.parse::<u64>().is_ok();
        value.split(", ").all(is_id) || value.strip_suffix(" octets").is_some_and(is_size)
    };
    let is_said = matches!(action, "user.edit" | "admin.first") && field == "enabled";
    let is_own = field.split('.').any(|it| BOOKKEEPING.contains(&it) || it.ends_with("_lockout"));
    is_said || is_own || field.ends_with("last_step") || before.iter().chain(after).any(is_opaque)
}

/// The sentence for any field. With `is_new`, the record is new, and nothing was replaced.
fn general(FieldView { field, before, after }: &FieldView, is_new: bool) -> Option<String> {
    let (name, shown) = (name(field), |value: &str| shown(field, value));
    Some(match (before.as_deref(), after.as_deref()) {
        (None, None) => return None,
        (None, Some(SECRET)) => format!("Set the {name}."),
        (_, Some(SECRET)) => format!("Replaced the {name}."),
        (_, Some("yes")) => format!("Enabled “{name}”."),
        (Some("yes"), Some("no")) => format!("Disabled “{name}”."),
        (None, Some(after)) if is_new => format!("{}: {}.", capital(&name), shown(after)),
        (None, Some(after)) => format!("Set the {name} to {}.", shown(after)),
        (Some("no" | "0"), None) => return None,
        (Some(SECRET | "yes"), None) => format!("Removed the {name}."),
        (Some(before), None) => format!("Removed the {name} {}.", shown(before)),
        (Some(before), Some(after)) => {
            format!("Changed the {name} from {} to {}.", shown(before), shown(after))
        }
    })
}

/// `kind.require_tls` becomes `require tls`.
fn name(field: &str) -> String {
    let parts: Vec<_> = field.split('.').filter(|part| !CONTAINERS.contains(part)).collect();
    let path = parts.join(".");
    if let Some((_, name)) = NAMES.iter().find(|(known, _)| *known == path) {
        return (*name).to_owned();
    }
    let path = ["_ms", "_seconds"].iter().find_map(|unit| path.strip_suffix(unit)).unwrap_or(&path);
    let words: Vec<_> = path.split(['.', '_']).filter(|word| !["", "is"].contains(word)).collect();
    if words.is_empty() { "kind".to_owned() } else { words.join(" ") }
}

/// A value, with its unit if the name of its field has one.
fn shown(field: &str, value: &str) -> String {
    let ms = match value.parse::<u64>() {
        Ok(ms) if field.ends_with("_ms") => ms,
        Ok(seconds) if field.ends_with("_seconds") => seconds.saturating_mul(1000),
        Ok(_) => return value.to_owned(),
        Err(_) => return quoted(value),
    };
    duration(ms)
}
