/** The texts of the files for a machine and for a team's watcher. They work with Compose v2 and with docker-compose 1.29. */
import { isIP } from 'node:net'
import { CA_FILE, type Machine, MESH_PORT, urlOf } from '@rollcall/connection'
import { IMAGE_FOLDER, type Image } from './image.ts'

export const BACKUP_FILE = 'restore.backup'
export const UPDATE_FILE = 'update.sh'

export interface MachinePlan {
  readonly machine: Machine
  readonly image: Image
  /** The URL of its directory. Without it, the node has a certificate. */
  readonly acme: string | undefined
  readonly hasCa: boolean
  readonly restores: boolean
  /** The fingerprint of the settings that need a restart. */
  readonly settings: string
}

/** A text for Compose, which replaces `$NAME`. */
const quoted = (text: string): string => JSON.stringify(text).split('$').join('$$')

/** Leaves out the lines of parts that do not apply. */
const lines = (...parts: readonly (string | false)[]): string =>
  `${parts.filter((part) => part !== false).join('\n')}\n`

const volumeOf = ({ nodeId }: Machine): string => `data-${nodeId.slice(-8).toLowerCase()}`

/**
 * Compose restarts a node whose variables change, and this path is one of them. Until then the node keeps its earlier file, so it
 * survives a power cut even if the new one is bad.
 */
const settingsPath = (fingerprint: string): string => `/settings/node-${fingerprint}.toml`

const container = ({ name, source }: Image): string =>
  lines(
    `x-container: &container
  image: ${quoted(name)}`,
    source !== undefined && '  pull_policy: never',
    `  restart: unless-stopped
  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]`,
  )

const build = ({ source }: Image): string | false =>
  source !== undefined &&
  `    build:
      context: ${IMAGE_FOLDER}
      # Set it to use a mirror of the npm registry.
      args: { NPM_CONFIG_REGISTRY: "\${NPM_CONFIG_REGISTRY:-}" }`

const setup = ({ machine, image, restores, settings }: MachinePlan): string =>
  lines(
    `  # The files here belong to you, and the node runs as a user of its own. This hands them over at each \`up\`, and ends.
  setup:
    <<: *container`,
    build(image),
    `    restart: "no"
    user: root
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    network_mode: none
    healthcheck: { disable: true }
    entrypoint: [sh, -ec]
    command:
      - |
        find /config -type f ! -name node.toml -exec install -C -o node -g node -m 600 -t /settings {} +
        install -C -o node -g node -m 600 /config/node.toml ${settingsPath(settings)}
        chown node: /backups`,
    restores &&
      `        # The node has the key of its invitation, and not that of the lost node.
        test -d /data/store || { rollcall restore /${BACKUP_FILE} --data /data --json; rm -f /data/node.key; }`,
    `        test -f /data/node.key || install -o node -g node -m 600 -t /data /config/node.key
    volumes:
      - ./config:/config:ro,z
      - ./backups:/backups:z
      - settings:/settings
      - ${volumeOf(machine)}:/data`,
    restores && `      - ./${BACKUP_FILE}:/${BACKUP_FILE}:ro,z`,
  )

const node = ({ machine, acme, hasCa, settings }: MachinePlan): string => {
  const { name, host, port } = machine
  const hasTls = acme === undefined
  return lines(
    `  node:
    <<: *container
    command: [node, start]
    depends_on:
      setup: { condition: service_completed_successfully }
    # A node accepts as many entries as fit into a quarter of this.
    mem_limit: \${ROLLCALL_MEMORY:-2g}
    # A large node needs more than the default of 10 seconds to save its search index.
    stop_grace_period: 1m
    env_file: invitation.env
    environment:
      # The name changes with each setting that needs a restart.
      ROLLCALL_CONFIG: ${settingsPath(settings)}
      ROLLCALL_NODE_NAME: ${quoted(name)}
      ROLLCALL_NODE_ADDRESS: ${quoted(host)}
      ROLLCALL_NODE_DATA_DIR: /data
      ROLLCALL_NODE_BACKUP_DIR: /backups
      # There is no such file. The node looks for a handover beside it, and cannot create a cluster of its own there.
      ROLLCALL_MESH_CLUSTER_KEY_FILE: /settings/cluster.key`,
    hasTls
      ? `      ROLLCALL_HTTP_LISTEN: "[::]:${port}"
      ROLLCALL_HTTP_TLS_CERTIFICATE_FILE: /settings/tls.pem
      ROLLCALL_HTTP_TLS_KEY_FILE: /settings/tls.key`
      : `      ROLLCALL_HTTP_LISTEN: "[::]:8080"
      ROLLCALL_HTTP_PUBLIC_URL: ${quoted(urlOf(machine))}
      ROLLCALL_HTTP_TRUST_PROXY: "true"`,
    `      # For the health check, and for \`docker compose exec node rollcall …\`.
      ROLLCALL_REGISTRY_URL: ${quoted(hasTls ? urlOf(machine) : 'http://127.0.0.1:8080')}`,
    hasCa && `      NODE_EXTRA_CA_CERTS: /settings/${CA_FILE}`,
    hasTls && !isIP(host) && `    extra_hosts: [${quoted(`${host}:127.0.0.1`)}]`,
    hasTls && '    sysctls: { net.ipv4.ip_unprivileged_port_start: "0" }',
    `    ports: [${hasTls ? `"${port}:${port}", ` : ''}"${MESH_PORT}:${MESH_PORT}"]
    volumes:
      - ./backups:/backups:z
      - settings:/settings:ro
      - ${volumeOf(machine)}:/data
    healthcheck:
      test: [CMD, node, -e, "fetch(process.env.ROLLCALL_REGISTRY_URL + '/ready').then(({ ok }) => process.exit(ok ? 0 : 1))"]
      interval: 10s
      timeout: 5s
      start_period: 1m`,
  )
}

