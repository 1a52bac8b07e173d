/** Suggests the name that a mistyped one may mean. A failed request only costs the suggestion. */
import { type RollcallClient, RollcallError, type ServicesQuery } from '@rollcall/client'
import { type Fqan, type JsonObject, nearestName, parseFqan, quoteText } from '@rollcall/protocol'

const HITS_MAX = 50
const SERVICES_MAX = 500
const TIMEOUT_MS = 2_000

const namesFrom = async (ask: (signal: AbortSignal) => Promise<readonly string[]>): Promise<readonly string[]> => {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  try {
    return await ask(signal)
  } catch (error) {
    if (error instanceof RollcallError || signal.aborted) return []
    throw error
  }
}

const partsAmong = (
  client: RollcallClient,
  filter: ServicesQuery,
  part: 'name' | 'developer_handle',
): Promise<readonly string[]> =>
  namesFrom(async (signal) => {
    const { services } = await client.services({ ...filter, limit: SERVICES_MAX, implied: true }, { signal })
    return services.flatMap((service) => service[part] ?? [])
  })

/** Looks among the hits of a search, which corrects most typing errors, and then among the first services. */
export const nameMeantBy = async (client: RollcallClient, text: string): Promise<string | undefined> => {
  const names = await namesFrom(async (signal) => {
    const { results } = await client.search({ query: text, status: 'any', limit: HITS_MAX }, { signal })
    return results.map(({ name }) => name ?? '')
  })
  const meant = nearestName(text, names) ?? nearestName(text, await partsAmong(client, {}, 'name'))
  // A service without instances has this very name.
  return meant === text ? undefined : meant
}

/** Either part may be the wrong one. Each is compared alone, or a long part would excuse any other. */
const fullNameMeantBy = async (client: RollcallClient, { handle, name }: Fqan): Promise<string | undefined> => {
  const [names, teams] = await Promise.all([
    partsAmong(client, { developer: handle }, 'name'),
    partsAmong(client, { name }, 'developer_handle'),
  ])
  const [nearName, nearTeam] = [nearestName(name, names), nearestName(handle, teams)]
  return nearName === undefined ? nearTeam && `${nearTeam}/${name}` : `${handle}/${nearName}`
}

/** Takes `NAME` or `TEAM/NAME`. */
export const serviceMeantBy = (client: RollcallClient, text: string): Promise<string | undefined> => {
  const fqan = parseFqan(text)
  return fqan === undefined ? nameMeantBy(client, text) : fullNameMeantBy(client, fqan)
}

/** Resolves `TEAM/NAME`. Nodes report an unknown one in the terms of the API, which this puts into those of the command. */
export const resolveOrSuggest = async (client: RollcallClient, fqan: Fqan): Promise<JsonObject> => {
  try {
    return await client.resolve(fqan)
  } catch (error) {
    if (!(error instanceof RollcallError) || error.code !== 'not_found') throw error
    // Unknown paths, other servers and names without a routed instance have this code too.
    const [, unknown] = /^(handle|name) \S+ is not (?:claimed|bound)/.exec(error.message) ?? []
    if (unknown === undefined) throw error
    const cause =
      unknown === 'handle'
        ? `no team has the name ${fqan.handle}`
        : `no service has the name ${fqan.handle}/${fqan.name}`
    const meant = await fullNameMeantBy(client, fqan)
    const hint = meant === undefined ? '' : `; did you mean ${quoteText(meant)}?`
    throw new RollcallError(error.code, `${cause}${hint}`, error)
  }
}
