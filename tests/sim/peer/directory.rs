//! A directory: a RADIUS server that the nodes ask over TLS. It recognises its users in every
//! spelling of their names, and by their mail addresses. The test decides which passwords it
//! accepts.

use std::rc::Rc;
use std::sync::Arc;

use rustls::ServerConfig;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio_rustls::TlsAcceptor;
use turmoil::net::TcpListener;
use watchword_api::{DirectoryFields, DirectorySpec, RadiusEdit};
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::{Code, Packet};
use watchword_radius::password::reveal;
use watchword_radius::reply::Reply;
use watchword_radius::secret::Secret;
use watchword_radius::stream::read_packet;

use crate::history::{Class, Event, SharedHistory};

/// Its name, in Watchword and in the network.
pub const CORP: &str = "corp";
const PORT: u16 = 2083;
/// How the users' names and mail addresses are made. In an address, the user's number is between
/// the two parts.
const PERSON: &str = "known ";
const MAIL: (&str, &str) = ("staff.", "@corp");

/// Returns the name of the user with this number.
pub fn name(number: usize) -> String {
    format!("{PERSON}{number}")
}

/// Returns spellings of `name` that all mean the same user to the directory.
pub fn spellings(name: &str) -> [String; 4] {
    let number = name.trim_start_matches(PERSON);
    [
        name.to_owned(),
        format!(" {} ", name.to_uppercase().replace(' ', "  ")),
        // With a no-break space.
        name.replace(' ', "\u{a0}"),
        format!("{}{number}{}", MAIL.0, MAIL.1),
    ]
}

/// Returns the name of the user that a spelling means.
pub fn folded(name: &str) -> String {
    let name = name.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    let number = name.strip_prefix(MAIL.0).map(|rest| rest.trim_end_matches(MAIL.1));
    number.map_or(name.clone(), |number| format!("{PERSON}{number}"))
}

/// The attributes in the answer for an accepted user.
pub type ReplyAttributes = Vec<(AttributeType, Vec<u8>)>;

/// Checks a user name, as [`folded`] returns it, and a password. Returns the attributes of the
/// answer if it accepts them. With a State among them, the answer is a challenge.
pub type PasswordCheck = Rc<dyn Fn(&str, &str) -> Option<ReplyAttributes>>;

/// The directory as administrators add it. The nodes recognise it by the `fingerprint` of its
/// certificate.
pub fn directory(fingerprint: String) -> DirectorySpec {
    DirectorySpec {
        name: CORP.to_owned(),
        fields: DirectoryFields::Radius(RadiusEdit {
            servers: Some(vec![format!("radsec://{CORP}")]),
            fingerprints: Some(vec![fingerprint]),
            timeout_ms: Some(1_000),
            ..RadiusEdit::default()
        }),
    }
}

/// Serves for ever, with the certificate in `tls_config`.
///
/// # Errors
/// When it cannot listen.
pub async fn run(tls_config: Arc<ServerConfig>, check: PasswordCheck) -> turmoil::Result {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        let (handshake, check) =
            (TlsAcceptor::from(tls_config.clone()).accept(stream), check.clone());
        spawn_local(async move {
            if let Ok(stream) = handshake.await {
                // If a node dies, nobody waits for the answer.
                drop(serve(stream, &check).await);
            }
        });
    }
}

async fn serve(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    check: &PasswordCheck,
) -> anyhow::Result<()> {
    let (secret, mut request) = (Secret::of_radsec(), Vec::new());
    while read_packet(&mut stream, &mut request).await? {
        let packet = Packet::parse(&request)?;
        let mut buffer = Vec::new();
        let (code, said) = match packet.code {
            Code::AccessRequest => match asked(&packet, &secret, check)? {
                Some(said) if said.iter().any(|(kind, _)| *kind == AttributeType::STATE) => {
                    (Code::AccessChallenge, said)
                }
                Some(said) => (Code::AccessAccept, said),
                None => (Code::AccessReject, ReplyAttributes::new()),
            },
            Code::AccountingRequest => (Code::AccountingResponse, ReplyAttributes::new()),
            _ => (Code::AccessAccept, ReplyAttributes::new()),
        };
        let mut reply = Reply::start(&mut buffer, code, &packet);
        for (kind, value) in &said {
            reply.attributes.push(*kind, value)?;
        }
        stream.write_all(reply.sign(&secret)?).await?;
        stream.flush().await?;
    }
    Ok(())
}

fn asked(
    packet: &Packet<'_>,
    secret: &Secret,
    check: &PasswordCheck,
) -> anyhow::Result<Option<ReplyAttributes>> {
    let name = folded(packet.first_text(AttributeType::USER_NAME).unwrap_or_default());
    let Some(hidden) = packet.first(AttributeType::USER_PASSWORD) else {
        return Ok(check(&name, ""));
    };
    let password = reveal(hidden, secret, &packet.authenticator)?;
    Ok(check(&name, &String::from_utf8_lossy(password.as_bytes())))
}

/// Accepts each password of the users of [`Class::Known`] once.
pub(crate) fn takes_once(history: SharedHistory) -> PasswordCheck {
    Rc::new(move |name, password| {
        let mut history = history.borrow_mut();
        let mut people = history.people.iter_mut().enumerate();
        let (person, one) =
            people.find(|(_, one)| one.class == Class::Known && one.name == name)?;
        let shown = one.once.iter().position(|other| other.text == password)?;
        let first = !std::mem::replace(&mut one.once[shown].is_taken, true);
        history.note(Event::Shown(person, shown));
        // The directory's own name for the user, who may have typed another spelling.
        first.then(|| vec![(AttributeType::USER_NAME, name.as_bytes().to_vec())])
    })
}
