//! DNS-01 (RFC 8555 section 8.4): the leader's hook publishes the TXT records of an order.

use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use watchword_admin_kit::hook::{Hook, HookError};
use watchword_base::error_chain::chain;
use watchword_core::https::OpenOrder;
use watchword_core::sha256::sha256;
use watchword_directory::alias_target;

use super::acme::AcmeError;

/// How long a hook may take. It waits until all name servers have the record.
const TIMEOUT: Duration = Duration::from_secs(600);

struct TxtRecord {
    name: String,
    value: String,
}

/// Publishes the records, awaits `validation`, and removes them. A new leader does all of that again.
pub(super) async fn with_records<T>(
    hook: &Hook,
    order: &OpenOrder,
    validation: impl Future<Output = Result<T, AcmeError>>,
) -> Result<T, AcmeError> {
    let records = records(order).await;
    let result = match run(hook, "present", &records).await {
        Ok(()) => validation.await,
        Err(error) => Err(AcmeError::Ours(format!("the DNS hook failed: {}", chain(&error)))),
    };
    if let Err(error) = run(hook, "cleanup", &records).await {
        tracing::warn!(error = chain(&error), "cannot remove the TXT record of an ACME challenge");
    }
    result
}

/// The CA follows a CNAME at `_acme-challenge`, which often leads to a zone that the hook may update.
async fn records(order: &OpenOrder) -> Vec<TxtRecord> {
    let mut records = Vec::new();
    for (domain, authorization) in order.answers.iter() {
        let own = format!("_acme-challenge.{domain}");
        // A node need not be able to resolve public names, and the included hook asks its own server.
        let name = alias_target(&own).await.unwrap_or_else(|error| {
            tracing::warn!(error = chain(&error), "cannot look for a CNAME at {own}");
            own
        });
        let value = BASE64URL_NOPAD.encode(&sha256(authorization.as_bytes()));
        records.push(TxtRecord { name, value });
    }
    records
}

/// The arguments are those that lego gives an external program, so its scripts work here.
async fn run(hook: &Hook, action: &str, records: &[TxtRecord]) -> Result<(), HookError> {
    for TxtRecord { name, value } in records {
        hook.run(&[action, &format!("{name}."), value], &[], TIMEOUT).await?;
    }
    Ok(())
}
