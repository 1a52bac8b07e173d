/**
 * Starts a local cluster of nodes and demo services, and shows the status of each entity as seen by each node.
 *
 * Each node (`rollcall node start`) and agent (`rollcall run`) is a separate process, which can be killed, paused or restarted
 * by hand to observe failure detection. Ctrl-C stops all of them. The exit code is 1 if a process ended unexpectedly.
 */

import { join, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { dashboardLink } from '@rollcall/connection'
import { findNodeToken } from '@rollcall/identity/node'
import { FAST_PROFILE, profileAssignments } from '@rollcall/node'
import { CommandError, EXIT, homeOf, onStopSignal, shellQuote } from '@rollcall/terminal'
import { secretSetting, thingsToTry } from './advice.ts'
import { Child } from './child.ts'
import { Demo, type Run, SHOP_AGENTS } from './demo.ts'
import { createDemoService } from './demo-service.ts'
import { failureFinder } from './failures.ts'
import { TEAM } from './files.ts'
import { prepareFolder } from './folder.ts'
import { removeFormerNodes } from './former-nodes.ts'
import type { ImportWatcher } from './import-watcher.ts'
import { LISTED_MS, listingOf } from './listing.ts'
import { openPrivately } from './open-dashboard.ts'
import type { ClusterOptions } from './options.ts'
import { busyPorts, optionsBeside, relayPorts } from './ports.ts'
import { REFUSED_TOOL } from './shop.ts'
import { DevTeam } from './team.ts'
import { fetchReport, haveConverged, Screen, tableLines, withoutEarlier } from './view.ts'

const REDRAW_MS = 1_000
const READY_MS = 60_000
/** Time after the start in which nodes that have not converged are shown as joining. */
const JOINING_MS = 30_000
const STOP_AGENT_MS = 12_000
const STOP_NODE_MS = 15_000

const failure = (code: string, message: string): CommandError => new CommandError({ code, exit: EXIT.failed, message })

type NodePlan = { name: string; http: number; mesh: number; url: string; dir: string }

export class Cluster {
  readonly #options: ClusterOptions
  readonly #dataDir: string
  readonly #plans: NodePlan[]
  readonly #demo: Demo
  readonly #team: DevTeam
  readonly #screen = new Screen(process.stdout)
  readonly #stopping = new AbortController()
  readonly #nodes: Child[] = []
  readonly #agents: Child[] = []
  readonly #startedAtMs = Date.now()
  #childDied = false

  constructor(options: ClusterOptions) {
    this.#options = options
    this.#dataDir = resolve(options.data)
    this.#demo = new Demo(this.#dataDir)
    this.#plans = Array.from({ length: options.nodes }, (_, index) => {
      const http = options.httpPort + index
      const name = `node-${index + 1}`
      const url = `http://127.0.0.1:${http}`
      return { name, http, mesh: options.meshPort + index, url, dir: join(this.#dataDir, name) }
    })
    this.#team = new DevTeam(this.#dataDir, this.#urls[0] ?? '')
  }

  /** Runs until a signal arrives. Resolves with the exit code. */
  async run(): Promise<number> {
    await this.#prepare()
    this.#handleSignals()
    try {
      const relays = await relayPorts(this.#plans)
      for (const [at, plan] of this.#plans.entries()) this.#nodes.push(this.#startNode(plan, relays[at] ?? 0))
      await this.#waitUntilReady()
      await this.#removeFormerNodes()
      await this.#startAgents()
      await this.#startInstances()
      const watcher = await this.#startWatcher()
      if (!this.#stopping.signal.aborted) this.#printSummary()
      await this.#watch(watcher)
    } catch (error) {
      // Ctrl-C can cut any step of the start short.
      if (!this.#stopping.signal.aborted) throw error
    } finally {
      await this.#stop()
    }
    return this.#childDied ? 1 : 0
  }

  async #prepare(): Promise<void> {
    const busy = await busyPorts(this.#plans.flatMap(({ http, mesh }) => [http, mesh]))
    if (busy.length > 0) {
      const beside = await optionsBeside({ ...this.#options, dataDir: this.#options.data })
      throw failure(
        'port_in_use',
        `${busy.length === 1 ? 'port' : 'ports'} ${busy.join(', ')} already in use, perhaps by another cluster. Stop it, or add \`${beside}\` to run another one beside it.`,
      )
    }
    prepareFolder(this.#dataDir, this.#options.fresh === true)
  }

  #startNode(plan: NodePlan, relayPort: number): Child {
    const peers = this.#plans.filter((other) => other !== plan)
    return this.#start(plan.name, [
      ...['node', 'start', '--name', plan.name, '--data', plan.dir],
      ...['--set', `mesh.cluster_key_file=${join(this.#dataDir, 'cluster.key')}`],
      ...['--set', `relay.listen=127.0.0.1:${relayPort}`],
      // The nodes listen on loopback only, and refuse web pages.
      ...(process.env.ROLLCALL_ACCESS_READ ? [] : ['--set', 'access.read=everyone']),
      ...(process.env.ROLLCALL_REGISTRATION_POLICY ? [] : ['--set', 'registration.policy=open']),
      ...['--http', `127.0.0.1:${plan.http}`, '--mesh', `/ip4/127.0.0.1/tcp/${plan.mesh}/ws`],
      ...peers.flatMap(({ mesh }) => ['--join', `/ip4/127.0.0.1/tcp/${mesh}/ws`]),
      // The demo agents listen on the loopback address. The fast profile allows it, too.
      ...(this.#options.fast ? profileAssignments(FAST_PROFILE) : ['cards.allow_private_addresses=true']).flatMap(
        (pair) => ['--set', pair],
      ),
    ])
  }

  async #removeFormerNodes(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    const names = this.#plans.map(({ name }) => name)
    const removed = await removeFormerNodes(this.#team, this.#dataDir, this.#urls[0] ?? '', names)
    if (removed.length > 0) this.#screen.print(`removed ${removed.join(', ')} of an earlier start from the cluster`)
  }

  async #startAgents(): Promise<void> {
    if (this.#stopping.signal.aborted) return
    const { agents, hasShop } = this.#options
    const runs = hasShop
      ? await this.#prepareShop()
      : await Promise.all(Array.from({ length: agents }, (_, index) => this.#demo.numberedAgent(index + 1)))
    await this.#demo.removeEarlierAgents(this.#urls).catch((error: unknown) => {
      this.#screen.print(
        `the agents of an earlier run stay registered: ${error instanceof Error ? error.message : error}`,
      )
    })
    for (const [index, { name, args }] of runs.entries())
      this.#agents.push(this.#start(name, [...args, ...this.#registryFlags(index + 1)]))
  }

  /** The rule comes first, so that its tool never runs. */
  async #prepareShop(): Promise<readonly Run[]> {
    for (const holder of ['watcher', 'editor'] as const) await this.#team.tokenOf(holder)
    await this.#team.disableService(`${TEAM}/inventory:${REFUSED_TOOL}`, 'to show what a rule does')
    return Promise.all([...SHOP_AGENTS.map((name, at) => this.#demo.shopAgent(name, at + 1)), this.#demo.a2aAgent()])
  }

  async #startInstances(): Promise<void> {
    const { instances } = this.#options
    if (instances === 0 || this.#stopping.signal.aborted) return
    const secret = await createDemoService(this.#dataDir, this.#urls, () => this.#team.tokenOf('checkout'))
    for (let number = 1; number <= instances; number++) {
      const { name, args } = await this.#demo.instance(number)
      this.#agents.push(this.#start(name, [...args, ...this.#registryFlags(number)], secret))
    }
  }

  get #urls(): readonly string[] {
    return this.#plans.map(({ url }) => url)
  }

  async #startWatcher(): Promise<ImportWatcher | undefined> {
    const { followed, start = false } = this.#options
    if (followed === undefined || this.#stopping.signal.aborted) return undefined
    // Only `--import` needs the code of the watcher.
    const { ImportWatcher } = await import('./import-watcher.ts')
    const [team, dataDir, url] = [this.#team, this.#dataDir, this.#urls[0] ?? '']
    const watcher = new ImportWatcher({
      followed,
      team,
      dataDir,
      url,
      isCallable: start,
      print: (line) => this.#screen.print(line),
    })
    this.#agents.unshift(
      await watcher.start((args, variables) =>
        this.#start('watcher', [...args, ...this.#registryFlags(1)], undefined, variables),
      ),
    )
    return watcher
  }

  /** Spreads the entities over the nodes. Each has the other nodes as fallbacks. */
  #registryFlags(number: number): string[] {
    const first = (number - 1) % this.#plans.length
    return [...this.#plans.slice(first), ...this.#plans.slice(0, first)].flatMap(({ url }) => ['--registry', url])
  }

  #start(name: string, args: readonly string[], secret?: string, variables: NodeJS.ProcessEnv = {}): Child {
    const variable = secret === undefined ? '' : secretSetting(this.#options.data)
    return new Child({
      name,
      args: [...process.argv.slice(1, 2), ...args],
      env: { ...process.env, ROLLCALL_KEY: undefined, ...variables, ROLLCALL_SERVICE: secret },
      logFile: join(this.#dataDir, 'logs', `${name}.log`),
      onUnexpectedExit: (child) => {
        this.#childDied = true
        this.#screen.print(`${child.name} ended unexpectedly (${child.ended})`)
        // A process that received SIGKILL could not log the reason.
        if (child.ended !== 'signal SIGKILL') {
          this.#screen.print(`Last lines of ${child.logFile}:`)
          for (const line of child.tail()) this.#screen.print(`  | ${line}`)
        }
        // The nodes rejected it for good, for example because it was banned.
        if (child.ended === `exit code ${EXIT.rejected}`) return
        // Only this process has the secrets that the watcher needs.
        if (Object.keys(variables).length > 0) return this.#screen.print('To restart it, restart the cluster.')
        this.#screen.print(`To restart it: ${variable}npx rollcall ${args.map(shellQuote).join(' ')}`)
      },
    })
  }

  async #waitUntilReady(): Promise<void> {
    const deadline = Date.now() + READY_MS
    const waiting = new Set(this.#plans)
    this.#screen.print(`starting ${this.#plans.length === 1 ? 'one node' : `${this.#plans.length} nodes`} …`)
    while (waiting.size > 0 && !this.#stopping.signal.aborted) {
      if (this.#childDied) throw failure('start_failed', 'a node failed to start; see its log above')
      if (Date.now() > deadline) {
        const names = [...waiting].map(({ name }) => name).join(', ')
        throw failure(
          'start_failed',
          `not ready after ${READY_MS / 1000} s: ${names}; see the logs in ${this.#dataDir}/logs`,
        )
      }
      for (const plan of waiting) if (await isReady(plan.url)) waiting.delete(plan)
      if (waiting.size > 0) await this.#pause(100)
    }
  }

  #printSummary(): void {
    const pids = new Map([...this.#nodes, ...this.#agents].map(({ name, pid }) => [name, pid]))
    for (const { name, url } of this.#plans) this.#screen.print(`${name}  ${url}  (pid ${pids.get(name)})`)
    for (const { name, pid } of this.#agents) this.#screen.print(`${name}  (pid ${pid})`)
    const [first] = this.#plans
    for (const line of thingsToTry(this.#options, this.#urls, this.#agents.at(-1)?.pid)) this.#screen.print(line)
    this.#screen.print(`logs: ${this.#dataDir}/logs\nPress Ctrl-C to stop the cluster.`)
    if (this.#options.open && process.stdout.isTTY === true && first !== undefined) this.#openDashboard(first)
  }

  #openDashboard({ url, dir }: NodePlan): void {
    const link = dashboardLink(url, findNodeToken(url, homeOf(process.env), dir))
    openPrivately(link, this.#stopping.signal).catch(() => this.#screen.print(`dashboard: ${link}`))
  }

  async #watch(watcher: ImportWatcher | undefined): Promise<void> {
    const names = this.#plans.map(({ name }) => name)
    const joiningUntil = Date.now() + JOINING_MS
    const { agents, instances, hasShop, followed, start } = this.#options
    // The report for the editor names each server, and must fit on one screen.
    const isBrief = start === true && agents + instances === 0
    if (!isBrief) this.#screen.print('')
    const expected = {
      areWatched: agents + instances === 0,
      instances,
      withTools: (hasShop ? agents + 1 : 0) + instances,
      startedAtMs: this.#startedAtMs,
    }
    const waitingUntil = Date.now() + LISTED_MS
    let told: string | undefined
    let wasComplete = isBrief || (followed === undefined && agents + instances === 0)
    if (!wasComplete) this.#screen.print('the servers are still starting; wait for the line that counts them')
    let isJoining = true
    const logOf = (name: string): string | undefined => this.#agents.find((child) => child.name === name)?.logFile
    const newFailures =
      followed && !start
        ? failureFinder(join(this.#dataDir, 'logs', 'watcher.log'), logOf, this.#startedAtMs)
        : undefined
    while (!this.#stopping.signal.aborted) {
      const reports = await Promise.all(this.#plans.map(({ url }) => fetchReport(url)))
      if (this.#stopping.signal.aborted) return
      await watcher?.update(reports)
      const isOverdue = told === undefined && Date.now() >= waitingUntil
      const servers = agents + Number(hasShop) + (followed?.current.added.length ?? 0)
      const { isComplete, line } = listingOf(reports, { ...expected, servers, isOverdue })
      isJoining &&= Date.now() < joiningUntil && !(isComplete && haveConverged(reports))
      const isWaiting = watcher?.isWaiting || (!wasComplete && (told ?? line) === undefined)
      const shown = reports.map((report) => (report && hasShop ? withoutEarlier(report, this.#startedAtMs) : report))
      const table = tableLines(names, shown, { rowsMax: this.#screen.rowsMax, isJoining, isWaiting })
      this.#screen.draw(isBrief ? table.slice(-1) : table)
      for (const cause of newFailures?.(reports) ?? []) this.#screen.print(cause)
      if (!wasComplete && line !== undefined && line !== told) this.#screen.print(line)
      told = line ?? told
      wasComplete ||= isComplete
      await this.#pause(REDRAW_MS)
    }
  }

  /** Waits for the given time or until the cluster stops. */
  async #pause(ms: number): Promise<void> {
    try {
      await delay(ms, undefined, { signal: this.#stopping.signal })
    } catch (error) {
      if (!this.#stopping.signal.aborted) throw error
    }
  }

  #handleSignals(): void {
    const kill = (): void => {
      for (const child of [...this.#agents, ...this.#nodes]) child.kill()
    }
    const stop = (): void => {
      if (this.#stopping.signal.aborted) kill()
      this.#stopping.abort()
    }
    onStopSignal(stop)
    // Leave no child process behind, even after an uncaught exception.
    process.on('exit', kill)
    // Stop when the reader of a pipe has exited, as with `| head`. The handler of `main` would exit without a shutdown.
    process.stdout.removeAllListeners('error').on('error', () => this.#stopping.abort())
  }

  /** Stops the agents first, so that they can still send a goodbye. */
  async #stop(): Promise<void> {
    this.#stopping.abort()
    this.#screen.print('stopping …')
    await Promise.all(this.#agents.map((agent) => this.#stopOne(agent, STOP_AGENT_MS)))
    this.#demo.close()
    await Promise.all(this.#nodes.map((node) => this.#stopOne(node, STOP_NODE_MS)))
  }

  async #stopOne(child: Child, waitMs: number): Promise<void> {
    if (await child.stop(waitMs)) {
      this.#screen.print(`${child.name} did not stop within ${waitMs / 1000} s and was killed; see ${child.logFile}`)
    }
  }
}

async function isReady(url: string): Promise<boolean> {
  try {
    return (await fetch(`${url}/ready`, { signal: AbortSignal.timeout(1_000) })).ok
  } catch (error) {
    if (error instanceof Error) return false
    throw error
  }
}
