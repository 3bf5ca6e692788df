//! A change as a sentence: who has done what, to whom.

use watchword_api::{ActorKind, AuditTargetKind, AuditView, FieldView};

use crate::console::audit::detail::quoted;
use crate::console::component::capital;

/// What follows the name of the author, by action. `{}` is what the change is about, and `{method}` a
/// method of that person.
const PHRASES: &[(&str, &str)] = &[
    ("access.end", "revoked one of {}’s sessions"),
    ("admin.first", "made {} the first owner"),
    ("admin.link", "created a setup link for the first owner"),
    ("admin.set", "changed {}’s roles"),
    ("audit.revert", "reverted a change to {}’s account"),
    ("backup.confirm_key", "confirmed the recovery key"),
    ("backup.download", "downloaded a backup"),
    ("backup.schedule", "set the backup schedule"),
    ("backup.show_key", "viewed the recovery key"),
    ("backup.stop", "stopped scheduled backups"),
    ("browser.forget", "revoked {}’s remembered browsers"),
    ("browser.remember", "added a remembered browser"),
    ("campaign.remind", "requested a reminder for the campaign {}"),
    ("campaign.remove", "removed the campaign {}"),
    ("campaign.set", "saved the campaign {}"),
    ("certificate.eap_remove", "removed the EAP certificate"),
    ("certificate.eap_upload", "uploaded an EAP certificate"),
    ("certificate.issue", "obtained a new HTTPS certificate"),
    ("certificate.order", "ordered an HTTPS certificate"),
    ("certificate.renew", "requested renewal of the HTTPS certificate"),
    ("certificate.stop", "disabled automatic renewal of the HTTPS certificate"),
    ("certificate.upload", "uploaded an HTTPS certificate"),
    ("client.add", "added the application {}"),
    ("client.edit", "updated the application {}"),
    ("client.remove", "removed the application {}"),
    ("client.expire", "removed an expired exemption from the application {}"),
    ("clock.correct", "corrected the cluster time"),
    ("device.add", "added {method} for {}"),
    ("device.advance", "updated one of {}’s methods from an imported file"),
    ("device.assign", "assigned a hardware token to {}"),
    ("device.bar", "excluded a method from imports for {}"),
    ("device.export", "exported the secret keys of {}"),
    ("device.give_up", "cancelled enrolment of a method"),
    ("device.lose", "reported {method} on {}’s account as lost"),
    ("device.rename", "renamed one of {}’s methods"),
    ("device.renew", "regenerated {}’s recovery codes"),
    ("device.resync", "resynchronised {}’s token"),
    ("device.revoke", "removed {method} from {}’s account"),
    ("device.synced", "used a passkey that is no longer device-bound"),
    ("device.test", "tested {}’s phone"),
    ("device.try", "started enrolling a method"),
    ("dictionary.add", "saved the RADIUS dictionary {}"),
    ("dictionary.remove", "removed the RADIUS dictionary {}"),
    ("directory.add", "added the directory {}"),
    ("directory.edit", "updated the directory {}"),
    ("directory.remove", "removed the directory {}"),
    ("disconnect.approve", "approved a mass disconnect from the application {}"),
    ("disconnect.dismiss", "dismissed a mass disconnect from the application {}"),
    ("drill.end", "ended the failover drill of {}"),
    ("drill.start", "started a failover drill of {}"),
    ("drill.stop", "stopped the failover drill of {}"),
    ("export.data", "exported the {}"),
    ("export.user", "exported data about {}"),
    ("gateway.block", "blocked the gateway {}"),
    ("outage_plan.set", "set the outage plan for the directory {}"),
    ("outage_plan.remove", "removed the outage plan for the directory {}"),
    ("emergency.start", "started an emergency for the directory {}"),
    ("emergency.resume", "resumed the emergency for the directory {}"),
    ("emergency.stop", "stopped the emergency for the directory {}"),
    ("emergency.end", "ended the emergency for the directory {}"),
    ("gateway.forget", "removed the gateway {} from the gateway list"),
    ("gateway.unblock", "unblocked the gateway {}"),
    ("group.add", "added the group {}"),
    ("group.link", "linked the group {} to a sync source"),
    ("group.remove", "deleted the group {}"),
    ("group.rename", "renamed the group {}"),
    ("group.roles", "changed the roles of the group {}"),
    ("group.sync", "updated the group {} from its directory"),
    ("key.add", "created an API key for the application {}"),
    ("key.take_over", "took over an API key of the application {}"),
    ("cluster.recover", "recovered the cluster after a loss of quorum"),
    ("cluster.gap", "recorded that changes may be missing"),
    ("restore_review.finish", "finished the review of the restore"),
    ("restore_review.owner", "named {} as the owner who reviews the restore"),
    ("cluster.restore", "restored the cluster from the backup of {}"),
    ("node.edit", "updated node {}"),
    ("node.join", "joined the cluster"),
    ("node.remove", "removed node {} from the cluster"),
    ("user.test", "tested a sign-in as {}"),
    ("user.test_password", "tested a directory password for {}"),
    ("outbox.retry", "retried the rejected messages"),
    ("passkey.roots", "changed the trusted attestation roots"),
    ("policy.expire", "removed an expired exemption from the policy {}"),
    ("policy.remove", "removed the policy {}"),
    ("policy.set", "saved the policy {}"),
    ("provider.add", "added the provider {}"),
    ("provider.edit", "updated the provider {}"),
    ("provider.remove", "removed the provider {}"),
    ("provider.test", "sent a test through the provider {}"),
    ("recording.add", "saved the voice recording {}"),
    ("recording.remove", "removed the voice recording {}"),
    ("rekey.begin", "started data encryption key rotation"),
    ("rekey.finish", "completed data encryption key rotation"),
    ("restore_review.reinstate", "undid a revocation that the restore had kept, for {}"),
    ("role.remove", "removed the role {}"),
    ("role.set", "saved the role {}"),
    ("session.end_others", "revoked {}’s other sessions"),
    ("session.end", "revoked all of {}’s sessions"),
    ("settings.set", "updated settings"),
    ("setup.hide", "hid the setup checklist"),
    ("setup.show", "restored the setup checklist"),
    ("signing_key.activate", "activated the signing key {}"),
    ("signing_key.add", "added the signing key {}"),
    ("signing_key.remove", "removed the signing key {}"),
    ("site.allow_alone", "enabled offline mode for the site {}"),
    ("site.forbid_alone", "disabled offline mode for the site {}"),
    ("site.reclaim", "reclaimed leases from lost deputy nodes"),
    ("source.add", "added the sync source {}"),
    ("source.edit", "updated the sync source {}"),
    ("source.remove", "removed the sync source {}"),
    ("source.approve", "approved pending deprovisioning for the sync source {}"),
    ("source.confirm_links", "confirmed user links for the sync source {}"),
    ("source.put_group", "saved the SCIM group {}"),
    ("source.reject_links", "rejected user links for the sync source {}"),
    ("source.remove_group", "removed the SCIM group {}"),
    ("source.request_run", "requested a directory sync for {}"),
    ("source.run", "ran a directory sync for {}"),
    ("token.create", "created a join token"),
    ("token.revoke", "revoked a join token"),
    ("upgrade.finish", "finished the upgrade"),
    ("user.add", "added the user {}"),
    ("user.alias", "updated {}’s aliases"),
    ("user.application_name", "changed {}’s name in applications"),
    ("user.approve_recovery", "approved the recovery of {}’s account"),
    ("user.ask_passkey", "requested caller verification by passkey for {}"),
    ("user.block", "blocked {}"),
    ("user.bypass", "granted {} a one-time bypass"),
    ("user.confirm_call", "confirmed a help desk call with a passkey"),
    ("user.delete", "deleted the user {}"),
    ("user.disconnect", "disconnected {} from all gateways"),
    ("user.edit", "updated {}’s account"),
    ("user.end_call", "ended the caller verification or recovery request for {}"),
    ("user.entra_link", "linked an Entra account to {}"),
    ("user.entra_unlink", "unlinked an Entra account from {}"),
    ("user.erase", "erased a user and all their log entries"),
    ("user.exempt", "exempted {} from MFA"),
    ("user.hold", "put {} on hold"),
    ("user.invite", "created an enrolment invitation for {}"),
    ("user.issue_pass", "issued a temporary access pass for {}"),
    ("user.leave", "deprovisioned {}"),
    ("user.letter", "issued a campaign letter for {}"),
    ("user.link", "linked {} to a sync source"),
    ("user.note", "added a note to {}’s account"),
    ("user.object", "disputed a change to {}’s account"),
    ("user.password", "changed {}’s password"),
    ("user.pin", "changed {}’s PIN"),
    ("user.release", "released the hold on {}"),
    ("user.remind", "sent an enrolment reminder to {}"),
    ("user.request_invitation", "issued an invitation that {} requested"),
    ("user.remove_note", "removed a note from {}’s account"),
    ("user.report_fraud", "reported a sign-in as fraud"),
    ("user.request_recovery", "requested approval to recover {}’s account"),
    ("user.reset_guesses", "reset {}’s guess budget"),
    ("user.restore", "restored the user {}"),
    ("user.return", "reprovisioned {}"),
    ("user.revoke_pass", "revoked {}’s temporary access pass"),
    ("user.unblock", "unblocked {}"),
    ("user.unexempt", "removed {}’s MFA exemption"),
    ("user.unlink", "unlinked {} from a sync source"),
    ("user.use_bypass", "signed in with a one-time bypass"),
    ("user.dismiss_fraud", "dismissed the fraud report from {}"),
    ("user.verify", "performed caller verification for {}"),
    ("user.withdraw_bypass", "revoked {}’s one-time bypass"),
    ("user.withdraw_invitation", "revoked {}’s invitation"),
];

