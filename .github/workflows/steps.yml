# Runs steps of tests/run, each in a job of its own. The other workflows call this one.
name: Steps

on:
  workflow_call:
    inputs:
      names:
        description: Tiers, groups or steps, as `tests/run list` takes them
        type: string
        required: true
      packaged:
        description: Whether to build the packaged program first, once for all steps
        type: boolean
        default: false

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        env:
          NAMES: ${{ inputs.names }}
        run: |
          steps=$(xargs tests/run list <<<"$NAMES" | jq --raw-input --null-input --compact-output '[inputs] | unique')
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  program:
    if: inputs.packaged
    runs-on: ubuntu-24.04
    # The packages then need no newer C library than Debian 12 has.
    container: debian:12
    steps:
      - run: apt-get update -qq && apt-get install -qq -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: tests/run package-program
      - uses: actions/upload-artifact@v7
        with:
          name: program
          path: target/dist/watchword
          if-no-files-found: error
          retention-days: 7

  step:
    name: ${{ matrix.step }}
    needs: [list, program]
    # Also if `program` was skipped.
    if: ${{ !failure() && !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The steps need root, namespaces, /dev/net/tun, and loop devices that appear while they run.
    container:
      image: debian:12
      options: --privileged --init --volume /dev:/dev
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    env:
      STEP: ${{ matrix.step }}
    steps:
      - run: apt-get update -qq && apt-get install -qq -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          # The step `upgrade` builds earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/setup
      - if: inputs.packaged
        uses: actions/download-artifact@v8
        with:
          name: program
          path: target/packaged
      - if: inputs.packaged
        run: |
          chmod +x target/packaged/watchword
          echo WATCHWORD_PACKAGED=target/packaged/watchword >>"$GITHUB_ENV"
      - name: Run the step
        run: |
          tests/run "$STEP"
          # This also fails if the step has left something out.
          tests/run status "$STEP"
      - if: matrix.step == 'package-artifacts'
        uses: actions/upload-artifact@v7
        with:
          name: packages
          path: target/artifacts
          if-no-files-found: error
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failure-${{ matrix.step }}
          path: |
            target/gate
            target/mutants
            store
            fuzz/artifacts
          overwrite: true
