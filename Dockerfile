# The master and the data nodes on the Node that package.json pins. Both stages start
# from BASE, so that a machine without a registry can pass a base image of its own: any with
# glibc and libatomic, and for the first stage npm on Node 26 or newer.
ARG BASE=node:26-bookworm-slim

FROM ${BASE} AS build
WORKDIR /build
# Apart from the source, so that a changed source installs nothing again.
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
COPY tsconfig.json ./
COPY src src
COPY proto proto
RUN npm run build && npm prune --omit=dev --no-audit --no-fund --loglevel=error
# The pinned Node goes where the launcher looks first: the program alone, without its headers.
RUN cp node_modules/node-linux-*/bin/node dist/node \
  && rm -rf node_modules/node-linux-* node_modules/.bin/node
# The AWS SDK is in a bundle. Its package.json files stay for vulnerability scanners.
RUN rm -rf node_modules/@aws-sdk/*/dist-* node_modules/@smithy/*/dist-*

FROM ${BASE}
RUN groupadd --system --gid 9300 quidditch \
  && useradd --system --uid 9300 --gid quidditch --no-create-home --home-dir /data quidditch \
  && install -d -o quidditch -g quidditch -m 0700 /data /snapshots
WORKDIR /usr/lib/quidditch-master
COPY --from=build /build/package.json ./
COPY --from=build /build/node_modules node_modules
COPY --from=build /build/proto proto
COPY --from=build /build/dist dist
RUN set -e; for program in master admin node devnode; do \
  ln -s "/usr/lib/quidditch-master/dist/quidditch-$program" "/usr/bin/quidditch-$program"; done
USER quidditch
# A container's loopback reaches nobody, so here the daemon listens on every address.
ENV QUIDDITCH_BIND_ADDR=0.0.0.0 QUIDDITCH_DATA_DIR=/data
VOLUME /data
# 9200 and 9303 are the ports of quidditch-node.
EXPOSE 9200 9300 9301 9303 9400
# Healthy = ready. The engine only shows it; what restarts unhealthy containers should ask /livez.
HEALTHCHECK --interval=10s --timeout=10s --start-period=2m --retries=3 \
  CMD ["quidditch-master", "health", "--timeout", "8s"]
# Exec form, and the launcher execs too: the daemon is process 1 and gets the stop signal itself.
ENTRYPOINT ["quidditch-master"]
