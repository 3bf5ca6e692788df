//! The operations that we serve, with the names and types that the predecessor's clients expect.
//!
//! Scripts pass arguments by position and enumerations by number, so even the order must not change.

pub(crate) mod arguments;
pub(crate) mod reply;
pub(crate) mod settings;
mod successor;
pub(crate) mod types;

use futures::FutureExt;
use futures::future::BoxFuture;

use self::arguments::{
    AddUser, Bypass, ChangeMode, ChangePhone, ChangePin, ChangeUserInformation, CombinedLogin,
    DeviceChange, Enable, FindUsers, FindUsers4, Login, LoginByMode, ReasonedChange, UserChange,
    UserQuery,
};
use self::reply::{
    Answer, CombinedOutput, DevicesOutput, Exists, FoundUsers, LoginOutput, PhoneOutput, Reply,
    Written,
};
use self::settings::SettingsOutput;
use crate::api_client::SoapCaller;
use crate::error::Fault;
use crate::service::{connection, help_desk, login, new_user, phone, search, user};
use crate::xml::{Element, FromXml, Record, Schema};

/// The namespace of the service. A `SOAPAction` is this, a slash, and the name of the operation.
pub(crate) const NAMESPACE: &str = "http://www.phonefactor.com/PfWsSdk";

/// An operation whose arguments have been read.
pub(crate) type Call =
    Box<dyn FnOnce(SoapCaller) -> BoxFuture<'static, Result<Written, Fault>> + Send>;

/// One row of the table.
pub(crate) struct SoapOperation {
    /// Its name on the wire.
    pub(crate) name: &'static str,
    /// Its name in generated clients, if that is another. Else empty.
    pub(crate) overload_of: &'static str,
    pub(crate) doc: &'static str,
    /// Declares its request and its response.
    pub(crate) declare: fn(&str, &mut Schema),
    pub(crate) read: fn(Element<'_>) -> Result<Call, Fault>,
}

macro_rules! operations {
    ($(
        #[doc = $doc:literal]
        $name:literal $(as $overload_of:literal)? ($arguments:ty) -> $reply:ty = $handler:path;
    )+) => {
        /// All operations. Their comments go into the WSDL.
        pub(crate) static OPERATIONS: &[SoapOperation] = &[$(SoapOperation {
            name: $name,
            overload_of: concat!("" $(, $overload_of)?),
            doc: $doc,
            declare: declare::<$arguments, $reply>,
            read: |element| {
                let arguments = <$arguments as FromXml>::read(element)?;
                let call: Call = Box::new(move |caller: SoapCaller| {
                    let work = async move {
                        Written::of::<$reply>($name, $handler(&caller, arguments).await)
                    };
                    work.boxed()
                });
                Ok(call)
            },
        }),+];
    };
}

operations! {
    /// Adds a user, with phones and a PIN.
    "AddUser_3"(AddUser) -> Answer = new_user::add;
    /// Blocks a user.
    "BlockUser"(ReasonedChange) -> Answer = help_desk::block;
    /// Chooses how a user is asked.
    "ChangeMode_2"(ChangeMode) -> Answer = phone::change_mode;
    /// Replaces a user's phones.
    "ChangePhone"(ChangePhone) -> Answer = phone::change;
    /// Sets a user's PIN.
    "ChangePin"(ChangePin) -> Answer = help_desk::change_pin;
    /// Changes a user's name, mail address and groups.
    "ChangeUserInformation"(ChangeUserInformation) -> Answer = user::change_information;
    /// Checks a password, and waits until the user has approved the login.
    "CombinedAuthUser_4"(CombinedLogin) -> Answer<CombinedOutput> = login::with_password;
    /// Deletes a user.
    "DeleteUser"(UserChange) -> Answer = user::delete;
    /// Removes an app.
    "DeleteUserDevice"(DeviceChange) -> Answer = help_desk::delete_device;
    /// Disables a user.
    "Disable"(UserChange) -> Answer = user::disable;
    /// Enables a user.
    "Enable"(Enable) -> Answer = user::enable;
    /// Finds users.
    "FindUsers"(FindUsers) -> Answer<FoundUsers> = search::find;
    /// Finds users, also by group and method.
    "FindUsers_4"(FindUsers4) -> Answer<FoundUsers> = search::find_4;
    /// Shows a user's first two phone numbers.
    "GetPhone"(UserQuery) -> Answer<PhoneOutput> = phone::show;
    /// Lists a user's apps.
    "GetUserDevices"(UserQuery) -> Answer<DevicesOutput> = user::devices;
    /// Shows a user. The mode is smsText or voiceCall.
    "GetUserSettings"(UserQuery) -> Answer<SettingsOutput<1>> = user::settings::<1>;
    /// Shows a user, with groups and the app.
    "GetUserSettings_2"(UserQuery) -> Answer<SettingsOutput<2>> = user::settings::<2>;
    /// Shows a user, with groups, the app and the token.
    "GetUserSettings_3"(UserQuery) -> Answer<SettingsOutput<3>> = user::settings::<3>;
    /// Lets a user in once without a second factor.
    "OneTimeBypass2" as "OneTimeBypass"(Bypass) -> Answer = help_desk::bypass;
    /// Lets a user in once without a second factor.
    "OneTimeBypass_2"(Bypass) -> Answer = help_desk::bypass;
    /// Waits until a user has approved a login.
    "PfAuthUser_4"(Login) -> Answer<LoginOutput> = login::second_factor;
    /// Asks a user in the given mode, and waits for the approval.
    "PfAuthUser_5"(LoginByMode) -> Answer<LoginOutput> = login::by_mode;
    /// Whether this node is in contact with a majority of the nodes.
    "TestMasterConnection"(()) -> Answer = connection::test_majority;
    /// Returns "connected" if this node is in contact with a majority of the nodes.
    "TestMasterConnection_2"(()) -> String = connection::describe_majority;
    /// Returns "secure" if the connection is encrypted.
    "TestSecurity"(()) -> String = connection::test_security;
    /// Lifts a block and any lock.
    "UnblockUser"(ReasonedChange) -> Answer = help_desk::unblock;
    /// Whether there is such a user.
    "UserExists"(UserQuery) -> Exists = user::exists;
}

/// The operation with this name on the wire.
///
/// # Errors
/// Names the successor of an operation that we do not serve.
pub(crate) fn find(name: &str) -> Result<&'static SoapOperation, Fault> {
    OPERATIONS.iter().find(|operation| operation.name == name).ok_or_else(|| successor::fault(name))
}

fn declare<A: Record, R: Reply>(name: &str, schema: &mut Schema) {
    schema.add_element(name, |out| A::default().fields(out));
    let result = format!("{name}Result");
    schema.add_element(&format!("{name}Response"), |out| R::default().outputs(&result, out));
}
