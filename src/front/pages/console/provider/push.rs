//! Push notifications. The Watchword app gets them by Web Push, which needs no account anywhere.

use watchword_api::{
    GatewaySpec, ListProviders, ListSettings, Medium, PUSH_SERVICES, ProviderSpec, PutProvider,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, Text};
use crate::console::provider::{PUSH_PAGE, frame, free_name, table};
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let view = frame(PUSH_PAGE);
    let providers = cx.call(ListProviders {}).await?;
    if providers.iter().any(|one| one.carries == Medium::Push) {
        return cx.show(view.with(table(&cx, &providers, &[Medium::Push]).await?));
    }
    let card = Card::new("Push notifications are off").with(Text::new(
        "Users must open the Watchword app to see a sign-in request. To send notifications, the nodes \
         need outbound HTTPS access to the push services of Apple, Google, Microsoft and Mozilla.",
    ));
    let form = form(&cx, &free_name(&providers, "push")).await?;
    cx.show(view.with(card.with_all(cx.may::<PutProvider>().then_some(form))))
}

async fn form(cx: &ConsoleRequest, name: &str) -> Result<Form, PageError> {
    let settings = cx.call_if_allowed(ListSettings {}).await?;
    let mut settings = settings.into_iter().flat_map(|all| all.settings);
    let public_url = settings.find(|one| one.key == "app.url").map(|one| one.value);
    let contact = Field::text("contact", "Contact")
        .sent_as(&["account"])
        .hint("An email address or HTTPS URL. The push services use it to report problems.")
        .value(public_url.unwrap_or_default())
        .required();
    let form = Form::new(cx, "Enable push notifications", [Field::hidden("name", name), contact]);
    Ok(form.to(format!("{PUSH_PAGE}/enable")))
}

pub(super) async fn enable(cx: ConsoleRequest) -> PageResult {
    let name = cx.form().given("name").unwrap_or("push");
    cx.ask(frame(PUSH_PAGE).with(Card::of(form(&cx, name).await?)), async {
        let contact = match cx.form().get("contact") {
            url if url.starts_with("https://") || url.starts_with("mailto:") => url.to_owned(),
            email if email.contains('@') => format!("mailto:{email}"),
            other => {
                let reason = format!("{other:?} is not an email address or an HTTPS URL");
                return Err(PageError::refused(reason).in_field("contact"));
            }
        };
        let body = ProviderSpec {
            name: name.to_owned(),
            gateway: GatewaySpec::WebPush { services: PUSH_SERVICES.map(str::to_owned).to_vec() },
            account: Some(contact),
            sender: String::new(),
            password: None,
            replace: false,
            timeout_ms: None,
            authorities: None,
            fingerprints: None,
            through: Vec::new(),
            per_minute: None,
            per_day: None,
        };
        cx.call(PutProvider { body }).await?;
        cx.done(PUSH_PAGE, "Push notifications enabled.")
    })
    .await
}
