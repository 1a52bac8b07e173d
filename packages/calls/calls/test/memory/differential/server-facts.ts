/** What two windows see of an MCP server, and what the server sees of them. Each fact has a `kind`, a `value`, and perhaps a `tool`. */
import { setTimeout as pause } from 'node:timers/promises'
import { NOTE } from './server.ts'
import { INPUTS } from './tools.ts'

/** The clock moves only when nothing else is left to do, so every message that was under way has then arrived. */
const settled = () => pause(100)

/** Our notes, and the name of whoever has answered, are no part of a result. */
const withoutNotes = ({ _meta = {}, ...result }) => {
  const own = Object.entries(_meta).filter(([name]) => !/^rollcall\/|\/serverInfo$/.test(name))
  return { ...result, ...(own.length > 0 && { _meta: Object.fromEntries(own) }) }
}

const outcomeOf = (asked) =>
  asked.then(
    (result) => ({ result: withoutNotes(result) }),
    ({ code, message, data }) => ({ error: { code, message, data } }),
  )

const changesHeardBy = async ({ client, call, heard }) => {
  if (client.getNegotiatedProtocolVersion() === '2026-07-28')
    await client.listen({ toolsListChanged: true, resourceSubscriptions: [NOTE] })
  else if (client.getServerCapabilities().resources?.subscribe) await client.subscribeResource({ uri: NOTE })
  await settled()
  await call('select', { announce: true })
  await settled()
  return heard.changes.splice(0).sort()
}

/** These kinds are left out where the client does not speak with the server itself. */
export const ONLY_AT_OWN_ADDRESS = ['greeting', 'offer', 'resource', 'unknown tool', 'changes', 'process left']

const seeServer = async (window, habits, see) => {
  const { client } = window
  const { extensions, resources, prompts, ...others } = client.getServerCapabilities()
  see('greeting', [client.getNegotiatedProtocolVersion(), client.getServerVersion(), client.getInstructions(), others])
  see('offer', { resources, prompts, extensions })
  const ask = (method, params) => outcomeOf(client.request({ method, params }))
  see('resource', await ask('resources/read', { uri: NOTE }))
  see('resource', await ask('prompts/get', { name: 'summary' }))
  see('unknown tool', await ask('tools/call', { name: 'unknown' }))
  if (habits.announces) see('changes', await changesHeardBy(window))
}

const seeDefinition = async ({ client, describe }, tool, see) => {
  const { _meta, outputSchema, ...definition } = (await describe(tool.name)) ?? {}
  see('definition', definition, tool)
  see('output schema', outputSchema, tool)
  // A view that a tool names must be readable.
  const uri = _meta?.ui?.resourceUri
  see('view', uri && (await outcomeOf(client.request({ method: 'resources/read', params: { uri } }))), tool)
}

const callOf = async (window, tool) => {
  const canceling = tool.step === 'canceled' ? new AbortController() : undefined
  const outcome = await outcomeOf(window.call(tool.name, INPUTS[tool.input][1], canceling))
  if (canceling === undefined) return outcome
  await settled()
  return canceling.signal.aborted ? { result: 'canceled' } : outcome
}

/** With these steps, both windows call at once, so that a message can reach the wrong one. */
const TOLD = ['progress', 'log', 'question']

export const serverFacts = async ({ habits, ran, selected }, windows, isOwnAddress) => {
  const [first, second] = windows
  const facts = []
  const see = (kind, value, tool) => facts.push({ kind, value, tool })
  selected.clear()
  await first.call('select', { database: 'staging' })
  await second.call('select', { database: 'production' })
  see('state', (await first.call('select', {})).content[0].text)
  if (isOwnAddress) await seeServer(first, habits, see)
  for (const tool of habits.tools) {
    const callers = TOLD.includes(tool.step) && tool.ending !== 'crash' ? windows : [first]
    for (const window of callers) await seeDefinition(window, tool, see)
    for (const outcome of await Promise.all(callers.map((window) => callOf(window, tool))))
      see('outcome', outcome, tool)
    for (const { heard } of windows)
      for (const kind of ['progress', 'logs', 'questions']) see(kind, heard[kind].splice(0), tool)
    see('runs', ran.splice(0), tool)
  }
  if (isOwnAddress && habits.transport === 'stdio') {
    await second.close()
    await settled()
    see(
      'process left',
      selected.values().some(({ database }) => database === 'production'),
    )
  }
  return facts
}
