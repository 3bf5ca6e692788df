//! Each way in without MFA can be for two hours, and a configuration file neither moves nor revives it.

use serde_json::{Value, json};
use watchword_api::{self as api, Configuration, ConfigurationSpec, DryRun, UserExemptionSpec};
use watchword_base::clock;
use watchword_core::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;
use watchword_sim::peer::directory::CORP;

use crate::harness::{
    Accepted, Nas, Outcome as _, Question, Scene, assert_says, days, flow, minutes, press, text,
};

const PASSWORD: &str = "correct horse";
const OFFICE: &str = "192.0.2.0/24";
const YEAR_MS: u64 = 365 * DAY_MS;
const EDIT: &str = "/applications/named/vpn/edit";

/// A way in without MFA.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    PasswordOnly,
    Group,
    TrustedNetwork,
    UnknownUsers,
    DisabledUsers,
    Undelivered,
    Unenrolled,
    LegacyServer,
    ExemptUser,
}

impl Way {
    const ALL: [Self; 9] = [
        Self::PasswordOnly,
        Self::Group,
        Self::TrustedNetwork,
        Self::UnknownUsers,
        Self::DisabledUsers,
        Self::Undelivered,
        Self::Unenrolled,
        Self::LegacyServer,
        Self::ExemptUser,
    ];

    /// Adds the application, and Jo as somebody who needs this way.
    async fn prepare(self, at: &Scene) -> Nas {
        at.directory(|_, typed| (typed == PASSWORD).then(Vec::new)).await;
        let first_factor = if self == Self::UnknownUsers { CORP } else { "local" };
        let vpn = at.client_with("vpn", |it| it.first_factor = text(first_factor)).await;
        if self != Self::UnknownUsers {
            at.user("jo").with_password(PASSWORD).in_groups(&["guests"]).await;
        }
        if self == Self::DisabledUsers {
            at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        }
        if self == Self::Undelivered {
            at.carrier().await;
            at.cut("carrier");
            at.add_phone("jo", "+49 30 22730000", Contact::Text).await;
        }
        vpn
    }

    /// The change of the policy that opens it. `None`: it is no part of a policy.
    fn policy(self, end: &str) -> Option<Value> {
        let expiry =
            |of: &str, name: Option<&str>| json!([{ "exemption": of, "name": name, "until": end }]);
        Some(match self {
            Self::PasswordOnly => {
                json!({ "second_factor": "none", "expiries": expiry("password_only", None) })
            }
            Self::Group => {
                json!({ "second_factor_of": ["guests: none"], "expiries": expiry("group", Some("guests")) })
            }
            Self::TrustedNetwork => {
                json!({ "trusted_networks": [OFFICE], "expiries": expiry("trusted_network", Some(OFFICE)) })
            }
            Self::UnknownUsers => {
                json!({ "require_user_match": false, "expiries": expiry("unknown_users", None) })
            }
            Self::DisabledUsers => {
                json!({ "exempt": "disabled", "expiries": expiry("disabled_users", None) })
            }
            Self::Undelivered => {
                json!({ "exempt": "undelivered", "expiries": expiry("undelivered", None) })
            }
            Self::Unenrolled => json!({ "exempt": format!("unenrolled:{end}") }),
            Self::LegacyServer => json!({ "old_server": CORP, "old_server_until": end }),
            Self::ExemptUser => return None,
        })
    }

    async fn open(self, at: &Scene, end: &str) -> Result<(), String> {
        let result = match self.policy(end) {
            Some(policy) => {
                let policy = serde_json::from_value(policy).expect("a policy");
                at.edit_client("vpn", |it| *it = policy).await.map(drop)
            }
            None => {
                let body = UserExemptionSpec {
                    application: text("vpn"),
                    policy: None,
                    until: end.to_owned(),
                    reason: "outage".to_owned(),
                };
                at.perform(api::ExemptUser { user: "jo".to_owned(), body }).await.map(drop)
            }
        };
        result.map_err(|error| error.to_string())
    }
}

async fn gets_in(vpn: &Nas) -> bool {
    let request = Question::login("jo", PASSWORD);
    vpn.ask(&request.with(AttributeType::CALLING_STATION_ID, b"192.0.2.7")).await.code == Accepted
}

async fn export(at: &Scene) -> Configuration {
    at.perform(api::ExportConfiguration {}).await.done().configuration
}

fn applying(configuration: Configuration) -> api::ApplyConfiguration {
    let body = ConfigurationSpec { configuration, ..Default::default() };
    api::ApplyConfiguration { query: DryRun::default(), body }
}

async fn application(at: &Scene) -> api::ClientView {
    at.perform(api::ShowApplication { name: "vpn".to_owned() }).await.done().record
}

