//! Lists the files of the catalogue, so that a new entry needs nothing but its file.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs};

const ENTRIES: &str = "client/catalogue/entries";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={ENTRIES}");
    let mut ids = Vec::new();
    for file in fs::read_dir(Path::new(ENTRIES))? {
        let name = file?.file_name();
        ids.extend(name.to_string_lossy().strip_suffix(".toml").map(str::to_owned));
    }
    ids.sort();
    let line = |id: &String| {
        let path = format!("/{ENTRIES}/{id}.toml");
        format!("({id:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),\n")
    };
    let list = format!("&[\n{}]\n", ids.iter().map(line).collect::<String>());
    Ok(fs::write(PathBuf::from(env::var("OUT_DIR")?).join("catalogue.rs"), list)?)
}
