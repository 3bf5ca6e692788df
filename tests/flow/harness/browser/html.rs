//! Reads the pages of the portal and the console. They put all values between double quotes.

/// A page, or a part of one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Html(pub(crate) String);

impl Html {
    /// The elements of this name, each from its attributes to its end.
    pub(crate) fn all(&self, name: &str) -> Vec<Self> {
        let end = if name == "input" { ">".to_owned() } else { format!("</{name}>") };
        let start = format!("<{name}");
        let parts = self.0.split(&start).skip(1).filter(|part| part.starts_with([' ', '>']));
        parts.map(|part| Self(part.split(&end).next().unwrap_or_default().to_owned())).collect()
    }

    fn tag(&self) -> &str {
        self.0.split('>').next().unwrap_or_default()
    }

    /// Whether this element has an attribute, with a value or without.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.tag().split([' ', '=']).any(|word| word == name)
    }

    /// The value of an attribute of this element. Empty if there is none.
    pub(crate) fn get(&self, name: &str) -> String {
        let behind = self.tag().split_once(&format!(" {name}=\"")).unwrap_or_default().1;
        unescaped(behind.split('"').next().unwrap_or_default())
    }

    /// What this element says.
    pub(crate) fn text(&self) -> String {
        let texts = self.0.split('<').filter_map(|part| Some(part.split_once('>')?.1));
        unescaped(&texts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" "))
    }

    /// What stands in a text area, with its line breaks.
    pub(crate) fn content(&self) -> String {
        unescaped(self.0.split_once('>').unwrap_or_default().1)
    }

    /// What the page tells about the last step: its notices and its errors.
    pub(crate) fn news(&self) -> Vec<String> {
        let shown = self.all("p").into_iter().filter(|it| it.has("role") && !it.has("hidden"));
        shown.map(|it| it.text()).filter(|text| !text.is_empty()).collect()
    }
}

fn unescaped(text: &str) -> String {
    let signs = [
        ("&#34;", "\""),
        ("&#39;", "'"),
        ("&#60;", "<"),
        ("&#62;", ">"),
        ("&#38;", "&"),
        ("&amp;", "&"),
    ];
    signs.iter().fold(text.to_owned(), |text, &(escaped, sign)| text.replace(escaped, sign))
}
