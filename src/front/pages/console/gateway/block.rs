//! Blocks one gateway of an application, and unblocks it.

use watchword_api::{
    BlockGateway, ClientType, GATEWAY_BLOCK_ADVICE, ShowApplication, UnblockGateway,
};
use watchword_sign_in::PageResult;

use super::page_of;
use crate::console::application::page_of as application_page;
use crate::console::component::{Action, Card, Field, Form, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The link to the form, with the IP address of a gateway if one is chosen.
pub(super) fn link(label: &str, application: &str, gateway: Option<&str>) -> Action {
    let chosen = gateway.map(|gateway| ("address", gateway));
    let query = [("application", application)].into_iter().chain(chosen);
    Action::link(label, address("nodes/gateways/block", query))
}

pub(super) async fn block(cx: ConsoleRequest) -> PageResult {
    let application = cx.query.get("application").to_owned();
    let page = page_of(&application);
    let field = Field::text("address", "IP address")
        .value(cx.query.get("address"))
        .required()
        .hint("Names cannot be blocked, because a gateway chooses its own name.");
    let form = Form::new(&cx, "Block gateway", [field]).dangerous().back(&page);
    let view = View::new(format!("Block a gateway of {application}"))
        .lead("All nodes drop its requests until you unblock it.")
        .with(Text::notice(Tone::Warn, "", GATEWAY_BLOCK_ADVICE))
        .with(Card::of(form));
    cx.ask(view, async {
        let address = cx.form().get("address").trim().to_owned();
        cx.call(BlockGateway { application: application.clone(), address }).await?;
        let shown = cx.call_if_allowed(ShowApplication { name: application.clone() }).await?;
        if shown.is_some_and(|shown| shown.record.kind == ClientType::Radius) {
            let rotation = format!("{}/secret", application_page(&application));
            let news = "Gateway blocked. It still knows the shared secret. If it was stolen, rotate \
                        the secret now.";
            return cx.done(&rotation, news);
        }
        cx.done(&page, "Gateway blocked. If it was stolen, also replace its secret or certificate.")
    })
    .await
}

pub(super) async fn unblock(cx: ConsoleRequest) -> PageResult {
    let application = cx.form().get("application").to_owned();
    let page = page_of(&application);
    cx.call(UnblockGateway { application, address: cx.form().get("address").to_owned() }).await?;
    cx.done(&page, "Gateway unblocked.")
}
