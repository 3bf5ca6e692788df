//! The outage plan as administrators meet it: in the API, the console, a configuration file and the reports.

use std::time::Duration;

use watchword_api::{
    self as api, ConfigurationPlan, ConfigurationSpec, DryRun, EmergencyEndCause, NoFields,
    OutagePlanSpec, OutagePlanView, OutageTrigger, OutageUserQuery, OutageUserStatus,
    SecurityCheckCode, TestLogin, TestOutcome,
};

use super::evidence::review::revert_all;
use super::evidence::session;
use crate::harness::{
    Accepted, LdapDirectory, Nas, Outcome as _, Scene, Tab, User, assert_says, flow, ldap_password,
    minutes, press, text,
};

const PAGE: &str = "/directories/named/ad/outage";

/// Jo and Sam are on call, and Sam has no method. Kim is not on call.
struct Company {
    directory: LdapDirectory,
    vpn: Nas,
    jo: User,
}

impl Company {
    async fn new(at: &Scene) -> Self {
        let directory = at.ldap_directory(1).await;
        let jo = at.user("jo").with_hotp().in_groups(&["on-call"]).await;
        at.user("sam").in_groups(&["on-call"]).await;
        at.user("kim").with_hotp().in_groups(&["sales"]).await;
        let vpn = at.client_with("vpn", |policy| policy.first_factor = text("ad")).await;
        at.client_with("wifi", |policy| policy.first_factor = text("ad")).await;
        Self { directory, vpn, jo }
    }

    fn typed(&self, counter: u64) -> String {
        format!("{},{}", ldap_password("jo"), self.jo.passcode(counter))
    }

    /// Jo signs in with the first passcode, and the node stores the hash.
    async fn prepare_jo(&self, at: &Scene) {
        assert_eq!(self.vpn.login("jo", &self.typed(0)).await, Accepted);
        for _ in 0..10_000 {
            if at.perform(api::ShowOutageReadiness { name: ad() }).await.done().ready == 1 {
                return;
            }
            at.wait(Duration::from_millis(10)).await;
        }
        panic!("no hash was stored");
    }
}

fn ad() -> String {
    "ad".to_owned()
}

fn names(names: &[&str]) -> Vec<String> {
    names.iter().map(ToString::to_string).collect()
}

fn on_call() -> OutagePlanSpec {
    OutagePlanSpec {
        groups: names(&["on-call"]),
        applications: names(&["vpn"]),
        ..OutagePlanSpec::default()
    }
}

fn set(body: OutagePlanSpec) -> api::SetOutagePlan {
    api::SetOutagePlan { name: ad(), body }
}

fn start() -> api::StartEmergency {
    api::StartEmergency { name: ad(), body: NoFields {} }
}

async fn shown(at: &Scene) -> OutagePlanView {
    at.perform(api::ShowOutagePlan { name: ad() }).await.done()
}

async fn apply(at: &Scene, file: &str) -> Result<ConfigurationPlan, watchword_admin::AdminError> {
    let configuration = toml::from_str(file).expect("TOML");
    let body = ConfigurationSpec { configuration, delete: true, ..ConfigurationSpec::default() };
    at.perform(api::ApplyConfiguration { query: DryRun::default(), body }).await
}

fn rows(tab: &Tab) -> Vec<String> {
    let body = tab.page.all("tbody").pop().unwrap_or_default();
    body.all("tr").iter().map(|row| row.text()).collect()
}

