//! Exports the keys of all tokens.

use tokio::task::spawn_blocking;
use watchword_api::{ExportSpec, ExportTokens};
use watchword_import::write_pskc;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn export(cx: ConsoleRequest) -> PageResult {
    let fields = download::passphrase_fields("File passphrase", "Used to encrypt the secret keys.");
    let form = Form::new(&cx, "Download file", fields.map(Field::required)).back("tokens");
    let view = View::new("Export secret keys").lead(
        "The PSKC file contains the secret keys of all hardware tokens and authenticator apps. \
         Anyone who can open it can generate valid passcodes.",
    );
    cx.ask(view.with(Card::of(form)), async {
        let passphrase = download::required_passphrase(cx.form())?;
        let (mut tokens, mut after) = (Vec::new(), None);
        loop {
            let page = cx.call(ExportTokens { body: ExportSpec { after } }).await?;
            tokens.extend(page.tokens);
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        let writing = spawn_blocking(move || write_pskc(&tokens, passphrase.as_bytes()));
        let text = writing.await.map_err(PageError::internal)?.map_err(PageError::internal)?;
        Ok(download::file("tokens.pskc", "application/pskc+xml", text))
    })
    .await
}
