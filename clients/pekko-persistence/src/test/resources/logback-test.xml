<!-- Prints nothing. Tests that check for errors add an appender. -->
<configuration>
  <root level="ERROR"/>
</configuration>
