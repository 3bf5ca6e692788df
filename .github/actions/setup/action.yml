name: Set up
description: Installs Rust and micromamba in a Debian 12 container. Each step of tests/run installs the rest.

runs:
  using: composite
  steps:
    - name: Install Rust
      shell: bash
      run: |
        apt-get install -qq -y --no-install-recommends build-essential bzip2 curl procps python3 xz-utils
        # The checkout belongs to the runner's user.
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        curl --proto '=https' --tlsv1.2 --silent --show-error --fail https://sh.rustup.rs | sh -s -- -y --default-toolchain none
        echo "$HOME/.cargo/bin" >>"$GITHUB_PATH"
        # rust-toolchain.toml names the version.
        "$HOME/.cargo/bin/rustup" toolchain install
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
