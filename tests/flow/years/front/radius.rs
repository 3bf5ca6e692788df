//! The VPN gateway.

use std::time::Duration;

use anyhow::{Result, bail};
use watchword_radius::attribute::AttributeType;

use super::{Entry, Input};
use crate::harness::{Accepted, Answer, Asked, Nas, Question, Scene};
use crate::years::model::Place;

const POLL: Duration = Duration::from_millis(50);
const POLLS_MAX: u32 = 400;

pub(super) async fn sign_in(
    at: &Scene,
    vpn: &Nas,
    name: &str,
    place: Place,
    input: &Input,
) -> Result<Option<Entry>> {
    let address = place.address().to_string();
    let question = |typed: &str| {
        Question::login(name, typed).with(AttributeType::CALLING_STATION_ID, address.as_bytes())
    };
    let first = if input.is_one_step { input.in_one_field() } else { input.password.clone() };
    let Some(mut answer) = try_to_ask(at, vpn, &question(&first)).await? else {
        input.is_abandoned.set(true);
        input.is_unanswered.set(true);
        return Ok(None);
    };
    let mut took_code = input.is_one_step;
    if answer.code == Asked
        && let Some(code) = input.answer()
        && !input.is_one_step
    {
        answer = vpn.ask(&question(code).answering(&answer)).await;
        took_code = true;
    }
    Ok((answer.code == Accepted).then(|| Entry { took_code, credentials: Vec::new() }))
}

/// `None`: the node has dropped the request, because it cannot decide it.
async fn try_to_ask(at: &Scene, vpn: &Nas, question: &Question) -> Result<Option<Answer>> {
    let dropped = at.dropped("undecided");
    let sent = vpn.send(question);
    for _ in 0..POLLS_MAX {
        let answer = vpn.receive_within(POLL, &sent).await;
        if answer.is_some() || at.dropped("undecided") > dropped {
            return Ok(answer);
        }
    }
    bail!("the node neither answers a request nor drops it")
}
