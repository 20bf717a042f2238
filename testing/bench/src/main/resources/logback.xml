<!-- Without this file the log gets a line for each frame that a client sends or receives. -->
<configuration><root level="OFF"/></configuration>
