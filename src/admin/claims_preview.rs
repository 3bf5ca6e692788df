//! What an application would be told about a user. It asks [`Identity`], as the fronts do, and decides
//! nothing itself.

use std::borrow::Cow;

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AccessVerdict, AccessView, ClaimType, ClaimsPreview, ClaimsQuery,
    PREVIEW_SCOPE_DEFAULT, PreviewClaim, PreviewNote, PreviewNoteCode, PreviewPart,
    PreviewPartKind, UserAccessQuery,
};
use watchword_base::compiled_here;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    NameIdFormat, OidcClient, ProxyClient, SamlClient, UserAttribute, WebProtocol,
};
use watchword_core::web::Identity;
use watchword_core::web::claims::{ClaimValue, EMAIL_VERIFIED};
use watchword_domain_applications::client::invalid;
use watchword_domain_applications::client::web::saml::{FORMATS, NAME_FORMATS, word};

use crate::Dispatcher;

/// The size of a cookie, and of nginx's buffer for the headers of an answer.
const USUAL_LIMIT_BYTES: usize = 4_096;
/// About what a JWT needs for its header, its signature and the claims that describe the sign-in.
const JWT_OVERHEAD_BYTES: usize = 1_000;
const NAME_ID: &str = "NameID";

#[compiled_here]
impl Handler<api::PreviewClaims> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::PreviewClaims) -> Result<ClaimsPreview> {
        let admin = &self.admin(caller);
        let state = admin.state_for(api::PreviewClaims::NEEDS).await?;
        let (client, _) = find_client(&state, &op.name)?;
        let ClaimsQuery { user, scope } = op.query;
        let name = user.ok_or_else(|| AdminError::field("user", "specify a user"))?;
        let (user, _) = admin.find_visible(&state, Permission::SeeUsers, &name)?;
        let Some(identity) = state.identity(user, client, &admin.logins.web.identifiers) else {
            return unsupported();
        };
        let mut preview = match &identity.application.protocol {
            WebProtocol::Oidc(oidc) => tokens(identity, oidc, scope.as_deref())?,
            WebProtocol::Entra(_) => return unsupported(),
            WebProtocol::Saml(_) | WebProtocol::Proxy(_) if scope.is_some() => {
                let reason = "scopes apply only to OpenID Connect applications";
                return Err(AdminError::field("scope", reason));
            }
            WebProtocol::Saml(saml) => assertion(identity, saml),
            WebProtocol::Proxy(proxy) => headers(identity, proxy),
        };
        preview.notes.extend(preview.parts.iter().filter_map(size_note));
        let query = UserAccessQuery { application: Some(op.name), from: None };
        let access = admin.call(api::ShowUserAccess { user: name, query }).await?;
        if let Some(note) = access.first().and_then(|it| access_note(&it.access)) {
            preview.notes.insert(0, note);
        }
        Ok(preview)
    }
}

fn unsupported() -> Result<ClaimsPreview> {
    invalid("claims can be previewed only for OpenID Connect, SAML and forward-auth applications")
}

fn tokens(
    identity: Identity<'_>,
    client: &OidcClient,
    requested: Option<&str>,
) -> Result<ClaimsPreview> {
    let scope = granted_scope(client, requested.unwrap_or(PREVIEW_SCOPE_DEFAULT))?;
    let part = |kind: PreviewPartKind, scope: &str| {
        let claims = identity.claims(client, scope).into_iter();
        PreviewPart { kind, claims: claims.map(|(name, value)| json_claim(name, value)).collect() }
    };
    let mut parts = vec![
        part(PreviewPartKind::IdToken, &client.id_token_scope(&scope)),
        part(PreviewPartKind::UserInfo, &scope),
    ];
    if !client.audience.is_empty() {
        parts.push(part(PreviewPartKind::AccessToken, &scope));
    }
    let claims = identity.claims(client, &scope);
    let mut sources = client.claim_sources(&scope);
    let mut notes = Vec::new();
    for attribute in client.attributes.iter() {
        let values = identity.values(&attribute.value);
        let Some(declared) = attribute.claim_type.filter(|_| !values.is_empty()) else { continue };
        let name = &*attribute.name;
        sources.remove(name);
        if !claims.contains_key(name) {
            let text = format!(
                "the claim {name} is not sent: it must be a single {}, and this user has {values:?}",
                declared.name()
            );
            notes.push(note(PreviewNoteCode::WrongType, Some(name), text));
        }
    }
    notes.extend(value_notes(identity, sources));
    if claims.get(EMAIL_VERIFIED) == Some(&ClaimValue::Flag(false)) {
        let text = "the claim email_verified is false, so some applications deny the sign-in; it is true \
                    only for an email address that no other user has, from an administrator, a directory, \
                    or a SCIM source that is limited to its domain";
        notes.push(note(PreviewNoteCode::EmailUnverified, Some(EMAIL_VERIFIED), text.to_owned()));
    }
    Ok(ClaimsPreview { parts, notes })
}

