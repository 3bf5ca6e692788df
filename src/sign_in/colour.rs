//! The organisation's colour, made dark enough for light pages and light enough for dark ones.

type Rgb = [u8; 3];

/// The contrast that text needs (WCAG 2.2, 1.4.3).
const CONTRAST_MIN: f64 = 4.5;
/// The darkest ground of light pages in `style.css`, and the lightest of dark ones.
const LIGHT: Rgb = [0xfb, 0xe5, 0xe3];
const DARK: Rgb = [0x17, 0x31, 0x3f];

/// The style sheet for a colour such as `#0a5a8c`. `None`: that is no colour.
pub(crate) fn style(colour: &str) -> Option<String> {
    let [_, colour @ ..] = u32::from_str_radix(colour.strip_prefix('#')?, 16).ok()?.to_be_bytes();
    let rule = |[r, g, b]: Rgb| format!(":root {{ --accent: #{r:02x}{g:02x}{b:02x}; }}");
    let (light, dark) = (rule(readable(colour, LIGHT, 0)), rule(readable(colour, DARK, 255)));
    Some(format!("{light}\n@media (prefers-color-scheme: dark) {{ {dark} }}\n"))
}

/// Mixes as little black or white into `colour` as people need to read it on `ground`.
fn readable(colour: Rgb, ground: Rgb, added: u8) -> Rgb {
    let mixed = |percent: u32| {
        let mix = |own| (u32::from(own) * (100 - percent) + u32::from(added) * percent) / 100;
        colour.map(|own| u8::try_from(mix(own)).unwrap_or(added))
    };
    (0..100).map(mixed).find(|one| contrast(*one, ground) >= CONTRAST_MIN).unwrap_or([added; 3])
}

fn contrast(one: Rgb, other: Rgb) -> f64 {
    let [one, other] = [one, other].map(|colour| luminance(colour) + 0.05);
    one.max(other) / one.min(other)
}

fn luminance(colour: Rgb) -> f64 {
    let [red, green, blue] = colour.map(|part| match f64::from(part) / 255.0 {
        low @ ..=0.04045 => low / 12.92,
        high => ((high + 0.055) / 1.055).powf(2.4),
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_colour_changes_only_where_people_could_not_read_it() {
        assert!((contrast([0x76; 3], [255; 3]) - 4.54).abs() < 0.01);
        let (navy, yellow) = ([0, 0, 0x80], [0xff, 0xcc, 0]);
        assert_eq!((readable(navy, LIGHT, 0), readable(yellow, DARK, 255)), (navy, yellow));
        for (colour, ground, added) in [(navy, DARK, 255), (yellow, LIGHT, 0)] {
            assert!((4.5..4.8).contains(&contrast(readable(colour, ground, added), ground)));
        }
        assert!(style("#000080").expect("a style").starts_with(":root { --accent: #000080; }"));
        assert_eq!(style(""), None);
    }
}
