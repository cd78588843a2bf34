# npm run pack -- installers/fleet/askee.tgz, then: docker compose build service
# Another base needs glibc, npm, Node 26, and a user node with the id 1000.
ARG BASE=docker.io/library/node:26-bookworm-slim
FROM ${BASE}
COPY askee.tgz /tmp/askee.tgz
RUN npm install --global /tmp/askee.tgz && rm /tmp/askee.tgz && mkdir /data && chown node:node /data
USER node
VOLUME /data
ENTRYPOINT ["askee"]
