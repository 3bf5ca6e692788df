//! The servers of an LDAP directory, and the acceptance of their certificates.

use std::collections::BTreeMap;

use axum::extract::Path;
use watchword_api::{
    Advice, DirectoryEdit, DirectoryFields, DirectoryServerState, DirectoryServers, EditDirectory,
    LdapEdit, ListDirectoryFindings, ListDirectoryServers, Remedy, ShowDirectory,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, SecretBox, Stack, Table, Text, Tone, View, capital,
    sentence,
};
use crate::console::directory::page_of;
use crate::console::remedy;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let ldap = cx.call(ShowDirectory { name: name.clone() }).await?.record.ldap;
    let mut fingerprints = ldap.map(|ldap| ldap.fingerprints).unwrap_or_default();
    let found = cx.call(ListDirectoryServers { name: name.clone() }).await?;
    let unknown = unknown_fingerprints(&found);
    let is_reached = found.servers.iter().any(|server| server.state == DirectoryServerState::Ready);
    // A fingerprint would replace the authority by which the other servers are trusted.
    let needs_authority = fingerprints.is_empty() && found.has_trusted();
    let question = (!unknown.is_empty() && cx.may::<EditDirectory>()).then(|| {
        let card = Card::new("Untrusted certificates");
        if needs_authority {
            return card.with(Text::new(
                "Edit the directory and add the certificates of all issuing CAs.",
            ));
        }
        let shown = Field::hidden("fingerprints", unknown.join("\n"));
        card.with(unknown_certificates(&found)).with(Form::new(&cx, "Trust certificates", [shown]))
    });
    // The advice changes with the number of nodes. Without it, the servers are still worth a look.
    let advice = match is_reached {
        true => match cx.call(ListDirectoryFindings { name: name.clone() }).await {
            Ok(advice) => advice,
            Err(PageError::Refused { reason: why, .. }) => {
                vec![format!("cannot read the directory's lockout policy: {why}").into()]
            }
            Err(PageError::Unavailable) => {
                vec!["the directory's lockout policy is temporarily unavailable".to_owned().into()]
            }
            Err(error) => return Err(error),
        },
        false => Vec::new(),
    };
    let view = View::new(format!("Servers for {name}"))
        .lead("Servers are listed in failover order for this node.")
        .offering([Action::link(format!("Back to {name}"), &page)])
        .with(Card::of(table(&found)))
        .with_all(question)
        .with_all(advice_cards(&cx, &advice));
    cx.ask(view, async {
        // Only those that the administrator has seen, whatever the servers show by now.
        let mut accepted = cx.form().list("fingerprints");
        accepted.retain(|one| !fingerprints.contains(one));
        if accepted.is_empty() || needs_authority {
            return Err(PageError::refused("there are no new certificates to trust"));
        }
        fingerprints.extend(accepted);
        let edit = LdapEdit { fingerprints: Some(fingerprints), ..LdapEdit::default() };
        let body =
            DirectoryEdit { fields: Some(DirectoryFields::Ldap(edit)), ..DirectoryEdit::default() };
        cx.call(EditDirectory { name: name.clone(), body }).await?;
        cx.done(&cx.path, "Certificates trusted.")
    })
    .await
}

/// What the nodes advise about a directory. One button leads to all recommended lockout settings.
pub(super) fn advice_cards(cx: &ConsoleRequest, advice: &[Advice]) -> Vec<Card> {
    let (mut values, mut lockout, mut others) = (BTreeMap::new(), Vec::new(), Vec::new());
    for one in advice {
        if let Some(Remedy::ApplySettings { values: recommended }) = &one.remedy {
            values.extend(recommended.clone());
            lockout.push(Text::new(sentence(&one.text)));
        } else {
            others.push(remedy::notice(cx, Tone::Plain, one));
        }
    }
    let lockout = (!lockout.is_empty()).then(|| {
        let why = "With the current settings, password-guessing attacks against Watchword can lock out \
         directory accounts.";
        let apply = remedy::action(cx, &Remedy::ApplySettings { values });
        Card::new("Lockout settings")
            .with(Text::new(why))
            .with_all(lockout)
            .with(Actions::small(apply))
    });
    let others = (!others.is_empty()).then(|| Card::new("Notes").with_all(others));
    lockout.into_iter().chain(others).collect()
}

pub(super) fn table(found: &DirectoryServers) -> Table {
    let rows = found.servers.iter().map(|one| {
        let tone = Tone::of(one.state == DirectoryServerState::Ready);
        let site = if one.is_in_site { "Local site" } else { "" };
        vec![
            Cell::text(&one.server).note(site),
            Cell::pill(tone, one.state.as_str()).note(capital(&one.detail)),
        ]
    });
    Table::new(&["Server", "Status"], rows)
}

/// Each of them once: several servers may share a certificate.
pub(super) fn unknown_fingerprints(found: &DirectoryServers) -> Vec<String> {
    let mut all: Vec<_> = found.untrusted().filter_map(|it| it.fingerprint.clone()).collect();
    all.sort_unstable();
    all.dedup();
    all
}

pub(super) fn unknown_certificates(found: &DirectoryServers) -> Stack {
    let how = "Verify that each SHA-256 fingerprint matches the certificate on the server. The thumbprint \
     shown in Windows is a different hash. To get the SHA-256 value, run “certutil -v -store \
     My” on the server and look for “Cert Hash(sha256)”.";
    let mut all = Stack::default().with(Text::new(how));
    for server in found.untrusted() {
        let Some(fingerprint) = &server.fingerprint else { continue };
        let why = Text::notice(Tone::Warn, format!("{}:", server.server), sentence(&server.detail));
        all = all.with(why).with(SecretBox { text: fingerprint.clone() });
    }
    all
}
