/** Runs docker-compose.yml with a separate project name, image name and ports. */

import { spawnSync } from 'node:child_process'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { output } from './programs.ts'

const DEFAULT_REGISTRY = 'https://registry.npmjs.org/'
export const IMAGE = 'rollcall:compose-test'
export const PROMETHEUS_IMAGE = 'rollcall-prometheus:compose-test'
/** Label that compose adds to the containers of a project. */
const PROJECT_LABEL = 'com.docker.compose.project'
const LOG_LINES = 60
const DOCKER_MS = 60_000

interface ComposeInit {
  readonly command: readonly string[]
  readonly environment: NodeJS.ProcessEnv
  readonly project: string
  readonly ports: ReadonlyMap<string, number>
  readonly files: readonly string[]
  /** Aborts all running and later commands, except the removal. */
  readonly end: AbortController
}

export class Compose {
  readonly #init: ComposeInit

  private constructor(init: ComposeInit) {
    this.#init = init
  }

  static async create(nodes: readonly string[]): Promise<Compose> {
    const ports = new Map<string, number>()
    for (const node of nodes) ports.set(node, await freePort())
    const portVariables = [...ports].map(([node, port]) => [
      `ROLLCALL_PORT_${node.slice(-1).toUpperCase()}`,
      String(port),
    ])
    ports.set('prometheus', await freePort())
    const project = `rollcall-test-${process.pid}`
    const environment = {
      ...process.env,
      ...npmRegistry(),
      ...Object.fromEntries(portVariables),
      ROLLCALL_PORT_RELAY_A: String(await freePort()),
      ROLLCALL_PORT_RELAY_B: String(await freePort()),
      ROLLCALL_PORT_RELAY_C: String(await freePort()),
      ROLLCALL_MESH_PORT: String(await freePort()),
      ROLLCALL_PROMETHEUS_PORT: String(ports.get('prometheus')),
      ROLLCALL_PROMETHEUS_IMAGE: PROMETHEUS_IMAGE,
      ROLLCALL_IMAGE: IMAGE,
      COMPOSE_PROJECT_NAME: project,
      COMPOSE_PROFILES: 'demo',
      // Most checks are about something other than access.
      ROLLCALL_ACCESS_READ: 'everyone',
      ROLLCALL_REGISTRATION_POLICY: 'open',
    }
    const files = ['docker-compose.yml']
    return new Compose({ command: composeCommand(), environment, project, ports, files, end: new AbortController() })
  }

