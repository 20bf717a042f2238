#!/bin/sh
# Akka's Technology Compatibility Kit for journals and snapshot stores, run on this checkout's jar of actd-akka.
# needs: com.typesafe.akka:akka-persistence-tck_2.13:2.6.21
toolkit=akka package=akka modules='java akka'
. "${0%/*}/persistence-tck/run.sh"