/// For an action of a later release.
const UNKNOWN: &str = "performed the unknown action {action} on {}";

/// Such as "ann blocked carl."
pub(super) fn of(change: &AuditView) -> String {
    if change.sync_source.is_some() && change.action == "source.run" {
        let did = if has_failed(change) { "failed to sync" } else { "ran a directory sync" };
        return format!("{} {did}.", change.initiator());
    }
    // It keeps its spelling, so that it can be copied into the filter.
    let author = if change.by.is_empty() { "Someone".to_owned() } else { change.initiator() };
    format!("{author} {}.", predicate(change))
}

/// Such as "Blocked carl."
pub(super) fn without_author(change: &AuditView) -> String {
    format!("{}.", capital(&predicate(change)))
}

fn predicate(change: &AuditView) -> String {
    let is_person = matches!(change.actor, ActorKind::User | ActorKind::Administrator);
    let mut phrase = special(change).map_or_else(|| phrase(&change.action), str::to_owned);
    if is_person && change.by == change.about && is_about_a_person(&change.action) {
        phrase = phrase.replace("{}’s", "their").replace("{}", "themselves");
    }
    if change.about.is_empty() {
        phrase = phrase.replace("{}’s", "a user’s").replace(" {}", "");
    }
    // Anybody can have braces in a name or a label, so neither is searched for a placeholder.
    let method = method(change);
    let parts: Vec<_> = phrase.split("{}").map(|part| part.replace("{method}", &method)).collect();
    parts.join(&change.about)
}

