<!-- For the nodes of AuctionServiceIT, which merges their logs by time. -->
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z',UTC} %-5level %msg %kvp%n%ex{3}</pattern></encoder>
  </appender>
  <logger name="io.actd.examples" level="INFO"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