/// Asserts that `end` is a time, and so many minutes from now.
async fn assert_ends_in(at: &Scene, end: &str, expected: u64) {
    let end = clock::parse_rfc3339(end).unwrap_or_else(|| panic!("{end:?} has no time"));
    let now = at.run(async |_| clock::now()).await;
    assert_eq!(end.ms_since(now).div_ceil(60_000), expected);
}

#[test]
fn each_way_ends_after_its_duration_and_no_export_moves_or_revives_it() {
    for way in Way::ALL {
        flow(async move |at| {
            let vpn = way.prepare(&at).await;
            at.set("alert.mail", "soc@example.org").await;
            way.open(&at, "2h").await.unwrap_or_else(|error| panic!("{way:?}: {error}"));
            assert_eq!(at.look(|state| state.audit_notices().count()), 1, "{way:?}");

            let report = at.perform(api::CheckSecurity {}).await.done();
            let mut lines = report.exceptions.iter().filter(|it| it.application == text("vpn"));
            let end = lines.next().and_then(|it| it.expires.clone());
            let end = end.unwrap_or_else(|| panic!("{way:?}: {:?}", report.exceptions));
            assert_ends_in(&at, &end, 120).await;
            let shown = json!(application(&at).await).to_string();
            assert!(shown.contains(&end), "{way:?}: {shown}");

            let exported = export(&at).await;
            at.pass(minutes(60)).await;
            let plan = at.perform(applying(exported.clone())).await.done();
            assert!(plan.changes.is_empty(), "{way:?}: {:?}", plan.changes);
            at.pass(minutes(59)).await;
            assert!(gets_in(&vpn).await, "{way:?}: {}", at.last_reason().await);

            at.pass(minutes(1)).await;
            assert!(!gets_in(&vpn).await, "{way:?} has ended");
            at.perform(applying(exported)).await.done();
            assert!(!gets_in(&vpn).await, "{way:?} stays ended");
        });
    }
}

#[test]
fn correction_of_the_time_moves_a_duration_of_each_way_and_no_date() {
    for (way, end) in Way::ALL.into_iter().flat_map(|way| [(way, "2h"), (way, "2027-03-31")]) {
        flow(async move |at| {
            way.prepare(&at).await;
            way.open(&at, end).await.unwrap_or_else(|error| panic!("{way:?}: {error}"));
            let mut state = at.look(State::clone);
            let ahead = last_end(&state);
            // The clock has been a year ahead.
            let now = state.time().minus_ms(YEAR_MS);
            state.correct_time(now);
            let expected = if end == "2h" { ahead.minus_ms(YEAR_MS) } else { ahead };
            assert_eq!(last_end(&state), expected, "{way:?}, {end}");
        });
    }
}

/// Prepares a bulk action for Jo.
async fn prepare_job(at: &Scene, action: api::BulkAction, end: Option<&str>) -> String {
    let options = api::BulkOptions {
        application: text("vpn"),
        reason: end.map(|_| "outage".to_owned()),
        until: end.map(str::to_owned),
        ..api::BulkOptions::default()
    };
    let users = vec!["jo".to_owned()];
    let body = api::BulkSpec { action, group: None, users, filter: None, options };
    at.perform(api::PrepareBulkAction { body }).await.done().id
}

async fn start_job(at: &Scene, id: String) -> api::JobView {
    at.perform(api::StartJob { id, body: api::JobStart::default() }).await.done()
}

async fn accept_time(at: &Scene) {
    at.run_timers(minutes(1)).await;
    at.perform(api::AcceptTime {}).await.done();
}

#[test]
fn job_and_its_undo_grant_no_duration_from_before_a_correction_of_the_time() {
    for (end, is_undo) in [("2h", false), ("2h", true), ("2099-03-31", false), ("2099-03-31", true)]
    {
        flow(async move |at| {
            at.begin_time_lapse().await;
            let vpn = Way::ExemptUser.prepare(&at).await;
            at.put_ahead(days(500));
            accept_time(&at).await;
            let id = if is_undo {
                Way::ExemptUser.open(&at, end).await.expect("an exemption");
                start_job(&at, prepare_job(&at, api::BulkAction::Unexempt, None).await).await.id
            } else {
                prepare_job(&at, api::BulkAction::Exempt, Some(end)).await
            };
            at.put_back(days(500));
            accept_time(&at).await;
            assert_eq!(at.look(|state| state.user_exemptions().count()), 0);

            let job = if is_undo {
                at.perform(api::UndoJob { id, body: api::NoFields {} }).await.done()
            } else {
                start_job(&at, id).await
            };
            let is_duration = end == "2h";
            assert_eq!(job.counts.refused, u64::from(is_duration), "{end}: {job:?}");
            assert_eq!(gets_in(&vpn).await, !is_duration, "{end}: {job:?}");
        });
    }
}

