#!/bin/sh
# Runs zab's shell under the name that start scripts and health checks use.
exec zab cli --from-env "$@"