#[test]
fn invalid_plan_is_refused_with_its_reason() {
    flow(async |at| {
        Company::new(&at).await;
        at.client("local").await;
        for (spec, reason) in [
            (OutagePlanSpec { groups: Vec::new(), ..on_call() }, "at least one group"),
            (OutagePlanSpec { groups: names(&["oncall"]), ..on_call() }, "oncall"),
            (OutagePlanSpec { applications: Vec::new(), ..on_call() }, "at least one application"),
            (OutagePlanSpec { applications: names(&["vnp"]), ..on_call() }, "not found"),
            (OutagePlanSpec { applications: names(&["console"]), ..on_call() }, "not a RADIUS"),
            (OutagePlanSpec { applications: names(&["local"]), ..on_call() }, "does not use"),
            (OutagePlanSpec { hours: 0, ..on_call() }, "from 1 to 72, not 0"),
            (OutagePlanSpec { password_days: 91, ..on_call() }, "from 1 to 90, not 91"),
        ] {
            let refusal = at.perform(set(spec)).await.refused();
            assert!(refusal.contains(reason), "{refusal}");
        }
        assert_eq!(shown(&at).await.plan, None);
        assert!(at.perform(start()).await.refused().contains("not found"));
    });
}

#[test]
fn only_a_role_for_directories_and_applications_sets_a_plan() {
    flow(async |at| {
        Company::new(&at).await;
        let permissions = names(&["directories.edit"]);
        let body = api::RoleSpec { name: "operator".to_owned(), permissions };
        at.perform(api::PutRole { body }).await.done();
        let operator = session(&at, "otto", "operator").await;
        assert!(at.perform_as(&operator, set(on_call())).await.refused().contains("clients.edit"));
        at.perform(set(on_call())).await.done();
        let users = api::ListOutageUsers { name: ad(), query: OutageUserQuery::default() };
        assert!(at.perform_as(&operator, users).await.refused().contains("users.see"));

        let mut limited = at.console("lea", "administrator", &["on-call"]).await;
        for page in ["", "/edit", "/users", "/drill", "/start", "/end", "/remove"] {
            limited.open(&format!("{PAGE}{page}")).await;
            assert_eq!(limited.status, 403, "{page}");
        }
        at.perform_as(&operator, api::RemoveOutagePlan { name: ad() }).await.done();
    });
}

#[test]
fn list_has_each_member_once_and_agrees_with_the_counts() {
    flow(async |at| {
        let company = Company::new(&at).await;
        at.edit_client("wifi", |policy| policy.allowed_groups = Some(names(&["sales"])))
            .await
            .done();
        let groups = names(&["on-call", "sales"]);
        let plan = OutagePlanSpec { groups, applications: names(&["wifi", "vpn"]), ..on_call() };
        at.perform(set(plan)).await.done();
        company.prepare_jo(&at).await;

        let counts = at.perform(api::ShowOutageReadiness { name: ad() }).await.done();
        let mut selections = vec![(None, counts.ready, counts.not_ready)];
        for it in counts.applications {
            selections.push((Some(it.application), it.ready, it.not_ready));
        }
        assert_eq!(selections, [(None, 1, 2), (text("vpn"), 1, 2), (text("wifi"), 0, 3)]);
        for (application, ready, not_ready) in selections {
            for (status, count) in
                [(OutageUserStatus::Ready, ready), (OutageUserStatus::NotReady, not_ready)]
            {
                let query = OutageUserQuery {
                    application: application.clone(),
                    status: Some(status),
                    ..OutageUserQuery::default()
                };
                let page = at.perform(api::ListOutageUsers { name: ad(), query }).await.done();
                assert_eq!((page.items.len(), page.total), (count, Some(count)));
            }
        }

        let mut query = OutageUserQuery { limit: Some(1), ..OutageUserQuery::default() };
        let mut listed = Vec::new();
        loop {
            let list = api::ListOutageUsers { name: ad(), query: query.clone() };
            let page = at.perform(list).await.done();
            listed.extend(page.items);
            query.after = page.next;
            if query.after.is_none() {
                break;
            }
        }
        assert_eq!(Vec::from_iter(listed.iter().map(|it| &it.username)), ["jo", "kim", "sam"]);
        assert_eq!(listed[0].applications, ["vpn"]);
        assert!(listed[0].reasons().ends_with("(wifi)"), "{:?}", listed[0]);
        assert_eq!(listed[1].reasons(), "no stored password");
    });
}

