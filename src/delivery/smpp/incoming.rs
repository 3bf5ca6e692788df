//! Reads what a centre sends by itself (`deliver_sm`): receipts for SMS, and SMS from users.

use rusmpp::pdus::DeliverSm;
use rusmpp::tlvs::TlvValue;
use rusmpp::values::MessageState;

use crate::sms_report::SmsReport;

/// The states in a receipt for an SMS that will not arrive (SMPP 3.4 section 5.2.28).
const LOST: [&str; 4] = ["stat:UNDELIV", "stat:EXPIRED", "stat:REJECTD", "stat:DELETED"];
/// The bits of `esm_class` that mark a receipt, and a header before the text (SMPP 3.4 section
/// 5.2.12).
const KIND: u8 = 0x3c;
const HAS_HEADER: u8 = 0x40;

/// Reads the event in a message, if there is one.
pub(super) fn news(said: &DeliverSm) -> Option<SmsReport> {
    let class = u8::from(said.esm_class);
    let values = || said.tlvs().iter().filter_map(|one| one.value());
    // This replaces the short message (SMPP 3.4 section 5.3.2.32).
    let payload = values().find_map(|value| match value {
        TlvValue::MessagePayload(payload) => Some(payload.value.as_ref()),
        _ => None,
    });
    let text: &[u8] = payload.unwrap_or_else(|| said.short_message().as_ref());
    let text = match text.split_first() {
        Some((length, rest)) if class & HAS_HEADER != 0 => rest.get(usize::from(*length)..)?,
        _ => text,
    };
    let (number, text) = (said.source_addr.to_string(), decoded(text, said.data_coding.into()));
    if class & KIND == 0 {
        return SmsReport::answered(&number, &text);
    }
    let state = values().find_map(|value| match value {
        TlvValue::MessageState(state) => Some(*state),
        _ => None,
    });
    is_lost(&text, state).then(|| SmsReport::lost(&number))
}

/// Decodes an SMS in UCS-2, or in an alphabet with the same letters and digits as ASCII (3GPP TS
/// 23.038 section 4).
fn decoded(text: &[u8], coding: u8) -> String {
    if coding & 0xcc != 0x08 {
        return text.iter().copied().map(char::from).collect();
    }
    let units = text.as_chunks().0.iter().copied().map(u16::from_be_bytes);
    String::from_utf16_lossy(&units.collect::<Vec<_>>())
}

/// Whether a receipt says that an SMS did not arrive: in its text, such as `id:… stat:UNDELIV
/// err:001 text:…` (SMPP 3.4 appendix B), or in its state. Logs that without the text itself, which
/// is private.
fn is_lost(text: &str, state: Option<MessageState>) -> bool {
    let is_told = |word: &&str| word.starts_with("stat:") || word.starts_with("err:");
    let said: Vec<&str> = text.split_whitespace().filter(is_told).collect();
    let is_lost = LOST.iter().any(|status| said.contains(status))
        || matches!(
            state,
            Some(
                MessageState::Expired
                    | MessageState::Deleted
                    | MessageState::Undeliverable
                    | MessageState::Rejected
            )
        );
    if is_lost {
        tracing::warn!(receipt = said.join(" "), ?state, "SMS not delivered");
    }
    is_lost
}

#[cfg(test)]
mod tests {
    use rusmpp::tlvs::MessageDeliveryRequestTlvValue as Beside;
    use rusmpp::types::{AnyOctetString, COctetString, OctetString};
    use rusmpp::values::{DataCoding, EsmClass, MessagePayload};

    use super::*;
    use crate::sms_report::SmsEvent;

    fn said(class: u8, coding: u8, text: &[u8]) -> DeliverSm {
        let coding = if coding == 8 { DataCoding::Ucs2 } else { DataCoding::McSpecific };
        DeliverSm::builder()
            .source_addr(COctetString::from_string("493022730000".to_owned()).expect("a number"))
            .esm_class(EsmClass::from(class))
            .data_coding(coding)
            .short_message(OctetString::from_slice(text).expect("short"))
            .build()
    }

    fn answer(said: &DeliverSm) -> Option<String> {
        match news(said)?.event {
            SmsEvent::Answered(digits) => Some(digits.to_string()),
            SmsEvent::Lost => Some("lost".to_owned()),
        }
    }

    #[test]
    fn an_answer_is_read_in_each_coding_and_place() {
        let wide: Vec<u8> = "Код: 123456".encode_utf16().flat_map(u16::to_be_bytes).collect();
        // Part 1 of 1 of text 18.
        let header = [&[5, 0, 3, 18, 1, 1][..], b"123456"].concat();
        let mut long = said(0, 0, b"");
        long.push_tlv(Beside::MessagePayload(MessagePayload::new(AnyOctetString::from_slice(
            b"123456",
        ))));
        for said in [said(0, 0, b"123456"), said(0, 8, &wide), said(0x40, 0, &header), long] {
            assert_eq!(answer(&said).as_deref(), Some("123456"), "{said:?}");
        }
        assert_eq!(answer(&said(0x40, 0, &[200, 1])), None, "the header is longer than all");
    }

    #[test]
    fn a_receipt_tells_of_a_lost_text_in_words_or_beside_them() {
        let mut state = said(4, 0, b"");
        state.push_tlv(Beside::MessageState(MessageState::Undeliverable));
        for (said, expected) in [
            (said(4, 0, b"id:1 stat:UNDELIV err:001 text:123456"), Some("lost")),
            (said(4, 0, b"id:1 stat:DELIVRD err:000 text:123456"), None),
            (state, Some("lost")),
        ] {
            assert_eq!(answer(&said).as_deref(), expected, "{said:?}");
        }
    }
}
