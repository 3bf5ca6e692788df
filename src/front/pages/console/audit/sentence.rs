//! A change as a sentence: who has done what, to whom.

use watchword_api::{ActorKind, AuditView};

use crate::console::audit::detail::quoted;

/// What follows the name of the author, by action. `{}` is what the change is about, and `{method}` a
/// method of that person.
const PHRASES: &[(&str, &str)] = &[
    ("admin.first", "made {} the first owner"),
    ("admin.link", "made a link for the first owner"),
    ("admin.set", "changed {}’s roles"),
    ("backup.download", "downloaded a backup"),
    ("backup.schedule", "set the schedule of the backups"),
    ("backup.stop", "stopped the scheduled backups"),
    ("browser.forget", "ended the trust in {}’s remembered browsers"),
    ("browser.remember", "had a browser remembered"),
    ("certificate.issue", "got a new HTTPS certificate"),
    ("certificate.order", "ordered an HTTPS certificate"),
    ("certificate.renew", "asked to renew the HTTPS certificate"),
    ("certificate.stop", "stopped the renewal of the HTTPS certificate"),
    ("certificate.upload", "uploaded an HTTPS certificate"),
    ("clock.correct", "corrected the cluster’s time"),
    ("device.add", "added {method} for {}"),
    ("device.advance", "updated one of {}’s methods from an export"),
    ("device.assign", "gave {} a token"),
    ("device.bar", "kept a method of {} out of imports"),
    ("device.export", "exported the keys of {}"),
    ("device.give_up", "stopped setting up a method"),
    ("device.lose", "reported {method} of {} as lost"),
    ("device.rename", "renamed one of {}’s methods"),
    ("device.renew", "renewed {}’s recovery codes"),
    ("device.resync", "resynchronised {}’s token"),
    ("device.revoke", "removed {method} from {}’s account"),
    ("device.test", "tested {}’s phone"),
    ("device.try", "began to set up a method"),
    ("key.add", "made a key for the application {}"),
    ("node.edit", "changed node {}"),
    ("node.join", "joined the cluster"),
    ("node.remove", "removed node {} from the cluster"),
    ("provider.test", "tested the provider {} with a phone"),
    ("rekey.begin", "began to replace the data key"),
    ("rekey.finish", "finished replacing the data key"),
    ("session.end", "signed {} out everywhere"),
    ("settings.set", "changed the settings"),
    ("setup.hide", "hid the set-up list"),
    ("setup.show", "brought the set-up list back"),
    ("signing_key.activate", "activated the signing key {}"),
    ("site.allow_alone", "allowed the site {} to go on alone"),
    ("site.forbid_alone", "no longer allowed the site {} to go on alone"),
    ("site.reclaim", "reclaimed the leases of deputies that are gone"),
    ("source.approve", "approved the leavers of the source {}"),
    ("source.put_group", "saved the SCIM group {}"),
    ("source.remove_group", "removed the SCIM group {}"),
    ("source.request_run", "asked for a run of the source {}"),
    ("source.run", "ran the source {}"),
    ("token.create", "made a join token"),
    ("token.revoke", "revoked a join token"),
    ("upgrade.finish", "finished the upgrade"),
    ("user.add", "added the person {}"),
    ("user.alias", "changed {}’s other names"),
    ("user.block", "blocked {}"),
    ("user.bypass", "gave {} a one-time bypass"),
    ("user.delete", "deleted the person {}"),
    ("user.edit", "changed {}’s account"),
    ("user.entra_link", "linked an account in Entra to {}"),
    ("user.entra_unlink", "removed a link between {} and Entra"),
    ("user.erase", "erased a person and all records about them"),
    ("user.invite", "invited {} to set up a method"),
    ("user.leave", "found that {} has left"),
    ("user.link", "linked {} to a source"),
    ("user.object", "objected to a change of {}’s account"),
    ("user.password", "changed {}’s password"),
    ("user.pin", "changed {}’s PIN"),
    ("user.remind", "reminded {} to set up a method"),
    ("user.report_fraud", "reported a sign-in as fraud"),
    ("user.return", "found that {} has come back"),
    ("user.unblock", "unblocked {}"),
    ("user.unlink", "unlinked {} from a source"),
    ("user.use_bypass", "signed in with a one-time bypass"),
    ("user.dismiss_fraud", "dismissed the fraud report from {}"),
    ("user.verify", "checked that a caller is {}"),
    ("user.withdraw_bypass", "withdrew {}’s one-time bypass"),
    ("user.withdraw_invitation", "withdrew {}’s invitation"),
];