#[test]
fn drill_checks_the_stored_hash_and_starts_nothing() {
    flow(async |at| {
        let company = Company::new(&at).await;
        at.perform(set(on_call())).await.done();
        let drill = async |username: &str, credential: String| {
            let username = username.to_owned();
            let body = TestLogin { username, credential, challenge: None, client: None };
            at.perform(api::RunOutageDrill { name: ad(), body }).await.done()
        };
        assert_eq!(drill("jo", company.typed(0)).await.detail, "no stored password");
        assert_eq!(drill("kim", String::new()).await.detail, "not in a group of the outage plan");
        company.prepare_jo(&at).await;

        let binds = company.directory.senders_of(&ldap_password("jo")).len();
        assert_eq!(drill("jo", company.typed(1)).await.outcome, TestOutcome::Accept);
        assert_eq!(drill("jo", ldap_password("jo")).await.outcome, TestOutcome::Challenge);
        let guess = format!("a guess,{}", company.jo.passcode(2));
        assert_eq!(drill("jo", guess).await.outcome, TestOutcome::Reject);
        assert_eq!(company.directory.senders_of(&ldap_password("jo")).len(), binds);
        assert!(shown(&at).await.emergency.is_none());
    });
}

#[test]
fn console_creates_a_plan_and_shows_mistakes_and_who_is_ready() {
    flow(async |at| {
        let company = Company::new(&at).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open(PAGE).await;
        assert_says(&tab, "No outage plan.");
        tab.open(&format!("{PAGE}/edit")).await;
        press(&mut tab, "Save", &[("applications", "vpn"), ("hours", "4")]).await;
        assert_says(&tab, "Select at least one group");
        press(&mut tab, "Save", &[("groups", "on-call"), ("password_days", "400")]).await;
        assert_says(&tab, "from 1 to 90, not 400");
        assert_eq!(tab.status, 422);
        press(&mut tab, "Save", &[("password_days", "14")]).await;
        assert_says(&tab, "Outage plan saved.");
        assert_eq!(shown(&at).await.plan, Some(OutagePlanSpec { hours: 4, ..on_call() }));

        company.prepare_jo(&at).await;
        tab.open(PAGE).await;
        assert_eq!(rows(&tab), ["vpn 1 1"]);
        assert!(tab.page.0.contains("/outage/users?status=not-ready"));
        tab.open(&format!("{PAGE}/users?status=not-ready")).await;
        assert!(
            matches!(&rows(&tab)[..], [sam] if sam.starts_with("sam Not ready")),
            "{:?}",
            rows(&tab)
        );

        tab.open(&format!("{PAGE}/drill")).await;
        press(&mut tab, "Run drill", &[("username", "jo"), ("typed", &ldap_password("jo"))]).await;
        press(&mut tab, "Submit", &[("typed", &company.jo.passcode(1))]).await;
        assert_says(&tab, "Allowed.");

        tab.open("/audit").await;
        assert_says(&tab, "set the outage plan for the directory ad");
        tab.open(&format!("{PAGE}/remove")).await;
        press(&mut tab, "Remove outage plan", &[]).await;
        assert_says(&tab, "No outage plan.");
    });
}

#[test]
fn old_form_does_not_bring_back_a_removed_group() {
    flow(async |at| {
        Company::new(&at).await;
        let wide = OutagePlanSpec { groups: names(&["on-call", "sales"]), ..on_call() };
        at.perform(set(wide)).await.done();
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open(&format!("{PAGE}/edit")).await;
        at.perform(set(on_call())).await.done();
        press(&mut tab, "Save", &[("hours", "2")]).await;
        assert_eq!(tab.status, 422);
        assert_eq!(shown(&at).await.plan, Some(on_call()));
    });
}

