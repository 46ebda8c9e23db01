# Fuzzes ZAB for one minute per pull request and 30 minutes every night. Copy this file to .github/workflows/.
#
# By default, the workflow fuzzes its own repository, which must be this project or a fork. To fuzz another repository,
# set the Actions variables ZAB_REPOSITORY (owner/name) and ZAB_REF (a tag or commit).
# docs/fuzz.md explains the reports. To fuzz an application that uses ZooKeeper, see docs/testing.md instead.
#
# A failure appears in the run summary and in the JUnit report, fuzz.xml. Reproduce it with its replay token:
# npm run -s zab -- fuzz --replay TOKEN --html run.html
name: zab-fuzz

on:
  pull_request:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:
    inputs:
      budget:
        description: 'Time budget per shard, such as 90s, 10m or 2h'
        default: 10m
      seed:
        description: 'Random seed (default: the run number)'
        default: ''

permissions:
  contents: read

jobs:
  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    # Each shard uses all the cores of its runner.
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      BUDGET: ${{ inputs.budget || (github.event_name == 'schedule' && '30m') || '60s' }}
      # Each run uses a new seed, so it tests new schedules.
      SEED: ${{ inputs.seed || github.run_number }}
      SHARD: ${{ matrix.shard }}
    steps:
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.ZAB_REPOSITORY || github.repository }}
          ref: ${{ vars.ZAB_REF }}
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci --ignore-scripts
      - run: npm run -s build
      - name: fuzz
        run: >-
          npm run -s zab -- fuzz --budget "$BUDGET" --seed "$SEED" --shard "$SHARD/4"
          --junit fuzz.xml --html fuzz.html --json > fuzz.json
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: zab-fuzz-${{ matrix.shard }}
          path: |
            fuzz.xml
            fuzz.json
            fuzz.html
