#!/usr/bin/env python3
"""Prints a CycloneDX SBOM of the crates that are linked into PROGRAM, which was built from this checkout.

It asks `cargo tree`. Tools that ask `cargo metadata` also list optional crates, and those that only tests enable.
"""

import json
import re
import subprocess
import sys
import tomllib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LINE = re.compile(r"(\d+)(\S+) v([^\s|]+)[^|]*\|(.*?)(?: \(\*\))?")


def tree(program: bytes) -> list[str]:
    command = ["cargo", "tree", "--locked", "--package", "watchword", "--edges", "normal,no-proc-macro"]
    command += ["--prefix", "depth", "--format", "{p}|{l}"]
    # The prefix of jemalloc's symbols.
    if b"_rjem_" in program:
        command += ["--features", "jemalloc"]
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def main() -> None:
    locked = tomllib.loads((ROOT / "Cargo.lock").read_text())["package"]
    checksums = {(crate["name"], crate["version"]): crate.get("checksum") for crate in locked}
    components: dict[str, dict[str, object]] = {}
    dependencies: dict[str, set[str]] = {}
    path: list[str] = []
    for line in tree(Path(sys.argv[1]).read_bytes()):
        match = LINE.fullmatch(line)
        if not match:
            sys.exit(f"cannot parse this line of cargo tree: {line}")
        depth, name, version, licence = match.groups()
        reference = f"{name}@{version}"
        component: dict[str, object] = {"type": "library", "bom-ref": reference, "name": name, "version": version}
        if licence:
            # Older crates write MIT/Apache-2.0.
            component["licenses"] = [{"expression": re.sub(r" */ *", " OR ", licence)}]
        # The workspace's own crates have no checksum, and are not on crates.io.
        if checksum := checksums[name, version]:
            component["purl"] = f"pkg:cargo/{name}@{version.replace('+', '%2B')}"
            component["hashes"] = [{"alg": "SHA-256", "content": checksum}]
        components[reference] = component
        dependencies.setdefault(reference, set())
        path[int(depth) :] = [reference]
        if len(path) > 1:
            dependencies[path[-2]].add(reference)
    application = components.pop(path[0]) | {"type": "application"}
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": application},
        "components": [components[reference] for reference in sorted(components)],
        "dependencies": [{"ref": ref, "dependsOn": sorted(used)} for ref, used in sorted(dependencies.items())],
    }
    print(json.dumps(document, indent=2))


if __name__ == "__main__":
    main()