#[test]
fn emergency_starts_only_in_an_outage_and_is_shown_and_reported() {
    flow(async |at| {
        let company = Company::new(&at).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        at.perform(set(on_call())).await.done();
        company.prepare_jo(&at).await;
        tab.open(&format!("{PAGE}/start")).await;
        press(&mut tab, "Start emergency", &[]).await;
        assert_says(&tab, "ad is not down");

        company.directory.drop_packets(0);
        // A node trusts its last probe for a moment.
        at.wait(Duration::from_secs(3)).await;
        press(&mut tab, "Start emergency", &[]).await;
        assert_says(&tab, "Emergency active.");
        assert_eq!(company.vpn.login("jo", &company.typed(1)).await, Accepted);
        for (page, words) in [
            ("/directories/named/ad", "Emergency active."),
            ("/directories", "Directory outage plan in use"),
            ("/alerts", "View outage plan"),
        ] {
            tab.open(page).await;
            assert_says(&tab, words);
        }

        tab.open(&format!("{PAGE}/edit")).await;
        press(&mut tab, "Save", &[("groups", "sales")]).await;
        assert_says(&tab, "Removing on-call from the plan deletes");
        assert_eq!(shown(&at).await.plan, Some(on_call()));

        tab.open(&format!("{PAGE}/end")).await;
        press(&mut tab, "End emergency", &[]).await;
        assert_says(&tab, "ended by an administrator");
        assert_eq!(company.vpn.try_login("jo", &company.typed(2)).await, None);
        let first = shown(&at).await.emergency.expect("an emergency");
        assert_eq!(first.end_cause, Some(EmergencyEndCause::Stopped));
        at.perform(api::EndEmergency { name: ad() }).await.refused();

        // The evidence outlasts the plan.
        at.perform(start()).await.done();
        at.perform(api::RemoveOutagePlan { name: ad() }).await.done();
        let query = api::EvidenceQuery { period: text(&first.since[.."2027-01".len()]) };
        let listed = at.perform(api::ShowEvidence { query }).await.done().emergencies;
        assert_eq!(Vec::from_iter(listed.iter().map(|it| &it.detail)), ["Ended: stopped"; 2]);
        assert!(listed[0].by.contains("ann"), "{listed:?}");
        assert_eq!((&listed[0].since, &listed[0].until), (&Some(first.since), &Some(first.until)));
    });
}

#[test]
fn configuration_plan_counts_lost_hashes_and_needs_confirmation_in_an_emergency() {
    flow(async |at| {
        let company = Company::new(&at).await;
        at.perform(set(on_call())).await.done();
        company.prepare_jo(&at).await;
        at.pass(minutes(2 * 24 * 60)).await;
        let plan = |fields: &str| format!("[outage_plans.ad]\napplications = ['vpn']\n{fields}");
        let files = [
            (plan("groups = ['sales']"), true),
            (plan("groups = ['on-call']\npassword_days = 1"), true),
            ("[outage_plans]".to_owned(), true),
            (plan("groups = ['on-call', 'sales']\npassword_days = 3"), false),
        ];
        for is_active in [false, true] {
            if is_active {
                company.directory.drop_packets(0);
                at.wait(Duration::from_secs(3)).await;
                at.perform(start()).await.done();
            }
            for (file, loses) in &files {
                let configuration = toml::from_str(file).expect("TOML");
                let body = ConfigurationSpec { configuration, delete: true, ..Default::default() };
                let preview = api::ApplyConfiguration { query: DryRun { dry_run: true }, body };
                let plan = at.perform(preview).await.done();
                let warns = plan.warnings.iter().any(|it| it.contains("hashes of 1 of"));
                assert_eq!(
                    (warns, plan.needs_confirmation),
                    (*loses, *loses && is_active),
                    "{file}"
                );
            }
        }
        let current = shown(&at).await;
        assert!(current.hash_loss(&OutagePlanSpec { password_days: 1, ..on_call() }).is_some());
        assert_eq!(current.hash_loss(&OutagePlanSpec { hours: 1, ..on_call() }), None);
    });
}