fn is_about_a_key(change: &AuditView) -> bool {
    let is_holder =
        |it: &FieldView| it.field == "holder" && it.before.as_deref() == Some("application");
    change.fields.iter().any(is_holder)
        || change.target.as_ref().is_some_and(|it| it.kind == AuditTargetKind::Application)
}

fn has_failed(change: &AuditView) -> bool {
    change.fields.iter().any(|field| field.field == "failure")
}

fn is_about_a_person(action: &str) -> bool {
    let things = ["user.", "device.", "admin.", "session.", "browser.", "access."];
    things.iter().any(|thing| action.starts_with(thing))
}

fn phrase(action: &str) -> String {
    match PHRASES.iter().find(|(known, _)| *known == action) {
        Some((_, phrase)) => (*phrase).to_owned(),
        None => UNKNOWN.replace("{action}", &quoted(action)),
    }
}

/// The phrase for an action that stands for several things. Only its fields tell them apart.
fn special(change: &AuditView) -> Option<&'static str> {
    let field = |name: &str| change.fields.iter().find(|field| field.field == name);
    let now = |name: &str| field(name).and_then(|field| field.after.as_deref());
    let is_in_stock = field("serial").is_some() && field("user").is_none();
    Some(match &*change.action {
        "access.end" if is_about_a_key(change) => "revoked an API key for the application {}",
        "audit.revert" if change.about.is_empty() => "reverted a change",
        "device.renew" if field("kind.value.1.answer").is_some() => "saved {}’s security questions",
        "device.add" if is_in_stock => "added the unassigned hardware token {}",
        "device.revoke" if is_in_stock => "deleted the unassigned hardware token {}",
        "device.assign" if now("user").is_none() => "unassigned {}’s hardware token",
        "user.edit" if now("enabled") == Some("no") => "disabled {}",
        "user.edit" if now("enabled") == Some("yes") => "enabled {}",
        "source.run" if has_failed(change) => "failed to sync {}",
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
        Some("oath") if value("serial").is_some() => ("a", "hardware token"),
        Some("oath") => ("an", "authenticator app"),
        _ => ("a", "method"),
    };
    match ["serial", "label", "kind.number"].into_iter().find_map(value) {
        Some(name) => format!("the {kind} {}", quoted(name)),
        None => format!("{article} {kind}"),
    }
}
