//! Configuration as code: what a plan finds, and what applying it changes.

mod atomic;
mod conflict;
mod identity;
mod round_trip;
mod size;

use std::time::Duration;

use serde_json::{Value, json};
use watchword_admin::AdminError;
use watchword_api::{self as api, Configuration, ConfigurationPlan, ConfigurationSpec, DryRun};
use watchword_base::clock::{self, rfc3339};
use watchword_core::time::Timestamp;

use super::owner::{PASSWORD, appoint};
use crate::harness::{Outcome as _, Scene, flow};

/// One record of each kind. Each secret contains `key-of`.
const EVERYTHING: &str = include_str!("everything.toml");

fn request(text: &str) -> api::ApplyConfiguration {
    let configuration = toml::from_str(text).expect("TOML");
    api::ApplyConfiguration {
        query: DryRun::default(),
        body: ConfigurationSpec { configuration, ..Default::default() },
    }
}

async fn apply(at: &Scene, text: &str) -> Result<ConfigurationPlan, AdminError> {
    at.perform(request(text)).await
}

async fn apply_and_delete(at: &Scene, text: &str) -> Result<ConfigurationPlan, AdminError> {
    let mut request = request(text);
    request.body.delete = true;
    at.perform(request).await
}

async fn export(at: &Scene) -> Configuration {
    at.perform(api::ExportConfiguration {}).await.done().configuration
}

/// Each change as `ACTION SECTION.NAME FIELD…`.
fn summary(plan: &ConfigurationPlan) -> Vec<String> {
    let line = |change: &api::ConfigurationChange| {
        let fields = change.fields.iter().filter(|it| it.before.is_some());
        let fields: String = fields.map(|it| format!(" {}", it.field)).collect();
        format!("{} {}.{}{fields}", change.action, change.record.section, change.record.name)
    };
    plan.changes.iter().map(line).collect()
}

fn gateway(name: &str, address: &str) -> String {
    format!(
        "[applications.{name}.protocol.radius]\naddresses = ['{address}']\nsecret = 'key-of-{name}'\n"
    )
}

#[test]
#[ignore = "slow"]
fn a_plan_and_a_second_apply_write_nothing_and_an_export_has_no_secret() {
    flow(async |at| {
        let records = || at.look(|state| state.history().next());
        let before = records();
        let dry_run =
            api::ApplyConfiguration { query: DryRun { dry_run: true }, ..request(EVERYTHING) };
        let planned = at.perform(dry_run).await.done();
        assert_eq!((planned.changes.len(), records()), (28, before));
        assert_eq!(summary(&apply(&at, EVERYTHING).await.done()), summary(&planned));

        // The first sync of the new source has a record.
        at.wait(std::time::Duration::from_secs(5)).await;
        let (before, exported) = (records(), export(&at).await);
        assert!(!json!([exported, planned]).to_string().contains("key-of"));
        for text in [EVERYTHING, &toml::to_string(&exported).expect("TOML")] {
            let again = apply_and_delete(&at, text).await.done();
            assert_eq!((summary(&again), records()), (Vec::new(), before));
        }
        let key = EVERYTHING.rsplit('"').nth(1).expect("the last secret");
        let holder = at.admin(async move |admin| admin.holder(key).await).await.done();
        assert!(holder.is_some(), "the supplied API key works");

        let nothing: String = exported.keys().map(|section| format!("[{section}]\n")).collect();
        let kept = apply(&at, &nothing).await.done();
        assert_eq!((kept.changes.len(), kept.unlisted.len()), (0, 27));
        apply_and_delete(&at, &nothing).await.done();
        let left: Vec<_> = export(&at).await.into_values().flat_map(|it| it.into_keys()).collect();
        assert_eq!(left, ["console", "portal"]);
    });
}