#[test]
fn evidence_names_the_tickets_of_an_emergency() {
    flow(async |at| {
        Company::new(&at).await.directory.drop_packets(0);
        at.wait(Duration::from_secs(3)).await;
        at.perform(set(on_call())).await.done();
        let olga = session(&at, "olga", "owner").await;
        for (route, ticket) in [
            ("POST /directories/ad/emergency {}", "INC-1"),
            ("DELETE /directories/ad/emergency", "INC-2"),
        ] {
            let answer = at.request(&olga, route, &[(api::TICKET, ticket)]).await;
            assert!(answer.status < 300, "{}", answer.text);
        }
        let since = shown(&at).await.emergency.expect("an emergency").since;
        let query = api::EvidenceQuery { period: text(&since[.."2027-01".len()]) };
        let row = at.perform(api::ShowEvidence { query }).await.done().emergencies.remove(0);
        assert!(row.by.contains("olga") && row.by.ends_with("(ticket: INC-1)"), "{row:?}");
        assert_eq!(row.detail, "Ended: stopped (ticket: INC-2)");
    });
}

#[test]
fn certificate_error_is_no_reason_to_start_an_emergency() {
    flow(async |at| {
        Company::new(&at).await.directory.intercept(0);
        at.perform(set(on_call())).await.done();
        let refusal = at.perform(start()).await.refused();
        assert!(refusal.contains("is not down") && refusal.contains("certificate"), "{refusal}");
    });
}

#[test]
fn configuration_file_names_each_widening_and_undoes_no_restriction() {
    flow(async |at| {
        Company::new(&at).await;
        let narrow = "[outage_plans.ad]\ngroups = ['on-call']\napplications = ['vpn']\n";
        let wide = "[outage_plans.ad]\ngroups = ['sales', 'on-call']\napplications = ['wifi', 'vpn']\n\
                    start = 'automatic'\nhours = 9\npassword_days = 15\n";
        let created = apply(&at, narrow).await.done();
        assert_eq!(created.changes[0].widens_access, ["sign-ins without the directory"]);
        let widened = apply(&at, wide).await.done();
        let all = [
            "more users",
            "more applications",
            "an automatic start",
            "a longer emergency",
            "older passwords",
        ];
        assert_eq!(widened.changes[0].widens_access, all);
        assert!(apply(&at, wide).await.done().changes.is_empty());
        let exported = at.perform(api::ExportConfiguration {}).await.done().configuration;
        assert_eq!(exported["outage_plans"]["ad"]["start"], "automatic");
        let again = apply(&at, &toml::to_string(&exported).expect("TOML")).await.done();
        assert!(again.changes.is_empty(), "{again:?}");
        let check = at.perform(api::CheckSecurity {}).await.done();
        let mut codes = check.recommendations.iter().map(|it| it.code);
        assert!(codes.any(|code| code == SecurityCheckCode::AutomaticOutagePlan));

        at.perform(set(on_call())).await.done();
        assert!(apply(&at, wide).await.refused().contains("outage_plans.ad"));
        assert!(apply(&at, narrow).await.done().changes.is_empty());
        at.perform(api::RemoveOutagePlan { name: ad() }).await.done();
        assert!(apply(&at, narrow).await.refused().contains("outage_plans.ad"));
        assert_eq!(shown(&at).await.plan, None);

        at.perform(set(on_call())).await.done();
        assert!(apply(&at, &narrow.replace("['on-call']", "[]")).await.refused().contains("group"));
        apply(&at, "[outage_plans]").await.done();
        assert_eq!(shown(&at).await.plan, None);
    });
}

#[test]
fn revert_takes_back_a_widened_plan_and_keeps_later_changes() {
    flow(async |at| {
        Company::new(&at).await;
        let mallory = session(&at, "mallory", "owner").await;
        at.perform_as(&mallory, set(on_call())).await.done();
        revert_all(&at).await;
        assert_eq!(shown(&at).await.plan, None);

        at.perform(set(on_call())).await.done();
        let groups = names(&["on-call", "sales"]);
        let wide = OutagePlanSpec { groups, start: OutageTrigger::Automatic, ..on_call() };
        at.perform_as(&mallory, set(wide.clone())).await.done();
        at.perform(set(OutagePlanSpec { hours: 2, ..wide })).await.done();
        revert_all(&at).await;
        assert_eq!(shown(&at).await.plan, Some(OutagePlanSpec { hours: 2, ..on_call() }));
    });
}
