/**
 * Machines and laptops on one Docker engine. Each machine is a Compose project on a network of its own, and publishes its ports at the
 * gateway of that network. So the others reach it only there, as they would reach a real machine.
 */
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Agent, fetch } from 'undici'
import { stageProgram } from '../../../scripts/pack/program.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { composeCommand, npmRegistry } from '../compose.ts'
import { output } from '../programs.ts'

const NAMES = ['m1', 'm2', 'm3', 'm4']
const STEP_MS = 600_000
const PAGE = readFileSync(join(repoRoot, 'docs/production.md'), 'utf8').split(/^#+ /m)

/** Returns the blocks of the section of the page that has this title. */
export const blocksOf = (title) => {
  const section = PAGE.find((text) => text.startsWith(`${title}\n`)) ?? assert.fail(`no section ${title}`)
  return [...section.matchAll(/^```.*?\n(.*?)^```$/gms)].map(([, code]) => code)
}

export class Site {
  folder = mkdtempSync(join(tmpdir(), 'rollcall-site-'))
  program = join(this.folder, 'program')
  project = `rollcall-site-${process.pid}`
  /** In the range that RFC 2544 keeps for tests. */
  #firstNet = randomInt(0, 250)

  ipOf = (name) => `198.18.${this.#firstNet + NAMES.indexOf(name)}.1`

  async create() {
    mkdirSync(this.program)
    await stageProgram(this.program)
    symlinkSync(join(repoRoot, 'node_modules'), join(this.program, 'node_modules'))
    const hosts = NAMES.map((name) => `${this.ipOf(name)} ${name}.example.org`)
    writeFileSync(join(this.folder, 'hosts'), ['127.0.0.1 localhost', ...hosts, ''].join('\n'))
    for (const name of NAMES) {
      const binding = `com.docker.network.bridge.host_binding_ipv4=${this.ipOf(name)}`
      const subnet = this.ipOf(name).replace(/1$/, '0/24')
      await this.docker('network', 'create', '--subnet', subnet, '-o', binding, `${this.project}-${name}`)
      mkdirSync(join(this.folder, name))
      const networks = { default: { external: true, name: `${this.project}-${name}` } }
      this.#override(name, { services: { node: { extra_hosts: this.#hostsBut(name) } }, networks })
    }
    this.#override('watcher', { services: { watcher: { extra_hosts: this.#hostsBut('') } } })
    this.#writePrograms()
  }

  #hostsBut = (own) => NAMES.filter((name) => name !== own).map((name) => `${name}.example.org:${this.ipOf(name)}`)

  /** Stands in for DNS, and for the network of the machine. */
  #override(name, content) {
    writeFileSync(join(this.folder, `${name}.yml`), JSON.stringify(content))
  }

  #writePrograms() {
    const { folder, project } = this
    const programs = {
      'with-hosts': `exec unshare ${process.getuid() === 0 ? '' : '--map-root-user'} --mount sh -c 'mount --bind ${folder}/hosts /etc/hosts && exec "$@"' - "$@"`,
      rollcall: `exec with-hosts '${process.execPath}' '${this.program}/bin/rollcall.js' "$@"`,
      scp: `for word; do shift; case $word in *:*) word=${folder}/\${word%%:*}/\${word#*:};; esac; set -- "$@" "$word"; done; exec cp "$@"`,
      ssh: `export MACHINE=$1; shift; cd ${folder}/$MACHINE && exec sh -c "$*"`,
      docker: `: \${MACHINE:=watcher}; shift; export PATH='${process.env.PATH}' COMPOSE_PROJECT_NAME=${project}-$MACHINE
COMPOSE_FILE=docker-compose.yml:${folder}/$MACHINE.yml exec ${composeCommand().join(' ')} "$@"`,
    }
    mkdirSync(join(folder, 'bin'))
    for (const [name, text] of Object.entries(programs))
      writeFileSync(join(folder, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 })
  }

  /** Returns somebody's computer, with a home of its own. */
  laptop(name) {
    const home = join(this.folder, name)
    mkdirSync(home)
    const ofDocker = Object.entries(process.env).filter(([key]) => /^(?:DOCKER|COMPOSE)_/.test(key))
    const PATH = `${join(this.folder, 'bin')}:${process.env.PATH}`
    const env = { ...Object.fromEntries(ofDocker), ...npmRegistry(), PATH, HOME: home }
    const shell = async (lines) => (await output('bash', ['-ec', lines], { cwd: home, env, timeout: STEP_MS })).trim()
    const on = (machine, line) => shell(`ssh ${machine} 'cd rollcall && ${line}'`)
    return { home, env, shell, on, path: (...parts) => join(home, ...parts) }
  }

  docker = (...args) => output('docker', args, { timeout: STEP_MS })

  #listed = async (...args) => (await this.docker(...args)).split('\n').filter(Boolean)

  async containerOf(machine) {
    const labels = [`project=${this.project}-${machine}`, 'service=node'].map(
      (one) => `label=com.docker.compose.${one}`,
    )
    return (await this.#listed('ps', '-aq', ...labels.flatMap((label) => ['-f', label])))[0]
  }

  /** Asks a machine over TLS, and trusts only this CA. */
  async ask(machine, path, { ca, token, body }) {
    const lookup = (_host, _options, done) => done(null, [{ address: this.ipOf(machine), family: 4 }])
    const dispatcher = new Agent({ connect: { ca, lookup } })
    try {
      const answer = await fetch(`https://${machine}.example.org${path}`, {
        dispatcher,
        signal: AbortSignal.timeout(3_000),
        headers: { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) },
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      })
      return { status: answer.status, text: await answer.text() }
    } finally {
      await dispatcher.destroy()
    }
  }

  /** Removes the containers, volumes and files of these machines. */
  async wipe(...names) {
    for (const name of names) {
      const filter = ['-f', `label=com.docker.compose.project=${this.project}-${name}`]
      for (const id of await this.#listed('ps', '-aq', ...filter)) await this.docker('rm', '-fv', id)
      for (const volume of await this.#listed('volume', 'ls', '-q', ...filter))
        await this.docker('volume', 'rm', volume)
      rmSync(join(this.folder, name, 'rollcall'), { recursive: true, force: true })
    }
  }

  async showLogs() {
    for (const id of await this.#listed('ps', '-aq', '-f', `name=${this.project}`))
      console.log(await output('sh', ['-c', `docker inspect -f {{.Name}} ${id}; docker logs --tail 25 ${id} 2>&1`], {}))
  }

  async remove() {
    await this.wipe(...NAMES, 'watcher')
    for (const id of await this.#listed('network', 'ls', '-q', '-f', `name=${this.project}`))
      await this.docker('network', 'rm', id)
    rmSync(this.folder, { recursive: true, force: true })
  }
}
