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
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: dotnet test Reference.sln -c Release --filter Tier=Nightly
  soak:
    runs-on: ubuntu-latest
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 10.0.x
      - run: dotnet run -c Release --project src/Reference -- soak --minutes 60 --json soak.json
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: counterexamples
          path: |
            counterexamples
            soak.json
