/** One seeded history: three people call two services through two nodes and two watchers, while all of these fail. */
import { notRun, OWNER_PATHS, parseMcpMessage } from '@rollcall/protocol'
import { ManualClock, SeededRandom } from '@rollcall/testkit'
import { Claims } from './claims.ts'
import { Node, serviceOf } from './node.ts'
import { httpServer, TOOLS } from './server.ts'
import { SERVICES, TEAM, Watcher } from './watcher.ts'

const STEPS = 100
const CALLERS = [TEAM, 'support', 'support'].map((team, at) => ({
  id: 'holder',
  subject: `person${at}`,
  scopes: ['call'],
  teams: [team],
}))
const RULES = [{}, {}, {}, { disabled: 'pay' }, { disabled: 'refund' }, { disabled: '' }, { only: TEAM }]
const GREETING = { protocolVersion: '2025-11-25', capabilities: {}, clientInfo: { name: 'editor', version: '1' } }

const worldOf = (seed) => {
  const [clock, random] = [new ManualClock(), new SeededRandom(seed)]
  const world = {
    ...{
      clock,
      random,
      claims: new Claims(),
      editors: new Map(),
      accounts: new Map(),
      accountRules: new Map(),
      counter: 0,
    },
    pick: (items) => items[random.below(items.length)],
    pause: (msMax) => new Promise((resolve) => clock.schedule(random.below(msMax), resolve)),
  }
  world.web = httpServer(world)
  world.watchers = [new Watcher(world, 1), new Watcher(world, 2)]
  world.nodes = [new Node(world), new Node(world)]
  return world
}

const withCallTool = async (world, { id, caller, service, tool, signal }) => {
  const call = {
    id: `${TEAM}/${service}:${tool}`,
    arguments: { text: JSON.stringify({ call: id }), value: { call: id } },
    caller,
    signal,
    sees: 'all',
  }
  const window = world.pick([{}, { window: 'first', isModel: true, onlyReads: false }])
  const result = await world.pick(world.nodes).ask(({ tools }) => tools.call({ ...call, ...window }))
  return { result, body: String(result.value?.body) }
}

const atOwnAddress = async (world, { id, caller, service, tool, signal }) => {
  const editor = `${caller.subject} ${service}`
  let [session, body] = [world.editors.get(editor), '']
  const send = (method, params) => {
    const message = parseMcpMessage(JSON.stringify({ jsonrpc: '2.0', id: world.counter++, method, params }))
    const onFrame = (frame) => {
      session ??= frame.head?.session
      body += frame.body ?? ''
    }
    const headers = { accept: 'application/json, text/event-stream' }
    const call = {
      caller,
      signal,
      message,
      headers,
      onFrame,
      verb: 'POST',
      sees: 'all',
      session: { kind: 'client', id: session },
    }
    return world.pick(world.nodes).ask(({ calls }) => calls.send(call, serviceOf(service)))
  }
  if (session === undefined) await send('initialize', GREETING)
  if (session === undefined) return { result: notRun('agent_offline', 'no session has begun') }
  world.editors.set(editor, session)
  const result = await send('tools/call', { name: tool, arguments: { call: id } })
  if (result.code === 'session_ended') world.editors.delete(editor)
  return { result, body }
}

const call = async (world) => {
  const { pick, claims } = world
  const [leaving, entrance] = [new AbortController(), pick([withCallTool, atOwnAddress])]
  const asked = claims.onAsked({
    caller: pick(CALLERS),
    service: pick(SERVICES),
    tool: world.random.below(30) === 0 ? 'unknown' : pick(TOOLS).name,
    signal: leaving.signal,
    entrance: entrance.name,
  })
  if (world.random.below(20) === 0) void world.pause(500).then(() => leaving.abort())
  for (let tries = 1; ; tries++) {
    const { result, body } = await entrance(world, asked)
    claims.onTry(asked, result)
    if (result.ran !== 'no' || tries === 3) return claims.onAnswer(asked, result.code ?? 'ok', body)
    await world.pause(1_000)
  }
}

const restart = (world) => {
  const [entity, fields] = [anyEntity(world), { caller: CALLERS[0].subject }]
  return world
    .pick(world.nodes)
    .ask(({ dispatcher }) => dispatcher.askWatcher(entity, OWNER_PATHS.restart, fields, 13_000))
}

const anyEntity = ({ pick, watchers }) => pick(pick(watchers).entities)

/** A person makes one change at a time. Once it has succeeded, the keys of their earlier successes count as replaced. */
const changeAccount = async (world, { service, id: instance }, caller, key) => {
  const [name, viewer] = [`${caller.subject} ${service}`, { caller, sees: 'all' }]
  const before = world.accounts.get(name)
  if (before?.isChanging) return
  world.accounts.set(name, { isChanging: true })
  const wanted = { service: `${TEAM}/${service}`, instance, key }
  const result = await world
    .pick(world.nodes)
    .ask((run) =>
      key ? run.connections.connect(viewer, wanted, { run }) : run.connections.end(viewer, wanted.service, { run }),
    )
  if (result.ok) world.claims.onReplaced(before?.key)
  world.accounts.set(name, result.ok ? { key } : before)
}

const connect = (world, entity = anyEntity(world), caller = world.pick(CALLERS)) =>
  changeAccount(world, entity, caller, `${caller.subject}-key${world.counter++}`)

const changeRule = ({ pick, nodes, pause }) => {
  const [service, rule] = [pick(SERVICES), pick(RULES)]
  for (const node of nodes) void pause(1_000).then(() => node.learn(service, rule))
}

const EVENTS = [
  [30, call],
  [5, connect],
  [3, changeRule],
  [1, (world) => changeAccount(world, anyEntity(world), world.pick(CALLERS))],
  [1, restart],
  [2, ({ pick, watchers, random }) => pick(watchers).cutTunnel(random.below(4_000))],
  [1, ({ pick, watchers, random }) => pick(watchers).kill(random.below(4_000))],
  [1, ({ pick, watchers }) => pick(watchers).killProcesses()],
  [1, ({ pick, nodes }) => pick(nodes).restart()],
  [1, ({ web }) => web.kill()],
].flatMap(([weight, event]) => Array(weight).fill(event))

/** Returns the claims, with their violations and all calls. */
export const runHistory = async (seed) => {
  const world = worldOf(seed)
  const { clock, random, claims } = world
  for (const caller of CALLERS)
    for (const entity of world.pick(world.watchers).entities) void connect(world, entity, caller)
  for (let step = 0; step < STEPS; step++) {
    // After a long pause, the sessions have ended as idle.
    await clock.advanceAsync(random.below(100) === 0 ? 660_000 : random.below(world.pick([20, 600])))
    void world.pick(EVENTS)(world)
  }
  await clock.advanceAsync(30_000)
  claims.onEnd()
  return claims
}
