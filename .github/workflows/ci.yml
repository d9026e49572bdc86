name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    # Longer than the limit of `.ci/common`, whose message names the command that hangs.
    timeout-minutes: 75
    env:
      # `tests/ui` compares the compiler's messages, which each release may change.
      RUSTUP_TOOLCHAIN: "1.100"
    steps:
      - uses: actions/checkout@v6
        with:
          # Tests take released programs out of the history.
          fetch-depth: 0
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failed-runs
          if-no-files-found: ignore
          path: |
            target/*/glomer-reports
  # New users have the newest Rust, whose Cargo may differ from that of `check`.
  stable-rust:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: stable
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: RUST_VERSION=stable .ci/full quick_start
