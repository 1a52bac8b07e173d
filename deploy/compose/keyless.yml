# Keeps the cluster key from the running nodes of docker-compose.yml, in a new cluster or in one that exists.
#
#   cp -n deploy/compose/keyless.yml docker-compose.override.yml
#   docker compose up -d
#   docker compose run --rm -T setup team create payments      any command that needs the key
#
# With docker-compose 1.29, run `docker-compose build` before the first start.

x-node: &node # Replaces the volume of the key. It is read-only, so that a node with an empty volume cannot create a cluster of its own.
  volumes: ["no-key:/cluster:ro"]
  depends_on:
    setup:
      condition: service_completed_successfully

services:
  # Admits the nodes, passes a handover on to them, and ends.
  setup:
    image: ${ROLLCALL_IMAGE:-rollcall:local}
    command: [cluster, init, /nodes/a, /nodes/b, /nodes/c]
    environment:
      ROLLCALL_NODE_DATA_DIR: /cluster
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080
    volumes: ["cluster:/cluster", "node-a:/nodes/a", "node-b:/nodes/b", "node-c:/nodes/c"]
    healthcheck:
      disable: true
    # Its output can be a token, so it must not go to the engine's default driver, such as syslog. `run --rm` deletes this log.
    logging:
      driver: json-file
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  node-a: *node
  node-b: *node
  node-c: *node

volumes:
  no-key:
