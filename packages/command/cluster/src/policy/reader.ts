/** Turns the tables of a policy file into settings, teams and rules. Names count in any case, apart from those of tools and claims. */

import { oversizeIn, type WantedPolicy } from '@rollcall/access'
import type { AdminRulesJson, AssertedJson } from '@rollcall/answers'
import { type FileProblem, readPolicySettings } from '@rollcall/node/config'
import {
  ALL_CALLERS,
  foldHandle,
  formatPolicySettings,
  handleProblem,
  isJsonObject,
  nearestName,
  POLICY_LIMITS,
  type PolicySettings,
  parseEntityId,
  quoteText,
  utf8,
} from '@rollcall/protocol'

/** A value, with the way to it as the file spells it. */
interface Entry {
  readonly name: string
  readonly value: unknown
  readonly path: FileProblem['path']
}

const OWN_SECTIONS = ['teams', 'services', 'approval']
const SECTIONS = ['access', 'registration', 'log', ...OWN_SECTIONS]

const lowered = (text: string): string => text.toLowerCase()
const teamNamed = (text: string): string => foldHandle(text.trim().replace(/^@/, ''))
const asWritten = (text: string): string => text
const toolsNamed = (text: string): string => text.trim().replace(/^\*+$/, '*')

/** A hint takes time, so a file with thousands of faults gets hints only for those that are shown. */
export const SHOWN_MAX = 10

const suggestion = (name: string, known: Iterable<string>): string => {
  const near = nearestName(name.slice(0, 200), known)
  return near === undefined ? '' : ` (did you mean ${near}?)`
}

export class PolicyReader {
  readonly problems: FileProblem[] = []
  readonly #teams = new Set<string>()