fn last_end(state: &State) -> Timestamp {
    let (id, vpn) = state.client_by_name("vpn").expect("the application");
    let of_policy = state.exceptions_of(id, vpn, state.time()).into_iter().map(|(_, end)| end);
    let of_users = state.user_exemptions().map(|(_, _, exemption)| exemption.until);
    of_policy.chain(of_users).flatten().max().expect("an end")
}

#[test]
fn configuration_file_cannot_contain_a_duration() {
    flow(async |at| {
        Way::Group.prepare(&at).await;
        for (way, policy) in Way::ALL.into_iter().filter_map(|way| Some((way, way.policy("2h")?))) {
            let mut configuration = json!(export(&at).await);
            let stored = &mut configuration["applications"]["vpn"]["policy"];
            for (field, value) in policy.as_object().expect("fields") {
                stored[field] = value.clone();
            }
            let configuration = serde_json::from_value(configuration).expect("a configuration");
            let refusal = at.perform(applying(configuration)).await.refused();
            assert!(refusal.contains("each apply would restart it"), "{way:?}: {refusal}");
        }
        let policies = json!({ "policies": { "remote": Way::PasswordOnly.policy("2h") } });
        let refusal = at.perform(applying(serde_json::from_value(policies).expect("a file"))).await;
        assert!(refusal.refused().contains("each apply would restart it"));
    });
}

#[test]
fn all_ways_read_an_end_alike() {
    flow(async |at| {
        Way::Group.prepare(&at).await;
        for way in Way::ALL {
            for (end, words) in [
                ("2", "invalid date or duration"),
                ("-2h", "invalid date or duration"),
                ("2027-01-31 10:00", "invalid date or duration"),
                ("99999999999999999999h", "invalid date or duration"),
                ("0s", "between 1 minute and 10 years"),
                ("11years", "between 1 minute and 10 years"),
                ("3/4/2027", "ambiguous date"),
            ] {
                let refusal = way.open(&at, end).await.expect_err(end);
                assert!(refusal.contains(words), "{way:?}, {end}: {refusal}");
            }
        }
        for (end, expected) in [("90 minutes", 90), ("1h 30m", 90), ("30M", 30), ("3d", 4_320)] {
            Way::PasswordOnly.open(&at, end).await.expect(end);
            assert_ends_in(&at, &application(&at).await.expiries[0].until, expected).await;
        }
        // The simulation begins on 15 January 2027. That date means the whole day, also after a time on it.
        for (end, shown) in [
            ("2027-01-15T23:30:00.5+01:00", "2027-01-15T22:30:00Z"),
            ("2027-01-15", "2027-01-15"),
            ("2027-01-17T00:00:00Z", "2027-01-16"),
        ] {
            Way::PasswordOnly.open(&at, end).await.expect(end);
            assert_eq!(application(&at).await.expiries[0].until, shown);
        }
    });
}

#[test]
fn console_sets_a_duration_and_a_later_edit_keeps_its_end() {
    flow(async |at| {
        Way::Group.prepare(&at).await;
        let mut tab = at.console("ann", "owner", &[]).await;
        tab.open(EDIT).await;
        let typed = [("trusted_networks", OFFICE), ("until-trusted_networks-duration", "2h")];
        press(&mut tab, "Save", &typed).await;
        let end = application(&at).await.expiries.pop();
        let end = end.unwrap_or_else(|| panic!("{}", tab.page.text())).until;
        assert_ends_in(&at, &end, 120).await;
        assert!(tab.page.all("time").iter().any(|it| it.get("datetime") == end), "{end}");

        at.pass(minutes(5)).await;
        tab.open(EDIT).await;
        press(&mut tab, "Save", &[("denied_networks", "203.0.113.0/24")]).await;
        let vpn = application(&at).await;
        assert_eq!((vpn.denied_networks.len(), &vpn.expiries[0].until), (1, &end));

        tab.open(EDIT).await;
        press(&mut tab, "Save", &[("until-network-192.0.2.0%2F24", "2027-03-31")]).await;
        assert_says(&tab, "until 31 Mar 2027");

        // The form proposes a date, and the duration wins.
        tab.open("/people/named/jo/exempt").await;
        let typed = [("target", "application:vpn"), ("until-duration", "4h"), ("reason", "outage")];
        press(&mut tab, "Exempt user", &typed).await;
        let end = application(&at).await.exempt_users.pop().and_then(|it| it.until);
        assert_ends_in(&at, &end.expect("an end"), 240).await;
    });
}
