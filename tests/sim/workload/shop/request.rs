//! The requests of the program: some of each kind whose repetition is difficult.

use std::rc::Rc;

use anyhow::Context;
use data_encoding::BASE32_NOPAD;
use watchword_admin::{ActorContext, Admin, AdminError, Dispatch};
use watchword_api::{
    self as api, ClientProtocol, ClientSpec, CodesSpec, ConfirmationSpec, ConfirmationView,
    DeviceKind, DeviceSpec, KeySpec, LoginSpec, Operation, PolicyChange, SdkChange, UserEdit,
    UserSpec,
};
use watchword_core::Refusal;
use watchword_core::factor::{Algorithm, DIGITS_MIN, Generator};
use watchword_core::id::RequestId;

use crate::environment::host::Handles;
use crate::history::ApiAnswer;
use crate::peer::phone::Phone;

const SHOP: &str = "shop";
/// A user with a token and an app.
const CUSTOMER: &str = "customer";
const TOKEN_KEY: &[u8] = b"12345678901234567890";
/// A user whom the program adds and renames, and whom an operator may erase.
const GUEST: &str = "guest";
pub(super) const RENAMED_GUEST: &str = "visitor";
/// A user whom the program adds and deletes.
const LEAVER: &str = "leaver";

/// The program's key, and the phone of its customer.
pub(super) struct Account {
    secret: String,
    pub(super) phone: Rc<Phone>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Request {
    AddGuest,
    Payment,
    GuestToken,
    Login,
    RenameGuest,
    AddLeaver,
    DeleteLeaver,
    CustomerCodes,
    /// It only reads, and has no key.
    ShowPayment,
}

impl Account {
    pub(super) async fn open(node: Handles) -> anyhow::Result<Self> {
        let policy = PolicyChange { first_factor: Some("none".into()), ..PolicyChange::default() };
        let protocol = ClientProtocol::Sdk(SdkChange {});
        let body = ClientSpec { name: SHOP.to_owned(), protocol, policy };
        node.admin.call(api::AddApplication { body }).await?;
        let permissions = Some(["logins.decide", "users.edit"].map(str::to_owned).into());
        let body = KeySpec { permissions, ..KeySpec::default() };
        let key = node.admin.call(api::AddKey { name: SHOP.to_owned(), body }).await?;
        node.admin.call(add_user(CUSTOMER)).await?;
        let token = Some(BASE32_NOPAD.encode(TOKEN_KEY));
        let body = DeviceSpec { key: token, ..DeviceSpec::new(DeviceKind::Hotp) };
        node.admin.call(api::AddToken { user: CUSTOMER.to_owned(), body }).await?;
        let phone = Phone::enrol(&node, CUSTOMER).await?.into();
        Ok(Self { secret: key.secret.context("a secret")?, phone })
    }
}

impl Request {
    /// In the order in which they are first sent.
    pub(super) const ALL: [Self; 9] = [
        Self::AddGuest,
        Self::Payment,
        Self::GuestToken,
        Self::Login,
        Self::RenameGuest,
        Self::AddLeaver,
        Self::DeleteLeaver,
        Self::CustomerCodes,
        Self::ShowPayment,
    ];

    pub(super) fn name(self) -> String {
        format!("{self:?}")
    }

    pub(super) fn shows_guest(self) -> bool {
        matches!(self, Self::AddGuest | Self::GuestToken | Self::RenameGuest)
    }

    /// Has `node` answer it, as the web front would.
    pub(super) async fn send(
        self,
        node: Handles,
        account: Rc<Account>,
        payment: Option<String>,
    ) -> Result<ApiAnswer, AdminError> {
        let actor = node.admin.holder(&account.secret).await?.ok_or(Refusal::AccessUnknown)?;
        let key = RequestId([self as u8; 16]);
        let admin = node.admin.with_context(ActorContext::new(actor, "", Some(key)));
        let (customer, guest) = (CUSTOMER.to_owned(), GUEST.to_owned());
        let [remote, text] = [String::new(), "Pay 12 EUR".to_owned()];
        match self {
            Self::AddGuest => answer(&admin, add_user(GUEST)).await,
            Self::AddLeaver => answer(&admin, add_user(LEAVER)).await,
            Self::GuestToken => {
                let body = DeviceSpec::new(DeviceKind::Totp);
                answer(&admin, api::AddToken { user: guest, body }).await
            }
            Self::RenameGuest => {
                let body =
                    UserEdit { username: Some(RENAMED_GUEST.to_owned()), ..UserEdit::default() };
                answer(&admin, api::EditUser { user: guest, body }).await
            }
            Self::DeleteLeaver => {
                let query = api::Deletion { erase: false };
                answer(&admin, api::DeleteUser { user: LEAVER.to_owned(), query }).await
            }
            Self::CustomerCodes => {
                answer(&admin, api::AddCodes { user: customer, body: CodesSpec { count: 2 } }).await
            }
            Self::Login => {
                let passcode =
                    Some(Generator::new(TOKEN_KEY, Algorithm::Sha1, DIGITS_MIN).passcode(0));
                let body = LoginSpec {
                    username: customer,
                    passcode,
                    remote,
                    text,
                    ..LoginSpec::default()
                };
                answer(&admin, api::Authenticate { body }).await
            }
            Self::Payment => {
                let body = ConfirmationSpec { username: customer, text, remote };
                admin.call(api::RequestConfirmation { body }).await.map(of_payment)
            }
            Self::ShowPayment => {
                let (id, query) = (payment.unwrap_or_default(), api::Wait::default());
                admin.call(api::ShowConfirmation { id, query }).await.map(of_payment)
            }
        }
    }
}

fn add_user(name: &str) -> api::AddUser {
    api::AddUser { body: UserSpec { username: name.to_owned(), ..UserSpec::default() } }
}

async fn answer<O: Operation>(admin: &Admin, operation: O) -> Result<ApiAnswer, AdminError>
where
    Admin: Dispatch<O>,
{
    let response = O::write_answer(admin.call(operation).await?);
    let body = response.map_err(|_| AdminError::UnexpectedResult)?.into_body();
    Ok(ApiAnswer { text: String::from_utf8_lossy(&body).into_owned(), open: None })
}

fn of_payment(payment: ConfirmationView) -> ApiAnswer {
    ApiAnswer { text: format!("{payment:?}"), open: payment.id }
}
