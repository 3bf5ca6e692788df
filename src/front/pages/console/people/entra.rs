//! The accounts in Microsoft Entra for which a person shows the second factor.

use axum::extract::Path;
use watchword_api::{
    EntraAccountOrigin, EntraAccountSpec, EntraAccountView, LinkEntraAccount, ListEntraAccounts,
    UnlinkEntraAccount,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Cell, Field, Form, Table, View};
use crate::console::people::person::PersonRecord;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(crate) fn routes() -> Vec<Route> {
    vec![Route::new("/people/named/{name}/entra", LinkEntraAccount::NEEDS, get_or_post(accounts))]
}

async fn accounts(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let held = cx.call(ListEntraAccounts { user: person.username() }).await?;
    let row = |one: &EntraAccountView| {
        let tenant = one.tenant.as_ref().map(|tenant| format!("tenant {tenant} · "));
        let note = format!("{}{}", tenant.unwrap_or_default(), one.origin.in_words());
        vec![Cell::text(one.object.clone()).note(note)]
    };
    let list = Card::new("Linked accounts").with(Table::new(&["Object ID"], held.iter().map(row)));
    let linked = held.iter().filter(|one| one.origin != EntraAccountOrigin::Scim);
    let linked: Vec<_> = linked.map(|one| (&one.object, &one.object)).collect();
    let remove = (!linked.is_empty()).then(|| Field::ticks("remove", "Remove", linked));
    let fields = [
        Field::text("object", "Object ID").hint(
            "To link an account, copy its object ID from the user's page in the Entra admin \
             center.",
        ),
        Field::text("tenant", "Tenant ID"),
    ];
    let form = Form::new(&cx, "Save", fields.into_iter().chain(remove)).back(&person.page);
    let view = View::new(format!("Entra accounts: {}", person.name()))
        .lead(
            "These Entra accounts use this user's methods for MFA. An account is usually linked \
         automatically by username at first sign-in.",
        )
        .with_all((!held.is_empty()).then_some(list))
        .with(Card::of(form));
    cx.ask(view, async {
        let form = cx.form();
        let (tenant, object) = (form.text("tenant"), form.text("object"));
        if tenant.is_some() || object.is_some() {
            let (tenant, object) = (tenant.unwrap_or_default(), object.unwrap_or_default());
            let body = EntraAccountSpec { tenant, object };
            cx.call(LinkEntraAccount { user: person.username(), body }).await?;
        }
        for object in form.ticked("remove") {
            // Somebody else may have removed it meanwhile.
            let removed = cx.call(UnlinkEntraAccount { user: person.username(), object }).await;
            PageError::optional(removed)?;
        }
        cx.done(&person.page, "Linked accounts saved.")
    })
    .await
}
