//! Links from an audit log entry to the record that it is about.

use watchword_api::{self as api, AuditTarget, AuditTargetKind as Kind, AuditView};

use crate::console::component::Cell;
use crate::console::people::person;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{application, campaign, directory, group, policy, setting, source};

/// The record's present name, as a link if the administrator may open its page. Empty: it is gone.
pub(super) fn cell(cx: &ConsoleRequest, change: &AuditView) -> Cell {
    let Some(AuditTarget { kind, name }) = &change.target else { return Cell::default() };
    let search = |page| address(page, [("find", name.as_str())]);
    let (page, is_permitted) = match kind {
        Kind::User => (person::page_of(name), cx.may::<api::ShowUser>()),
        Kind::DeletedUser => (search("people/deleted"), cx.may::<api::ListDeletedUsers>()),
        Kind::HardwareToken => (search("tokens"), cx.may::<api::FindTokens>()),
        Kind::Application => (application::page_of(name), cx.may::<api::ShowApplication>()),
        Kind::Policy => (policy::page_of(name), cx.may::<api::ShowPolicy>()),
        Kind::Group => (group::page_of(name), cx.may::<api::ShowGroup>()),
        Kind::Role => ("administrators".to_owned(), cx.may::<api::ListAdministrators>()),
        Kind::Setting => (setting::page_of(name), cx.may::<api::ListSettings>()),
        Kind::Provider => ("providers".to_owned(), cx.may::<api::ListProviders>()),
        Kind::Directory => (directory::page_of(name), cx.may::<api::ListDirectories>()),
        Kind::Source => (source::page_of(name), cx.may::<api::ListDirectories>()),
        Kind::Campaign => (campaign::page_of(name), cx.may::<api::ShowCampaign>()),
        Kind::Other => (String::new(), false),
    };
    Cell::text(name).to(is_permitted.then_some(page))
}