#[test]
#[ignore = "slow"]
fn each_secret_is_compared_and_each_absent_field_returns_to_its_default() {
    flow(async |at| {
        apply(&at, EVERYTHING).await.done();
        let rotated = EVERYTHING.replace("key-of", "new-key").replace("wwk_00", "wwk_ff");
        let mut changed = summary(&apply(&at, &rotated).await.done());
        changed.sort();
        let expected = [
            "update applications.grafana protocol.oidc.secret",
            "update applications.vpn policy.reply protocol.radius.secret",
            "update directories.ad ldap.password",
            "update directories.nps radius.secret",
            "update keys.nightly secret",
            "update providers.mail password",
            "update providers.pager gateway.webhook.url",
            "update providers.sms gateway.http.url",
            "update settings.alert.webhook ",
            "update sources.entra token",
        ];
        assert_eq!(changed, expected);

        let dropped = ["trusted_networks", "policy.allowed_groups", "user_attributes", "roles ="];
        let shorter: Vec<_> =
            rotated.lines().filter(|it| !dropped.iter().any(|key| it.starts_with(key))).collect();
        let expected = [
            "update groups.support roles",
            "update sources.people user_attributes.room",
            "update policies.remote trusted_networks",
            "update applications.grafana policy.allowed_groups",
            "update applications.vpn policy.allowed_groups",
        ];
        assert_eq!(summary(&apply(&at, &shorter.join("\n")).await.done()), expected);
    });
}

