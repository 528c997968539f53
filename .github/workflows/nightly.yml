# The checks that take too long for every change. This workflow passes actionlint, but has not run on
# a host.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        parts: [rustdoc macos packages, upgrades, threats]
    steps:
      # The upgrades build the released commits.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update -qq && apt-get install -y -qq iproute2 nftables mosquitto-clients
      - run: rustup target add aarch64-apple-darwin
      - run: cargo xtask nightly ${{ matrix.parts }}
        env:
          TESTS_REQUIRE_ALL: "1"

  seeds:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container: rust:1.100-bookworm
    strategy:
      fail-fast: false
      matrix:
        # Every seeded test with all its seeds, and two models with many more.
        command:
          - cargo xtask nightly seeds
          - SEEDS=0..10000 cargo xtask nightly seeds spinglass-store --lib store::simulation::random
          - SEEDS=0..10000 cargo xtask nightly seeds spinglass-mqtt --lib state::simulation
    steps:
      - uses: actions/checkout@v4
      - uses: taiki-e/install-action@nextest
      - run: ${{ matrix.command }}

  fuzz:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    container: rust:1.100-bookworm
    env:
      RUSTC_BOOTSTRAP: "1"
    steps:
      - uses: actions/checkout@v4
      - run: cargo install cargo-fuzz --locked
      - name: Fuzz each target for five minutes
        run: |
          failed=0
          targets=$(cargo fuzz list)
          for target in $targets; do
            cargo fuzz run --sanitizer none "$target" -- -max_total_time=300 || failed=1
          done
          exit "$failed"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fuzz-findings
          path: fuzz/artifacts

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: docker build -f deploy/Dockerfile -t spinglass .
      - name: Start an agent, query it, and stop it
        run: |
          docker run --detach --name agent --stop-timeout 45 spinglass
          timeout 60 sh -c 'until docker exec agent spinglass members; do sleep 1; done'
          docker stop agent
          test "$(docker wait agent)" = 0
