#!/bin/sh
# Runs a command of zab. As in ZooKeeper's official image, it also runs any other program, such as bash.
case $1 in
  # A start script calls this file without arguments, and then edits zoo.cfg or myid.
  '') exec zab server --from-env --prepare-only ;;
  # The option makes every server drop root, even with a zoo.cfg as its argument.
  server) exec zab "$@" --from-env ;;
  -* | init | prove) exec zab "$@" ;;
esac
if command -v "$1" >/dev/null; then exec "$@"; fi
exec zab "$@"
