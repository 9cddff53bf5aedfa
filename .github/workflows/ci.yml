name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    # This image has Docker, and a Chromium and ChromeDriver in /usr/bin. Ubuntu's own Chromium is a snap, which cannot use the
    # tests' temporary folders.
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests build the newest release from its commit.
          fetch-depth: 0
          persist-credentials: false

      # A replica refuses writes on a full disk, and the builds take many gigabytes.
      - name: Free disk space
        run: sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /usr/share/swift

      # Pinned, because each new Clippy has new warnings. release.yml has the same version.
      - name: Install Rust
        run: |
          rustup toolchain install 1.95.0 --profile minimal --component clippy,rustfmt
          rustup default 1.95.0

      # The scripts in .ci install Helm and MinIO with it.
      - name: Install micromamba
        run: |
          "$CONDA/bin/conda" create --quiet --yes --prefix "$RUNNER_TEMP/micromamba" --override-channels --channel conda-forge micromamba

      # RocksDB, compiled dependencies, the newest release and test tools.
      - uses: actions/cache@v5
        with:
          path: ~/.cache/catalog-store
          key: ubuntu-24.04-${{ hashFiles('Cargo.toml', 'Cargo.lock', '.ci/build/**', '.ci/setup/**') }}
          # What is outdated in an earlier cache is built again; the rest is kept.
          restore-keys: ubuntu-24.04-

      # With CI=true a skipped test fails, and the tests with network namespaces, mounts and strace need root.
      # PATH leaves out /usr/local/bin, so the scripts install their own versions of tsc, Node.js and Helm.
      - name: Run .ci/run
        run: |
          sudo prlimit --nofile=65536 env CI=true HOME="$HOME" LANG=C.UTF-8 \
            PATH="$HOME/.cargo/bin:/usr/sbin:/usr/bin:$RUNNER_TEMP/micromamba/bin" .ci/run

      # The cache is saved without root.
      - name: Take back root's files
        run: |
          # Only edits gain from this, and it would not fit the cache.
          sudo rm -rf ~/.cache/catalog-store/target/debug/incremental
          sudo chown -R "$(id -u):$(id -g)" ~/.cache/catalog-store
