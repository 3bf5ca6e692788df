//! Posts alerts to webhooks, each in the form that its service expects.

use data_encoding::BASE64;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE};
use hyper::http::request::Builder;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use watchword_base::output::plain;
use watchword_core::limits::URL_BYTES_MAX;
use watchword_core::provider::WebhookFormat;
use zeroize::Zeroizing;

use super::http_client::{HttpClient, HttpResponse};
use super::url::{HttpUrl, UrlError};
use super::{Fault, ProviderError, malformed};

/// The endings of the hosts of each service.
const HOSTS: [(&str, WebhookFormat); 6] = [
    (".logic.azure.com", WebhookFormat::Teams),
    (".api.powerplatform.com", WebhookFormat::Teams),
    (".webhook.office.com", WebhookFormat::Teams),
    (".slack.com", WebhookFormat::Slack),
    (".slack-gov.com", WebhookFormat::Slack),
    (".pagerduty.com", WebhookFormat::PagerDuty),
];
/// PagerDuty's limits for `summary` and `dedup_key`, in letters.
const SUMMARY_MAX: usize = 1_024;
const DEDUP_KEY_MAX: usize = 255;

/// An alert, as webhooks get it.
#[derive(Clone, Serialize, Deserialize)]
pub struct Alert {
    /// What it is about, such as `node`.
    pub kind: String,
    /// Its cause, such as `node_down`.
    #[serde(default)]
    pub code: String,
    /// The same as a heading.
    #[serde(default)]
    pub title: String,
    /// Which one, such as the node's id.
    pub subject: String,
    /// What is wrong.
    pub text: String,
    /// When it is sent (RFC 3339).
    pub time: String,
    /// The name of the organisation whose cluster sends it.
    pub source: String,
    /// The id of that cluster. Unlike the name, it never changes, and no other cluster has it.
    #[serde(default)]
    pub cluster: String,
    /// Whether it keeps people from logging in, or soon may.
    pub is_critical: bool,
    /// `None` for a webhook that gets no updates.
    #[serde(default)]
    pub status: Option<AlertStatus>,
}

/// Whether the cause of an alert still lasts, in the words of Prometheus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AlertStatus {
    /// It lasts, or has not been reported yet.
    Firing,
    /// It has ended.
    Resolved,
}

impl Alert {
    /// The same alert without control characters. It may quote a user's name or a server's error.
    pub(super) fn plain(&self) -> Self {
        let [subject, text] = [&self.subject, &self.text].map(|text| plain(text).into_owned());
        Self { subject, text, ..self.clone() }
    }
}

/// Where and how alerts are posted.
pub struct Webhook {
    url: HttpUrl,
    format: WebhookFormat,
    routing_key: Zeroizing<String>,
}

/// Why a webhook cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum WebhookError {
    /// Its URL is malformed.
    #[error(transparent)]
    Url(#[from] UrlError),
    /// Its URL is too long.
    #[error("the URL exceeds {URL_BYTES_MAX} bytes")]
    TooLong,
    /// PagerDuty would not know the service, or another service has a routing key.
    #[error(
        "an integration key (routing key) is required for PagerDuty, and not allowed for other \
         webhooks"
    )]
    RoutingKey,
}

impl Webhook {
    /// `secret` is the URL; for PagerDuty, a second line has the routing key. Without `format`, the
    /// URL's host decides.
    ///
    /// # Errors
    /// When nothing could be posted there.
    pub fn new(secret: &str, format: Option<WebhookFormat>) -> Result<Self, WebhookError> {
        let (url, routing_key) = secret.split_once('\n').unwrap_or((secret, ""));
        if url.len() > URL_BYTES_MAX {
            return Err(WebhookError::TooLong);
        }
        let url = HttpUrl::parse(url)?;
        let host = url.uri.host().unwrap_or_default();
        let usual = HOSTS.iter().find(|(ending, _)| host.ends_with(ending)).map(|(_, it)| *it);
        let format = format.or(usual).unwrap_or(WebhookFormat::Json);
        if (format == WebhookFormat::PagerDuty) == routing_key.is_empty() {
            return Err(WebhookError::RoutingKey);
        }
        Ok(Self { url, format, routing_key: Zeroizing::new(routing_key.to_owned()) })
    }

