/** Finds the servers that `rivals` compares, and knows how to start them. */

import { execFileSync } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { withOpenAccess } from '@rollcall/testkit'
import { ZyndAgent } from '../../e2e/support/zynd-agent.ts'
import { KEY_PREFIX } from '../load/rivals/lane.ts'
import type { ServerName } from '../load/rivals.ts'

/** Data directory and free ports of a server. The first port is for its clients. */
export interface Place {
  readonly folder: string
  readonly ports: readonly [number, number, number, number]
}

export interface Command {
  readonly program: string
  readonly args: readonly string[]
  /** PostgreSQL does not run as root. Such programs run as `nobody` if this one runs as root. */
  readonly isNeverRoot?: boolean
}

export interface Program {
  readonly name: ServerName
  /** Returns the command, or undefined if the server is not installed. */
  readonly command: (place: Place) => Command | undefined
  /** Returns true when the server accepts registrations. */
  readonly isReady: (port: number) => Promise<boolean>
  /** Returns true if the server finds this agent. Undefined if a restart loses all data. */
  readonly finds?: (port: number, agent: number, token?: string) => Promise<boolean>
  /** Returns a token for the clients of a running server. Undefined if they need none. */
  readonly mint?: (place: Place) => string
}

/** Returns the path in ROLLCALL_RIVAL_…, or else the program of this name on PATH. */
export const installed = (name: string): string | undefined => {
  const named = process.env[`ROLLCALL_RIVAL_${name.toUpperCase().replaceAll('-', '_')}`]
  if (named !== undefined && named !== '') return named
  const paths = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, name))
  return paths.find(isExecutable)
}

const isExecutable = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** Returns the command of a rival, or undefined if it is not installed. */
const rival = (name: string, args: readonly string[]): Command | undefined => {
  const program = installed(name)
  return program === undefined ? undefined : { program, args }
}

const AGENTDNS_SCRIPT = fileURLToPath(new URL('./agentdns.sh', import.meta.url))
export const ROLLCALL = fileURLToPath(new URL('../../../packages/command/cli/bin/rollcall.js', import.meta.url))

const ask = async (port: number, path: string, body?: string, token?: string) => {
  const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
  const init = body === undefined ? { headers } : { method: 'POST', headers, body }
  const response = await fetch(`http://127.0.0.1:${port}/${path}`, init)
  return { isOk: response.ok, text: await response.text() }
}

/** Its rivals run without access control, too. */
const OPEN = withOpenAccess().flatMap((setting) => ['--set', setting])
/** Named, because a release may be open by default. */
const CLOSED = ['--set', 'access.read=token', '--set', 'registration.policy=token']
/** All load comes from one address, and faster than from real agents. */
const NO_LIMITS = [
  'limits.registrations_per_address_per_minute=0',
  'limits.reads_per_address_per_minute=0',
  'limits.frames_per_second_per_socket=100000',
].flatMap((setting) => ['--set', setting])

const rollcallWith = (access: readonly string[], program: string, first: readonly string[]): Program => ({
  name: 'rollcall',
  command: ({ folder, ports: [http, mesh] }) => {
    const addresses = ['--http', `127.0.0.1:${http}`, '--mesh', `/ip4/127.0.0.1/tcp/${mesh}/ws`]
    return {
      program,
      args: [...first, 'node', 'start', '--name', 'bench', '--data', folder, ...addresses, ...NO_LIMITS, ...access],
    }
  },
  isReady: async (port) => (await ask(port, 'ready')).isOk,
  finds: async (port, agent, token) =>
    (await ask(port, 'ready')).isOk &&
    (await ask(port, `v1/entities/${new ZyndAgent(`${KEY_PREFIX}-${agent}`).id}`, undefined, token)).isOk,
})

/** @param first words before `node start`. */
export const rollcallAt = (program: string, ...first: readonly string[]): Program => rollcallWith(OPEN, program, first)

