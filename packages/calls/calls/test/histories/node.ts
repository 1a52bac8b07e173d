/** The real calls of a node, above a registry that only holds the instances and the rules. The simulator tests the real one. */
import { mayHaveRun, ok, ruleOf } from '@rollcall/protocol'
import { EnteredCalls } from '../../src/calling/entered-calls.ts'
import { answerPeer } from '../../src/calling/peers.ts'
import { ToolCalls } from '../../src/calling/tool-calls.ts'
import { Connections } from '../../src/sending/connections.ts'
import { Dispatcher } from '../../src/sending/dispatch.ts'
import { tunnelOf } from '../../src/services/offer.ts'
import { NOT_CONNECTED } from '../../src/tunnels/call.ts'
import { TEAM } from './watcher.ts'

export const serviceOf = (name) => ({ id: name, name, developerId: TEAM, developerHandle: TEAM })

/** @param rule `disabled` is a tool, or empty for the whole service. `only` is the one team that may call. */
const storedAs = ({ disabled, only } = {}) =>
  [
    disabled !== undefined && { kind: 'disable', tools: disabled || '*', reason: '' },
    only && { kind: 'limit', list: 'allow' },
    only && { kind: 'allow', caller: only, tools: '*' },
  ].flatMap((rule) => (rule ? { isOfAdmin: false, timeMs: 0, ...rule } : []))

export class Node {
  /** The rule of each service, as this node knows it. */
  #known = new Map()
  #world
  #registry
  #run

  constructor(world) {
    const entities = world.watchers.flatMap((watcher) => watcher.entities)
    this.#world = world
    this.#registry = {
      cluster: { teams: { get: (name) => ({ name }), list: () => [] } },
      rules: {
        size: 1,
        version: 0,
        of: ({ service }) => storedAs(this.#known.get(service)),
        all: () => [],
        get: ({ account }) => world.accountRules.get(account),
        change: async (plan, { run }) => {
          if (run === this.#run)
            for (const rule of plan().value.drafts.map(ruleOf)) world.accountRules.set(rule.account, rule)
          return ok({})
        },
      },
      catalog: {
        find: (title) => ok(serviceOf(title.split('/').at(-1))),
        of: (id) => serviceOf(entities.find((entity) => entity.id === id).service),
        entities: (id) => entities.filter(({ service }) => service === id),
      },
    }
    this.restart()
  }

  learn(service, rule) {
    this.#known.set(service, rule)
    this.#registry.rules.version++
  }

  /** Gives the work to the present process. If that is killed, the connection of the client breaks. */
  ask(work) {
    return Promise.race([work(this.#run), this.#run.killed])
  }

  restart() {
    const world = this.#world
    this.#run?.kill(mayHaveRun('call_interrupted', 'the node was killed'))
    for (const watcher of world.watchers) watcher.breakRequests(this)
    const run = {}
    const watcherOf = (tunnel) => world.watchers.find(({ entities }) => entities.map(tunnelOf).includes(tunnel))
    const has = (tunnel) => this.#run === run && watcherOf(tunnel).isConnected
    const send = async (tunnel, request) => {
      if (!has(tunnel)) return NOT_CONNECTED
      world.claims.onSent(/call-\d+/.exec(request.text)?.[0], this.#known)
      return ok(watcherOf(tunnel).take(this, request))
    }
    const host = {
      clock: world.clock,
      registry: this.#registry,
      info: { url: 'http://node' },
      config: { http: {} },
      metrics: { gauge: () => undefined },
      authenticator: { watchRevocation: () => () => undefined },
      peers: {
        connected: () => world.nodes.filter((node) => node !== this),
        request: (peer, body) =>
          world.pause(20).then(() => peer.ask(({ calls }) => answerPeer(body, undefined, calls))),
      },
    }
    run.killed = new Promise((kill) => Object.assign(run, { kill }))
    run.dispatcher = new Dispatcher(world.clock, { has, send })
    run.calls = new EnteredCalls(host, run.dispatcher, { begin: () => ({ id: 'logged', end: () => undefined }) })
    run.connections = new Connections(host, run.dispatcher)
    run.tools = new ToolCalls(host, run.calls)
    this.#run = run
  }
}