    /// The part of its URL that is no secret.
    pub fn origin(&self) -> &str {
        &self.url.origin
    }

    /// The form in which it gets alerts.
    pub fn format(&self) -> WebhookFormat {
        self.format
    }

    pub(super) async fn post(&self, http: &HttpClient, alert: &Alert) -> Result<(), ProviderError> {
        let request = Request::post(&self.url.uri).header(CONTENT_TYPE, "application/json");
        self.send(http, request, self.body(alert).to_string()).await.map(drop)
    }

    /// Requests the URL with GET, which every heartbeat monitor accepts.
    pub(super) async fn ping(&self, http: &HttpClient) -> Result<(), ProviderError> {
        let answer = self.send(http, Request::get(&self.url.uri), String::new()).await?;
        // Healthchecks answers 200 also for a ping that it ignores: "OK (not found)", "OK (rate limited)".
        if answer.body.starts_with(b"OK (") {
            return Err(refusal(&answer));
        }
        Ok(())
    }

    async fn send(
        &self,
        http: &HttpClient,
        mut request: Builder,
        body: String,
    ) -> Result<HttpResponse, ProviderError> {
        if let Some(pair) = &self.url.credentials {
            request = request.header(AUTHORIZATION, format!("Basic {}", BASE64.encode(pair)));
        }
        let request = request.body(body.into());
        let request = request.map_err(|_| malformed("the URL is invalid"))?;
        // An alert that arrives twice does no harm, so every failure is one.
        let answer = http.ask(request).await.map_err(|error| match error {
            ProviderError::Unknown(why) => ProviderError::Connect(std::io::Error::other(why)),
            error => error,
        })?;
        if answer.status.is_success() { Ok(answer) } else { Err(refusal(&answer)) }
    }

    fn body(&self, alert: &Alert) -> Value {
        let Alert { kind, code, subject, text, time, source, cluster, is_critical, status, .. } =
            alert;
        let with_fields = |mut body: Value| {
            if let Some(body) = body.as_object_mut() {
                let fields = [
                    ("kind", kind),
                    ("code", code),
                    ("subject", subject),
                    ("text", text),
                    ("time", time),
                ];
                body.extend(fields.map(|(name, value)| (name.to_owned(), json!(value))));
                body.extend(status.map(|status| ("status".to_owned(), json!(status))));
            }
            body
        };
        match self.format {
            WebhookFormat::Json => with_fields(json!({})),
            // Logic Apps share these hosts, and may read the plain fields.
            WebhookFormat::Teams => with_fields(json!({
                "type": "message",
                "attachments": [{
                    "contentType": "application/vnd.microsoft.card.adaptive",
                    "contentUrl": null,
                    "content": card(source, text),
                }],
            })),
            // Slack reads these three characters as markup, such as a mention of everybody.
            WebhookFormat::Slack => {
                let text = format!("{source}: {text}").replace('&', "&amp;");
                json!({"text": text.replace('<', "&lt;").replace('>', "&gt;"), "mrkdwn": false})
            }
            // With the same `dedup_key`, an alert that a new leader repeats opens no second incident.
            WebhookFormat::PagerDuty => json!({
                "routing_key": self.routing_key.as_str(),
                "event_action": if *status == Some(AlertStatus::Resolved) { "resolve" } else { "trigger" },
                "dedup_key": shortened(&format!("watchword {cluster} {kind} {subject}"), DEDUP_KEY_MAX),
                "payload": {
                    "summary": shortened(text, SUMMARY_MAX),
                    "source": source,
                    "severity": if *is_critical { "critical" } else { "warning" },
                    "timestamp": time,
                    "class": kind,
                    "custom_details": {"code": code},
                },
            }),
        }
    }
}

