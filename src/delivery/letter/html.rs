//! Writes a letter as HTML that mail programs understand: tables, and a style on each element. Gmail
//! and Outlook drop much of a style sheet, so that has only the dark colours.

use watchword_base::output::{fill, plain};

use super::logo::Logo;
use super::{Block, Button, Letter, Sentence};

const FONT: &str = "font-family:system-ui,'Segoe UI',Arial,sans-serif;font-size:16px;line-height:1.5;\
                    word-break:break-word;overflow-wrap:anywhere";
const QUIET: &str = "font-size:14px;color:#55636f";
const LAYOUT: &str = r#"role="presentation" cellpadding="0" cellspacing="0" border="0""#;
const DARK: &str = "@media (prefers-color-scheme:dark){.ground{background:#10161c!important}\
                    .paper{background:#18212a!important;border-color:#2f3c48!important}\
                    .ink{color:#e8edf2!important}.quiet{color:#a3b1bd!important}\
                    .row{border-color:#2f3c48!important}}";
/// The colours of buttons: Watchword's own, and that for emergencies.
const ACCENT: u32 = 0x0a_5a_8c;
const ALARM: u32 = 0xa8_23_1b;

/// The whole document. `logo` comes with its address.
pub(super) fn write(letter: &Letter, logo: Option<(&Logo, String)>) -> String {
    let (language, subject) = (letter.language, escaped(&letter.subject));
    let name = escaped(&letter.settings.portal_name());
    // A dark logo must also be seen on dark paper.
    let logo = logo.map_or_else(String::new, |(logo, source)| {
        let (width, height) = logo.size;
        format!(
            r#"<img src="{source}" alt="" width="{width}" height="{height}" style="vertical-align:middle;background:#ffffff;border-radius:6px;border:0">&nbsp;&nbsp;"#
        )
    });
    let colour = letter.settings.portal_colour();
    let accent = u32::from_str_radix(colour.trim_start_matches('#'), 16).unwrap_or(ACCENT);
    let blocks: Vec<_> = letter.blocks.iter().map(|it| block(it, accent)).collect();
    let blocks = blocks.join("\n");
    format!(
        r#"<!doctype html>
<html lang="{language}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>{subject}</title>
<style>{DARK}</style>
</head>
<body class="ground" style="margin:0;background:#f3f5f7">
<div role="main" lang="{language}">
<table {LAYOUT} width="100%"><tr><td align="center" style="padding:16px 8px">
<!--[if mso]><table {LAYOUT} width="560"><tr><td><![endif]-->
<table {LAYOUT} width="100%" style="max-width:560px"><tr>
<td class="paper ink" align="left" style="{FONT};padding:24px 24px 12px;color:#17212c;background:#ffffff;border:1px solid #d5dce3;border-radius:10px">
<p class="brand" style="margin:0 0 20px;font-weight:600">{logo}<span style="vertical-align:middle">{name}</span></p>
<h1 style="margin:0 0 16px;font-size:20px;line-height:1.3;font-weight:600">{subject}</h1>
{blocks}
</td></tr></table>
<!--[if mso]></td></tr></table><![endif]-->
</td></tr></table>
</div>
</body>
</html>
"#
    )
}

fn block(block: &Block, accent: u32) -> String {
    match block {
        Block::Paragraph(it) => format!(r#"<p style="margin:0 0 12px">{}</p>"#, sentence(it)),
        Block::SmallPrint(it) => {
            format!(r#"<p class="quiet" style="margin:0 0 12px;{QUIET}">{}</p>"#, sentence(it))
        }
        Block::Facts(facts) => {
            let cell = "border-top:1px solid #d5dce3;vertical-align:baseline";
            let rows = facts.iter().map(|(name, value)| {
                let (name, value) = (escaped(name), escaped(value));
                format!(
                    r#"<tr><th scope="row" align="left" class="row quiet" style="{cell};{QUIET};padding:8px 16px 8px 0;font-weight:400;white-space:nowrap">{name}</th><td width="100%" class="row ink" style="{cell};{FONT};padding:8px 0;color:#17212c">{value}</td></tr>"#
                )
            });
            let rows = rows.collect::<Vec<_>>().join("\n");
            format!(
                r#"<table width="100%" cellpadding="0" cellspacing="0" style="margin:0 0 12px">{rows}</table>"#
            )
        }
        Block::Button(Button { label, url, is_alarm, .. }) => {
            let (label, url) = (escaped(label), escaped(url));
            let ground = if *is_alarm { ALARM } else { accent };
            let ink = ink_on(ground);
            format!(
                r##"<table {LAYOUT} style="margin:20px 0"><tr><td bgcolor="#{ground:06x}" style="border-radius:8px;mso-padding-alt:12px 24px"><a href="{url}" style="{FONT};display:inline-block;text-align:center;padding:12px 24px;font-weight:600;color:{ink};text-decoration:none">{label}</a></td></tr></table>"##
            )
        }
    }
}

/// Only our own address becomes a link. Names that others may have chosen stay text.
pub(super) fn sentence(sentence: &Sentence) -> String {
    let marked = sentence.values.iter().map(|(name, value)| {
        let value = escaped(value);
        match *name {
            "{url}" => format!(r#"<a href="{value}" style="color:inherit">{value}</a>"#),
            "{code}" => {
                format!(r#"<code style="white-space:nowrap;font-size:14px">{value}</code>"#)
            }
            "{user}" | "{application}" | "{address}" => format!("<strong>{value}</strong>"),
            _ => value,
        }
    });
    let marked: Vec<_> = marked.collect();
    let names = sentence.values.iter().map(|(name, _)| *name);
    let values: Vec<_> = names.zip(marked.iter().map(String::as_str)).collect();
    fill(&escaped_markup(&sentence.template), &values)
}

pub(super) fn escaped(text: &str) -> String {
    escaped_markup(&plain(text))
}

fn escaped_markup(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Black or white, whichever is easier to read on this colour (WCAG 2.2, 1.4.3).
fn ink_on(ground: u32) -> &'static str {
    let [_, red, green, blue] = ground.to_be_bytes().map(|part| match f64::from(part) / 255.0 {
        low @ ..=0.04045 => low / 12.92,
        high => ((high + 0.055) / 1.055).powf(2.4),
    });
    if 0.2126 * red + 0.7152 * green + 0.0722 * blue > 0.179 { "#000000" } else { "#ffffff" }
}
