<configuration>
  <!-- Not on standard error, where the tests of the tools capture what a command prints. -->
  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
    <file>target/members.log</file>
    <encoder><pattern>%d %-5level %logger{20} %msg %kvp%n%ex{5}</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="FILE"/></root>
</configuration>
