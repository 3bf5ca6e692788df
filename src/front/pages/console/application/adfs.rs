//! AD FS farms, and the file with their adapter.

use axum::extract::Path;
use axum::http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_TYPE};
use axum::response::IntoResponse;
use axum::routing::get;
use watchword_api::{AdfsClientChange, ClientProtocol, ClientView, DownloadAdapter};
use watchword_sign_in::PageResult;

use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::page_of;
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Action, Card, Changes, Facts, Field, Mistake};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;

pub(super) const KIND: Kind = Kind {
    protocol: "AD FS",
    noun: "AD FS farm",
    examples: "Microsoft 365, Outlook on the web and other applications that use AD FS.",
    next: ("", "Application added. Next, download the adapter and create an API key."),
    test: ("sign-in", "Use the format that AD FS sends, for example jo@example.org."),
    policy: PolicyChoices { checks_password: false, ..PolicyChoices::ALL },
    fields,
    read,
    cards,
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/applications/named/{name}/adapter", DownloadAdapter::NEEDS, get(download))]
}

fn fields(now: Option<&ClientView>) -> KindFields {
    let farm = now.and_then(|client| client.adfs.as_ref());
    let service = Field::text("federation_service", "Federation Service name")
        .hint(
            "For example, fs.example.org. This is the HostName value in the Get-AdfsProperties \
         output.",
        )
        .value(farm.map_or("", |farm| farm.federation_service.as_str()))
        .required();
    let orders = [
        (
            "no",
            "Primary or additional authentication",
            "Users must always complete MFA. Bypasses do not apply.",
        ),
        (
            "yes",
            "Additional authentication only",
            "Bypasses and exemptions apply. If you select this option, do not enable Watchword \
             for primary authentication in AD FS.",
        ),
    ];
    let order = Field::cards("after_password", "Authentication stage", orders)
        .value(if farm.is_some_and(|farm| farm.after_password) { "yes" } else { "no" });
    KindFields { usual: vec![service, order], rare: Vec::new() }
}

fn read(changes: &Changes<'_>, _: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let change = AdfsClientChange {
        federation_service: changes.text("federation_service"),
        after_password: changes.text("after_password").map(|word| word == "yes"),
    };
    Ok((change != AdfsClientChange::default()).then_some(ClientProtocol::Adfs(change)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(farm) = &client.adfs else { return Vec::new() };
    let (order, bypasses) = match farm.after_password {
        true => ("Additional authentication only", "Allowed"),
        false => ("Primary or additional authentication", "Not allowed"),
    };
    let facts = Facts::new([
        ("Federation Service name", farm.federation_service.clone()),
        ("Authentication stage", order.to_owned()),
        ("Bypasses", bypasses.to_owned()),
    ]);
    vec![Card::new("AD FS farm").with(facts)]
}

pub(super) fn download_link(client: &ClientView) -> Action {
    Action::link("Download adapter", format!("{}/adapter", page_of(&client.name))).first()
}

async fn download(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let zip = cx.call(DownloadAdapter { name }).await?;
    let headers = [
        (CONTENT_TYPE, "application/zip"),
        (CONTENT_DISPOSITION, "attachment; filename=\"watchword-adfs.zip\""),
        (CACHE_CONTROL, "no-store"),
    ];
    Ok((headers, zip).into_response())
}
