//! A script has the rights and the limits of its key, and no more.

use watchword_api::{self as api, UserState};

use super::script::{Script, actions, xml};
use crate::harness::{Outcome as _, flow};

const PHONE: [(&str, &str); 2] = [("CountryCode", "49"), ("Phone", "171 2345678")];

#[test]
fn a_key_that_may_only_look_changes_nothing_and_hears_so() {
    flow(async |at| {
        at.user("jo").with_hotp().await;
        let (reader, token) = (Script::new(&at, &["users.see"]).await, at.view("jo").await);
        let (phone, pin) = (xml(&PHONE), xml(&[("Pin", "8305")]));
        // Some of these would change nothing. They must fail all the same.
        let calls: [(&str, &[(&str, &str)]); 14] = [
            ("AddUser_3", &[("addUserSettings", "")]),
            ("BlockUser", &[]),
            ("ChangeMode_2", &[("mode", "oathToken")]),
            ("ChangePhone", &[("userPhone", &phone)]),
            ("ChangePhone", &[("userPhone", "")]),
            ("ChangePin", &[("userPin", &pin)]),
            ("ChangeUserInformation", &[("userInformation", "")]),
            ("DeleteUser", &[]),
            ("Disable", &[]),
            ("Enable", &[]),
            ("OneTimeBypass2", &[]),
            ("OneTimeBypass_2", &[]),
            ("PfAuthUser_4", &[]),
            ("UnblockUser", &[]),
        ];
        for (operation, arguments) in calls {
            reader.about("jo", operation, arguments).await.failed("403", "permission");
        }
        let device = [("userDeviceId", token.devices[0].id.as_str())];
        reader.call("DeleteUserDevice", &device).await.failed("403", "permission");
        reader.about("jo", "GetUserSettings", &[]).await.succeeded();
        assert!(actions(&at).await.is_empty());
    });
}

#[test]
fn a_key_for_one_group_reaches_nobody_else() {
    flow(async |at| {
        at.user("sue").in_groups(&["staff"]).await;
        at.user("jo").await;
        let script = Script::for_groups(&at, &["users.edit"], &["staff"]).await;
        assert_eq!(script.call("FindUsers", &[]).await.succeeded().all("Username"), ["sue"]);
        let hidden = script.about("jo", "GetUserSettings_3", &[]).await.failed("403", "");
        assert!(hidden.all("userSettings").is_empty(), "{hidden:?}");
        script.about("jo", "Disable", &[("modifyUsername", "root")]).await.failed("403", "");
        assert_eq!(at.view("jo").await.state, UserState::Enabled);

        // A script sends the group back as it has read it.
        for (group, is_allowed) in [("staff", true), ("admins", false)] {
            let record = xml(&[("FirstName", "Sue"), ("UserGroup", group)]);
            let arguments = [("userInformation", record.as_str())];
            let reply = script.about("sue", "ChangeUserInformation", &arguments).await;
            drop(if is_allowed { reply.succeeded() } else { reply.failed("403", "") });
        }
        let sue = at.view("sue").await;
        assert_eq!((sue.full_name.as_str(), sue.groups.concat().as_str()), ("Sue", "staff"));
    });
}

#[test]
fn a_script_that_cannot_know_is_not_told_that_a_user_does_not_exist() {
    flow(async |at| {
        at.user("jo").await;
        let reader = Script::new(&at, &["users.see"]).await;
        for (user, exists) in [("JO", "true"), ("nobody", "false")] {
            let reply = reader.about(user, "UserExists", &[]).await;
            assert_eq!((reply.get("UserExistsResult"), reply.get("Code")), (exists, "0"));
        }
        let blind = Script::new(&at, &["logins.decide"]).await;
        for reply in
            [blind.about("jo", "UserExists", &[]).await, reader.about("", "UserExists", &[]).await]
        {
            assert_eq!(reply.status, 500, "{reply:?}");
            assert_eq!(reply.get("faultcode"), "soap:Client");
        }
        let counted = "watchword_soap_requests_total{operation=\"UserExists\",result=\"fault\"}";
        assert_eq!(at.counted(counted), 2);
    });
}

#[test]
fn the_rate_of_its_client_and_the_end_of_its_key_stop_a_script() {
    flow(async |at| {
        let script = Script::new(&at, &["logins.decide"]).await;
        at.edit_client("scripts", |it| it.rate = Some(1)).await.done();
        let logins = (0..8).map(|_| script.about("nobody", "PfAuthUser_4", &[]));
        let replies = futures::future::join_all(logins).await;
        let limited = replies.into_iter().find(|reply| reply.get("Code") != "12");
        limited.expect("one is too many").failed("429", "rate limit");

        let id = at.perform(api::ListKeys {}).await.done().remove(0).id;
        at.perform(api::RemoveKey { id }).await.done();
        assert_eq!(script.call("TestSecurity", &[]).await.status, 401);
    });
}
