//! What scripts do to users, and what they read back.

use watchword_api::{self as api, ImportRow, UserSpec, UserState};
use watchword_core::user::Method;

use super::script::{Script, SoapReply, actions, xml};
use crate::harness::{Outcome as _, Scene, flow};

const MOBILE: &str = "+491712345678";
const NEW_MOBILE: &str = "+491712345679";
const DESK: &str = "+493022730000";

async fn add(script: &Script, user: &str, settings: &[(&str, &str)]) -> SoapReply {
    let settings = xml(settings) + "<Enabled>true</Enabled>";
    script.about(user, "AddUser_3", &[("addUserSettings", &settings), ("sendEmail", "true")]).await
}

/// The user's phones in their order, each with its kind.
async fn phones(at: &Scene, user: &str) -> Vec<String> {
    let devices = at.view(user).await.devices.into_iter();
    devices.filter_map(|device| Some(format!("{} {}", device.kind, device.number?))).collect()
}

#[test]
fn a_new_user_reads_back_as_the_script_has_written_it() {
    flow(async |at| {
        let script = Script::new(&at, &["users.edit"]).await;
        let settings = [
            ("FirstName", "Jo"),
            ("LastName", "O&apos;Doe&amp;&lt;b&gt;"),
            ("EmailAddress", "jo@example.org"),
            ("UserGroup", "sales; staff"),
            ("CountryCode", "49"),
            ("Phone", "1712345678"),
            ("BackupCountryCode", "49"),
            ("BackupPhone", "3022730000"),
            ("BackupExtension", "12"),
            ("Mode", "smsText"),
            ("SmsDirection", "twoWay"),
            ("SmsMode", "otpPlusPin"),
            ("PinChangeRequired", "true"),
        ];
        add(&script, "jo@example.org", &[&settings[..], &[("Pin", "8305")]].concat())
            .await
            .succeeded();
        let jo = at.view("jo").await;
        assert_eq!((jo.full_name.as_str(), jo.state), ("Jo O'Doe&<b>", UserState::Enabled));
        assert_eq!((jo.method, jo.has_pin, jo.groups.len()), (Some(Method::Text), true, 2));
        assert_eq!(actions(&at).await, ["user.add", "device.add", "user.pin", "user.edit"]);

        let read = script.about("jo@example.org", "GetUserSettings_3", &[]).await.succeeded();
        for (name, written) in settings {
            assert_eq!(read.get(name), written.replace("&apos;", "'"), "{name}");
        }
        assert_eq!((read.get("Enabled"), read.get("Pin")), ("true", ""));
        add(&script, "JO", &[]).await.failed("409", "exists");
    });
}

#[test]
fn a_user_who_cannot_be_added_as_a_whole_is_not_added() {
    flow(async |at| {
        let script = Script::new(&at, &["users.edit"]).await;
        let slips: [(&[(&str, &str)], &str); 4] = [
            (&[("Pin", "1111")], "PIN"),
            (&[("Mode", "voiceCall"), ("PinMode", "pin")], "needs a Pin"),
            (&[("BackupCountryCode", "49"), ("BackupPhone", "1")], "not a valid phone number"),
            (&[("EmailAddress", "jo")], "email address"),
        ];
        for (settings, words) in slips {
            add(&script, "jo", settings).await.failed("400", words);
            at.perform(api::ShowUser { user: "jo".to_owned() }).await.refused();
        }
        // The predecessor ignored a PIN in this mode.
        let unused = [("Mode", "voiceCall"), ("PinMode", "standard"), ("Pin", "8305")];
        add(&script, "jo", &unused).await.succeeded();
        assert!(!at.view("jo").await.has_pin);
        script.about("jo", "ChangePin", &[("userPin", "<Pin/>")]).await.failed("400", "empty");
    });
}

#[test]
fn a_new_user_without_a_method_is_invited_and_a_lost_mail_is_reported() {
    flow(async |at| {
        let script = Script::new(&at, &["users.edit"]).await;
        at.set("app.url", "https://mfa.example.org").await;
        let mail = at.mail_server().await;
        add(&script, "jo", &[("EmailAddress", "jo@example.org")]).await.succeeded();
        assert!(mail.recipients().contains(&"jo@example.org".to_owned()));

        let reply = add(&script, "mo", &[("EmailAddress", "unknown@example.org")]).await;
        assert_eq!((reply.get("AddUser_3Result"), reply.get("Code")), ("true", "502"), "{reply:?}");
    });
}

