//! Lists the files in `language/`, so that another language is one file and no code.

use std::error::Error;
use std::path::Path;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=language");
    let mut rows = Vec::new();
    for entry in fs::read_dir("language")? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        let path = format!("concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/language/{name}\")");
        let code = name.strip_suffix(".toml");
        rows.extend(code.map(|code| format!("({code:?}, include_str!({path})),")));
    }
    rows.sort();
    let list = Path::new(&env::var("OUT_DIR")?).join("languages.rs");
    Ok(fs::write(list, format!("&[{}]", rows.concat()))?)
}
