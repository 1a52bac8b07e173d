# Three nodes on one machine. The cluster is closed: nobody reads or registers without a token.
#
#   docker compose up
#   docker compose exec node-a rollcall dashboard       prints a link that logs you in
#   docker compose run --rm -T setup team create NAME   any command that needs the cluster key
#
# Each node has its own store on its own volume, and only the service `setup` has the cluster key. The APIs and dashboards are at
# http://127.0.0.1:8081, :8082 and :8083, and the relay at :8181 to :8183. `docker compose down` stops everything and keeps
# the volumes, `docker compose down -v` also removes them.
#
# `docker compose --profile demo up` also starts the MCP servers of a shop: inventory, shipping, and demo/checkout with three instances.
#
#   docker compose exec node-a rollcall call inventory list_products
#   docker compose kill checkout-2                      the dashboards show it as suspect within seconds
#
# `docker compose --profile observability up` also starts Prometheus at http://127.0.0.1:9090 and Grafana at
# http://127.0.0.1:3000, with the alerts and the dashboard in deploy/.
#
# To register other containers by their labels, add the watcher of docs/fleet.md. It needs the socket of the engine.
#
# Works with compose v2 and with docker-compose 1.29.

# For every container: its log has at most 30 MB, and only its volumes and /tmp are writable. The driver is named because
# `setup` prints tokens, which must not go to a default such as syslog. `run --rm` deletes that log.
x-container: &container
  image: ${ROLLCALL_IMAGE:-rollcall:local}
  restart: unless-stopped
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# Each node mounts the whole folder of settings. An editor replaces a file, and a container that mounts only that would keep the old one.
x-node: &node
  <<: *container
  # A node accepts as many entries as fit into half of its heap, which is half of this.
  mem_limit: ${ROLLCALL_MEMORY:-2g}
  # A large node needs more than the default of 10 seconds to save its search index.
  stop_grace_period: 1m
  depends_on:
    setup:
      condition: service_completed_successfully

# Settings of all nodes. Those without a value come from the shell or from a file .env, if they are set there.
# docs/company.md explains them.
x-settings: &settings
  ROLLCALL_RELAY_LISTEN: 0.0.0.0:8090
  ROLLCALL_HTTP_DASHBOARD_URL:
  ROLLCALL_ACCESS_READ:
  ROLLCALL_ACCESS_OPEN_NETWORKS:
  ROLLCALL_ACCESS_OPEN_VIEWS:
  ROLLCALL_ACCESS_ISSUERS:
  ROLLCALL_ACCESS_GRANTS:
  ROLLCALL_ACCESS_DASHBOARD_CLIENT_ID:
  ROLLCALL_REGISTRATION_POLICY:
  ROLLCALL_SECURITY_ZYND_SIGNATURES:
  ROLLCALL_SECURITY_CORS_ORIGINS:
  ROLLCALL_CARDS_ALLOW_PRIVATE_ADDRESSES:
  ROLLCALL_LOG_CALLS:
  ROLLCALL_ALERTS_WEBHOOK_URL:
  ROLLCALL_ALERTS_WEBHOOK_SECRET:
  ROLLCALL_ALERTS_RECEIVERS:
  ROLLCALL_LINKS_REGISTRIES:
  ROLLCALL_SEARCH_MODEL:

# `demo-token` saves a token for the demo, unless you give it one.
x-token: &token
  ROLLCALL_TOKEN: ${ROLLCALL_DEMO_TOKEN:-}
  ROLLCALL_TOKEN_FILE: /demo/token

# demo-container.js serves the tools of the demo on a port, and runs `rollcall` with its other arguments. For a server of your
# own, write `rollcall run --url URL -- COMMAND`.
x-agent: &agent
  <<: *container
  profiles: [demo]
  entrypoint: ["sh", "-c"]
  # The health check of the image is for nodes.
  healthcheck:
    disable: true
  depends_on:
    demo-token:
      condition: service_completed_successfully