fn refusal(answer: &HttpResponse) -> ProviderError {
    ProviderError::refused(Fault::Ours, format!("{}: {}", answer.status, answer.said()))
}

/// An Adaptive Card. A `TextRun` is no Markdown, so a user's name cannot become a link.
fn card(title: &str, text: &str) -> Value {
    json!({
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": [
            {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": title, "weight": "Bolder"}]},
            {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": text}]},
        ],
    })
}

fn shortened(text: &str, letters: usize) -> String {
    text.chars().take(letters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn body(secret: &str) -> Value {
        body_with(secret, None)
    }

    fn body_with(secret: &str, status: Option<AlertStatus>) -> Value {
        Webhook::new(secret, None).expect(secret).body(&Alert { status, ..alert() })
    }

    fn alert() -> Alert {
        Alert {
            kind: "node".to_owned(),
            code: "node_down".to_owned(),
            title: "Node down".to_owned(),
            subject: "2".to_owned(),
            text: "<!here> & down".to_owned(),
            time: "2027-01-15T08:00:00Z".to_owned(),
            source: "Example".to_owned(),
            cluster: "c1".to_owned(),
            is_critical: true,
            status: None,
        }
    }

    #[test]
    fn incident_belongs_to_its_cluster_whatever_that_is_called() {
        let pager =
            Webhook::new("https://events.pagerduty.com/v2/enqueue\nkey", None).expect("a URL");
        let key = |alert: Alert| pager.body(&alert)["dedup_key"].clone();
        assert_eq!(key(Alert { source: "Renamed".to_owned(), ..alert() }), key(alert()));
        assert_ne!(key(Alert { cluster: "c2".to_owned(), ..alert() }), key(alert()));
    }

    #[test]
    fn teams_gets_no_markdown() {
        let card = card("*Smith* [x](https://example.org)", "_text_");
        assert!(!card.to_string().contains("\"TextBlock\""), "{card}");
        assert_eq!(card["body"][0]["inlines"][0]["text"], "*Smith* [x](https://example.org)");
    }

    #[test]
    fn each_service_gets_the_form_that_it_takes() {
        let plain = body("https://hooks.example.org/a");
        let text = "<!here> & down";
        let time = "2027-01-15T08:00:00Z";
        assert_eq!(
            plain,
            json!({"kind": "node", "code": "node_down", "subject": "2", "text": text, "time": time})
        );
        let slack = body("https://hooks.slack.com/services/T0/B0/key");
        assert_eq!(slack["text"], "Example: &lt;!here&gt; &amp; down");
        for host in ["prod-1.westeurope.logic.azure.com:443", "a.environment.api.powerplatform.com"]
        {
            let teams = body(&format!("https://{host}/workflows/{}?sig=key", "a".repeat(300)));
            assert_eq!(teams["type"], "message");
            assert_eq!(teams["attachments"][0]["content"]["body"][1]["inlines"][0]["text"], text);
        }
        let url = "https://events.eu.pagerduty.com/v2/enqueue";
        let paged = body(&format!("{url}\nkey"));
        assert_eq!([&paged["routing_key"], &paged["event_action"]], ["key", "trigger"]);
        let required = ["summary", "source", "severity"].map(|name| &paged["payload"][name]);
        assert_eq!(required, [text, "Example", "critical"]);
        assert!(matches!(Webhook::new(url, None), Err(WebhookError::RoutingKey)));
    }

    #[test]
    fn resolved_alert_closes_the_incident_that_it_opened() {
        let resolved = Some(AlertStatus::Resolved);
        let pager = "https://events.pagerduty.com/v2/enqueue\nkey";
        assert_eq!(body_with(pager, resolved)["event_action"], "resolve");
        assert_eq!(body_with(pager, resolved)["dedup_key"], body(pager)["dedup_key"]);
        assert_eq!(body_with("https://hooks.example.org/a", resolved)["status"], "resolved");
    }
}