/// The scopes of a sign-in that has `requested` some. A mistyped one would give a wrong preview.
fn granted_scope(client: &OidcClient, requested: &str) -> Result<String> {
    let mut scopes: Vec<_> = requested.split_whitespace().collect();
    if let Some(unknown) = scopes.iter().find(|scope| !OidcClient::SCOPES.contains(*scope)) {
        let known = OidcClient::SCOPES.join(", ");
        let reason = format!("invalid scope {unknown:?}; valid values: {known}");
        return Err(AdminError::field("scope", reason));
    }
    scopes.extend(client.default_scopes.iter().map(|scope| &**scope));
    Ok(scopes.join(" "))
}

fn json_claim(name: String, value: ClaimValue) -> PreviewClaim {
    let (value_type, values) = match value {
        ClaimValue::Text(text) => (ClaimType::Text, vec![text]),
        ClaimValue::List(texts) => (ClaimType::List, texts),
        ClaimValue::Flag(flag) => (ClaimType::Boolean, vec![flag.to_string()]),
        ClaimValue::Number(number) => (ClaimType::Number, vec![number.to_string()]),
    };
    PreviewClaim { name, values, value_type, format: None }
}

/// The assertion for a request that asks for no NameID format.
fn assertion(identity: Identity<'_>, client: &SamlClient) -> ClaimsPreview {
    let format = client.name_id_format.unwrap_or(NameIdFormat::Unspecified);
    let mut notes = Vec::new();
    let mut name_id = PreviewClaim {
        name: NAME_ID.to_owned(),
        values: Vec::new(),
        value_type: ClaimType::Random,
        format: None,
    };
    if let Some(source) = client.name_id_source(format) {
        name_id = claim(identity, NAME_ID, &source);
        let count = name_id.values.len();
        if let [value] = identity.stored_values(&source).as_slice()
            && !identity.owns_name_id(client, &source, value)
        {
            let text = format!(
                "the sign-in would fail: another user also has the NameID {value:?}; edit one of \
                 the users, or select another NameID value"
            );
            notes.push(note(PreviewNoteCode::NameIdRefused, Some(NAME_ID), text));
        } else if count != 1 {
            let text = format!(
                "the sign-in would fail: the NameID requires exactly one value for {source}, and \
                 this user has {count}; edit the user, or select another NameID value"
            );
            notes.push(note(PreviewNoteCode::NameIdRefused, Some(NAME_ID), text));
        }
    }
    name_id.format = Some(word(&FORMATS, Some(format)));
    let attributes = client.attributes.iter().map(|it| PreviewClaim {
        format: client.name_format_of(&it.name).map(|format| word(&NAME_FORMATS, Some(format))),
        ..claim(identity, &it.name, &it.value)
    });
    let parts = vec![
        PreviewPart { kind: PreviewPartKind::Subject, claims: vec![name_id] },
        PreviewPart { kind: PreviewPartKind::Attributes, claims: attributes.collect() },
    ];
    notes.extend(value_notes(identity, client.attributes.iter().map(|it| (&*it.name, &it.value))));
    ClaimsPreview { parts, notes }
}

