#!/bin/sh
# The two commands of Apache ZooKeeper's script that compose files use.
case $1 in
  status) exec zab status --from-env ;;
  start-foreground)
    shift
    exec zab server --from-env "$@"
    ;;
esac
echo 'error: this image supports only "zkServer.sh status" and "zkServer.sh start-foreground [zoo.cfg]"' >&2
exit 2
