//! Exports the keys of all tokens.

use tokio::task::spawn_blocking;
use watchword_api::{ExportSpec, ExportTokens};
use watchword_import::write_pskc;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn export(cx: ConsoleRequest) -> PageResult {
    let fields = download::passphrase_fields("Passphrase of the file", "It encrypts the keys.");
    let form = Form::new(&cx, "Download the file", fields.map(Field::required)).back("tokens");
    let view = View::new("Export the keys").lead(
        "The PSKC file has the keys of all tokens and authenticator apps. Somebody who opens it can make their codes.",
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
