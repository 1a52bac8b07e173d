import type { Invocation } from '@rollcall/connection'
import { isJsonObject } from '@rollcall/protocol'
import { table } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall links`: lists the linked registries that the caller may search. */
export const links = (command: Command) => {
  command.description('list the linked registries and the state of their filters')
  return async ({ terminal, connection }: Invocation): Promise<undefined> => {
    const answer = await terminal.progress('fetching the links', connection.client().read('/v1/links'))
    const listed = Array.isArray(answer.links) ? answer.links.filter(isJsonObject) : []
    const rows = listed.map(({ name, url, filter, filter_age_seconds: age, problem }) => [
      String(name),
      String(url),
      age === undefined ? String(filter) : `${filter}, ${age} s old`,
      String(problem ?? ''),
    ])
    terminal.result({
      json: answer,
      quiet: rows.map(([name = '']) => name),
      human:
        rows.length === 0 ? ['no links, or none that you may use'] : table(['NAME', 'URL', 'FILTER', 'PROBLEM'], rows),
    })
  }
}