  /** Adds a compose file and variables for the same containers. Takes effect with the next `up`. */
  with(file: string, variables: Readonly<Record<string, string>> = {}): Compose {
    const { files, environment } = this.#init
    return new Compose({ ...this.#init, files: [...files, file], environment: { ...environment, ...variables } })
  }

  /** The same project as it is without any setting for access. */
  get closed(): Compose {
    const { ROLLCALL_ACCESS_READ: _, ROLLCALL_REGISTRATION_POLICY: __, ...environment } = this.#init.environment
    return new Compose({ ...this.#init, environment })
  }

  get project(): string {
    return this.#init.project
  }

  /** What a shell needs to run compose on this project. */
  get invocation(): Pick<ComposeInit, 'command' | 'environment' | 'files'> {
    return this.#init
  }

  isEngineAvailable(): boolean {
    return spawnSync('docker', ['info'], { env: this.#init.environment, stdio: 'ignore' }).status === 0
  }

  /** Returns the URL of a node or of Prometheus on this machine. */
  url(service: string): string {
    return `http://127.0.0.1:${this.#init.ports.get(service)}`
  }

  /** Runs a compose command. Its output is shown only if it fails. */
  async run(args: readonly string[], timeoutMs: number): Promise<void> {
    await this.#compose(args, timeoutMs)
  }

  /** Runs a command of rollcall in the service that has the cluster key, and resolves with its output. */
  setup(...args: readonly string[]): Promise<string> {
    return this.#compose(['run', '--rm', '-T', 'setup', ...args], DOCKER_MS)
  }

  /** Runs a docker command and resolves with its standard output. */
  docker(args: readonly string[], timeoutMs: number = DOCKER_MS): Promise<string> {
    return this.#output(['docker', ...args], timeoutMs, this.#init.end.signal)
  }

  /** Runs `docker inspect` with a Go template on the container of a service. */
  async inspect(service: string, template: string): Promise<string> {
    return (await this.docker(['inspect', '-f', template, await this.container(service)])).trim()
  }

  /** Returns the id of the container of a service. */
  async container(service: string): Promise<string> {
    // Some versions omit stopped containers without `-a`.
    return (await this.#compose(['ps', '-a', '-q', service], DOCKER_MS)).trim()
  }

  /** Disconnects a service from the network of the nodes. */
  async disconnect(service: string): Promise<void> {
    await this.docker(['network', 'disconnect', `${this.#init.project}_default`, await this.container(service)])
  }

  /** Reconnects a service with its original network alias. */
  async connect(service: string): Promise<void> {
    const network = `${this.#init.project}_default`
    await this.docker(['network', 'connect', '--alias', service, network, await this.container(service)])
  }

  /** Starts an additional container of the image and resolves with its id. */
  async start(variables: Readonly<Record<string, string>>, args: readonly string[]): Promise<string> {
    const { project } = this.#init
    const options = ['--label', `${PROJECT_LABEL}=${project}`, '--network', `${project}_default`]
    const environment = Object.entries(variables).flatMap(([name, value]) => ['-e', `${name}=${value}`])
    return (await this.docker(['run', '-d', ...options, ...environment, IMAGE, ...args])).trim()
  }

  /** Builds an image on top of the one of the nodes. Replaces that one if no other name is given. */
  async derive(
    lines: readonly string[],
    { name = IMAGE, files = [] }: { readonly name?: string; readonly files?: readonly string[] } = {},
  ): Promise<void> {
    const folder = await mkdtemp(join(tmpdir(), 'rollcall-image-'))
    try {
      for (const file of files) await copyFile(file, join(folder, basename(file)))
      await writeFile(join(folder, 'Dockerfile'), [`FROM ${IMAGE}`, ...lines].join('\n'))
      await this.docker(['build', '-q', '-t', name, folder])
    } finally {
      await rm(folder, { recursive: true })
    }
  }

  /** Runs a shell command in a container with volumes of the project, given by mount point. */
  async onVolumes(volumes: Readonly<Record<string, string>>, line: string): Promise<void> {
    const mounts = Object.entries(volumes).flatMap(([at, volume]) => ['-v', `${this.#init.project}_${volume}:${at}`])
    const label = `${PROJECT_LABEL}=${this.#init.project}`
    const options = ['--rm', '--label', label, '--user', 'root', '--entrypoint', 'sh', ...mounts]
    await this.docker(['run', ...options, IMAGE, '-c', line])
  }

  /** Removes all containers, networks and volumes of the project. All later commands fail. */
  async remove(timeoutMs: number): Promise<void> {
    const { project, end } = this.#init
    end.abort(new Error('aborted: the containers are being removed'))
    const docker = (...args: string[]): Promise<string> => this.#output(['docker', ...args], timeoutMs)
    const listed = async (...args: string[]): Promise<string[]> =>
      (await docker(...args)).split('\n').filter((id) => id !== '')
    // Compose ignores containers that are not in its files, and waits for a clean shutdown.
    for (const id of await listed('ps', '-a', '-q', '-f', `label=${PROJECT_LABEL}=${project}`))
      await docker('rm', '-f', id)
    await this.#output(this.#verb(['down', '-v', '--remove-orphans']), timeoutMs)
    for (const volume of await listed('volume', 'ls', '-q', '-f', `name=${project}_`))
      await docker('volume', 'rm', '-f', volume)
  }

  /** Prints the last lines of every container. */
  async showLogs(): Promise<void> {
    console.log(await this.#compose(['logs', '--no-color', '--tail', String(LOG_LINES)], DOCKER_MS))
  }

  #compose(args: readonly string[], timeoutMs: number): Promise<string> {
    return this.#output(this.#verb(args), timeoutMs, this.#init.end.signal)
  }

  #verb(args: readonly string[]): readonly string[] {
    const { command, files } = this.#init
    return [...command, ...files.flatMap((file) => ['-f', file]), ...args]
  }

  #output([program = '', ...args]: readonly string[], timeoutMs: number, signal?: AbortSignal): Promise<string> {
    return output(program, args, { cwd: repoRoot, env: this.#init.environment, timeout: timeoutMs, signal })
  }
}

/** Returns `docker compose` if available, otherwise `docker-compose`. */
export function composeCommand(): readonly string[] {
  if (spawnSync('docker', ['compose', 'version'], { stdio: 'ignore' }).status === 0) return ['docker', 'compose']
  if (spawnSync('docker-compose', ['version'], { stdio: 'ignore' }).status === 0) return ['docker-compose']
  throw new Error('neither `docker compose` nor `docker-compose` is installed')
}

/** Returns the npm registry configured on this machine, so that the image build uses it. */
export function npmRegistry(): NodeJS.ProcessEnv {
  const { stdout } = spawnSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' })
  const registry = stdout?.trim() ?? ''
  return registry === '' || registry === DEFAULT_REGISTRY ? {} : { NPM_CONFIG_REGISTRY: registry }
}
