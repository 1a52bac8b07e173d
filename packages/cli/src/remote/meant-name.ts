/** Suggests the name that a mistyped one may mean. A failed request only costs the suggestion. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { type Fqan, nearestName } from '@rollcall/protocol'
import { fullNameOf } from '../output/service.ts'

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

/** Looks among the hits of a search, which corrects typing errors. */
export const nameMeantBy = async (client: RollcallClient, text: string): Promise<string | undefined> => {
  const names = await namesFrom(async (signal) => {
    const { results } = await client.search({ query: text, status: 'any', limit: HITS_MAX }, { signal })
    return results.map(({ name }) => name ?? '')
  })
  return nearestName(text, names)
}

/** Either part may be the wrong one, so it looks among the services of the team and among those with the name. */
export const fullNameMeantBy = async (client: RollcallClient, { handle, name }: Fqan): Promise<string | undefined> => {
  const lists = [{ developer: handle }, { name }].map((filter) =>
    namesFrom(async (signal) => {
      const { services } = await client.services({ ...filter, implied: true, limit: SERVICES_MAX }, { signal })
      return services.map(fullNameOf)
    }),
  )
  return nearestName(`${handle}/${name}`, (await Promise.all(lists)).flat())
}
