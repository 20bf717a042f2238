# Builds and tests the release of a tag vVERSION, and attaches its files to a draft. It uploads nothing to a registry.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - name: Check the version, and fill in the address of the repository
        run: |
          grep -Fx "  <version>${GITHUB_REF_NAME#v}</version>" pom.xml
          grep -F "## ${GITHUB_REF_NAME#v} (" CHANGELOG.md
          sed -i "s|https://example.org/actd|$GITHUB_SERVER_URL/$GITHUB_REPOSITORY|" pom.xml
      - name: Allow the user namespace in which the build creates the image's AOT caches
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Build
        run: mvn -B -Prelease ${MAVEN_GPG_KEY:+-Psign} -DskipTests clean deploy
        env:
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.MAVEN_GPG_PASSPHRASE }}
      - name: Run the README's commands from the archive and the image
        run: >
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" mvn -B -pl multi-jvm-tests -am verify
          -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false -Pnightly -Dit.test=ReleaseIT
      - uses: azure/setup-helm@v4
        with: {version: v4.2.0}
      - name: Test the Helm chart in kind
        run: |
          kind create cluster --wait 5m
          kind load image-archive "deploy/target/release/actd-${GITHUB_REF_NAME#v}-image-amd64.tar"
          testing/kubernetes/chart-test "actd:${GITHUB_REF_NAME#v}-amd64"
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
      - uses: actions/upload-artifact@v5
        with: {name: release, path: deploy/target/release, compression-level: 0, if-no-files-found: error}
  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v6
        with: {name: release}
      - run: >
          gh release create "$GITHUB_REF_NAME" ./* --draft --prerelease=${{ contains(github.ref_name, '-') }} --verify-tag
          --title "actd ${GITHUB_REF_NAME#v}" --notes "See CHANGELOG.md."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
