# Shares an hour among all random checks, with a fresh seed. The command replay repeats the runs that it keeps.
name: Soak

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly-tier:
    runs-on: ubuntu-latest
    container: debian:12 # .ci/run installs Debian's packages
    timeout-minutes: 300
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libatomic1 libicu72
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the release guard builds earlier commits
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      - run: git config --global safe.directory "$PWD" && .ci/run nightly
  soak:
    runs-on: ubuntu-latest
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # soak favours what has changed since the release
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: dotnet run -c Release --project src/Reference -- soak --minutes 60 --json soak.json
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: counterexamples
          path: |
            counterexamples
            soak.json
