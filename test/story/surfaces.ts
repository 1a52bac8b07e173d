/** Asks every surface of one node about one service, and says where they disagree. It derives no health itself. */
import { Resolver } from 'node:dns/promises'
import { isDeepStrictEqual } from 'node:util'
import { runCommand } from '../../packages/command/cli/src/main.ts'

const TIMEOUT_MS = 5_000
const ZONE = 'rollcall.internal'

/** @param node `{ url, dns, token }`, where `dns` is the address of its DNS server, if it has one. */
export const surfacesOf = ({ url, dns, token }) => {
  const headers = {
    accept: 'application/json, text/event-stream',
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const ask = async (path, body) => {
    const init = {
      headers,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    }
    const response = await fetch(url + path, init)
    const text = await response.text()
    if (response.status === 404) return undefined
    if (!response.ok) throw new Error(`${path} answered ${response.status}: ${text}`)
    return JSON.parse(/^data: (.*)$/m.exec(text)?.[1] ?? text)
  }
  const command = async (...args) => {
    let [out, error] = ['', '']
    const environment = { ROLLCALL_REGISTRY_URL: url, ROLLCALL_TOKEN: token, HOME: '/nonexistent' }
    const code = await runCommand(args, {
      environment,
      stdout: { write: (text) => (out += text) },
      stderr: { write: (text) => (error += text) },
    })
    if (code !== 0) throw new Error(`rollcall ${args.join(' ')}: ${error}`)
    return out
  }
  const resolver = new Resolver({ timeout: TIMEOUT_MS, tries: 1 })
  if (dns !== undefined) resolver.setServers([dns])
  const texts = (name) =>
    resolver
      .resolveTxt(`${name}.${ZONE}`)
      .catch((error) => (['ENOTFOUND', 'ENODATA'].includes(error.code) ? [] : Promise.reject(error)))

  /** Each returns what it knows of `state`, `count` and `routes`. */
  const SURFACES = {
    dashboard: async (name) => {
      const { services } = await ask(`/v1/services?implied=true&sort=worst&name=${encodeURIComponent(name)}`)
      return summaryOf(services.find((one) => one.holds_name) ?? {})
    },
    resolve: async (name) => ({
      routes: origins((await ask(`/v1/resolve/${name}`))?.instances.map((one) => one.entity_url)),
    }),
    ls: async (_, { title }) => {
      const cells = (await command('ls', '--limit', '1000')).split('\n').map((line) => line.split(/ {2,}/))
      return { state: cells.find(([first]) => first === title)?.[1].replace(' ', '_') }
    },
    info: async (name) => {
      const [, state, count] = /^\S+ {2}([a-z ]+), (?:(\d+ of \d+))?/.exec(await command('service', 'info', name)) ?? []
      return { state: state?.replace(' ', '_'), ...(count && { count }) }
    },
    dns: async (name) => ({ routes: origins((await texts(name)).flat().map((text) => /^url=(.*)/.exec(text)?.[1])) }),
    consul: async (name) => ({
      routes: origins((await ask(`/v1/health/service/${name}?passing`)).map((one) => one.Service.Meta.url)),
    }),
    traefik: async (name) => ({
      routes: origins(
        (await ask('/v1/discovery/traefik')).http?.services[name]?.loadBalancer.servers.map((one) => one.url),
      ),
    }),
    mcp: async (name) => {
      const params = { name: 'get_agent', arguments: { id: name } }
      const { result } = await ask('/mcp', { jsonrpc: '2.0', id: 1, method: 'tools/call', params })
      if (result.content[0].text.startsWith('ambiguous: ')) return { contested: true }
      const agent = result.structuredContent
      if (agent?.instances !== undefined)
        return { state: agent.service_state, routes: origins(agent.instances.map((one) => one.url)) }
      return { routes: origins(agent?.status === 'active' ? [agent.url] : []) }
    },
  }

  const api = async (name) => {
    const service = await ask(`/v1/services/${name}`)
    if (service === undefined) return undefined
    // The table of the model: what is suspect or unknown is routed only if nothing is healthy.
    const active = service.instances.filter(({ status }) => status === 'active')
    const up = active.filter(({ state }) => state === 'healthy' || state === 'not_checked')
    return {
      ...summaryOf(service),
      contested: service.contested,
      routes: origins((up.length > 0 ? up : active).map((one) => one.entity_url)),
      service,
    }
  }

  /**
   * Returns undefined if there is no such service, or if it changed meanwhile. Rejects if the node does not answer.
   * @param check gets the answer of the API. If it throws, the other surfaces are not asked, which keeps polling cheap.
   */
  const compare = async (name, check?) => {
    const before = await api(name)
    check?.(before)
    if (before === undefined) return undefined
    const answers = await Promise.all(
      Object.entries(SURFACES)
        .filter(([surface]) => surface !== 'dns' || dns !== undefined)
        .map(async ([surface, read]) => [surface, await read(name, before.service)]),
    )
    const after = await api(name)
    const essence = (one) =>
      one?.service.instances.map(({ entity_id, state, status, entity_url, since }) => [
        entity_id,
        state,
        status,
        entity_url,
        since,
      ])
    if (!isDeepStrictEqual(essence(before), essence(after))) return undefined
    const disagreements = answers.flatMap(([surface, said]) =>
      Object.entries(said).flatMap(([what, value]) =>
        isDeepStrictEqual(value, before[what])
          ? []
          : `${what} of ${name}: ${surface} says ${value}, the API ${before[what]}`,
      ),
    )
    return { ...before, disagreements }
  }
  return { ask, command, compare }
}

const summaryOf = ({ state, counts }) => ({ state, count: `${counts?.healthy} of ${counts?.total}` })

const origins = (urls = []) => urls.flatMap((text) => (text ? new URL(text).origin : [])).sort()
