# Builds a release, and runs all tests at their full size, with longer fault tests and new seeds.
name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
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
      - name: Build the release
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          mvn -B -Prelease -DskipTests clean deploy
      - name: Run the tests
        run: .ci/run --nightly -Dactd.jdk17=/usr/lib/jvm/java-17-openjdk-amd64 -Dfaults.scale=2 "-Dfaults.seed=$GITHUB_RUN_ID" -Dactd.seeds=5000
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: check
          path: |
            target/check
            **/target/*-reports
  # The local Kubernetes node of KubeletIT needs cgroup v1, which these runners lack. So the chart runs in kind.
  kubelet:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - uses: azure/setup-helm@v4
        with: {version: v4.2.0}
      - name: Allow the user namespace in which the build creates the image's AOT caches
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Build the release
        run: mvn -B -Prelease -DskipTests clean deploy
      - name: Test the Helm chart in kind
        run: |
          kind create cluster --wait 5m
          kind load image-archive deploy/target/release/actd-*[0-9]-image-amd64.tar
          mvn -B -Pnightly -pl multi-jvm-tests -am verify -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false \
            '-Dit.test=KubeletIT#chart*' -Dfailsafe.failIfNoSpecifiedTests=false "-Dactd.kubeconfig=$KUBECONFIG"
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
