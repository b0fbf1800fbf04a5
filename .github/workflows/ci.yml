name: CI
on:
  # release.yml runs this workflow for a tag.
  push:
    branches: ['**']
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  # Every test, in one job for each subject. The job without a subject has the linter, the types and the generated files.
  tests:
    name: ${{ matrix.subject || 'checks' }}
    strategy:
      fail-fast: false
      matrix:
        subject: ['', moves, admin, data, sync, cli, node, releases, docs]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      # scripts/install-servers.sh needs Debian 12, root and micromamba. The Node.js is that of the Dockerfile.
      image: node:26-bookworm
      # Tests wait for killed processes to disappear, so orphans have to be reaped.
      options: --init
    steps:
      - uses: actions/checkout@v7
      # The checkout belongs to another user than the one of the container.
      - run: git config --system --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: .ci/run ${{ matrix.subject }}

  # What users run inside their own tests, and the code below it, on each system.
  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx vitest run --project unit --project bundled test/core test/cluster test/plan test/protocol test/testing test/e2e/apps/testing
