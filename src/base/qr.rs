//! A QR code as one line for each run of dark squares. A square each would weigh more than the
//! page.

use qrcode::{Color, QrCode};

/// Light squares around the code, which cameras need (ISO/IEC 18004).
const MARGIN: usize = 4;

/// A QR code, ready to be drawn as SVG.
pub struct Qr {
    /// Squares on each side, with the margin.
    pub width: usize,
    /// A path of SVG.
    pub lines: String,
}

impl Qr {
    /// `None`: the text has kilobytes.
    pub fn of(text: &str) -> Option<Self> {
        let code = QrCode::new(text).ok()?;
        let mut lines = String::new();
        for (top, row) in (MARGIN..).zip(code.to_colors().chunks(code.width())) {
            lines += &format!("M{MARGIN} {top}.5");
            lines.extend(row.chunk_by(Color::eq).map(|run| match run.first() {
                Some(Color::Dark) => format!("h{}", run.len()),
                _ => format!("m{} 0", run.len()),
            }));
        }
        Some(Self { width: code.width() + 2 * MARGIN, lines })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_cover_the_dark_squares_and_no_others() {
        let text = "https://mfa.example.org/MultiFactorAuthMobile/#code";
        let lines = Qr::of(text).expect("a code").lines.replace('h', " h").replace('m', " m");
        let drawn = lines.split([' ', 'M']).flat_map(|step| match step.split_at_checked(1) {
            Some(("h", count)) => vec![Color::Dark; count.parse().expect("a length")],
            Some(("m", count)) => vec![Color::Light; count.parse().expect("a length")],
            _ => Vec::new(),
        });
        assert!(drawn.eq(QrCode::new(text).expect("a code").to_colors()));
    }
}
