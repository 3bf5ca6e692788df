//! The harness as a provider of texts, calls or pushes, with the telephones of the users.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use serde_json::{Value, json};

use super::client::{Client, Operator};
use super::users::User;
use crate::history::Kind;
use crate::wait;
use crate::workload::Stage;

/// How long to wait for something that a node must send. The node may be dead.
const TIMEOUT: Duration = Duration::from_secs(2);
/// How long to try to add the provider to the cluster.
const ADDING: Duration = Duration::from_secs(30);

/// Everything that was sent, by telephone number, or by the path of a phone's pushes.
type Sent = Arc<Mutex<BTreeMap<String, Vec<String>>>>;

/// The provider.
#[derive(Default)]
pub(in crate::workload) struct Provider {
    /// The form field with the content. `None` for pushes, which only phones can read.
    field: Option<&'static str>,
    sent: Sent,
    /// Its address, once the cluster knows it.
    url: Mutex<Option<String>>,
}

impl Provider {
    /// Makes a provider that gets forms with the fields `To` and `field`.
    pub(in crate::workload) fn new(field: &'static str) -> Self {
        Self { field: Some(field), ..Self::default() }
    }

    /// Makes a push service (RFC 8030). Each phone has its own path there.
    pub(in crate::workload) fn of_pushes() -> Self {
        Self::default()
    }

    /// Starts the provider, unless it runs already; returns its address. `arguments` add it to the
    /// cluster.
    ///
    /// # Errors
    /// When no node accepts it.
    pub(in crate::workload) fn serve(
        &self,
        stage: &Stage<'_>,
        arguments: &[&str],
    ) -> Result<String> {
        let mut known = self.url.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(url) = &*known {
            return Ok(url.clone());
        }
        let listener = TcpListener::bind((stage.db.control(), 0))?;
        let url = format!("http://{}", listener.local_addr()?);
        let (field, sent) = (self.field, self.sent.clone());
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let sent = sent.clone();
                // If a node dies, nobody waits for the answer.
                thread::spawn(move || drop(take(&stream, field, &sent)));
            }
        });
        let place: &[&str] = match field {
            Some(_) => &["--url", &url, "--timeout", "1s"],
            None => &["--service", &url],
        };
        let add = [&["provider", "add"], arguments, place].concat();
        let mut host = 0;
        wait::until(ADDING, || {
            host = (host + 1) % stage.db.size();
            let added = stage.db.admin(host)?.run(&add)?;
            match added.error() {
                Some(error)
                    if !["already exists", "exists already"]
                        .iter()
                        .any(|it| error.contains(it)) =>
                {
                    Err(anyhow!(error))
                }
                _ => Ok(()),
            }
        })
        .context("nobody takes the provider")?;
        Ok(known.insert(url).clone())
    }

    /// Returns what the telephone of `user` got last. Waits until there is something.
    pub(in crate::workload) fn sent_to(&self, user: &User) -> Option<String> {
        self.last_sent_to(&number(user))
    }

    /// Waits until the phone with the path `user` is woken, or for as long as that may take.
    pub(in crate::workload) fn wait_for_push(&self, user: &str) {
        self.last_sent_to(user);
    }

    fn last_sent_to(&self, to: &str) -> Option<String> {
        let last = || {
            let sent = self.sent.lock().unwrap_or_else(PoisonError::into_inner);
            sent.get(to)?.last().cloned()
        };
        wait::until(TIMEOUT, || last().ok_or(())).ok()
    }

    /// Records everything that was sent. Each login may cause only one text, call or push.
    pub(in crate::workload) fn write_down(&self, stage: &Stage<'_>, workload: &str) {
        let mut client = Client::new(stage.recorder);
        let sent = self.sent.lock().unwrap_or_else(PoisonError::into_inner);
        for (to, all) in sent.iter() {
            for _ in all {
                let key = format!("{workload}/sent/{to}");
                client.happened("consume", &key, json!({ "verdict": "accept" }));
            }
        }
    }
}

/// Adds a telephone to `user` for texts or calls (`by`). Returns whether that has certainly
/// succeeded.
///
/// # Errors
/// When the command cannot be started.
pub(in crate::workload) fn add_phone(
    operator: &mut Operator<'_>,
    key: &str,
    user: &User,
    host: usize,
    by: &str,
) -> Result<bool> {
    let number = number(user);
    let add = ["method", "add", &user.name, "phone", "--number", &number, "--by", by];
    Ok(operator.change("enrol", key, Value::Null, host, &add)? == Kind::Ok)
}

/// Returns a telephone number that no other user has.
fn number(user: &User) -> String {
    format!("+49302273{:04}", user.place)
}

/// Answers one request.
fn take(mut stream: &TcpStream, field: Option<&str>, sent: &Sent) -> Result<()> {
    stream.set_read_timeout(Some(TIMEOUT))?;
    let mut reader = BufReader::new(stream);
    let mut first = String::new();
    reader.read_line(&mut first)?;
    let mut length = 0;
    loop {
        let mut line = String::new();
        reader.read_line(&mut line)?;
        let Some((name, value)) = line.split_once(": ") else { break };
        if name.eq_ignore_ascii_case("content-length") {
            length = value.trim().parse()?;
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body)?;
    let (to, what) = match field {
        Some(field) => {
            let form = String::from_utf8(body)?;
            value(&form, "To").zip(value(&form, field)).context("a telephone")?
        }
        None => {
            let path = first.split(' ').nth(1).context("a path")?;
            (path.trim_start_matches('/').to_owned(), String::new())
        }
    };
    sent.lock().unwrap_or_else(PoisonError::into_inner).entry(to).or_default().push(what);
    Ok(stream.write_all(b"HTTP/1.1 201 Created\r\ncontent-length: 0\r\n\r\n")?)
}

/// Returns the value of a form field, with its percent signs decoded (RFC 3986 section 2.1).
fn value(form: &str, field: &str) -> Option<String> {
    let mut fields = form.split('&').filter_map(|pair| pair.split_once('='));
    let (_, value) = fields.find(|(name, _)| *name == field)?;
    let mut parts = value.split('%');
    let mut bytes = parts.next()?.as_bytes().to_vec();
    for part in parts {
        let (escaped, plain) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(escaped, 16).ok()?);
        bytes.extend(plain.as_bytes());
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_of_a_form_is_read_as_it_was_meant() {
        let form = "To=%2B4930&Url=https%3A%2F%2Fa.example%2F0&Body=%C3%A4%20b&Bad=%2";
        let read = |field| value(form, field);
        assert_eq!(read("To").as_deref(), Some("+4930"));
        assert_eq!(read("Url").as_deref(), Some("https://a.example/0"));
        assert_eq!(read("Body").as_deref(), Some("ä b"));
        assert_eq!((read("Bad"), read("From")), (None, None));
    }
}
