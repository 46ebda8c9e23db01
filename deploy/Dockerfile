# One server, configured by the environment variables of ZooKeeper's official image. See docs/install.md.
#
# The package bundles its dependencies, so only the base image is downloaded. The base image needs
# Node 20.19+, 22.13+ or 24+ and a user with id 1000.
ARG BASE=node:26-slim
FROM ${BASE}

ADD zab-*.tgz /opt/
RUN chmod +x /opt/package/dist/bundle/main.js \
  && ln -s /opt/package/dist/bundle/main.js /usr/local/bin/zab \
  && install -d -o 1000 -g 1000 -m 0700 /data /datalog \
  # /conf is world-writable because a tmpfs mounted there inherits the mode but is owned by root.
  && install -d -o 1000 -g 1000 -m 1777 /conf

# The user and the volumes match the official image, so existing volumes can be reused.
USER 1000:1000
VOLUME ["/data", "/datalog"]
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
ENTRYPOINT ["zab"]
CMD ["server", "--from-env"]