fn headers(identity: Identity<'_>, client: &ProxyClient) -> ClaimsPreview {
    let standard = ProxyClient::HEADERS;
    let mut sources: Vec<_> = standard.iter().map(|(name, source)| (*name, source)).collect();
    sources.extend(client.attributes.iter().map(|it| (&*it.name, &it.value)));
    let claims = sources.iter().map(|&(name, source)| claim(identity, name, source)).collect();
    let parts = vec![PreviewPart { kind: PreviewPartKind::Headers, claims }];
    ClaimsPreview { parts, notes: value_notes(identity, sources) }
}

/// An attribute or a header. It is sent even if it has no value.
fn claim(identity: Identity<'_>, name: &str, source: &UserAttribute) -> PreviewClaim {
    let values: Vec<_> = identity.values(source).into_iter().map(Cow::into_owned).collect();
    let is_list = values.len() > 1 || *source == UserAttribute::Groups;
    let value_type = if is_list { ClaimType::List } else { ClaimType::Text };
    PreviewClaim { name: name.to_owned(), values, value_type, format: None }
}

fn value_notes<'a>(
    identity: Identity<'_>,
    sources: impl IntoIterator<Item = (&'a str, &'a UserAttribute)>,
) -> Vec<PreviewNote> {
    let notes = sources.into_iter().filter_map(|(name, source)| {
        let is_groups = *source == UserAttribute::Groups;
        let is_filtered = is_groups && !identity.application.group_filter.is_empty();
        let (code, finding) = match identity.values(source).len() {
            0 if is_filtered => (
                PreviewNoteCode::MissingValue,
                "none of this user's groups match the group filter".to_owned(),
            ),
            0 if *source == UserAttribute::Mail && identity.has_foreign_mail() => (
                PreviewNoteCode::MissingValue,
                "this user's email address belongs to another user, so it is not sent".to_owned(),
            ),
            0 => (PreviewNoteCode::MissingValue, format!("this user has no value for {source}")),
            count if count > 1 && !is_groups => (
                PreviewNoteCode::MultipleValues,
                format!("this user has {count} values for {source}, and all are sent"),
            ),
            _ => return None,
        };
        Some(note(code, Some(name), format!("{finding} (mapped to {name})")))
    });
    notes.collect()
}

/// Only tokens and headers meet a limit. The others travel in the body of a message.
fn size_note(part: &PreviewPart) -> Option<PreviewNote> {
    let names: usize = part.claims.iter().map(|it| it.name.len() + 4).sum();
    let values = part.claims.iter().flat_map(|it| &it.values);
    let (what, bytes) = match part.kind {
        PreviewPartKind::IdToken | PreviewPartKind::AccessToken => {
            // Each value has quotes and a comma, and base64 adds a third.
            let json = names + values.map(|it| it.len() + 3).sum::<usize>();
            let is_id = part.kind == PreviewPartKind::IdToken;
            (if is_id { "ID token" } else { "access token" }, json * 4 / 3 + JWT_OVERHEAD_BYTES)
        }
        PreviewPartKind::Headers => {
            // Each value has a comma, and percent-encoding triples what is not ASCII.
            let encoded = |it: &String| it.len() + 2 * it.bytes().filter(|b| !b.is_ascii()).count();
            ("headers", names + values.map(|it| encoded(it) + 1).sum::<usize>())
        }
        PreviewPartKind::UserInfo
        | PreviewPartKind::Subject
        | PreviewPartKind::Attributes
        | PreviewPartKind::Other => return None,
    };
    (bytes > USUAL_LIMIT_BYTES).then(|| {
        let text = format!(
            "the {what} would be about {} KB, and many cookies and proxies are limited to 4 KB; \
             set a group filter to send fewer groups",
            bytes.div_ceil(1_024)
        );
        note(PreviewNoteCode::TooLarge, None, text)
    })
}

fn access_note(access: &AccessView) -> Option<PreviewNote> {
    (!access.verdict.is_open()).then(|| {
        let lacks_method = access.verdict == AccessVerdict::NoMethod;
        let reason =
            if lacks_method { access.verdict.label().to_owned() } else { access.rule_text() };
        let text = format!("this user cannot sign in to the application now ({reason})");
        note(PreviewNoteCode::NoAccess, None, text)
    })
}

fn note(code: PreviewNoteCode, claim: Option<&str>, text: String) -> PreviewNote {
    PreviewNote { code, claim: claim.map(str::to_owned), text }
}