/** A node whose clients need a token, as they do by default. */
export const closedRollcallAt = (command: string): Program => ({
  ...rollcallWith(CLOSED, process.execPath, [command]),
  mint: ({ folder, ports: [http] }) => {
    const words = `token mint --cluster --scope search --scope register -q --registry http://127.0.0.1:${http}`
    const options = { encoding: 'utf8', env: { HOME: folder } } as const
    return execFileSync(process.execPath, [command, ...words.split(' '), '--data', folder], options).trim()
  },
})

const installedRollcall = installed('rollcall')
const rollcall =
  installedRollcall === undefined ? rollcallAt(process.execPath, ROLLCALL) : rollcallAt(installedRollcall)

const etcd: Program = {
  name: 'etcd',
  command: ({ folder, ports: [client, peer] }) => {
    const [clientUrl, peerUrl] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`]
    const clients = ['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl]
    const peers = ['--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl]
    const cluster = ['--name', 'bench', '--initial-cluster', `bench=${peerUrl}`]
    const log = ['--logger', 'zap', '--log-level', 'error']
    return rival('etcd', ['--data-dir', folder, ...clients, ...peers, ...cluster, ...log])
  },
  isReady: async (port) => (await ask(port, 'health')).text.includes('true'),
  finds: async (port, agent) => {
    const key = Buffer.from(`agents/${agent}`).toString('base64')
    return (await ask(port, 'v3/kv/range', JSON.stringify({ key }))).text.includes('"count":"1"')
  },
}

const consul: Program = {
  name: 'consul',
  command: ({ folder, ports: [http, server, serf, wan] }) => {
    const options = {
      node: 'bench',
      server: 'true',
      'bootstrap-expect': 1,
      'data-dir': folder,
      bind: '127.0.0.1',
      'http-port': http,
      'dns-port': -1,
      'grpc-port': -1,
      'server-port': server,
      'serf-lan-port': serf,
      'serf-wan-port': wan,
      'log-level': 'err',
      // Recommended for production. The default is for small machines.
      hcl: 'performance { raft_multiplier = 1 }\ndisable_update_check = true',
    }
    return rival('consul', ['agent', ...Object.entries(options).map(([name, value]) => `-${name}=${value}`)])
  },
  isReady: async (port) => (await ask(port, 'v1/status/leader')).text.includes('127.0.0.1'),
  finds: async (port, agent) => (await ask(port, `v1/catalog/node/agent-${agent}`)).text.includes(`agent-${agent}`),
}

const agentdns: Program = {
  name: 'agentdns',
  command: ({ ports: [http, mesh, database] }) => {
    const program = installed('agentdns')
    if (program === undefined || installed('postgres') === undefined) return undefined
    const args = [AGENTDNS_SCRIPT, program, ...[http, mesh, database].map(String)]
    return { program: 'sh', args, isNeverRoot: true }
  },
  isReady: async (port) => (await ask(port, 'health')).isOk,
  finds: async (port, agent) => (await ask(port, `v1/entities/${new ZyndAgent(`${KEY_PREFIX}-${agent}`).id}`)).isOk,
}

/** ROLLCALL_RIVAL_EUREKA is the path of a Spring Boot application with the server. */
const eureka: Program = {
  name: 'eureka',
  command: ({ ports: [http] }) => {
    const jar = installed('eureka')
    const options = {
      'server.address': '127.0.0.1',
      'server.port': http,
      // Tomcat closes a connection after 100 requests by default.
      'server.tomcat.max-keep-alive-requests': -1,
      'eureka.client.register-with-eureka': false,
      'eureka.client.fetch-registry': false,
      'logging.level.root': 'error',
    }
    const args = Object.entries(options).map(([name, value]) => `--${name}=${value}`)
    return jar === undefined ? undefined : { program: 'java', args: ['-jar', jar, ...args] }
  },
  isReady: async (port) => (await ask(port, 'eureka/apps')).isOk,
}

/** rollcall is first, because the others are compared with it. */
export const PROGRAMS: readonly Program[] = [rollcall, etcd, consul, agentdns, eureka]
