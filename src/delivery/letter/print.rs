//! Letters on paper: one page each, with a QR code in place of the button.

use watchword_base::qr::Qr;

use super::html::{escaped, sentence};
use super::logo::Logo;
use super::{Block, Letter};

const STYLE: &str = "@page{size:auto;margin:22mm}\
body{margin:0;font:12pt/1.5 system-ui,sans-serif;color:#000;background:#fff}\
article{max-width:166mm;margin:0 auto;break-after:page}article:last-child{break-after:auto}\
@media screen{article{padding:15mm 5mm;border-bottom:1px dashed #767676}}\
header{display:flex;align-items:center;gap:4mm;font-weight:600}\
.logo{background:no-repeat center/contain;print-color-adjust:exact}\
.reader{margin:14mm 0 12mm}h1{font-size:17pt;line-height:1.3}\
th{text-align:left;font-weight:400;padding:1mm 6mm 1mm 0;vertical-align:top}td{font-weight:600}\
svg{display:block;width:46mm;margin:4mm 0 2mm -4mm}code{font-size:13pt!important;font-weight:600}\
.small{font-size:10.5pt}";

/// A letter, and the lines that say whom to hand it to.
pub struct AddressedLetter {
    /// The name of its reader, and what else tells namesakes apart.
    pub reader: Vec<String>,
    /// The letter.
    pub letter: Letter,
}

/// One HTML document with all `letters`. It has the logo only once, because there may be hundreds.
pub fn document(title: &str, letters: &[AddressedLetter]) -> String {
    let logo = letters.first().and_then(|first| Logo::of(&first.letter.settings));
    let logo_style = logo.as_ref().map_or_else(String::new, |logo| {
        let (width, height) = logo.size;
        format!(
            ".logo{{width:{width}px;height:{height}px;background-image:url({})}}",
            logo.data_uri()
        )
    });
    let pages: Vec<_> = letters.iter().map(|it| page(it, logo.is_some())).collect();
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<title>{}</title>\n\
         <style>{STYLE}{logo_style}</style>\n<main>\n{}\n</main>\n</html>\n",
        escaped(title),
        pages.join("\n")
    )
}

fn page(AddressedLetter { reader, letter }: &AddressedLetter, has_logo: bool) -> String {
    let logo = if has_logo { r#"<span class="logo"></span>"# } else { "" };
    let reader: Vec<_> = reader.iter().map(|line| escaped(line)).collect();
    let blocks: Vec<_> = letter.blocks.iter().map(block).collect();
    format!(
        "<article lang=\"{}\"><header>{logo}{}</header><p class=\"reader\">{}</p><h1>{}</h1>{}</article>",
        letter.language,
        escaped(&letter.settings.portal_name()),
        reader.join("<br>"),
        escaped(&letter.subject),
        blocks.concat()
    )
}

fn block(block: &Block) -> String {
    match block {
        Block::Paragraph(text) => format!("<p>{}</p>", sentence(text)),
        Block::SmallPrint(text) => format!(r#"<p class="small">{}</p>"#, sentence(text)),
        Block::Facts(facts) => {
            let row = |(name, value): &(String, String)| {
                format!(r#"<tr><th scope="row">{}</th><td>{}</td></tr>"#, escaped(name), escaped(value))
            };
            format!("<table>{}</table>", String::from_iter(facts.iter().map(row)))
        }
        // The text beside it has the address, too, and no URL is too long for a code.
        Block::Button(button) => Qr::of(&button.url).map_or_else(String::new, |Qr { width, lines }| {
            let label = escaped(button.label);
            format!(
                r##"<svg viewBox="0 0 {width} {width}" role="img" aria-label="{label}" shape-rendering="crispEdges"><path stroke="#000" d="{lines}"/></svg>"##
            )
        }),
    }
}