x-instance: &instance
  <<: *agent
  depends_on:
    checkout-owner:
      condition: service_completed_successfully
  # An instance needs only the secret. The demo shares the volume of the owner for it; pass it as a variable instead.
  volumes: ["checkout:/data:ro", "demo-token:/demo:ro"]
  command:
    - ROLLCALL_SERVICE=$$(cat /data/secret) exec node /app/packages/command/cli/dist/demo-container.js checkout 7003
      run --url http://$$(hostname):7003/mcp --category demo

services:
  # Creates the cluster key at the first start, admits the nodes, passes a handover on to them, and ends.
  setup:
    <<: *container
    build:
      context: .
      dockerfile: deploy/Dockerfile
      args:
        # Set it to use a mirror of the npm registry.
        NPM_CONFIG_REGISTRY: ${NPM_CONFIG_REGISTRY:-}
        # Set it to 1 if you set ROLLCALL_SEARCH_MODEL.
        ONNX_RUNTIME: ${ONNX_RUNTIME:-}
    restart: "no"
    command: [cluster, init, /nodes/a, /nodes/b, /nodes/c]
    environment:
      ROLLCALL_NODE_DATA_DIR: /cluster
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080
    volumes: ["cluster:/cluster", "node-a:/nodes/a", "node-b:/nodes/b", "node-c:/nodes/c"]
    healthcheck:
      disable: true

  node-a:
    <<: *node
    hostname: node-a
    environment:
      <<: *settings
      ROLLCALL_CONFIG: /config/node-a.toml
      ROLLCALL_BROWSER_URL: http://127.0.0.1:${ROLLCALL_PORT_A:-8081}
      ROLLCALL_RELAY_PUBLIC_URL: http://127.0.0.1:${ROLLCALL_PORT_RELAY_A:-8181}
    ports:
      - "127.0.0.1:${ROLLCALL_PORT_A:-8081}:8080"
      - "127.0.0.1:${ROLLCALL_PORT_RELAY_A:-8181}:8090"
      # For nodes on other machines. Each needs an invitation:
      # docker compose run --rm -T setup cluster invite --address ADDRESS-OF-THIS-MACHINE
      - "${ROLLCALL_MESH_PORT:-9001}:9001"
    volumes:
      - node-a:/data
      - ./deploy/config:/config:ro

  node-b:
    <<: *node
    hostname: node-b
    environment:
      <<: *settings
      ROLLCALL_CONFIG: /config/node-b.toml
      ROLLCALL_BROWSER_URL: http://127.0.0.1:${ROLLCALL_PORT_B:-8082}
      ROLLCALL_RELAY_PUBLIC_URL: http://127.0.0.1:${ROLLCALL_PORT_RELAY_B:-8182}
    ports:
      - "127.0.0.1:${ROLLCALL_PORT_B:-8082}:8080"
      - "127.0.0.1:${ROLLCALL_PORT_RELAY_B:-8182}:8090"
    volumes:
      - node-b:/data
      - ./deploy/config:/config:ro

  node-c:
    <<: *node
    hostname: node-c
    environment:
      <<: *settings
      ROLLCALL_CONFIG: /config/node-c.toml
      ROLLCALL_BROWSER_URL: http://127.0.0.1:${ROLLCALL_PORT_C:-8083}
      ROLLCALL_RELAY_PUBLIC_URL: http://127.0.0.1:${ROLLCALL_PORT_RELAY_C:-8183}
    ports:
      - "127.0.0.1:${ROLLCALL_PORT_C:-8083}:8080"
      - "127.0.0.1:${ROLLCALL_PORT_RELAY_C:-8183}:8090"
    volumes:
      - node-c:/data
      - ./deploy/config:/config:ro

  # Creates the token of the demo at its first start, and ends.
  demo-token:
    <<: *agent
    restart: "no"
    depends_on:
      node-a:
        condition: service_healthy
    volumes: ["cluster:/cluster:ro", "demo-token:/demo"]
    environment:
      GIVEN: ${ROLLCALL_DEMO_TOKEN:-}
      ROLLCALL_NODE_DATA_DIR: /cluster
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080
    command:
      - test -n "$$GIVEN" -o -s /demo/token || rollcall token mint --cluster --scope search,register --note demo -q > /demo/token

  # An agent creates its key at the first start and keeps it on its volume.
  demo-agent-1:
    <<: *agent
    volumes: ["demo-agent-1:/data", "demo-token:/demo:ro"]
    environment:
      <<: *token
      ROLLCALL_KEY: /data/key.json
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080
    command:
      - exec node /app/packages/command/cli/dist/demo-container.js inventory 7001
        run --name inventory --url http://demo-agent-1:7001/mcp --category demo --tags demo,first
        --summary 'Knows the products of the shop and their stock'

  demo-agent-2:
    <<: *agent
    volumes: ["demo-agent-2:/data", "demo-token:/demo:ro"]
    environment:
      <<: *token
      ROLLCALL_KEY: /data/key.json
      ROLLCALL_REGISTRY_URL: http://node-b:8080,http://node-c:8080,http://node-a:8080
    command:
      - exec node /app/packages/command/cli/dist/demo-container.js shipping 7002
        run --name shipping --url http://demo-agent-2:7002/mcp --category demo --tags demo,second
        --summary 'Quotes prices and delivery times for parcels'

  # Creates the service demo/checkout at the first start, and ends.
  checkout-owner:
    <<: *agent
    restart: "no"
    volumes: ["checkout:/data", "demo-token:/demo:ro"]
    environment:
      <<: *token
      ROLLCALL_KEY: /data/key.json
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080
    command:
      - test -s /data/secret && exit;
        rollcall keys new; rollcall developer register --name Demo --handle demo;
        rollcall service create checkout -q > /data/secret || rollcall service rotate checkout -q > /data/secret

  checkout-1:
    <<: *instance
    hostname: checkout-1
    environment:
      <<: *token
      ROLLCALL_REGISTRY_URL: http://node-a:8080,http://node-b:8080,http://node-c:8080

  checkout-2:
    <<: *instance
    hostname: checkout-2
    environment:
      <<: *token
      ROLLCALL_REGISTRY_URL: http://node-b:8080,http://node-c:8080,http://node-a:8080

  checkout-3:
    <<: *instance
    hostname: checkout-3
    environment:
      <<: *token
      ROLLCALL_REGISTRY_URL: http://node-c:8080,http://node-a:8080,http://node-b:8080

  # HTTPS for node-a. Set http.trust_proxy and http.public_url in deploy/config/node-a.toml, and use your host name here.
  # caddy:
  #   image: caddy:2
  #   restart: unless-stopped
  #   command: caddy reverse-proxy --from registry.example.org --to node-a:8080
  #   ports: ["80:80", "443:443"]
  #   volumes: ["caddy:/data"] # Add this volume at the end of the file.

  prometheus:
    <<: *container
    profiles: [observability]
    image: ${ROLLCALL_PROMETHEUS_IMAGE:-prom/prometheus:v3.5.0}
    ports: ["127.0.0.1:${ROLLCALL_PROMETHEUS_PORT:-9090}:9090"]
    volumes:
      - prometheus:/prometheus
      - ./deploy/prometheus:/etc/prometheus:ro

  grafana:
    <<: *container
    profiles: [observability]
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:${ROLLCALL_GRAFANA_PORT:-3000}:3000"]
    volumes:
      - grafana:/var/lib/grafana
      - ./deploy/grafana:/etc/rollcall:ro
    environment:
      GF_PATHS_PROVISIONING: /etc/rollcall/provisioning
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/rollcall/rollcall.json
      # Everyone on this machine can look, and nobody can log in.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"

volumes:
  cluster:
  node-a:
  node-b:
  node-c:
  demo-token:
  demo-agent-1:
  demo-agent-2:
  checkout:
  prometheus:
  grafana:
