name: Toolchain
description: Installs the versions of Java, Maven, Python and Node.js that the build and the tests require.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with: {distribution: temurin, java-version: 25, cache: maven}
    - uses: actions/setup-python@v6
      with: {python-version-file: .python-version}
    - uses: actions/setup-node@v5
      with: {node-version: 26}
    - name: Install Maven
      shell: bash
      run: |
        version=3.10.3
        curl -fsSL "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$version/apache-maven-$version-bin.tar.gz" |
          tar -xz -C "$RUNNER_TEMP"
        echo "$RUNNER_TEMP/apache-maven-$version/bin" >>"$GITHUB_PATH"
