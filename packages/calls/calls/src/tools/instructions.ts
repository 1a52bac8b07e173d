/**
 * The instructions of `/mcp`. Editors give them to the model as if its user had written them, so they have no text of an owner
 * except names that are one plain word.
 */
import { type Principal, titleOf } from '@rollcall/core'
import { compareText } from '@rollcall/protocol'
import type { Callability } from '../callability/callability.ts'
import type { OfferedService } from '../services/offered-services.ts'
import { toolCountOf, toolNamesOf } from './overview.ts'

/** They are part of every request that an editor sends to its model. */
export const CHARS_MAX = 1_999
export const TOOLS_MAX = 12
/** The lines of more services would not fit. */
const SERVICES_MAX = 100
/** Parsing more would delay the start of every editor. */
const PARSED_TOOLS_MAX = 1_000

const PLAIN_TITLE = /^[\w-]+\/[\w.-]{1,64}$/
const PLAIN_TOOL = /^[\w.-]{1,48}$/

const SEARCH =
  'rollcall finds the tools of the services that run now. find_tools searches them by words, and without a query it gives an overview.'
const CALL = `${SEARCH} Before you say that you have no tool for a task, look there. Call one with read_tool or call_tool, by the id SERVICE:TOOL.`

const written = new WeakMap<readonly OfferedService[], string>()

export const instructionsFor = (callability: Callability, caller: Principal): string => {
  const usable = callability.usableBy(caller)
  const text = written.get(usable) ?? textOf(usable.filter((one) => toolCountOf(one) > 0))
  written.set(usable, text)
  return text
}

const textOf = (usable: readonly OfferedService[]): string => {
  if (usable.length === 0) return SEARCH
  return (usable.length <= SERVICES_MAX ? byService(usable) : undefined) ?? byTeam(usable)
}

/** Names as many tools of each service as fit. */
const byService = (usable: readonly OfferedService[]): string | undefined => {
  const isSmall = usable.reduce((count, one) => count + toolCountOf(one), 0) <= PARSED_TOOLS_MAX
  const services = usable
    .filter(({ service }) => PLAIN_TITLE.test(titleOf(service)))
    .map((one) => {
      const names = isSmall ? toolNamesOf(one) : undefined
      const plain = names?.filter((name) => PLAIN_TOOL.test(name)) ?? []
      return { title: titleOf(one.service), count: names?.length ?? toolCountOf(one), plain }
    })
    .sort((one, other) => compareText(one.title, other.title))
  for (let most = TOOLS_MAX; most >= 0; most--) {
    const lines = services.map(({ title, count, plain }) => {
      const named = spread(plain, most)
      if (named.length === 0) return `${title}: ${plural(count, 'tool')}`
      return `${title}: ${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}`
    })
    const text = [`${CALL} You can use these services:`, ...lines].join('\n')
    if (text.length <= CHARS_MAX) return text
  }
  return undefined
}

/** Tools are sorted by name, so the first ones would all begin with `add` or `create`. */
const spread = (names: readonly string[], most: number): readonly string[] =>
  names.length <= most
    ? names
    : Array.from({ length: most }, (_, at) => names[Math.floor(((at + 0.5) * names.length) / most)] ?? '')

const byTeam = (usable: readonly OfferedService[]): string => {
  const teams = new Map<string, { services: number; tools: number }>()
  for (const one of usable) {
    const name = one.service.developerHandle ?? 'others'
    const { services = 0, tools = 0 } = teams.get(name) ?? {}
    teams.set(name, { services: services + 1, tools: tools + toolCountOf(one) })
  }
  const rest = (count: number): string => `\nand ${plural(count, 'further team')}`
  const largest = [...teams].sort(([a, one], [b, other]) => other.tools - one.tools || compareText(a, b))
  let text = `${CALL} You can use the services of these teams:`
  for (const [at, [name, { services, tools }]] of largest.entries()) {
    const line = `\n${name}: ${plural(services, 'service')}, ${plural(tools, 'tool')}`
    if (text.length + line.length + rest(teams.size).length > CHARS_MAX) return text + rest(teams.size - at)
    text += line
  }
  return text
}

const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
