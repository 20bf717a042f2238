#!/bin/sh
# Pekko's Technology Compatibility Kit for journals and snapshot stores, run on this checkout's jars of actd-pekko-persistence.
# needs: org.apache.pekko:pekko-persistence-tck_2.13:1.7.0
toolkit=pekko package=org.apache.pekko modules='java pekko pekko-persistence'
. "${0%/*}/persistence-tck/run.sh"
