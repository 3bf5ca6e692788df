//! The logo of a letter. It is attached, so that the mail loads nothing from elsewhere.

use data_encoding::BASE64;
use watchword_core::settings::Settings;

/// How the `data:` URI of a PNG picture begins.
const PNG: &str = "data:image/png;base64,";
/// Watchword's own, as on the pages.
const SHIELD: &[u8] = include_bytes!("shield.png");
/// The room for the logo, in pixels.
const WIDTH_MAX: u64 = 160;
const HEIGHT_MAX: u64 = 32;

/// A PNG picture.
pub(super) struct Logo {
    bytes: Vec<u8>,
    /// As it is shown. Outlook ignores sizes in styles, so the page must say both.
    pub(super) size: (u64, u64),
}

/// Whether letters show a logo. They show none in SVG: Outlook and Gmail cannot display it, and
/// filters take such an attachment for phishing.
pub fn is_shown(settings: &Settings) -> bool {
    Logo::of(settings).is_some()
}

impl Logo {
    pub(super) fn of(settings: &Settings) -> Option<Self> {
        let bytes = match &*settings.portal_logo() {
            "" => SHIELD.to_vec(),
            own => BASE64.decode(own.strip_prefix(PNG)?.as_bytes()).ok()?,
        };
        // The header has the width and the height (PNG, section 11.2.1).
        let number = |at: usize| {
            let number = u32::from_be_bytes(bytes.get(at..at + 4)?.try_into().ok()?);
            (number > 0).then_some(u64::from(number))
        };
        let (width, height) = (number(16)?, number(20)?);
        let size = match width * HEIGHT_MAX / height {
            fitting @ ..=WIDTH_MAX => (fitting.max(1), HEIGHT_MAX),
            _ => (WIDTH_MAX, (height * WIDTH_MAX / width).max(1)),
        };
        Some(Self { bytes, size })
    }

    pub(super) fn base64(&self) -> String {
        BASE64.encode(&self.bytes)
    }

    pub(super) fn data_uri(&self) -> String {
        format!("{PNG}{}", self.base64())
    }
}
