//! The `otpauth://` URI, from which authenticator apps read a key.

use data_encoding::BASE32_NOPAD;
use watchword_api::{DeviceKind, DeviceSpec};
use watchword_core::factor::Algorithm;
use watchword_delivery::percent_encoded;

/// The de-facto key URI of authenticator apps. They take the text before its first colon for the
/// issuer, so neither name may have a colon.
pub fn otpauth_uri(issuer: &str, user: &str, spec: &DeviceSpec, key: &[u8]) -> String {
    let (kind, moving) = match spec.kind {
        DeviceKind::Totp => ("totp", format!("period={}", spec.period_seconds)),
        DeviceKind::Hotp => ("hotp", format!("counter={}", spec.counter)),
    };
    let algorithm = match spec.algorithm {
        Algorithm::Sha1 => "SHA1",
        Algorithm::Sha256 => "SHA256",
        Algorithm::Sha512 => "SHA512",
    };
    let without_colon = |name: &str| {
        let words: Vec<&str> = name.split([':', ' ']).filter(|word| !word.is_empty()).collect();
        percent_encoded(&words.join(" "))
    };
    let (issuer, user) = (without_colon(issuer), without_colon(user));
    let key = BASE32_NOPAD.encode(key);
    let digits = spec.digits;
    format!(
        "otpauth://{kind}/{issuer}:{user}?secret={key}&issuer={issuer}\
         &algorithm={algorithm}&digits={digits}&{moving}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_uri_holds_every_parameter_and_escapes_names() {
        let spec = DeviceSpec { digits: 8, ..DeviceSpec::new(DeviceKind::Totp) };
        assert_eq!(
            otpauth_uri("Example & Co", "jo", &spec, b"12345678901234567890"),
            "otpauth://totp/Example%20%26%20Co:jo?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ\
             &issuer=Example%20%26%20Co&algorithm=SHA1&digits=8&period=30"
        );
    }

    #[test]
    fn names_with_a_colon_do_not_confuse_apps() {
        let spec = DeviceSpec::new(DeviceKind::Totp);
        let uri = otpauth_uri("Acme: VPN", "host:jo", &spec, b"12345678901234567890");
        assert!(uri.starts_with("otpauth://totp/Acme%20VPN:host%20jo?"), "{uri}");
        assert!(uri.contains("&issuer=Acme%20VPN&"), "{uri}");
    }
}
