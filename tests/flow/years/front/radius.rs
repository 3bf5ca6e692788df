//! The VPN gateway.

use watchword_radius::attribute::AttributeType;

use super::{Entry, Input};
use crate::harness::{Accepted, Asked, Nas, Question};
use crate::years::model::Place;

pub(super) async fn sign_in(vpn: &Nas, name: &str, place: Place, input: &Input) -> Option<Entry> {
    let address = place.address().to_string();
    let question = |typed: &str| {
        Question::login(name, typed).with(AttributeType::CALLING_STATION_ID, address.as_bytes())
    };
    let first = if input.is_one_step { input.in_one_field() } else { input.password.clone() };
    let mut answer = vpn.ask(&question(&first)).await;
    let mut took_code = input.is_one_step;
    if answer.code == Asked
        && let Some(code) = input.answer()
        && !input.is_one_step
    {
        answer = vpn.ask(&question(code).answering(&answer)).await;
        took_code = true;
    }
    (answer.code == Accepted).then(|| Entry { took_code, credentials: Vec::new() })
}
