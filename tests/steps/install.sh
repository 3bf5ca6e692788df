# Installs packages, unless they are there. Only `install_debian` writes outside target/.
# shellcheck shell=bash

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

# install_debian "PACKAGE COMMAND-OR-FILE"…
install_debian() {
  local missing=() package
  for package in "$@"; do
    command -v "${package#* }" >/dev/null || [ -e "${package#* }" ] || missing+=("${package%% *}")
  done
  [ "${#missing[@]}" -gt 0 ] || return 0
  echo "installing ${missing[*]}"
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}" >/dev/null
}

# install_pip FOLDER PACKAGE…
install_pip() {
  install_debian "python3-pip /usr/lib/python3/dist-packages/pip"
  install_once "$1" /usr/bin/python3 -m pip install --quiet --root-user-action ignore --target "$@"
}

# From conda-forge, because Debian 12 has Node.js 18.
install_node() {
  local version
  version=$(node --version 2>/dev/null) || version=v0
  version=${version%%.*}
  [ "${version#v}" -ge 26 ] || install_conda target/peers/nodejs nodejs=26
}

# install_npm FOLDER PACKAGE…
install_npm() {
  install_node
  install_once "$1" npm install --loglevel error --no-audit --no-fund --prefix "$@"
}

# install_conda FOLDER PACKAGE…
install_conda() { install_once "$1" create_conda_environment "$@"; }

create_conda_environment() {
  command -v micromamba >/dev/null || { echo "micromamba is missing: install it to get ${*:2} from conda-forge" >&2; return 1; }
  micromamba create --quiet --yes --prefix "$PWD/$1" --channel conda-forge "${@:2}"
}

# unpack_debian FOLDER PACKAGE…: for packages whose installation would start a service, or change how users sign in to this machine.
unpack_debian() { install_once "$1" download_and_extract "$@"; }

download_and_extract() {
  local downloads package
  downloads=$(mktemp -d)
  as_root apt-get update -qq
  (cd "$downloads" && apt-get download -qq "${@:2}")
  mkdir -p "$1"
  for package in "$downloads"/*.deb; do dpkg-deb --extract "$package" "$1"; done
  rm -r "$downloads"
}

# install_once FOLDER COMMAND…: the folder remembers the command that has filled it. So an interrupted
# installation is repeated, and so is one of other versions.
install_once() {
  [ "$(cat "$1/.installed" 2>/dev/null)" != "${*:2}" ] || return 0
  echo "installing $1"
  rm -rf "$1"
  "${@:2}"
  echo "${*:2}" >"$1/.installed"
}

# Ready-made from conda-forge, if its client is here.
install_nextest() {
  if cargo nextest --version >/dev/null 2>&1; then
    return 0
  elif command -v micromamba >/dev/null; then
    install_conda target/peers/conda cargo-nextest
  else
    install_cargo cargo-nextest
  fi
}

# Ready-made from conda-forge, if its client is here. Otherwise docs/build compiles it.
install_mdbook() {
  ! command -v micromamba >/dev/null || install_conda target/peers/mdbook mdbook=0.5.2
}

# install_cargo CRATE: without optimisation, because these tools only start processes.
install_cargo() { cargo install "$1" --locked --debug --root target/peers/cargo; }
