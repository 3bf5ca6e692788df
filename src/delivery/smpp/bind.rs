//! The first request of a session, `bind_transceiver` (SMPP 3.4 section 4.1.5).
//!
//! The library allows only the eight letters of a password in the standard, but some centres issue
//! longer ones. So this module writes the request itself.

use std::io;

use rusmpp::CommandStatus;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use watchword_base::connect::Wire;

use super::refused;
use crate::message::Account;
use crate::{Fault, ProviderError, malformed};

const BIND: u32 = 0x0000_0009;
/// The possible answers: `bind_transceiver_resp`, and `generic_nack` if the request was not
/// understood.
const ANSWERS: [u32; 2] = [0x8000_0009, 0x8000_0000];
const HEADER_BYTES: u32 = 16;
/// More bytes than any answer has.
const ANSWER_BYTES_MAX: u32 = 4_096;
const VERSION_3_4: u8 = 0x34;

/// Logs in at the centre.
pub(super) async fn bind(wire: &mut Wire, account: Option<&Account>) -> Result<(), ProviderError> {
    wire.write_all(&request(account)?).await.map_err(ProviderError::Connect)?;
    wire.flush().await.map_err(ProviderError::Connect)?;
    // No text was sent yet, so every failure here allows a retry.
    match answer(wire).await.map_err(ProviderError::Connect)? {
        CommandStatus::EsmeRok => Ok(()),
        status => Err(match refused(status) {
            // There is no recipient yet, so the account must be wrong.
            ProviderError::Refused { fault: Fault::Recipient, said, .. } => {
                ProviderError::refused(Fault::Ours, said)
            }
            error => error,
        }),
    }
}

fn request(account: Option<&Account>) -> Result<Vec<u8>, ProviderError> {
    let (name, password) = account.map_or(("", ""), |(name, password)| (&**name, password));
    if [name, password].iter().any(|text| text.contains('\0')) {
        return Err(malformed("the account name and password must not contain a null byte"));
    }
    // Empty system type, version 3.4, unknown type of number and numbering plan, and no address
    // range.
    let rest = [0, VERSION_3_4, 0, 0, 0];
    let body = [name.as_bytes(), &[0], password.as_bytes(), &[0], &rest].concat();
    let length = u32::try_from(body.len()).map_err(|_| malformed("the password is too long"))?;
    let header = [HEADER_BYTES + length, BIND, 0, 1].map(u32::to_be_bytes);
    Ok([header.as_flattened(), &body].concat())
}

async fn answer(wire: &mut Wire) -> io::Result<CommandStatus> {
    loop {
        let (length, id) = (wire.read_u32().await?, wire.read_u32().await?);
        let (status, _number) = (wire.read_u32().await?, wire.read_u32().await?);
        let body = length.checked_sub(HEADER_BYTES).filter(|_| length <= ANSWER_BYTES_MAX);
        let body = body
            .ok_or_else(|| io::Error::other("the server did not return a valid SMPP response"))?;
        wire.read_exact(&mut vec![0; body as usize]).await?;
        if ANSWERS.contains(&id) {
            return Ok(status.into());
        }
    }
}
