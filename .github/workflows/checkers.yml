# A filter of paths cannot see the product's lines that ask for a mutant. After a change to one, start this workflow by hand.
name: Checkers

on:
  push:
    branches: [main]
    paths: &checkers
      - core/src/mutant.rs
      - jepsen/**
      - tests/model/**
      - tests/run
      - tests/runner.sh
      - tests/sim/**
      - tests/steps/control.sh
      - tests/steps/process.sh
      - tests/steps/records.sh
      - '!**.md'
  pull_request:
    paths: *checkers
  workflow_dispatch:

permissions:
  contents: read

jobs:
  checkers:
    uses: ./.github/workflows/steps.yml
    with:
      names: checkers
