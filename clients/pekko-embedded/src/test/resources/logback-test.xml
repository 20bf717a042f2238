<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss} %-5level %msg %kvp%n%ex{3}</pattern></encoder>
  </appender>
  <logger name="io.actd.node.server" level="INFO"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
