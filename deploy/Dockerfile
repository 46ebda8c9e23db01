# One server, configured by the environment variables of ZooKeeper's official image. See docs/containers.md.
#
# The base image must be one of Node's Debian images, with Node 26 or later.
ARG BASE=node:26-slim
FROM ${BASE}

# Health checks use the netcat of the official image.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends netcat-openbsd \
  && rm -rf /var/lib/apt/lists/*

# Start scripts expect the user and the variables of the official image. The base image calls user 1000 "node".
RUN usermod --login zookeeper node && groupmod --new-name zookeeper node
ENV ZOO_CONF_DIR=/conf ZOOCFGDIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs
ENV ZOO_TICK_TIME=2000 ZOO_INIT_LIMIT=5 ZOO_SYNC_LIMIT=2 ZOO_MAX_CLIENT_CNXNS=60
ENV ZOO_AUTOPURGE_PURGEINTERVAL=0 ZOO_AUTOPURGE_SNAPRETAINCOUNT=3
ENV ZOO_STANDALONE_ENABLED=true ZOO_ADMINSERVER_ENABLED=true

ADD zab-*.tgz /opt/
RUN chmod +x /opt/package/dist/bundle/main.js \
  && ln -s /opt/package/dist/bundle/main.js /usr/local/bin/zab \
  && install /opt/package/deploy/image/zk*.sh /bin \
  && install /opt/package/deploy/image/docker-entrypoint.sh / \
  && install -d -o 1000 -g 1000 -m 0700 /data /datalog /logs \
  # /conf is world-writable because a tmpfs mounted there inherits the mode but is owned by root.
  && install -d -o 1000 -g 1000 -m 1777 /conf

# As in the official image, the server starts as root, takes these volumes over and continues as user 1000.
VOLUME ["/data", "/datalog"]
EXPOSE 2181 2888 3888 8080
# There is no HEALTHCHECK, because Swarm resolves only healthy tasks, and the servers need each other to become ready.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["server", "--from-env"]
