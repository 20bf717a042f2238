<!-- The tests cause faults, which members log as warnings. Only errors are of interest. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %level %logger %msg%n</pattern></encoder></appender>
  <root level="ERROR"><appender-ref ref="console"/></root>
</configuration>
