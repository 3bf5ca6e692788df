//! How the console offers the next step of a node's advice: as a link or a button.

use watchword_api::{self as api, Advice, Remedy};

use crate::console::component::{Action, Actions, Stack, Text, Tone, sentence};
use crate::console::destination::Destination;
use crate::console::people::{guesses, list};
use crate::console::policy::passkey_root;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{application, directory, policy, setting};

/// The advice, with its next step if the administrator may take that.
pub(super) fn notice(cx: &ConsoleRequest, tone: Tone, advice: &Advice) -> Stack {
    let action = advice.remedy.as_ref().and_then(|remedy| action(cx, remedy));
    let text = Text::notice(tone, "", sentence(&advice.text));
    Stack::default().with(text).with_all(action.map(|action| Actions::small([action])))
}

/// `None`: the administrator may not take this step, or is on its page already.
pub(super) fn action(cx: &ConsoleRequest, remedy: &Remedy) -> Option<Action> {
    let link = |label, page: &str, needs| Destination::new(label, page, needs).link(cx);
    match remedy {
        Remedy::EditSetting { key } => {
            link("Edit setting", &setting::page_of(key), api::EditSettings::NEEDS)
        }
        Remedy::ApplySettings { values } => {
            setting::recommended(values).when(cx.may::<api::EditSettings>())
        }
        Remedy::EditApplication { application: name, .. } => {
            let page = format!("{}/edit", application::page_of(name));
            link("Edit application", &page, api::EditApplication::NEEDS)
        }
        Remedy::CreateApiKey { application: name } => link(
            "Create API key",
            &format!("{}/key", application::page_of(name)),
            api::AddKey::NEEDS,
        ),
        Remedy::TrustDirectory { directory: name } => {
            let page = format!("{}/servers", directory::page_of(name));
            link("Check servers", &page, api::ShowDirectory::NEEDS)
        }
        Remedy::RunSync { source } => Destination::sync_source(source).link(cx),
        Remedy::AddSmtpServer => link("Add SMTP server", "mail-server", api::PutProvider::NEEDS),
        Remedy::UploadCertificate => {
            link("Upload certificate", "certificate/upload", api::UploadCertificate::NEEDS)
        }
        Remedy::UploadEapCertificate => link(
            "Upload EAP certificate",
            "certificate/eap/upload",
            api::UploadEapCertificate::NEEDS,
        ),
        Remedy::OrderCertificate => {
            link("Request certificate", "certificate/order", api::OrderCertificate::NEEDS)
        }
        Remedy::AddPasskeyRoot => {
            link("Add attestation root", passkey_root::ADD, api::AddPasskeyRoots::NEEDS)
        }
        Remedy::ReviewSigningKeys => {
            link("View signing keys", "applications/signing-keys", api::ListSigningKeys::NEEDS)
        }
        Remedy::FinishUpgrade => link("View upgrade", "nodes/maintenance", api::ShowUpgrade::NEEDS),
        Remedy::ReclaimLeases => Destination::offline_mode().link(cx),
        Remedy::ReviewOfflineSignIns => Destination::objected_sign_ins().link(cx),
        Remedy::ResetGuesses { user } => {
            link(guesses::RESET, &guesses::page_of(user), api::ResetGuesses::NEEDS)
        }
        Remedy::ReviewGuessedUsers => {
            link("View users", &list::page_of(api::UserStatus::Guessed, ""), api::ListUsers::NEEDS)
        }
        Remedy::ReviewApplication { application: name } => {
            link("View application", &application::page_of(name), api::ShowApplication::NEEDS)
        }
        Remedy::FindUsers { search } => link(
            "View users",
            &address("people", [("find", search.as_str())]),
            api::ListUsers::NEEDS,
        ),
        Remedy::ReviewPolicy { policy: name } => {
            link("View policy", &policy::page_of(name), api::ShowPolicy::NEEDS)
        }
        Remedy::AddOwner => link("Add owner", "administrators/add", api::AddAdministrator::NEEDS),
        Remedy::ScheduleBackups => {
            link("Schedule backups", "backups/schedule", api::ScheduleBackups::NEEDS)
        }
        Remedy::ListExposedSecrets => {
            link("View secrets", "security/exposed", api::ListExposedSecrets::NEEDS)
        }
        Remedy::SaveRecoveryKey => {
            link("Save recovery key", "backups/recovery-key", api::ShowRecoveryKey::NEEDS)
        }
        Remedy::ReviewDisconnects => Destination::disconnects().link(cx),
        Remedy::ReviewOutagePlan { directory: name } => {
            directory::outage::destination(name).link(cx)
        }
        Remedy::Other => None,
    }
}