  read(document: object): WantedPolicy {
    const sections = this.#entries({ name: 'the file', value: document, path: [] }, lowered)
    const section = (name: string): Entry | undefined => sections.find((one) => one.name === name)
    const asserted = this.#entries(section('teams'), teamNamed).flatMap((team) => this.#team(team))
    const { required } = this.#keys(section('approval'), ['required'])
    if (required && typeof required.value !== 'boolean')
      this.#refuse(required, 'invalid approval.required: expected true or false')
    const settings = this.#settings(sections.filter(({ name }) => !OWN_SECTIONS.includes(name)))
    const services = this.#entries(section('services'), asWritten).map((service) => this.#service(service))
    const oversize = oversizeIn(services)
    if (oversize !== undefined)
      this.problems.push({ path: ['services', String(oversize.details?.service)], text: oversize.message })
    return { settings, teams: [...this.#teams], services, asserted, needsApproval: required && required.value === true }
  }

  #settings(sections: readonly Entry[]): PolicySettings {
    const given = new Map<string, unknown>()
    for (const section of sections) {
      if (typeof section.value !== 'object' && !SECTIONS.includes(section.name)) {
        this.#refuse(section, `${quoteText(section.name)} needs the name of its section above it, such as [access]`)
        continue
      }
      const [entries, meant] = [
        this.#entries(section, lowered),
        SECTIONS.includes(section.name) ? '' : suggestion(section.name, SECTIONS),
      ]
      if (meant !== '' || (entries.length === 0 && isJsonObject(section.value) && !SECTIONS.includes(section.name)))
        this.#refuse(section, `unknown section ${quoteText(section.name)}${meant}`)
      else for (const { name, value } of entries) given.set(`${section.name}.${name}`, value)
    }
    const { settings, problems } = readPolicySettings(given)
    this.problems.push(...problems)
    if (utf8(formatPolicySettings(settings)).length > POLICY_LIMITS.textBytesMax)
      this.problems.push({
        path: ['access'],
        text: 'the settings take more than 1 MiB; teams_claim can replace a grant for each team',
      })
    return settings
  }

  /** Returns the answers that the file asserts for a team. */
  #team(team: Entry): readonly AssertedJson[] {
    const problem = handleProblem(team.name)
    if (problem !== undefined) this.#refuse(team, `invalid name of a team ${quoteText(team.name)}: ${problem}`)
    this.#teams.add(team.name)
    return this.#entries(team, lowered).flatMap((key) => {
      if (key.name === 'can' || key.name === 'cannot')
        return this.#texts(key).map((target) => ({ team: team.name, target: target.trim(), can: key.name === 'can' }))
      const instead =
        key.name === 'guard'
          ? `write it under [services."${team.name}/*"]`
          : 'its members come from tokens and access.grants'
      this.#refuse(key, `a team has no key ${quoteText(key.name)}, only can and cannot; ${instead}`)
      return []
    })
  }

  #service(service: Entry): AdminRulesJson {
    const [, owner] = /^([^/]+)\/./s.exec(service.name) ?? []
    if (owner === undefined)
      this.#refuse(service, `invalid service ${quoteText(service.name)}: expected [services."TEAM/NAME"]`)
    else this.#requireTeam(service, teamNamed(owner))
    const { allow, watchers, disable, guard } = this.#keys(service, ['allow', 'watchers', 'disable', 'guard'])
    return {
      service: service.name,
      ...(allow && { allow: this.#entries(allow, teamNamed).flatMap((team) => this.#allowed(team)) }),
      ...(watchers && {
        watchers: this.#texts(watchers).map((text) => ({ id: this.#watcher(watchers, text), name: '' })),
      }),
      ...(guard && { guards: this.#texts(guard).map((id) => id.trim()) }),
      disable: disable ? this.#disabled(disable) : [],
    }
  }

  #allowed(team: Entry): NonNullable<AdminRulesJson['allow']> {
    if (team.name !== ALL_CALLERS) this.#requireTeam(team, team.name)
    return this.#texts(team).map((tools) => ({ team: team.name, tools: toolsNamed(tools) }))
  }

  #watcher(entry: Entry, text: string): string {
    const id = parseEntityId(lowered(text.trim()))
    if (id === undefined)
      this.#refuse(
        entry,
        `invalid watcher ${quoteText(text)}: expected its id, because anybody can take a name; \`rollcall service watchers\` shows the id`,
      )
    return id ?? ''
  }

  /** It is a list of tools, or a table of tools with their reasons. */
  #disabled(entry: Entry): AdminRulesJson['disable'] {
    if (!isJsonObject(entry.value)) return this.#texts(entry).map((tools) => ({ tools: toolsNamed(tools), reason: '' }))
    return this.#entries(entry, toolsNamed).map((tool) => {
      if (typeof tool.value !== 'string')
        this.#refuse(tool, `invalid disable of ${quoteText(tool.name)}: expected "TOOL" = "the reason"`)
      return { tools: tool.name, reason: typeof tool.value === 'string' ? tool.value : '' }
    })
  }

  #requireTeam(entry: Entry, name: string): void {
    if (this.#teams.has(name)) return
    const hint = this.problems.length < SHOWN_MAX ? suggestion(name, this.#teams) : ''
    this.#refuse(entry, `the file has no [teams.${name}]${hint}`)
  }

  #texts(entry: Entry): readonly string[] {
    const items = [entry.value].flat()
    const texts = items.filter((item): item is string => typeof item === 'string' && item.trim() !== '')
    if (texts.length < items.length)
      this.#refuse(entry, `invalid ${entry.name}: expected a list of names; ["*"] stands for all tools`)
    return texts
  }

  #keys(table: Entry | undefined, known: readonly string[]): Readonly<Record<string, Entry | undefined>> {
    const entries = this.#entries(table, lowered)
    for (const one of entries.filter(({ name }) => !known.includes(name)))
      this.#refuse(one, `unknown key ${quoteText(one.name)}: expected ${known.join(' or ')}`)
    return Object.fromEntries(entries.map((one) => [one.name, one]))
  }

  #entries(table: Entry | undefined, fold: (name: string) => string): readonly Entry[] {
    if (table === undefined) return []
    const isTable = isJsonObject(table.value) && !(table.value instanceof Date)
    if (!isTable)
      this.#refuse(table, `invalid ${table.name}: expected a table, which begins with its name in single [brackets]`)
    const entries = new Map<string, Entry>()
    for (const [written, value] of isTable ? Object.entries(table.value as object) : []) {
      const entry = { name: fold(written), value, path: [...table.path, written] }
      if (entries.has(entry.name))
        this.#refuse(entry, `${quoteText(entry.name)} is listed twice, in different spellings`)
      entries.set(entry.name, entry)
    }
    return [...entries.values()]
  }

  #refuse({ path }: Entry, text: string): void {
    this.problems.push({ path, text })
  }
}