/// The verbs of all other actions, which are named `thing.verb`.
const VERBS: [(&str, &str); 5] = [
    ("add", "added"),
    ("delete", "deleted"),
    ("edit", "changed"),
    ("remove", "removed"),
    ("set", "saved"),
];

/// Such as "ann blocked carl."
pub(super) fn of(change: &AuditView) -> String {
    // It keeps its spelling, so that it can be copied into the filter.
    let author = if change.by.is_empty() { "Someone" } else { &change.by };
    let is_person = matches!(change.actor, ActorKind::User | ActorKind::Administrator);
    let mut phrase = special(change).map_or_else(|| phrase(&change.action), str::to_owned);
    if is_person && change.by == change.about && is_about_a_person(&change.action) {
        phrase = phrase.replace("{}’s", "their").replace("{}", "themselves");
    }
    if change.about.is_empty() {
        phrase = phrase.replace("{}’s", "somebody’s").replace(" {}", "");
    }
    // Anybody can have braces in a name or a label, so neither is searched for a placeholder.
    let method = method(change);
    let parts: Vec<_> = phrase.split("{}").map(|part| part.replace("{method}", &method)).collect();
    format!("{author} {}.", parts.join(&change.about))
}

fn is_about_a_person(action: &str) -> bool {
    let things = ["user.", "device.", "admin.", "session.", "browser.", "access."];
    things.iter().any(|thing| action.starts_with(thing))
}

fn phrase(action: &str) -> String {
    if let Some((_, phrase)) = PHRASES.iter().find(|(known, _)| *known == action) {
        return (*phrase).to_owned();
    }
    let (thing, verb) = action.split_once('.').unwrap_or((action, "edit"));
    let thing = if thing == "client" { "application".to_owned() } else { thing.replace('_', " ") };
    match VERBS.iter().find(|(known, _)| *known == verb) {
        Some((_, did)) => format!("{did} the {thing} {{}}"),
        None => format!("chose “{}” for the {thing} {{}}", verb.replace('_', " ")),
    }
}

/// The phrase for an action that stands for several things. Only its fields tell them apart.
fn special(change: &AuditView) -> Option<&'static str> {
    let field = |name: &str| change.fields.iter().find(|field| field.field == name);
    let now = |name: &str| field(name).and_then(|field| field.after.as_deref());
    let is_in_stock = field("serial").is_some() && field("user").is_none();
    Some(match &*change.action {
        "access.end" if field("holder.user").is_some() => "ended one of {}’s sessions",
        "access.end" => "revoked a key of the application {}",
        "device.add" if is_in_stock => "added the token {} to the stock",
        "device.revoke" if is_in_stock => "removed the token {} from the stock",
        "device.assign" if now("user").is_none() => "put {}’s token back into the stock",
        "user.edit" if now("enabled") == Some("no") => "disabled {}",
        "user.edit" if now("enabled") == Some("yes") => "enabled {}",
        _ => return None,
    })
}

/// Such as "the app “Pixel”". A record has the kind only if the method is new or gone.
fn method(change: &AuditView) -> String {
    let value = |name: &str| {
        let field = change.fields.iter().find(|field| field.field == name)?;
        field.after.as_deref().or(field.before.as_deref())
    };
    let (article, kind) = match value("kind") {
        Some("scratch codes") => return "scratch codes".to_owned(),
        Some("codes") => return "recovery codes".to_owned(),
        Some("questions") => return "security questions".to_owned(),
        Some("app") => ("an", "app"),
        Some("phone") => ("a", "phone"),
        Some("passkey") => ("a", "passkey"),
        Some("oath") if value("serial").is_some() => ("a", "token"),
        Some("oath") => ("an", "authenticator"),
        _ => ("a", "method"),
    };
    match ["serial", "label", "kind.number"].into_iter().find_map(value) {
        Some(name) => format!("the {kind} {}", quoted(name)),
        None => format!("{article} {kind}"),
    }
}