const proxy = ({ machine, acme = '' }: MachinePlan): string => `  # Gets the certificate, and renews it.
  caddy:
    <<: *container
    image: caddy:2
    pull_policy: if_not_present
    command: [caddy, run, --config, /settings/Caddyfile, --adapter, caddyfile]
    cap_add: [NET_BIND_SERVICE, DAC_OVERRIDE]
    # A node that has served TLS by itself must first give up the port.
    depends_on: [node]
    environment:
      SITE: ${quoted(urlOf(machine))}
      ACME_DIRECTORY: ${quoted(acme)}
      XDG_DATA_HOME: /data
      XDG_CONFIG_HOME: /tmp
    ports: ["80:80", "${machine.port}:${machine.port}"]
    volumes: ["settings:/settings:ro", "caddy:/data"]
`

export const machineCompose = (plan: MachinePlan): string => {
  const { machine, image, acme } = plan
  return lines(
    `# The node ${machine.name}. \`rollcall cluster init\` writes this file again, so put your changes into docker-compose.override.yml.
`,
    container(image),
    'services:',
    setup(plan),
    node(plan),
    acme !== undefined && proxy(plan),
    `volumes:
  # Named after the node, so that a replacement on this machine starts empty, and the old data stays.
  ${volumeOf(machine)}:
  settings:`,
    acme !== undefined && '  caddy:',
  )
}

export const UPDATE_SCRIPT = `# Brings this machine up to date with its folder. It leaves the running node alone unless the new one could start.
set -e
docker compose run --rm -T setup
docker compose run --rm -T --no-deps node node check
docker compose up -d --remove-orphans
`

export const caddyfile = (isPrivate: boolean): string =>
  lines(
    `{
	admin off
	acme_ca {$ACME_DIRECTORY}`,
    isPrivate && `	acme_ca_root /settings/${CA_FILE}`,
    `	# The clients of Zynd have their token in the URL, and Caddy logs the URL of a request that fails.
	log default {
		format filter {
			wrap json
			fields {
				request>uri regexp rcc_[\\w.-]+ rcc_
			}
		}
	}
}

{$SITE} {
	reverse_proxy node:8080
}`,
  )

export const watcherCompose = (team: string, image: Image, urls: readonly string[], hasCa: boolean): string =>
  lines(
    `# A watcher of the team ${team}. It checks and registers the servers in config/services.yaml, and follows the changes of that file.
`,
    container(image),
    `services:
  watcher:
    <<: *container`,
    build(image),
    `    command: [run, --file, /config/services.yaml, --key, /data/key.json]
    # So that it reaches the servers at 127.0.0.1 of this machine.
    network_mode: host
    env_file: secrets.env
    environment:
      ROLLCALL_REGISTRY_URL: ${quoted(urls.join())}`,
    hasCa && `      NODE_EXTRA_CA_CERTS: /config/${CA_FILE}`,
    `    volumes: ["./config:/config:ro,z", "data:/data"]

volumes:
  # The key of the watcher, and the logins that people have connected.
  data:`,
  )

export const SERVICES_YAML = `# The servers of the team. Put secrets into ../secrets.env, and name them here as \${NAME}. For example:
#
# services:
#   - name: ledger
#     url: http://127.0.0.1:8000/mcp
#     callable: true
services: []
`

export const POLICY_TOML = `# Who may enter this cluster. Keep this file in git, and run \`rollcall cluster apply\` with it after each change.

[access]
read = "token"

[registration]
policy = "token"

# One line for each team. Only this team could register payments/…
# [teams.payments]

# Once a service has a line here, only the teams that it names can call it.
# [services."payments/ledger".allow]
# payments = ["*"]

# An admin must then approve each new or changed tool.
# [approval]
# required = true
`

export const NODE_TOML = `# Settings of all nodes. After a change, run \`rollcall cluster init\` again, and update the machines.

# [alerts]
# webhook_url = "https://alerts.example.org/rollcall"
`

export const GITIGNORE = `# All else in this folder is secret, or is written again by \`rollcall cluster init\`.
*
!.gitignore
!policy.toml
!${CA_FILE}
`
