//! What `kc.sh export` writes: one realm, a list of realms, or a realm's files of users.
//!
//! The fields are those of `OTPCredentialModel`, whose two parts are JSON inside strings.

use serde::Deserialize;
use watchword_api::DeviceKind;
use watchword_base::json_limit::JsonLimits;
use zeroize::Zeroizing;

use super::input::{Input, cut_short};
use super::value::{self, NO_COUNTER, Parameters, shown};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, unusable};

pub(super) const NO_TOKENS: &str = "no tokens found; exports from the Keycloak admin console do not include users, so run “kc.sh \
 export --dir DIR --realm REALM” and import that folder";
const PASSWORDS: &str = "passwords are not imported";
const FEDERATED: &str =
    "the export does not indicate whether federated users, such as LDAP users, are disabled";
/// A real export of 32 MB has half as many objects and arrays. Values that are not read cost nothing.
const LIMITS: JsonLimits = JsonLimits { containers_max: 1_000_000, values_max: usize::MAX };

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Realm {
    realm: String,
    #[serde(default)]
    users: Vec<User>,
    #[serde(default)]
    federated_users: Vec<FederatedUser>,
}

#[derive(Deserialize)]
struct User {
    username: String,
    enabled: Option<bool>,
    #[serde(default)]
    credentials: Vec<Credential>,
}

/// A user of whom Keycloak keeps no copy.
#[derive(Deserialize)]
struct FederatedUser {
    /// `f:PROVIDER:NAME`.
    id: String,
    #[serde(default)]
    credentials: Vec<Credential>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Credential {
    id: Option<String>,
    #[serde(rename = "type")]
    kind: String,
    user_label: Option<String>,
    secret_data: Option<Zeroizing<String>>,
    credential_data: Option<String>,
}

#[derive(Deserialize)]
struct Secret {
    value: Zeroizing<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CredentialData {
    sub_type: String,
    digits: Option<u8>,
    /// The next one.
    counter: Option<u64>,
    period: Option<u32>,
    algorithm: Option<String>,
    secret_encoding: Option<String>,
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let text = input.undamaged()?;
    LIMITS
        .check(text.as_bytes())
        .map_err(|excess| unusable(format!("the file {excess}; split it into smaller files")))?;
    let realms = match text.trim_start().starts_with('[') {
        true => serde_json::from_str::<Vec<Realm>>(text),
        false => serde_json::from_str::<Realm>(text).map(|realm| vec![realm]),
    };
    let realms = realms.map_err(|error| {
        // A cut within a string is followed by the end that every line has got.
        if error.is_eof() || (error.is_syntax() && error.line() > text.lines().count()) {
            return cut_short();
        }
        let (line, error) = (error.line(), shown(&error.to_string()));
        unusable(format!("invalid Keycloak export on line {line}: {error}"))
    })?;
    for realm in &realms {
        for user in &realm.users {
            if user.enabled == Some(false) {
                file.add_disabled_user(&user.username, Some(&realm.realm))?;
            }
            add(file, &user.username, &realm.realm, &user.credentials)?;
        }
        for user in &realm.federated_users {
            file.warn(FEDERATED);
            let name = user.id.splitn(3, ':').nth(2).unwrap_or(&user.id);
            add(file, name, &realm.realm, &user.credentials)?;
        }
    }
    Ok(())
}

fn add(
    file: &mut TokenFile,
    name: &str,
    realm: &str,
    credentials: &[Credential],
) -> Result<(), TokenFileError> {
    for (number, credential) in (1_u64..).zip(credentials) {
        let mut losses = Vec::new();
        let item = match credential.kind.as_str() {
            "password" | "password-history" => {
                file.note(PASSWORDS);
                continue;
            }
            "otp" => credential.token(&mut losses),
            "webauthn" | "webauthn-passwordless" => Err(Omission::passkey()),
            "recovery-authn-codes" => {
                Err(Omission::unsupported("the export contains only hashes of the recovery codes"))
            }
            "totp" | "hotp" => Err(Omission::invalid(
                "unsupported Keycloak format; export from version 8 or later",
            )),
            kind => Err(Omission::other_kind(kind)),
        };
        // Only files that were written by hand have no ids.
        let serial = credential.id.clone().unwrap_or_else(|| format!("keycloak-{name}-{number}"));
        let place = format!("user {}, credential {number}", shown(name));
        let mut entry = Entry::new(place, serial, Owner::new(name, Some(realm)), item);
        entry.losses = losses;
        file.add(entry)?;
    }
    Ok(())
}

impl Credential {
    fn token(&self, losses: &mut Vec<String>) -> Result<Item, Omission> {
        let secret = self.secret_data.as_ref().ok_or_else(|| {
            Omission::invalid("the secret key is missing; only “kc.sh export” includes secret keys")
        })?;
        let secret: Secret =
            serde_json::from_str(secret).map_err(|_| Omission::invalid("invalid secretData"))?;
        let data: CredentialData =
            serde_json::from_str(self.credential_data.as_deref().unwrap_or_default())
                .map_err(|_| Omission::invalid("invalid credentialData"))?;
        let key = match data.secret_encoding.as_deref() {
            // The letters themselves are the key, although they may look like base32.
            None => Zeroizing::new(secret.value.as_bytes().to_vec()),
            Some(name) if name.eq_ignore_ascii_case("base32") => value::base32(&secret.value)?,
            Some(_) => return Err(Omission::invalid("unknown secretEncoding")),
        };
        let kind = value::kind(&data.sub_type)?;
        let parameters = Parameters {
            algorithm: data.algorithm.as_deref(),
            digits: data.digits,
            period_seconds: data.period,
        };
        let mut device = parameters.token(kind, &key, losses)?;
        device.label = shown(self.user_label.as_deref().unwrap_or_default());
        if kind == DeviceKind::Hotp {
            device.counter = data.counter.ok_or_else(|| Omission::invalid(NO_COUNTER))?;
        }
        Ok(Item::Token(device))
    }
}
