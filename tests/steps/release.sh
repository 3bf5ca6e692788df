# What only a release needs: upgrades from earlier releases, and the packages.
# shellcheck shell=bash

# The commit of the previous release. Only that one is upgraded node by node.
previous_release=d1a78b4

# WATCHWORD_RELEASED names its program, if that is built already.
parts_upgrade() {
  echo data
  if [ -n "${WATCHWORD_RELEASED:-}" ]; then echo named; else echo "$previous_release"; fi
}

# Opens the data of each release. Then replaces the previous release's nodes by today's and back again, while users sign in.
step_upgrade() {
  local program=${WATCHWORD_RELEASED:-$PWD/target/released/$1/watchword}
  install_peers
  if [ "$1" = data ]; then
    run_peer_tests upgrade-data
    return
  fi
  [ "$1" = named ] || build_release "$1" "${program%/*}" debug build_with_profiles_of "$PWD/Cargo.toml"
  WATCHWORD_RELEASED=$program run_peer_tests upgrade --no-capture
}

# build_with_profiles_of MANIFEST: builds the release in the current folder. With their own profiles, the releases would optimise
# much in a debug build, and each something else: that takes longer, and they could share few dependencies.
build_with_profiles_of() {
  # shellcheck disable=SC2016 # it is a program for awk
  local sections='/^\[/ { is_profile = /^\[profile\./ } is_profile == (FILENAME != "Cargo.toml")'
  awk "$sections" Cargo.toml "$1" >Cargo.toml.new
  mv Cargo.toml.new Cargo.toml
  cargo build --locked
}

# build_release COMMIT FOLDER OUTPUT COMMAND…: leaves the release's program in FOLDER, unless it is there already. COMMAND builds it
# into the folder OUTPUT of a target directory that the releases share, because they have most of their dependencies in common.
build_release() {
  local commit=$1 folder=$2 output=$3
  shift 3
  [ ! -e "$folder/watchword" ] || return 0
  mkdir -p "$folder"
  git archive "$commit" | tar -x -m -C "$folder"
  (cd "$folder" && CARGO_TARGET_DIR=../target "$@")
  # An interrupted copy must not pass for the program.
  cp "$folder/../target/$output/watchword" "$folder/watchword.new"
  mv "$folder/watchword.new" "$folder/watchword"
}

parts_package() { echo program install artifacts first-hour; }

step_package() {
  case $1 in
    program) build_packaged_program ;;
    install)
      build_packages
      as_root tests/package.sh target/package-{1,2}.deb
      ;;
    artifacts)
      prepare_packages
      install_debian "rpm rpmbuild" "podman podman"
      install_pip target/peers/cyclonedx 'cyclonedx-python-lib[json-validation]==11.12.0'
      # Without --fast, because a release publishes these very files.
      src/package/build --all "$(packaged_program)"
      as_root tests/deploy/packages.sh target/artifacts
      ;;
    first-hour)
      build_packages
      install_domain_peers
      as_root rm -rf target/pictures/first-hour
      as_root env NODE_PATH=target/peers/node/node_modules tests/it/harness/domain/run try \
        node tests/it/console/first_hour/journey.js target/package-2.deb target/pictures/first-hour
      ;;
  esac
}

# The manual's pictures are those of the journey through the tutorial.
step_tutorial() {
  step_package install
  step_package first-hour
  cp target/pictures/first-hour/manual/*.png docs/pictures/
}

# Builds the program, and installs the tools that try its packages.
prepare_packages() {
  require_lab
  install_peers
  install_mdbook
  install_debian "debootstrap /usr/sbin/debootstrap" "systemd-container systemd-nspawn" "dpkg-dev dpkg-shlibdeps"
  build_packaged_program
}

# Builds two revisions, so that one can upgrade the other.
build_packages() {
  local revision
  prepare_packages
  for revision in 1 2; do
    src/package/build "$(packaged_program)" --fast --deb-revision "$revision" --output "target/package-$revision.deb"
  done
}