#[test]
#[ignore = "slow"]
fn a_bad_record_is_named_and_nothing_changes() {
    flow(async |at| {
        apply(&at, EVERYTHING).await.done();
        let before = export(&at).await;
        for (old, new, pointer) in [
            ("second_factor =", "second_facter =", "/policies/remote/second_facter"),
            ("[keys.nightly]", "[key.nightly]", "/key"),
            (r#"["192.0.2.2"]"#, r#"["192.0.2"]"#, "/applications/wiki/addresses"),
            // A template that yields no groups must not open an application to everybody.
            (r#"["staff", "support"]"#, "[]", "/applications/grafana/allowed_groups"),
            (
                "[keys.nightly]",
                "[applications.new]\nprotocol.sdk = {}\npolicy.allowed_groups = []\n[keys.nightly]",
                "/applications/new/allowed_groups",
            ),
            // A misspelt group must not be created.
            (
                r#""helpdesk", groups = ["staff"]"#,
                r#""helpdesk", groups = ["staf"]"#,
                "/groups/support",
            ),
            (
                "protocol.sdk = {}",
                "protocol.sdk = {}\npolicy.second_factor_of = ['staf: totp']",
                "/applications/scripts",
            ),
            ("key-of-the-web-application-0123456789", "short", "/applications/grafana/secret"),
            (
                r#"protocol.oidc.secret ="#,
                "protocol.oidc.new_secret = true\nprotocol.oidc.secret =",
                "/applications/grafana/secret",
            ),
        ] {
            let text = EVERYTHING.replace(old, new).replace("minutes\" = 30", "minutes\" = 31");
            let error = apply(&at, &text).await.expect_err(new);
            assert_eq!(error.pointer(), format!("/configuration{pointer}"), "{error}");
        }
        // Somebody who does not know a secret must not send it elsewhere.
        let exported = toml::to_string(&before).expect("TOML");
        for host in ["mail.example.org", "dc1.example.org", "nps.example.org"] {
            let refused = apply(&at, &exported.replace(host, "other.example.org")).await.refused();
            assert!(refused.contains("supply it") || refused.contains("again"), "{refused}");
        }
        let without_application = "[applications]\n[keys.nightly]\napplication = 'scripts'\n\
                                   permissions = ['users.see']\nsecret = '(secret)'";
        let refused = apply_and_delete(&at, without_application).await.refused();
        assert!(refused.contains("would be deleted"), "{refused}");
        assert_eq!(export(&at).await, before);
    });
}

#[test]
fn an_address_moves_to_another_application_in_any_order() {
    flow(async |at| {
        apply(&at, &(gateway("a", "192.0.2.1") + &gateway("b", "192.0.2.2"))).await.done();
        let moved = gateway("a", "192.0.2.2") + &gateway("c", "192.0.2.1");
        assert!(apply(&at, &moved).await.refused().contains("applications.a"));
        let expected = [
            "delete applications.b",
            "update applications.a protocol.radius.addresses",
            "create applications.c",
        ];
        assert_eq!(summary(&apply_and_delete(&at, &moved).await.done()), expected);
    });
}

#[test]
#[ignore = "slow"]
fn a_key_keeps_its_expiry_and_does_not_come_back_after_it() {
    flow(async |at| {
        let expires = rfc3339(Timestamp((clock::now().0 / 60_000 + 5) * 60_000));
        let secret = EVERYTHING.rsplit('"').nth(1).expect("the last secret");
        let text = format!(
            "[applications.scripts.protocol.sdk]\n[keys.nightly]\napplication = 'scripts'\n\
             secret = '{secret}'\nexpires = '{expires}'"
        );
        apply(&at, &text).await.done();
        assert_eq!(export(&at).await["keys"]["nightly"]["expires"], expires);
        assert!(apply(&at, &text).await.done().changes.is_empty());
        at.wait(Duration::from_secs(6 * 60)).await;
        apply(&at, &text).await.done();
        assert!(at.admin(async move |admin| admin.holder(secret).await).await.done().is_none());
    });
}

#[test]
fn an_export_names_rule_groups_and_catalogue_entries_and_a_previous_secret_is_a_warning() {
    flow(async |at| {
        let token = format!("wwk_{0}_{0}", "0123456789abcdef".repeat(2));
        let text = format!(
            "[sources.entra]\ntoken = '{token}'\nrules = [{{ group = 'VPN Users' }}]\n\
             [applications.a]\ncatalogue = 'fortigate'\n{}keep_old_secret_seconds = 600",
            gateway("a", "192.0.2.1")
        );
        apply(&at, &text).await.done();
        let exported = export(&at).await;
        assert_eq!(exported["sources"]["entra"]["rules"][0]["group"], "VPN Users");
        assert_eq!(exported["applications"]["a"]["catalogue"], "fortigate");
        let with_id = text.replace("'VPN Users'", "{ name = 'VPN Users', id = '1' }");
        assert!(apply(&at, &with_id).await.refused().contains("expected a name"));

        let rotated = text.replace("key-of", "new-key");
        apply(&at, &rotated).await.done();
        let again = apply(&at, &rotated).await.done();
        assert!(again.changes.is_empty() && again.warnings[0].contains("previous secret"));
    });
}

#[test]
fn revoking_a_previous_secret_is_refused_rather_than_ignored() {
    flow(async |at| {
        let text = gateway("a", "192.0.2.1");
        apply(&at, &text).await.done();
        let refused = apply(&at, &format!("{text}revoke_old_secret = true")).await.refused();
        assert!(refused.contains("--keep-old-secret 0s"), "{refused}");
    });
}

#[test]
fn an_array_does_not_fill_the_fields_of_a_table() {
    flow(async |at| {
        for text in [
            "[applications.a]\npolicy = ['none', false]\n".to_owned() + &gateway("a", "192.0.2.1"),
            "[groups.staff]\nroles = [['auditor']]".to_owned(),
        ] {
            let refused = apply(&at, &text).await.refused();
            assert!(refused.contains("found an array"), "{refused}");
        }
    });
}

#[test]
fn an_empty_array_restores_the_defaults_like_an_empty_table() {
    flow(async |at| {
        let with =
            |policy| format!("[applications.a]\npolicy = {policy}\n{}", gateway("a", "192.0.2.1"));
        apply(&at, &with("{ require_user_match = false }")).await.done();
        let changes = summary(&apply(&at, &with("[]")).await.done());
        assert_eq!(changes, ["update applications.a policy.require_user_match"]);
    });
}

#[test]
fn owners_can_hand_over_but_cannot_be_locked_out() {
    flow(async |at| {
        for name in ["ann", "zoe"] {
            at.user(name).with_password(PASSWORD).with_hotp().await;
        }
        appoint(&at, "ann", "owner").await;
        let before = export(&at).await;
        for text in [
            "[administrators]",
            "[administrators.ann]\nroles = [{ role = 'auditor' }]",
            "[applications.console]\npolicy.second_factor = 'call'",
            "[directories.nps.radius]\nservers = ['192.0.2.9']\nsecret = 'key-of-nps'\n\
             [applications.console]\npolicy.first_factor = 'nps'",
        ] {
            let refused = apply_and_delete(&at, text).await.refused();
            assert!(refused.contains("owner"), "{refused}");
        }
        assert_eq!(export(&at).await, before);
        let text = "[administrators]\nann.roles = [{ role = 'auditor' }]\nZOE.roles = [{ role = 'owner' }]";
        assert_eq!(apply_and_delete(&at, text).await.done().changes.len(), 2);
        let roles = |name: &str, all: &Configuration| -> Value {
            all["administrators"][name]["roles"][0]["role"].clone()
        };
        let after = export(&at).await;
        assert_eq!([roles("ann", &after), roles("zoe", &after)], ["auditor", "owner"]);
    });
}

#[test]
fn a_plan_lists_all_errors_and_an_empty_scope_is_one() {
    flow(async |at| {
        let text = "typo = {}\n[groups.support]\nroles = [{ role = 'helpdesk', groups = [] }]\n\
                    [directories.ad.ldap]\nservers = ['ldaps://dc1.example.org']\ntemplate = '{user}@example.org'\n\
                    [sources.people]\ndirectory = 'ad'\nrules = [{ filter = '' }]\n"
            .to_owned()
            + &gateway("a", "192.0.2");
        let Err(AdminError::Invalid(error)) = apply(&at, &text).await else { panic!("accepted") };
        let pointers =
            [&error.pointer].into_iter().chain(error.further.iter().map(|it| &it.pointer));
        let expected =
            ["typo", "groups/support/groups", "sources/people/filter", "applications/a/addresses"];
        assert_eq!(
            Vec::from_iter(pointers.cloned()),
            expected.map(|it| format!("/configuration/{it}"))
        );
    });
}

#[test]
fn a_plan_marks_the_changes_that_widen_access() {
    flow(async |at| {
        let file = |second_factor: &str, groups: &str, address: &str| {
            format!(
                "groups.staff = {{}}\npolicies.p.second_factor = '{second_factor}'\n{}\
                 [applications.vpn.policy]\nshared_policy = 'p'\n{groups}",
                gateway("vpn", address)
            )
        };
        let marks = async |text: String| -> Vec<Vec<String>> {
            let changes = apply(&at, &text).await.done().changes;
            changes.into_iter().map(|it| it.widens_access).filter(|it| !it.is_empty()).collect()
        };
        let strict = file("totp", "allowed_groups = ['staff']", "192.0.2.1");
        assert!(marks(strict.clone()).await.is_empty());
        let expected =
            [&["weaker methods"][..], &["more users", "more IP addresses", "weaker methods"]];
        assert_eq!(marks(file("none", "", "192.0.2.0/24")).await, expected);
        assert!(marks(strict).await.is_empty());
    });
}

#[test]
fn an_expired_exemption_is_skipped_with_a_warning() {
    flow(async |at| {
        let text = "[policies.temp]\ntrusted_networks = ['10.0.0.0/8', '192.0.2.0/24']\n\
                    expiries = [{ exemption = 'trusted_network', name = '10.0.0.0/8', until = '2020-01-02' }]";
        apply(&at, text).await.done();
        assert_eq!(
            export(&at).await["policies"]["temp"],
            json!({ "trusted_networks": ["192.0.2.0/24"] })
        );
        let again = apply(&at, text).await.done();
        assert!(
            again.changes.is_empty() && again.warnings[0].contains("expired on 2020-01-02"),
            "{again:?}"
        );
    });
}
