<?xml version="1.0" encoding="UTF-8"?>
<!-- Packs a release. pom.xml runs these Ant targets, and sets their properties. Modes and times do not depend on the build host. -->
<project name="release">
  <property name="name" value="actd-${project.version}"/>
  <property name="prefix" location="${release.directory}/${name}"/>
  <property name="lz4.jar" value="lz4-java-${lz4.version}.jar"/>
  <property name="rocksdb.jar" value="rocksdbjni-${rocksdb.version}.jar"/>

  <presetdef name="set-time"><touch datetime="${project.build.outputTimestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/></presetdef>
  <presetdef name="dated-zip"><zip modificationtime="${project.build.outputTimestamp}"/></presetdef>

  <!-- Writes the bill of materials for target/stage and these directories, with the hashes of their jars. Fails if it lacks one of them. -->
  <macrodef name="bill-of-materials">
    <attribute name="file"/>
    <attribute name="directories"/>
    <sequential>
      <java sourcefile="BillOfMaterials.java" fork="true" dir="${basedir}" failonerror="true">
        <classpath><fileset dir="target/stage/lib/actd/lib" includes="jackson-*.jar"/></classpath>
        <arg file="target/bom.json"/><arg file="@{file}"/><arg line="target/stage @{directories}"/>
      </java>
    </sequential>
  </macrodef>

  <!-- Collects the native libraries of a platform in target/PLATFORM, and packs them with target/stage. -->
  <macrodef name="archive">
    <attribute name="platform"/>
    <attribute name="os" description="as Netty calls it"/>
    <attribute name="arch" description="as Netty calls it"/>
    <attribute name="storage" description="the files of the storage engines"/>
    <attribute name="lz4" description="the directory of the platform in the jar of LZ4"/>
    <sequential>
      <delete dir="target/@{platform}"/>
      <copy todir="target/@{platform}/lib/actd">
        <fileset dir="target/all-platforms" includes="@{storage} native/*_epoll_@{arch}.${suffix.@{os}} lib/*-@{os}-@{arch}.jar"/>
      </copy>
      <unzip src="target/all-platforms/lib/${lz4.jar}" dest="target/@{platform}/lib/actd/native">
        <patternset includes="**/@{lz4}/liblz4-java.*"/>
        <flattenmapper/>
      </unzip>
      <dated-zip destfile="target/@{platform}/lib/actd/lib/${lz4.jar}">
        <zipfileset src="target/all-platforms/lib/${lz4.jar}" excludes="**/liblz4-java.*"/>
        <zipfileset src="target/all-platforms/lib/${lz4.jar}" includes="**/@{lz4}/liblz4-java.*"/>
      </dated-zip>
      <bill-of-materials file="target/@{platform}/bom.json" directories="target/@{platform}"/>
      <set-time><fileset dir="target/@{platform}"/></set-time>
      <tar destfile="${prefix}-@{platform}.tar.gz" compression="gzip" longfile="gnu">
        <tarfileset dir="target" includes="${name}"/>
        <tarfileset prefix="${name}" dir="target/stage" includes="bin/*" filemode="755"/>
        <tarfileset prefix="${name}" dir="target/stage" excludes="bin/*"/>
        <tarfileset prefix="${name}" dir="target/@{platform}" includes="bom.json lib/actd/*/*"/>
      </tar>
      <fail message="The archive for @{platform} has more than ${archive.max.bytes} bytes">
        <condition><length file="${prefix}-@{platform}.tar.gz" when="greater" length="${archive.max.bytes}"/></condition>
      </fail>
    </sequential>
  </macrodef>
  <property name="suffix.linux" value="so"/>
  <property name="suffix.osx" value="jnilib"/>

  <!-- Leaves in target/stage what all platforms have in common. -->
  <target name="stage">
    <!-- Maven does not know that htm's jar contains Preact, and the jar does not say which version. -->
    <replaceregexp file="target/bom.json" encoding="UTF-8" flags="m" match='^  "components" : \[$'
                   replace='\0{"type":"library","bom-ref":"pkg:npm/preact","name":"preact","purl":"pkg:npm/preact","description":"Bundled in org.mvnpm:htm","licenses":[{"license":{"id":"MIT"}}]},'/>
    <exec executable="sh" failonerror="true"><arg file="stage.sh"/></exec>
    <replaceregexp file="target/stage/deploy/helm/actd/Chart.yaml" encoding="UTF-8" flags="gm"
                   match="^(version|appVersion): .*" replace='\1: "${project.version}"'/>
    <delete dir="target/all-platforms"/>
    <move todir="target/all-platforms">
      <fileset dir="target/stage/lib/actd" includes="native/* lib/${lz4.jar} lib/${rocksdb.jar} lib/leveldbjni-linux64-* lib/*-boringssl-static-* lib/*-native-epoll-*"/>
    </move>
    <!-- The launchers load the storage engines from lib/actd/native, not from jars. -->
    <dated-zip destfile="target/stage/lib/actd/lib/${rocksdb.jar}">
      <zipfileset src="target/all-platforms/lib/${rocksdb.jar}" excludes="librocksdbjni-*"/>
    </dated-zip>
    <!-- The tools use no native library from these jars. -->
    <replaceregexp file="target/stage/lib/tools/shared-jars" flags="g" match=".*(leveldbjni-linux64|boringssl-static|native-epoll)-.*\n" replace=""/>
    <mkdir dir="target/${name}"/> <!-- without an entry, the top directory of an archive would get its mode from the umask -->
    <set-time><fileset dir="target" includes="${name} stage/**"/></set-time>
    <!-- For Jib. -->
    <mkdir dir="target/classes"/>
    <mkdir dir="target/volumes/data"/>
  </target>

  <target name="archives" depends="stage">
    <delete dir="${release.directory}"/>
    <mkdir dir="${release.directory}"/>
    <archive platform="linux-amd64" os="linux" arch="x86_64" storage="native/*-linux64* native/libleveldbjni.so" lz4="linux/amd64"/>
    <archive platform="linux-arm64" os="linux" arch="aarch_64" storage="native/*-linux-aarch64*" lz4="linux/aarch64"/>
    <archive platform="darwin-amd64" os="osx" arch="x86_64" storage="native/*-osx-x86_64*" lz4="darwin/x86_64"/>
    <archive platform="darwin-arm64" os="osx" arch="aarch_64" storage="native/*-osx-arm64*" lz4="darwin/aarch64"/>
    <bill-of-materials file="${prefix}.cdx.json" directories="target/linux-amd64 target/linux-arm64 target/darwin-amd64 target/darwin-arm64"/>
    <tar destfile="${prefix}.tgz" compression="gzip"><fileset dir="target/stage/deploy/helm"><type type="file"/></fileset></tar>
  </target>

  <!-- The archives have been packed by now, so only the image gets what this adds to target/PLATFORM. -->
  <target name="aot-caches">
    <exec executable="sh" failonerror="true">
      <arg file="train-image.sh"/><arg file="${training.image}"/><arg file="target/linux-${training.arch}"/>
    </exec>
    <delete file="${training.image}"/>
  </target>

  <target name="maven-bundle">
    <dated-zip destfile="${prefix}-maven.zip" compress="false">
      <fileset dir="${staging.directory}" includes="**/${project.version}/*" excludes="**/*-tests.jar*"/>
    </dated-zip>
  </target>

  <target name="checksums" depends="maven-bundle">
    <delete dir="target/checksums"/>
    <checksum algorithm="SHA-256" todir="target/checksums" pattern="{0}  {1}"><fileset dir="${release.directory}"/></checksum>
    <concat destfile="${release.directory}/SHA256SUMS"><fileset dir="target/checksums"/></concat>
  </target>
</project>
