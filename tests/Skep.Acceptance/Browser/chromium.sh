#!/bin/sh
# As root, Chromium raises its own priority, and then starves the daemons of all tests.
exec setpriv --bounding-set -sys_nice --inh-caps -sys_nice chromium "$@"
