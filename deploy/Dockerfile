# The image of a rollcall node. It also contains the command `rollcall`.
#
#   docker build -f deploy/Dockerfile -t rollcall .
#   docker run -p 127.0.0.1:8081:8080 -v rollcall:/data rollcall
#   docker run --rm rollcall search --registry http://node-a:8080 weather
#
# Works with the classic builder and with BuildKit. Behind a mirror or a proxy:
#   --build-arg NPM_CONFIG_REGISTRY=https://mirror.example/npm/ --build-arg HTTPS_PROXY=http://proxy.example:3128
ARG NODE_IMAGE=node:26-bookworm-slim

# Contains only the files that determine the dependencies, so that a change of code does not install them again.
FROM ${NODE_IMAGE} AS manifests
WORKDIR /app
COPY . .
RUN find . -type f ! -name package.json ! -name package-lock.json -delete && find . -type d -empty -delete

FROM ${NODE_IMAGE} AS build
ARG NPM_CONFIG_REGISTRY
WORKDIR /app
COPY --from=manifests /app ./
# The script `prepare` is not among the manifests, and all native modules come with binaries.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# The command is the bundle of the npm package, which starts sooner. The demo's services need the workspaces.
RUN npx tsc -b packages/command/cli && node scripts/pack/in-place.ts \
  && npm prune --ignore-scripts --omit=dev --no-audit --no-fund \
  && rm -rf deploy scripts packages/*/*/src packages/*/*/*.tsbuildinfo tsconfig.base.json packages/*/*/tsconfig.json \
  && find node_modules/sodium-native/prebuilds -mindepth 1 -maxdepth 1 ! -name 'linux-*' -exec rm -r {} +
# With --build-arg ONNX_RUNTIME=1, the image gets the runtime that `search.model` needs, which adds about 70 MB.
ARG ONNX_RUNTIME
RUN if [ "$ONNX_RUNTIME" = 1 ]; then \
    npm install --prefix dist --ignore-scripts --no-audit --no-fund --no-save onnxruntime-node@1.31.1 \
    && rm -r dist/node_modules/onnxruntime-node/bin/*/darwin dist/node_modules/onnxruntime-node/bin/*/win32; \
  fi

FROM ${NODE_IMAGE}
LABEL org.opencontainers.image.title="rollcall" \
  org.opencontainers.image.description="A distributed registry for AI agents and services" \
  org.opencontainers.image.licenses="MIT"
# Each arena of malloc keeps memory that its threads freed. Two suffice, and save 20 MB.
ENV NODE_ENV=production \
  MALLOC_ARENA_MAX=2 \
  ROLLCALL_CONFIG=/etc/rollcall/node.toml \
  ROLLCALL_REGISTRY_URL=http://127.0.0.1:8080
WORKDIR /app
COPY --from=build /app ./
COPY deploy/config/image.toml /etc/rollcall/node.toml
# A new volume gets the owner of the folder at which it is first mounted. /nodes and /demo are for docker-compose.yml.
RUN ln -s /app/dist/package/bin/rollcall.js /usr/local/bin/rollcall \
  && install -d -o node -g node /data /cluster /demo /nodes/a /nodes/b /nodes/c
USER node
VOLUME /data
# 8080: API and heartbeat sockets. 9001: other nodes.
EXPOSE 8080 8090 9001
# A node is ready when it has loaded its store and has synced once.
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s --retries=6 \
  CMD ["node", "-e", "fetch('http://127.0.0.1:8080/ready').then((answer) => process.exit(answer.ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["rollcall"]
CMD ["node", "start"]
