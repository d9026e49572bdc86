# Grades your solutions of the Gossip Glomers challenges. Copy this file to .github/workflows in
# your repository, and select the challenges below.
name: Challenges
on: [push, pull_request]
permissions:
  contents: read
env:
  # The challenges, by the numbers that `glomer challenge` prints.
  CHALLENGES: 1 2 3a 3b 3c 3d 3e 4 5a 5b 5c 6a 6b 6c
  # One program for all challenges. If empty, the workflow uses the binaries and examples of a Cargo
  # workspace whose names match the challenges, such as echo, unique-ids or maelstrom-broadcast.
  PROGRAM: ""
  # `virtual`, the command's default, tries up to 20 seeds for each challenge, with a program in any
  # language. With `real`, a run takes as long as under Maelstrom.
  CLOCK: virtual
  # The URL of Glomer's git repository. If empty, the workflow uses the repository and the commit of
  # glomer-runtime in Cargo.lock.
  GLOMER: ""
  # Glomer needs Rust 1.100 or newer. This toolchain also builds your Rust programs.
  RUSTUP_TOOLCHAIN: stable
jobs:
  grade:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: |
            ~/.cargo/bin
            ~/.cargo/registry
            ~/.cargo/.crates.toml
            ~/.cargo/.crates2.json
            target
          key: glomer-${{ runner.os }}-${{ hashFiles('**/Cargo.lock') }}
          restore-keys: glomer-${{ runner.os }}-
      - name: Install
        run: |
          commit=
          if [ -z "$GLOMER" ] && [ -f Cargo.lock ]; then
            source=$(sed -n '/^name = "glomer-runtime"$/,/^$/s/^source = "git+\(.*\)"$/\1/p' Cargo.lock)
            GLOMER=${source%%[?#]*}
            commit=${source##*#}
          fi
          if [ -z "$GLOMER" ]; then
            echo "Set GLOMER in this workflow to the URL of Glomer's git repository."
            exit 1
          fi
          cargo install --git "$GLOMER" ${commit:+--rev "$commit"} --locked glomer-workbench
        id: install
      - name: Grade
        run: |
          failed=0
          for challenge in $CHALLENGES; do
            glomer challenge "$challenge" --clock "$CLOCK" --json ${PROGRAM:+--bin "$PROGRAM"} \
              > "$challenge.json" || failed=1
          done
          { echo '```'; glomer challenge; echo '```'; } | tee -a "$GITHUB_STEP_SUMMARY"
          exit $failed
      # Even after a failed challenge, so that the next push need not build Glomer again.
      - uses: actions/cache/save@v5
        if: always() && steps.install.outcome == 'success' && steps.cache.outputs.cache-hit != 'true'
        with:
          path: |
            ~/.cargo/bin
            ~/.cargo/registry
            ~/.cargo/.crates.toml
            ~/.cargo/.crates2.json
            target
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: runs
          path: |
            *.json
            store
