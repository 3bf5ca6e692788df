//! The files of the rendered manual, in memory. No request names a path on disk.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use aws_lc_rs::digest::{SHA256, digest};
use axum::body::Bytes;
use axum::http::StatusCode;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64;

const HTML: &str = "text/html; charset=utf-8";

/// The files by their paths in the book.
pub(super) struct Book(BTreeMap<PathBuf, File>);

struct File {
    media_type: &'static str,
    policy: String,
    content: Bytes,
}

impl Book {
    /// Reads the files that a browser needs. This blocks.
    pub(super) fn read(root: &Path) -> io::Result<Self> {
        let (mut files, mut folders) = (BTreeMap::new(), vec![PathBuf::new()]);
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(root.join(&folder))? {
                let entry = entry?;
                let name = folder.join(entry.file_name());
                if entry.file_type()?.is_dir() {
                    folders.push(name);
                } else if let Some(media_type) = media_type(&name) {
                    files.insert(name, File::new(media_type, fs::read(entry.path())?));
                }
            }
        }
        Ok(Self(files))
    }

    pub(super) fn response(&self, name: &str) -> Response {
        let Some(file) = self.0.get(Path::new(name)) else {
            return StatusCode::NOT_FOUND.into_response();
        };
        // mdBook puts a hash into the names of scripts and styles. Pages change with an upgrade.
        let cache = if file.media_type == HTML { "no-cache" } else { "max-age=86400" };
        let headers = [
            (CONTENT_TYPE, file.media_type),
            (CONTENT_SECURITY_POLICY, &file.policy),
            (CACHE_CONTROL, cache),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (REFERRER_POLICY, "no-referrer"),
        ];
        (headers, file.content.clone()).into_response()
    }
}

impl File {
    fn new(media_type: &'static str, content: Vec<u8>) -> Self {
        let page = str::from_utf8(&content).ok().filter(|_| media_type == HTML);
        let scripts: String = page.into_iter().flat_map(inline_script_hashes).collect();
        // The book shares its origin with the console, and its search reads the address. So no
        // script may run but those of the file as it was installed.
        let policy = format!(
            "default-src 'none'; script-src 'self'{scripts}; style-src 'self' 'unsafe-inline'; \
             img-src 'self' data:; font-src 'self'; base-uri 'none'; form-action 'none'; \
             frame-ancestors 'none'"
        );
        Self { media_type, policy, content: content.into() }
    }
}

/// The hash sources (CSP Level 3, section 2.3.1) of a page's inline scripts, each after a space.
fn inline_script_hashes(page: &str) -> impl Iterator<Item = String> {
    let scripts = page.split("<script>").skip(1).filter_map(|rest| rest.split_once("</script>"));
    scripts.map(|(script, _)| {
        format!(" 'sha256-{}'", BASE64.encode(digest(&SHA256, script.as_bytes()).as_ref()))
    })
}

fn media_type(name: &Path) -> Option<&'static str> {
    match name.extension()?.to_str()? {
        "html" => Some(HTML),
        "css" => Some("text/css; charset=utf-8"),
        "js" => Some("text/javascript; charset=utf-8"),
        "png" => Some("image/png"),
        "svg" => Some("image/svg+xml"),
        "woff2" => Some("font/woff2"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn book() -> Book {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().join("manual");
        fs::create_dir_all(root.join("web")).unwrap();
        fs::write(root.join("web/saml.html"), "<script>alert('Hello, world.');</script>").unwrap();
        fs::write(root.join("book.toml"), "").unwrap();
        fs::write(folder.path().join("outside.html"), "").unwrap();
        Book::read(&root).unwrap()
    }

    #[test]
    fn a_page_may_run_only_its_own_inline_scripts() {
        let response = book().response("web/saml.html");
        let policy = response.headers()[CONTENT_SECURITY_POLICY].to_str().unwrap();
        // From `openssl sha256 -binary | base64`.
        let scripts = "script-src 'self' 'sha256-qznLcsROx4GACP2dm0UCKCzCG+HiZ1guq6ZZDob/Tng=';";
        assert!(policy.contains(scripts), "{policy}");
    }

    #[test]
    fn only_the_books_own_files_are_served() {
        for name in ["../outside.html", "web/../../outside.html", "book.toml", "web", ""] {
            assert_eq!(book().response(name).status(), StatusCode::NOT_FOUND, "{name}");
        }
    }
}
