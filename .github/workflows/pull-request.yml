# Runs the fast tier with Maven on Linux and macOS, and .ci/run on Debian.
name: Pull request
on: pull_request
permissions:
  contents: read
concurrency:
  group: pull-request-${{ github.ref }}
  cancel-in-progress: true
jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - run: mvn -B verify
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm
      # The fault tests mount loop devices and create network namespaces.
      options: --init --privileged
      volumes: ["/dev:/dev"]
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, fetch-depth: 0} # the upgrade tests build the previous release
      - uses: ./.github/actions/toolchain
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      - name: Install JDK 17 for the tests of the client libraries
        run: apt-get update && apt-get install -y --no-install-recommends openjdk-17-jdk-headless procps
      - name: Run the tests
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run -Dactd.jdk17=/usr/lib/jvm/java-17-openjdk-amd64
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: check
          path: |
            target/check
            **/target/*-reports