#[test]
fn new_numbers_and_modes_take_the_places_of_the_old_ones() {
    flow(async |at| {
        let script = Script::new(&at, &["users.edit"]).await;
        let change = async |first: &str, backup: &str| {
            let record = xml(&[("Phone", first), ("BackupPhone", backup)]);
            script.about("jo", "ChangePhone", &[("userPhone", &record)]).await
        };
        let each = |phones: &[(&str, &str)]| -> Vec<String> {
            phones.iter().map(|(kind, number)| format!("{kind} {number}")).collect()
        };
        at.user("jo").with_hotp().await;
        change(MOBILE, DESK).await.succeeded();
        change(NEW_MOBILE, DESK).await.succeeded();
        assert_eq!(phones(&at, "jo").await, each(&[("call", NEW_MOBILE), ("call", DESK)]));

        let before = actions(&at).await;
        change(NEW_MOBILE, DESK).await.succeeded();
        change(MOBILE, "12").await.failed("400", "not a valid phone number");
        assert_eq!(actions(&at).await, before);

        script.about("jo", "ChangeMode_2", &[("mode", "smsText")]).await.succeeded();
        let read = script.about("jo", "GetUserSettings", &[]).await.succeeded();
        let shown = ["Mode", "Phone", "BackupPhone"].map(|name| read.get(name));
        assert_eq!(shown, ["smsText", "1712345679", "3022730000"]);
        change(MOBILE, "").await.succeeded();
        assert_eq!(phones(&at, "jo").await, each(&[("call", MOBILE), ("text", MOBILE)]));

        script
            .about("jo", "ChangeMode_2", &[("mode", "phoneApp")])
            .await
            .failed("400", "is not enrolled for method");
        change("", "").await.succeeded();
        assert_eq!(at.view("jo").await.devices.len(), 1, "the token stays");
    });
}

#[test]
fn each_version_of_the_settings_has_only_modes_that_its_clients_know() {
    flow(async |at| {
        let script = Script::new(&at, &["users.see"]).await;
        at.user("jo").with_hotp().await;
        at.user("mo").await;
        at.user("new").await;
        at.app("mo").await;
        for (user, modes) in [
            ("jo", ["voiceCall", "unspecified", "oathToken"]),
            ("mo", ["voiceCall", "phoneApp", "phoneApp"]),
            ("new", ["voiceCall", "unspecified", "unspecified"]),
        ] {
            for (version, mode) in ["", "_2", "_3"].into_iter().zip(modes) {
                let reply = script.about(user, &format!("GetUserSettings{version}"), &[]).await;
                assert_eq!(reply.succeeded().get("Mode"), mode, "{user} {version}");
            }
        }
        let devices = script.about("jo", "GetUserDevices", &[]).await.succeeded();
        assert_eq!(devices.get("userDevices"), "", "a token is no app");
    });
}

#[test]
fn a_search_applies_every_filter() {
    flow(async |at| {
        let script = Script::new(&at, &["users.edit"]).await;
        let ann = [("FirstName", "Ann"), ("LastName", "van Dijk"), ("UserGroup", "sales; staff")];
        add(&script, "ann@example.org", &ann).await.succeeded();
        let jo = [("LastName", "Anning"), ("Mode", "smsText"), ("Phone", MOBILE)];
        add(&script, "jo", &jo).await.succeeded();
        script.about("jo", "Disable", &[]).await.succeeded();
        let searches: [(&[(&str, &str)], &str); 11] = [
            (&[("usernameFilter", "*"), ("enabledFilter", "true")], "ann jo"),
            (&[("usernameFilter", "ANN@example.org"), ("usernameCaseSensitive", "true")], "ann"),
            (&[("lastNameFilter", "van d*")], "ann"),
            (&[("lastNameFilter", "ann")], "jo"),
            (&[("lastNameFilter", "ann"), ("lastNameCaseSensitive", "true")], ""),
            (&[("emailFilter", "example")], ""),
            (&[("userGroupFilter", "staff")], "ann"),
            (&[("phoneFilter", "171-234*")], "jo"),
            (&[("modeFilter", "smsText"), ("modeSpecified", "true")], "jo"),
            (&[("pinModeFilter", "pin"), ("pinModeSpecified", "true")], ""),
            (&[("enabledFilter", "true"), ("enabledSpecified", "true")], "ann"),
        ];
        for (filters, expected) in searches {
            let found = script.call("FindUsers_4", filters).await.succeeded();
            assert_eq!(found.all("Username").join(" "), expected, "{filters:?}");
        }
        let tags = [("tagMatchType", "anyTags"), ("tagIds", "<string>7</string>")];
        let refused = script.call("FindUsers_4", &tags).await.failed("400", "no tags");
        assert_eq!(refused.get("resultsComplete"), "false");
    });
}

#[test]
#[ignore = "slow"]
fn a_search_reads_all_pages_of_the_api_and_says_whether_it_is_complete() {
    flow(async |at| {
        let script = Script::new(&at, &["users.see"]).await;
        at.user("ann").await;
        at.user("jo").await;
        let row = |number: usize| ImportRow {
            user: UserSpec { username: format!("user{number}"), ..UserSpec::default() },
            device: None,
            phone: None,
        };
        let body = (0..1_000).map(row).collect();
        at.perform(api::ImportUsers { query: Default::default(), body }).await.done();
        for (limit, rows, is_complete) in [
            ("1", 1, "false"),
            ("1001", 1_001, "false"),
            ("1002", 1_002, "true"),
            ("0", 1_002, "true"),
        ] {
            let found = script.call("FindUsers", &[("resultLimit", limit)]).await.succeeded();
            let result = (found.all("Username").len(), found.get("resultsComplete"));
            assert_eq!(result, (rows, is_complete), "{limit}");
        }
    });
}
