name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "0 3 * * *"

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      # Fails when a dependency does not support this version of Node.
      - run: npm ci --engine-strict
      - run: npm test -- --no-skips

  systems:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v7
        with:
          # npm cannot install from a shallow clone.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      - name: Install as README says
        shell: pwsh
        run: |
          git switch -c tried
          $url = node -p "url.pathToFileURL('.').href"
          New-Item -ItemType Directory "$env:RUNNER_TEMP/my project" | Set-Location
          Set-Content package.json '{}'
          npm install --allow-git=root "git+$url#tried"
          if ($LASTEXITCODE) { exit $LASTEXITCODE }
          npx rollcall --version
      - run: node scripts/try-install.mjs "${{ runner.temp }}/my project"
      - run: npm ci
      - run: npm run cluster '--' --help
      - if: runner.os == 'macOS'
        run: npm test
      # Many other quick tests start shell scripts, send signals or compare file modes.
      - if: runner.os == 'Windows'
        run: npm run lint && npm test '--' packages/base/protocol/ packages/base/utils/ packages/node/http/ packages/calls/upstream/

  # Network namespaces need root, so `.ci/run --faults` below skips this run.
  faults:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      - run: sudo apt-get update && sudo apt-get install -y iproute2 nftables
      - run: npm ci
      - run: sudo env "PATH=$PATH" npm run nemesis

  all:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 90 || 60 }}
    permissions:
      contents: read
      actions: read
    env:
      CHROMIUM: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version-file: .nvmrc
          cache: npm
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-go@v7
        with:
          go-version-file: docs/examples/go/go.mod
          cache-dependency-path: docs/examples/go/go.sum
      - uses: mamba-org/setup-micromamba@v2
      - run: npm ci
      - if: github.event_name == 'schedule'
        run: .ci/run --faults
      # Only a push counts, because the nightly run has other tests. Without an answer, everything runs.
      - if: github.event_name != 'schedule'
        name: .ci/run, for what changed since the last commit that passed
        run: |
          passed=$(gh run list --workflow ci.yml --branch main --event push --status success --limit 1 --json headSha --jq '.[].headSha') || passed=
          env -u GH_TOKEN .ci/run --since "$passed"
        env:
          GH_TOKEN: ${{ github.token }}
