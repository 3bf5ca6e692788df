//! How words and texts of the core look in JSON, for the description of the API.
//!
//! The core itself describes nothing, because it needs no such library. Its limits count bytes and a
//! description counts letters, so a text in other letters than ASCII can be too long although it
//! fits the description.

use schemars::{JsonSchema, Schema};
use serde_json::{Map, Value, json};
use watchword_core::access::permission::Permission;
use watchword_core::limits::{
    MEMBERSHIPS_MAX, TEXT_BYTES_MAX, USER_GROUPS_MAX, USER_NAME_BYTES_MAX, USER_NAMES_MAX,
};

/// Letters, but no control characters.
const LINE: &str = r"^[^\x00-\x1f\x7f-\x9f]*$";
/// The same, with something to read.
const NAME: &str = r"^[^\x00-\x1f\x7f-\x9f]*[^\s\x00-\x1f\x7f-\x9f][^\x00-\x1f\x7f-\x9f]*$";

/// Describes a text that may be empty, such as a label.
pub(crate) fn line(schema: &mut Schema) {
    describe(schema.as_object_mut(), LINE, TEXT_BYTES_MAX);
}

/// Describes a text that must say something, such as a name or a reason.
pub(crate) fn name(schema: &mut Schema) {
    describe(schema.as_object_mut(), NAME, TEXT_BYTES_MAX);
}

/// Describes the name of a user.
pub(crate) fn user_name(schema: &mut Schema) {
    describe(schema.as_object_mut(), NAME, USER_NAME_BYTES_MAX);
}

/// Describes a list of further names of a user.
pub(crate) fn user_names(schema: &mut Schema) {
    schema.insert("maxItems".to_owned(), json!(USER_NAMES_MAX));
    describe(items(schema), NAME, USER_NAME_BYTES_MAX);
}

/// Describes a list of groups.
pub(crate) fn groups(schema: &mut Schema) {
    schema.insert("maxItems".to_owned(), json!(USER_GROUPS_MAX));
    describe(items(schema), NAME, TEXT_BYTES_MAX);
}

/// Describes the groups of a user.
pub(crate) fn memberships(schema: &mut Schema) {
    schema.insert("maxItems".to_owned(), json!(MEMBERSHIPS_MAX));
    describe(items(schema), NAME, TEXT_BYTES_MAX);
}

/// Describes the last day of something that need not end.
pub(crate) fn end_date(schema: &mut Schema) {
    schema.insert("pattern".to_owned(), json!("^([0-9]{4}-[0-9]{2}-[0-9]{2}|never)$"));
}

/// The same, or a time, or a duration.
pub(crate) fn end(schema: &mut Schema) {
    let pattern =
        "^([0-9]{4}-[0-9]{2}-[0-9]{2}|never|[0-9-]{10}T[0-9:.Z+-]+|[0-9]+ ?[a-z][0-9a-z ]*)$";
    schema.insert("pattern".to_owned(), json!(pattern));
}

/// Describes a list of permissions.
pub(crate) fn permissions(schema: &mut Schema) {
    if let Some(permission) = items(schema) {
        permission.insert("enum".to_owned(), json!(Permission::ALL.map(Permission::name)));
    }
}

/// What a list consists of.
fn items(schema: &mut Schema) -> Option<&mut Map<String, Value>> {
    schema.get_mut("items").and_then(Value::as_object_mut)
}

fn describe(text: Option<&mut Map<String, Value>>, pattern: &str, length_max: usize) {
    if let Some(text) = text {
        text.insert("pattern".to_owned(), json!(pattern));
        text.insert("maxLength".to_owned(), json!(length_max));
    }
}

macro_rules! words {
    ($($core:path as $name:ident: $($variant:ident)*;)*) => {
        $(
            #[derive(JsonSchema)]
            #[schemars(rename_all = "lowercase")]
            #[expect(dead_code, reason = "only its description is used")]
            pub(crate) enum $name {
                $($variant,)*
            }

            // If a word is missing above, this does not compile.
            const _: fn($core) = |word| {
                use $core as Core;
                match word {
                    $(Core::$variant => {})*
                }
            };
        )*
    };
}

words! {
    watchword_core::client::Requirement as Requirement: Yes No Auto;
    watchword_core::client::PasscodeInput as PasscodeInput: Auto Challenge Separator Appended;
    watchword_core::client::Scope as Scope: User Client Address;
    watchword_core::factor::Algorithm as Algorithm: Sha1 Sha256 Sha512;
    watchword_core::user::device::Contact as Contact: Text Call Reply;
    watchword_core::directory::Probe as Probe: Status Login;
    watchword_core::directory::Security as Security: Tls StartTls None;
    watchword_core::user::Method as Method: App Call Text Passcode Passkey;
    watchword_core::provider::Medium as Medium: Text Call Push Mail Alert;
    watchword_core::provider::WebhookFormat as WebhookFormat: Json Teams Slack PagerDuty;
}
