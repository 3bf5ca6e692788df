//! The certificate for PEAP and EAP-TTLS: its card, and the forms that upload and remove it.

use watchword_api::{EapCertificateView, RemoveEapCertificate, UploadEapCertificate};
use watchword_sign_in::PageResult;

use super::upload::{file_fields, sent_files};
use super::{PAGE, facts};
use crate::console::component::{Action, Card, Form, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;

pub(super) fn card(cx: &ConsoleRequest, eap: &EapCertificateView) -> Card {
    let actions = [
        Action::link("Upload EAP certificate", "certificate/eap/upload")
            .when(cx.may::<UploadEapCertificate>()),
        Action::link("Remove EAP certificate", "certificate/eap/remove")
            .when(eap.is_dedicated && cx.may::<RemoveEapCertificate>()),
    ];
    let card = Card::new("EAP certificate").offering(actions.into_iter().flatten());
    // The page has the facts and warnings of the cluster's certificate already.
    let Some(certificate) = eap.certificate.as_ref().filter(|_| eap.is_dedicated) else {
        return card.with(Text::new(
            "PEAP and EAP-TTLS use the cluster certificate unless you upload a dedicated one.",
        ));
    };
    let warnings = eap.warnings.iter().map(|warning| Text::notice(Tone::Warn, "", warning));
    card.with_all(warnings).with(facts(certificate))
}

pub(super) async fn upload(cx: ConsoleRequest) -> PageResult {
    let effect = "All nodes present this certificate in PEAP and EAP-TTLS immediately. If its server \
                  name or CA differs from the current one, update the devices' profiles first. It \
                  is not renewed automatically.";
    let form = Form::new(&cx, "Upload EAP certificate", file_fields(&cx)).back(PAGE);
    let card = Card::of(Text::new(effect)).with(form);
    cx.ask(View::new("Upload EAP certificate").with(card), async {
        cx.call(UploadEapCertificate { body: sent_files(&cx) }).await?;
        cx.done(PAGE, "EAP certificate uploaded.")
    })
    .await
}

pub(super) async fn remove(cx: ConsoleRequest) -> PageResult {
    let effect = "PEAP and EAP-TTLS will use the cluster certificate. Devices cannot connect if none \
                  is installed, or if their profiles do not trust it.";
    let question = "Remove the EAP certificate?".to_owned();
    cx.ask(cx.warning(question, effect, "Remove EAP certificate", PAGE), async {
        cx.call(RemoveEapCertificate {}).await?;
        cx.done(PAGE, "EAP certificate removed.")
    })
    .await
}
