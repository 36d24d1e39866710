# Run these in the project's root folder:
#
#   docker build -f deploy/docker/Dockerfile -t quorate .
#   docker run -p 127.0.0.1:2379:2379 -v quorate:/data quorate \
#     --host-whitelist localhost,127.0.0.1 \
#     --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379

FROM node:24-slim AS build
WORKDIR /src
COPY . .
RUN npm ci --ignore-scripts \
    && npm run build \
    && npm pack --ignore-scripts --pack-destination /tmp \
    && npm install --global --prefix /opt/quorate --ignore-scripts /tmp/quorate-*.tgz
# The archive's launcher saves the server a restart.
RUN rm /opt/quorate/bin/quorate \
    && install deploy/archive/quorate /opt/quorate/bin/quorate \
    && ln -s /usr/local/bin/node /opt/quorate/lib/node \
    && ln -s node_modules/quorate/dist /opt/quorate/lib/dist \
    && install deploy/docker/entrypoint deploy/docker/etcdctl /opt/quorate/lib/

FROM node:24-slim
COPY --from=build /opt/quorate /opt/quorate
ENV PATH=/opt/quorate/bin:$PATH
# etcd's image has its programs at these paths.
RUN ln -s /opt/quorate/bin/quorate /usr/local/bin/etcd \
    && ln -s /opt/quorate/lib/etcdctl /usr/local/bin/etcdctl \
    && ln -s /opt/quorate/lib/etcdctl /usr/local/bin/etcdutl
# The data directory is ./<name>.etcd.
WORKDIR /data
# A new volume takes its folder's owner. Files written for etcd use the first two.
RUN install -d -o node -g node /etcd-data /var/lib/etcd /data /backups
USER node
VOLUME /data
EXPOSE 2379 2380
HEALTHCHECK --interval=10s --timeout=6s --start-period=60s CMD ["quorate", "health"]
ENTRYPOINT ["/opt/quorate/lib/entrypoint"]
