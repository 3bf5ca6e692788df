//! The recovery key: show it, type it back, replace it.

use watchword_api::{ConfirmRecoveryKey, RecoveryKeyText, ReplaceRecoveryKey, ShowRecoveryKey};
use watchword_sign_in::PageResult;

use crate::console::component::{Action, Actions, Card, Field, Form, SecretBox, Text, View};
use crate::console::shared::request::ConsoleRequest;

const PURPOSE: &str = "If all nodes are lost, you need the recovery key to restore a backup.";

pub(super) fn card(is_unsaved: bool) -> Card {
    let check = if is_unsaved { "Confirm" } else { "Check saved copy" };
    let actions = [
        Action::link("Show", "backups/recovery-key").about("recovery key"),
        Action::link(check, "backups/recovery-key/confirm"),
        Action::link("Replace", "backups/recovery-key/replace").about("recovery key").dangerous(),
    ];
    Card::new("Recovery key")
        .offering(actions)
        .with(Text::new(format!("{PURPOSE} Store it outside the cluster.")))
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let warning = Text::new(
        "Anyone with this key and a backup can read all secrets. The audit log records that you \
         viewed it.",
    );
    let form = Form::new(&cx, "Show recovery key", []).back("backups");
    let view = View::new("Recovery key").lead(PURPOSE).with(Card::of(warning).with(form));
    cx.ask(view, async {
        let text = cx.call(ShowRecoveryKey {}).await?.key.to_string();
        let advice = Text::new(
            "Store this key in a safe, or in a password manager that does not depend on Watchword.",
        );
        let next = Action::link("Confirm recovery key", "backups/recovery-key/confirm").first();
        let card = Card::of(advice).with(SecretBox { text }).with(Actions::new([next]));
        cx.show(View::new("Recovery key").lead(PURPOSE).with(card))
    })
    .await
}

pub(super) async fn confirm(cx: ConsoleRequest) -> PageResult {
    let field = Field::credential("key", "Recovery key").required();
    let view = View::new("Confirm recovery key")
        .lead("Enter the key from your saved copy, to check that the copy is correct.")
        .with(Card::of(Form::new(&cx, "Confirm", [field]).back("backups")));
    cx.ask(view, async {
        let key = cx.form().secret("key").unwrap_or_default().into();
        cx.call(ConfirmRecoveryKey { body: RecoveryKeyText { key } }).await?;
        cx.done("backups", "Recovery key confirmed.")
    })
    .await
}

pub(super) async fn replace(cx: ConsoleRequest) -> PageResult {
    let effect = "Each node creates a backup with a new, generated key. Existing backups still need \
                  the old key, so keep your copy of it until they expire.";
    let view = cx.warning("Replace the recovery key?".to_owned(), effect, "Replace key", "backups");
    cx.ask(view, async {
        cx.call(ReplaceRecoveryKey {}).await?;
        cx.done("backups/recovery-key", "Recovery key replaced. Save the new key now.")
    })
    .await
}
