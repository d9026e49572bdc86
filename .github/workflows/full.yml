name: Full
on:
  schedule:
    - cron: "17 2 * * *"
  # Before a release, start it by hand.
  workflow_dispatch:
permissions:
  contents: read
jobs:
  job:
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: [released, nats, libraries, disks, languages, limits, features, searches, soaks, laws, packages, arm, macos, quick_start, build_layout, benches, how_to, book, readme]
    runs-on: ${{ matrix.job == 'arm' && 'ubuntu-24.04-arm' || 'ubuntu-latest' }}
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: stable
    steps:
      - uses: actions/checkout@v6
        with:
          # Tests take released programs out of the history.
          fetch-depth: 0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.job }}
          workspaces: |
            .
            benches
            examples/libraries
      - uses: actions/setup-node@v6
        if: matrix.job == 'languages'
        with:
          node-version: 26
      - run: .ci/full ${{ matrix.job }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failed-runs-${{ matrix.job }}
          if-no-files-found: ignore
          path: |
            target/*/glomer-reports
            examples/libraries/target/*/glomer-reports
  mac:
    runs-on: macos-latest
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: stable
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
      - run: cargo check --locked --workspace --all-targets --features glomer-test/logs,glomer-test/seeded-hashes
      # This job installs no browser, so tests may be skipped.
      - run: cargo test-all --locked --no-fail-fast
      - run: cargo glomer challenge all
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failed-runs-mac
          if-no-files-found: ignore
          path: |
            target/*/glomer-reports
            store
