# What only a release needs: upgrades from earlier releases, and the packages.
# shellcheck shell=bash

# The commits of the earlier releases.
releases() { basename --multiple tests/it/released/*/; }

# WATCHWORD_RELEASED names the program of one release, instead of all.
parts_upgrade() {
  echo data
  if [ -n "${WATCHWORD_RELEASED:-}" ]; then echo named; else releases; fi
}

# Opens the data of each release. Then replaces a release's nodes by today's and back again, while users sign in.
step_upgrade() {
  local program=${WATCHWORD_RELEASED:-$PWD/target/released/$1/watchword}
  install_peers
  if [ "$1" = data ]; then
    optimised_nextest --test it -E 'test(/^released::/)'
    return
  fi
  [ "$1" = named ] || build_release "$1" "${program%/*}" debug cargo build --locked
  WATCHWORD_RELEASED=$program optimised_nextest --test it --ignore-default-filter --no-capture -E 'test(while_nodes_are_upgraded)'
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

# The optimised build is the longest of all, so its libraries and its link are steps of their own.
parts_package() { echo libraries program install artifacts first-hour; }

step_package() {
  case $1 in
    libraries) build_dist --lib ;;
    program) build_dist ;;
    install)
      build_packages
      as_root tests/package.sh target/package-{1,2}.deb
      ;;
    artifacts)
      prepare_packages
      install_debian "rpm rpmbuild" "podman podman"
      install_pip target/peers/cyclonedx 'cyclonedx-python-lib[json-validation]==11.12.0'
      src/package/build --all "${WATCHWORD_PACKAGED:-target/dist/watchword}" --fast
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

# Builds the program for packages, unless WATCHWORD_PACKAGED names one.
build_dist() {
  [ -z "${WATCHWORD_PACKAGED:-}" ] || return 0
  # jemalloc is built by make.
  install_debian "make make"
  cargo build --package watchword --profile dist --features jemalloc --locked "$@"
}

# Builds the program, and installs the tools that try its packages.
prepare_packages() {
  require_lab
  install_peers
  install_mdbook
  install_debian "debootstrap /usr/sbin/debootstrap" "systemd-container systemd-nspawn" "dpkg-dev dpkg-shlibdeps"
  build_dist
}

# Builds two revisions, so that one can upgrade the other.
build_packages() {
  local revision
  prepare_packages
  for revision in 1 2; do
    src/package/build "${WATCHWORD_PACKAGED:-target/dist/watchword}" --fast --deb-revision "$revision" --output "target/package-$revision.deb"
  done
}
