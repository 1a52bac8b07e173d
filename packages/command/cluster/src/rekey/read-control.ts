/** Fetches all that a new cluster key must sign again. */
import type { RollcallClient } from '@rollcall/client'
import type { ControlJson, ControlPage } from '@rollcall/node'
import { CommandError, EXIT } from '@rollcall/terminal'

const TRIES = 5

export const readControl = async (client: RollcallClient): Promise<ControlJson> => {
  const read = async <T>(query: string): Promise<T> => (await client.read(`/v1/cluster/control${query}`)) as T
  for (let tries = 0; tries < TRIES; tries++) {
    const first = await read<ControlJson>('')
    const pages: ControlPage[] = [first]
    for (let { next } = first; next !== undefined; next = pages.at(-1)?.next)
      pages.push(await read<ControlPage>(`?${new URLSearchParams({ after: next })}`))
    if (pages.every(({ version }) => version === first.version))
      return {
        ...first,
        decisions: pages.flatMap((page) => page.decisions),
        rules: pages.flatMap((page) => page.rules),
      }
  }
  const message =
    'the rules or tokens changed each time that they were read; stop what changes them, and repeat the command'
  throw new CommandError({ code: 'conflict', exit: EXIT.failed, message })
}
