# The long runs, the audit of the dependencies, and the slow tests, which CI leaves out.
name: Long runs

on:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/steps.yml
    with:
      names: long audit test-slow slow
      packaged: true
