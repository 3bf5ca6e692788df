//! DNS-01 (RFC 8555 section 8.4): the leader's hook publishes the TXT records of an order.

use std::time::Duration;

use data_encoding::BASE64URL_NOPAD;
use watchword_base::error_chain::chain;
use watchword_core::https::OpenOrder;
use watchword_core::sha256::sha256;

use super::acme::AcmeError;
use crate::Hook;
use crate::hook::HookError;

/// How long a hook may take. It waits until all name servers have the record.
const TIMEOUT: Duration = Duration::from_secs(600);

/// Publishes the records, awaits `validation`, and removes them. A new leader does all of that again.
pub(super) async fn with_records<T>(
    hook: &Hook,
    order: &OpenOrder,
    validation: impl Future<Output = Result<T, AcmeError>>,
) -> Result<T, AcmeError> {
    let result = match run(hook, "present", order).await {
        Ok(()) => validation.await,
        Err(error) => Err(AcmeError::Ours(format!("the DNS hook failed: {}", chain(&error)))),
    };
    if let Err(error) = run(hook, "cleanup", order).await {
        tracing::warn!(error = chain(&error), "cannot remove the TXT record of an ACME challenge");
    }
    result
}

/// The arguments are those that lego gives an external program, so its scripts work here.
async fn run(hook: &Hook, action: &str, order: &OpenOrder) -> Result<(), HookError> {
    for (name, authorization) in order.answers.iter() {
        let value = BASE64URL_NOPAD.encode(&sha256(authorization.as_bytes()));
        hook.run(&[action, &format!("_acme-challenge.{name}."), &value], &[], TIMEOUT).await?;
    }
    Ok(())
}
