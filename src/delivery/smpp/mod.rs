//! SMS over SMPP 3.4. The session with the short message service centre stays open.

mod bind;
mod incoming;
#[cfg(test)]
mod tests;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, StreamExt};
use rusmpp::extra::concatenation::{Concatenation, Concatenator, SubmitSmMultipartExt};
use rusmpp::extra::encoding::gsm7bit::Gsm7BitUnpacked;
use rusmpp::pdus::{DeliverSmResp, SubmitSm};
use rusmpp::types::{COctetString, EmptyOrFullCOctetString};
use rusmpp::values::{DataCoding, Npi, RegisteredDelivery, Ton};
use rusmpp::{CommandStatus, Pdu};
use rusmppc::error::Error;
use rusmppc::{ConnectionBuilder, Event};
use rustls::ClientConfig;
use tokio::sync::{Mutex, mpsc};
use tokio::time::timeout;
use tokio_util::sync::{CancellationToken, DropGuard};
use watchword_core::directory::Trust;

use super::message::{Account, Connectors, Sms};
use super::redact::redact;
use super::sms_report::SmsReport;
use super::{Fault, ProviderError, connect};
use watchword_base::random;
use watchword_keys::tls::tls_client;

/// The longest message, in bytes: a whole text in the GSM alphabet, one part of a longer text, and
/// a message in UCS-2 (3GPP TS 23.040 section 9.2.3.24.1). The header of a part has six bytes, but
/// takes the space of seven GSM letters.
const GSM_BYTES: usize = 160;
const GSM_PART_BYTES: usize = 159;
const UCS2_BYTES: usize = 140;
/// Asks only for a receipt with the final state of an SMS (SMPP 3.4 section 5.2.17).
const FINAL_RECEIPT: u8 = 1;

/// A session. It ends when this is dropped.
struct SmppSession {
    client: rusmppc::Client,
    _end: DropGuard,
}

/// The client of one centre.
pub(super) struct SmppCarrier {
    address: (Arc<str>, u16),
    tls: Option<Arc<ClientConfig>>,
    account: Option<Account>,
    sender: Arc<str>,
    timeout: Duration,
    connectors: Connectors,
    session: Mutex<Option<SmppSession>>,
}

impl SmppCarrier {
    /// Creates a client without session.
    pub(super) fn new(
        address: (Arc<str>, u16),
        trust: Option<&Trust>,
        account: Option<Account>,
        sender: Arc<str>,
        timeout: Duration,
        connectors: &Connectors,
    ) -> Result<Self, ProviderError> {
        let tls = trust.map(tls_client).transpose().map_err(ProviderError::Trust)?.map(Arc::new);
        let (connectors, session) = (connectors.clone(), Mutex::default());
        Ok(Self { address, tls, account, sender, timeout, connectors, session })
    }

    /// Sends an SMS.
    pub(super) async fn text(&self, text: &Sms) -> Result<(), ProviderError> {
        let mut parts = self.message(&text.number, &text.text)?;
        if let Some(validity) = text.valid_seconds.and_then(validity_period) {
            parts.iter_mut().for_each(|part| part.validity_period = validity.clone());
        }
        let session = self.session_in_time().await?;
        for (number, part) in parts.into_iter().enumerate() {
            let taken = session.submit_sm(part).await.map_err(|error| match error {
                // The centre has already accepted a part of the text.
                error if number > 0 => ProviderError::Unknown(error.to_string()),
                Error::UnexpectedResponse { response } => refused(response.status()),
                Error::Encode(error) => ProviderError::Malformed(error.to_string()),
                error => ProviderError::Unknown(error.to_string()),
            })?;
            tracing::debug!(message = ?taken.message_id(), "SMS accepted");
        }
        Ok(())
    }

    /// Opens the session, so that the centre can send the SMS of users.
    pub(super) async fn listen(&self) -> Result<(), ProviderError> {
        self.session_in_time().await.map(drop)
    }

    /// Returns the session. If another task is already opening it, this waits for it, for up to the
    /// time-out.
    async fn session_in_time(&self) -> Result<rusmppc::Client, ProviderError> {
        let session = timeout(self.timeout, self.session()).await;
        session.unwrap_or_else(|late| Err(ProviderError::Connect(late.into())))
    }

    /// Splits an SMS into as many parts as necessary. Uses the GSM alphabet (3GPP TS 23.038) if it
    /// has all letters of the text, otherwise UCS-2.
    fn message(&self, number: &str, text: &str) -> Result<Vec<SubmitSm>, ProviderError> {
        let malformed = |what: &str| ProviderError::Malformed(what.to_owned());
        let digits = |number: &str| number.trim_start_matches('+').to_owned();
        // The sender is a number with country code, a short number, or a name.
        let (kind, plan) = match self.sender.strip_prefix('+') {
            Some(_) => (Ton::International, Npi::Isdn),
            None if self.sender.bytes().all(|byte| byte.is_ascii_digit()) => {
                (Ton::Unknown, Npi::Unknown)
            }
            None => (Ton::Alphanumeric, Npi::Unknown),
        };
        let sender = COctetString::from_string(digits(&self.sender));
        let number = COctetString::from_string(digits(number));
        let [reference] = random::bytes().map_err(|error| malformed(&error.to_string()))?;
        let message = SubmitSm::builder()
            .source_addr_ton(kind)
            .source_addr_npi(plan)
            .source_addr(sender.map_err(|_| malformed("the sender exceeds 20 characters"))?)
            .dest_addr_ton(Ton::International)
            .dest_addr_npi(Npi::Isdn)
            .destination_addr(number.map_err(|_| malformed("the phone number is too long"))?)
            .registered_delivery(RegisteredDelivery::from(FINAL_RECEIPT))
            .build();
        let size = match Gsm7BitUnpacked::new().encode_to_vec(text) {
            Ok(bytes) if bytes.len() <= GSM_BYTES => GSM_BYTES,
            Ok(_) => GSM_PART_BYTES,
            Err(_) => UCS2_BYTES,
        };
        let parts = message.multipart(text).reference_u8(reference).max_short_message_size(size);
        let parts = parts.gsm7bit_unpacked().fallback(Utf16).build();
        parts.map_err(|_| malformed("the SMS is too long"))
    }

