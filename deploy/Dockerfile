# One server, configured by the environment variables of ZooKeeper's official image. See docs/install.md.
#
# The base image must be one of Node's Debian images, with Node 20.19+, 22.13+ or 24+.
ARG BASE=node:26-slim
FROM ${BASE}

# Health checks use the netcat of the official image.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends netcat-openbsd \
  && rm -rf /var/lib/apt/lists/*

ADD zab-*.tgz /opt/
RUN chmod +x /opt/package/dist/bundle/main.js \
  && ln -s /opt/package/dist/bundle/main.js /usr/local/bin/zab \
  && install /opt/package/deploy/image/zkServer.sh /bin \
  && install /opt/package/deploy/image/docker-entrypoint.sh / \
  && install -d -o 1000 -g 1000 -m 0700 /data /datalog \
  # /conf is world-writable because a tmpfs mounted there inherits the mode but is owned by root.
  && install -d -o 1000 -g 1000 -m 1777 /conf

# As in the official image, the server starts as root, takes these volumes over and continues as user 1000.
VOLUME ["/data", "/datalog"]
EXPOSE 2181 2888 3888 8080
# There is no HEALTHCHECK, because Swarm resolves only healthy tasks, and the servers need each other to become ready.
STOPSIGNAL SIGTERM
ENTRYPOINT ["/docker-entrypoint.sh"]
CMD ["server", "--from-env"]
