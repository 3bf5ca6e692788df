//! The browser in which somebody signs in, and its system.
//!
//! People recognise their own sign-ins by these two words. The browser says them itself, and can say
//! anything. So they decide nothing, and only names from the lists here are kept: no stranger's text
//! gets into a question or a mail.

use std::fmt;

/// What a browser has said about itself. The default: nothing that is known here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Browser {
    /// Which browser it is.
    pub name: Option<BrowserName>,
    /// On what it runs.
    pub system: Option<System>,
}

/// Declares the names, each with the words in a `User-Agent` that give it away. The first match
/// counts, because browsers also name those whose pages they want to get.
macro_rules! names {
    ($(#[$doc:meta])* $type:ident { $($variant:ident $name:literal $marks:expr,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $type {
            $(#[doc = $name] $variant,)*
        }

        impl $type {
            /// As its maker writes it. It is the same in all languages.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            fn of_user_agent(agent: &str) -> Option<Self> {
                let all: &[(Self, &[&str])] = &[$((Self::$variant, &$marks),)*];
                let found = all.iter().find(|(_, marks)| marks.iter().any(|it| agent.contains(it)));
                found.map(|(name, _)| *name)
            }
        }
    };
}

names! {
    /// The browsers that are told apart. Others that are built on Chrome count as Chrome.
    BrowserName {
        Edge "Edge" ["Edg/", "Edge/", "EdgA/", "EdgiOS/"],
        Opera "Opera" ["OPR/", "OPT/", "OPiOS/"],
        Samsung "Samsung Internet" ["SamsungBrowser/"],
        Firefox "Firefox" ["Firefox/", "FxiOS/"],
        Chrome "Chrome" ["Chrome/", "CriOS/", "Chromium/"],
        Safari "Safari" ["Safari/"],
    }
}

names! {
    /// The systems that are told apart. Safari on an iPad calls itself a Mac.
    System {
        Windows "Windows" ["Windows"],
        IPhone "iPhone" ["iPhone"],
        IPad "iPad" ["iPad"],
        Android "Android" ["Android"],
        ChromeOs "ChromeOS" ["CrOS"],
        Mac "Mac" ["Macintosh"],
        Linux "Linux" ["Linux"],
    }
}

impl Browser {
    /// Reads the header `User-Agent` (RFC 9110 section 10.1.5).
    pub fn of_user_agent(agent: &str) -> Self {
        Self { name: BrowserName::of_user_agent(agent), system: System::of_user_agent(agent) }
    }

    /// Both names, joined by a language's word for "on", or the one that is known. `None`: neither is.
    pub fn joined_by(self, on: &str) -> Option<String> {
        match (self.name.map(BrowserName::as_str), self.system.map(System::as_str)) {
            (Some(name), Some(system)) => Some(format!("{name} {on} {system}")),
            (name, system) => name.or(system).map(str::to_owned),
        }
    }
}

/// In English, such as "Firefox on Windows". Empty if nothing is known.
impl fmt::Display for Browser {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.joined_by("on").unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_browser_is_not_taken_for_one_that_it_imitates() {
        let blink = "AppleWebKit/537.36 (KHTML, like Gecko)";
        let webkit = "AppleWebKit/605.1.15 (KHTML, like Gecko)";
        let (windows, android) = ("(Windows NT 10.0; Win64; x64)", "(Linux; Android 10; K)");
        let iphone = "(iPhone; CPU iPhone OS 17_5 like Mac OS X)";
        let (chrome, safari) = ("Chrome/126.0.0.0 Safari/537.36", "Mobile/15E148 Safari/604.1");
        for (agent, expected) in [
            (format!("{windows} Gecko/20100101 Firefox/128.0"), "Firefox on Windows"),
            (format!("{windows} {blink} {chrome} Edg/126.0.0.0"), "Edge on Windows"),
            (format!("{windows} {blink} {chrome} OPR/112.0.0.0"), "Opera on Windows"),
            (format!("{android} {blink} {chrome}"), "Chrome on Android"),
            (format!("{android} SamsungBrowser/25.0 {chrome}"), "Samsung Internet on Android"),
            (format!("(X11; CrOS x86_64 14541.0.0) {blink} {chrome}"), "Chrome on ChromeOS"),
            (format!("(X11; Linux x86_64) {blink} Headless{chrome}"), "Chrome on Linux"),
            (format!("{iphone} {webkit} Version/17.5 {safari}"), "Safari on iPhone"),
            (format!("{iphone} {webkit} CriOS/126.0 {safari}"), "Chrome on iPhone"),
            (format!("{iphone} {webkit} Mobile/15E148"), "iPhone"),
            (format!("(iPad; CPU OS 17_5 like Mac OS X) FxiOS/127.0 {safari}"), "Firefox on iPad"),
            (format!("(Macintosh; Intel Mac OS X 10_15_7) {webkit} {safari}"), "Safari on Mac"),
            ("curl/8.5.0".to_owned(), ""),
        ] {
            assert_eq!(Browser::of_user_agent(&agent).to_string(), expected, "{agent}");
        }
    }
}