    /// Returns the session, a new one if necessary.
    async fn session(&self) -> Result<rusmppc::Client, ProviderError> {
        // Other tasks wait for the same session.
        let mut session = self.session.lock().await;
        if let Some(open) = session.as_ref().filter(|open| open.client.is_active()) {
            return Ok(open.client.clone());
        }
        let (host, port) = &self.address;
        let wire = connect(&self.connectors.dial, host, *port, self.tls.as_ref()).await;
        let mut wire = wire.map_err(ProviderError::Connect)?;
        bind::bind(&mut wire, self.account.as_ref()).await?;
        let (client, events) =
            ConnectionBuilder::new().response_timeout(self.timeout).connected(wire);
        let stop = CancellationToken::new();
        let end = stop.clone().drop_guard();
        // This task holds the client too. Dropping `SmppSession` stops it.
        tokio::spawn(stop.run_until_cancelled_owned(follow(
            client.clone(),
            events,
            self.connectors.news.clone(),
        )));
        *session = Some(SmppSession { client: client.clone(), _end: end });
        Ok(client)
    }
}

/// So many seconds as a relative time (SMPP 3.4 section 7.1.1.2), which needs no agreement on the clock.
fn validity_period(seconds: u64) -> Option<EmptyOrFullCOctetString<17>> {
    let hours = seconds / 3_600;
    let minutes = seconds / 60 % 60;
    format!("0000{:02}{:02}{minutes:02}{:02}000R", hours / 24, hours % 24, seconds % 60)
        .parse()
        .ok()
}

/// UCS-2 as phones read it. A letter outside UCS-2, such as an emoji, takes the space of two
/// letters (RFC 2781). Both halves must stay in one part.
struct Utf16;

impl Concatenator for Utf16 {
    type Error = Infallible;

    fn concatenate(
        &self,
        text: &str,
        size: usize,
        header: usize,
    ) -> Result<(Concatenation, DataCoding), Infallible> {
        let bytes = |units: &[u16]| units.iter().flat_map(|unit| unit.to_be_bytes()).collect();
        let whole: Vec<u8> = bytes(&text.encode_utf16().collect::<Vec<_>>());
        if whole.len() <= size {
            return Ok((Concatenation::Single(whole), DataCoding::Ucs2));
        }
        let (mut parts, mut part) = (Vec::new(), Vec::new());
        for letter in text.chars() {
            let mut letter: Vec<u8> = bytes(letter.encode_utf16(&mut [0; 2]));
            if part.len() + letter.len() > size.saturating_sub(header) {
                parts.push(std::mem::take(&mut part));
            }
            part.append(&mut letter);
        }
        parts.push(part);
        Ok((Concatenation::Concatenated(parts), DataCoding::Ucs2))
    }
}

/// Answers what the centre sends by itself, until the session ends.
async fn follow(
    client: rusmppc::Client,
    mut events: impl Stream<Item = Event> + Unpin,
    news: mpsc::Sender<SmsReport>,
) {
    while let Some(event) = events.next().await {
        let command = match event {
            Event::Incoming(command) => command,
            Event::Error(error) => {
                let error = redact(&error.to_string());
                tracing::debug!(error, "the SMPP session failed");
                continue;
            }
        };
        let number = command.sequence_number();
        let answered = match command.pdu() {
            Some(Pdu::DeliverSm(said)) => {
                if let Some(one) = incoming::news(said) {
                    // If the queue is full, nobody has read it for a long time.
                    drop(news.try_send(one));
                }
                client.deliver_sm_resp(number, DeliverSmResp::default()).await
            }
            // A centre that gets no answer may refuse the next session.
            Some(Pdu::Unbind) => match client.unbind_resp(number).await {
                Ok(()) => client.close().await,
                failed => failed,
            },
            _ => Ok(()),
        };
        if answered.is_err() {
            return;
        }
    }
}

/// Finds the cause when a centre refuses a request (SMPP 3.4 section 5.1.3).
fn refused(status: CommandStatus) -> ProviderError {
    let fault = match status {
        CommandStatus::EsmeRthrottled
        | CommandStatus::EsmeRmsgqful
        | CommandStatus::EsmeRsyserr
        | CommandStatus::EsmeRxTAppn
        // Accounts have a limited number of sessions, and a broken one may still count.
        | CommandStatus::EsmeRalybnd
        | CommandStatus::EsmeRbindfail => Fault::NOT_NOW,
        CommandStatus::EsmeRinvpaswd
        | CommandStatus::EsmeRinvsysid
        | CommandStatus::EsmeRinvsystyp
        | CommandStatus::EsmeRinvbndsts
        | CommandStatus::EsmeRinvsrcadr => Fault::Ours,
        _ => Fault::Recipient,
    };
    ProviderError::refused(fault, format!("{status:?}"))
}
