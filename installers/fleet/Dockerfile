# npm run pack -- installers/fleet/askee.tgz, then: docker compose build service
# Another base needs glibc, npm, Node 20 or newer, and a user node with the id 1000.
ARG BASE=docker.io/library/node:24-bookworm-slim
FROM ${BASE}
COPY askee.tgz /tmp/askee.tgz
RUN npm install --global /tmp/askee.tgz && rm /tmp/askee.tgz && mkdir /data && chown node:node /data
USER node
VOLUME /data
ENTRYPOINT ["askee"]
