# One server, told what to do by the variables of ZooKeeper's official image. docs/install.md shows how to build and run it.
#
# The package brings all that it needs: nothing is downloaded but the base, which may be any image with Node 20.19+, 22.13+ or 24+
# and a user 1000.
ARG BASE=docker.io/library/node:26-slim
FROM ${BASE}

ADD zab-*.tgz /opt/
RUN chmod +x /opt/package/dist/cli/main.js \
  && ln -s /opt/package/dist/cli/main.js /usr/local/bin/zab \
  && install -d -o 1000 -g 1000 -m 0700 /data /datalog \
  # A tmpfs in its place gets its mode, and belongs to root.
  && install -d -o 1000 -g 1000 -m 1777 /conf

# As in the official image: its volumes can be taken over.
USER 1000:1000
VOLUME ["/data", "/datalog"]
EXPOSE 2181 2888 3888 8080
STOPSIGNAL SIGTERM
ENTRYPOINT ["zab"]
CMD ["container"]
