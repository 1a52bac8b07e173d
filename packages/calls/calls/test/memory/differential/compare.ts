/** Offers a server or an agent, and compares what a client sees of it directly and through each entrance. */
import { isDeepStrictEqual } from 'node:util'
import { eventually } from '../support/company.ts'
import { startAgent } from './agent.ts'
import { agentDirectly, agentFacts, asAgent } from './agent-facts.ts'
import { INTENDED } from './intended.ts'
import { startServer } from './server.ts'
import { ONLY_AT_OWN_ADDRESS, serverFacts } from './server-facts.ts'
import { directly, ENTRANCES } from './ways.ts'

const DIRECTLY = { isOwnAddress: true, open: (service) => (service.habits.isAgent ? agentDirectly : directly)(service) }

const factsOf = async (service, way) => {
  const windows = []
  try {
    while (windows.length < 2) windows.push(await way.open(service))
    const facts = service.habits.isAgent
      ? await agentFacts(service, way === DIRECTLY ? windows : windows.map(asAgent))
      : await serverFacts(service, windows, way.isOwnAddress)
    return JSON.parse(JSON.stringify(facts))
  } finally {
    for (const { close } of windows) await close()
  }
}

const differencesAt = async (service, entrance, all) => {
  const direct = all.filter(({ kind }) => entrance.isOwnAddress || !ONLY_AT_OWN_ADDRESS.includes(kind))
  const through = await factsOf(service, entrance).catch((error) => [{ value: `failed: ${error.message}` }])
  // After a failure, the first fact says enough.
  return direct
    .slice(0, through.length)
    .map(({ kind, tool, value }, at) => ({ entrance, kind, tool, direct: value, through: through[at].value }))
    .filter((fact) => !isDeepStrictEqual(fact.through, fact.direct))
}

/** Returns the function that runs one case. That resolves with all differences, of which the intended ones have a `reason`. */
export const comparing = async ({ cluster, a, b, support, watch }) => {
  // One node is enough, and a second would only make each case slower.
  await cluster.stop(b)
  const watcher = await watch([])
  const headers = { authorization: `Bearer ${support}` }
  let count = 0
  return async (habits) => {
    const started = await (habits.isAgent ? startAgent : startServer)(habits)
    const service = { ...started, habits, name: `case-${++count}`, node: a.url, token: support }
    const id = `payments/${service.name}:${habits.isAgent ? 'file' : 'select'}`
    const described = async () => (await fetch(`${a.url}/v1/tools/definition?id=${id}`, { headers })).json()
    const selects = async () =>
      (await fetch(`${a.url}/v1/calls`, { method: 'POST', headers, body: JSON.stringify({ id }) })).ok
    try {
      const direct = await factsOf(service, DIRECTLY)
      // Checks run meanwhile, because they must not take a healthy server for a broken one.
      watcher.want([{ name: service.name, ...service.entry, interval: '10s' }])
      await eventually(`the tools of ${JSON.stringify(habits)}`, async () => {
        const { callable, reason } = await described()
        return callable || (reason !== undefined && !/tunnel|heartbeat/.test(reason))
      })
      const differences = []
      for (const entrance of ENTRANCES) {
        differences.push(...(await differencesAt(service, entrance, direct)))
        if (habits.tools?.at(-1).ending === 'crash') await eventually('the next process', selects)
      }
      const { callable, reason } = await described()
      // A client that knows no extension cannot use such an agent directly either.
      if (callable !== (habits.extension !== 'required'))
        differences.push({ entrance: {}, kind: 'callable', direct: !callable, through: reason ?? callable })
      return differences.map((one) => ({
        ...one,
        reason: INTENDED.find(({ explains }) => explains({ ...one, habits }))?.reason,
      }))
    } finally {
      watcher.want([])
      started.close()
    }
  }
}
