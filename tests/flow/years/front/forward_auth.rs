//! The intranet, behind a proxy that asks the node about each request.

use anyhow::{Result, ensure};

use super::{Credential, Entry, Input, page, use_all_sources};
use crate::harness::{Loaded, Scene};
use crate::web::proxy::{self, NAVIGATION, Proxy};
use crate::years::model::{App, Place};

const SITE: &str = "https://intranet.example.com";
const HOME_PAGE: &str = "https://intranet.example.com/";

pub(super) async fn add(at: &Scene) {
    at.add_web_client(App::Intranet.name(), proxy::protocol(&[SITE]), use_all_sources).await;
}

pub(super) async fn sign_in(
    at: &Scene,
    name: &str,
    place: Place,
    input: &Input,
) -> Result<Option<Entry>> {
    let redirect = Proxy::Caddy.ask(at, HOME_PAGE, &NAVIGATION).await;
    let url = proxy::header(&redirect, "location");
    let Some(back) = page::sign_in(at, url, name, place, input).await else { return Ok(None) };
    let cookies = cookies_of(&redirect);
    let headers = [NAVIGATION[0], NAVIGATION[1], ("cookie", cookies.as_str())];
    let arrival = Proxy::Caddy.ask(at, &back.departure.url, &headers).await;
    ensure!(proxy::header(&arrival, "location") == HOME_PAGE, "the ticket led to {arrival:?}");
    let credentials = vec![Credential::Cookie(cookies_of(&arrival))];
    Ok(Some(Entry { took_code: back.took_code, credentials }))
}

pub(super) async fn accepts(at: &Scene, cookie: &str) -> Result<bool> {
    let answer = Proxy::Caddy.ask(at, HOME_PAGE, &[("cookie", cookie)]).await;
    ensure!([200, 401].contains(&answer.status), "the cookie's check returned {answer:?}");
    Ok(answer.status == 200)
}

/// The `Cookie` header with the cookies that `answer` sets.
fn cookies_of(answer: &Loaded) -> String {
    let lines = answer.headers.get_all("set-cookie").into_iter();
    let pairs = lines.filter_map(|line| line.to_str().ok()?.split(';').next());
    pairs.filter(|pair| !pair.ends_with('=')).collect::<Vec<_>>().join("; ")
}
