import type { Connection, Invocation } from '@rollcall/connection'
import { fail, type JsonObject, parseFqan, quoteText } from '@rollcall/protocol'
import {
  anyRoute,
  findService,
  healthIn,
  healthInWords,
  nameMeantBy,
  resolveOrSuggest,
  teamAndNameIn,
} from '@rollcall/services'
import { facts, LocalError, type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'

/** `rollcall resolve`: prints the address to which a name sends its callers. */
export const resolve = (command: Command) => {
  command
    .description('print the URL of a healthy instance of a service')
    .argument('<service>', 'NAME, TEAM/NAME or HOST/TEAM/NAME')
  return async ({ terminal, connection }: Invocation, text: string): Promise<undefined> => {
    const answer = await terminal.progress('resolving', resolved(terminal, connection, text))
    terminal.result({ json: answer, quiet: [String(answer.entity_id)], human: linesOf(answer) })
  }
}

const resolved = async (terminal: Terminal, connection: Connection, text: string): Promise<JsonObject> => {
  const fqan = parseFqan(text)
  if (fqan !== undefined) return resolveOrSuggest(connection.client(), fqan)
  const service = await findService(terminal, connection, text, [400, 404])
  if (service === undefined) {
    const meant = await nameMeantBy(connection.client(), text)
    const hint =
      meant === undefined ? 'expected NAME, TEAM/NAME or HOST/TEAM/NAME' : `did you mean ${quoteText(meant)}?`
    throw new UsageError(`no service has the name ${text}; ${hint}`)
  }
  const chosen = anyRoute(service)
  if (chosen !== undefined) return chosen
  throw new LocalError(fail('not_found', `the service ${service.name} has no healthy instance; see \`rollcall info\``))
}

const linesOf = (answer: JsonObject): readonly string[] => {
  const text = (member: string): string => String(answer[member] ?? '')
  return [
    text('entity_url') || '(no URL)',
    ...facts([
      ['state', healthInWords(healthIn(answer))],
      ['relay url', text('relay_url')],
      ['service', teamAndNameIn(text('fqan'))],
      ['version', text('version')],
      ['instance', text('entity_id')],
    ]),
  ]
}
