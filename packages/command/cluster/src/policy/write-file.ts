/** Writes the policy file of a cluster that exists. It has no time in it, so that two exports of one cluster are equal. */
import type { AdminRulesJson } from '@rollcall/answers'
import { policyDocument } from '@rollcall/node/config'
import { commonSettings, isJsonObject, type Json, maskControls, policyChanges } from '@rollcall/protocol'
import type { PresentCluster } from './present.ts'

export interface Exported {
  readonly text: string
  /** How the nodes, or concurrent policies, differ from the text. */
  readonly differences: readonly string[]
}

/** Invisible characters are spelled out, so that a reviewer sees them. */
const quoted = (text: string): string =>
  JSON.stringify(text).replace(
    /[\p{C}\p{Zl}\p{Zp}]/gu,
    (char) => `\\U${(char.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`,
  )

const BY_COMMAND = ' # set by a command; if it is temporary, delete this line, or an apply sets it again'

const keyOf = (name: string): string => (/^[\w-]+$/.test(name) ? name : quoted(name))
const comment = (text: string): string => `# ${maskControls(text).replace(/\s/g, ' ')}`

const valueText = (value: Json | undefined): string => {
  if (Array.isArray(value)) return `[${value.map(valueText).join(', ')}]`
  if (isJsonObject(value)) return `{ ${Object.entries(value).map(pair).join(', ')} }`
  return typeof value === 'string' ? quoted(value) : String(value)
}

const pair = ([name, value]: readonly [string, Json | undefined]): string => `${keyOf(name)} = ${valueText(value)}`

const sectionBlocks = (section: string, table: object): readonly (readonly string[])[] => {
  const isTables = ([, value]: readonly [string, Json]): boolean => Array.isArray(value) && value.some(isJsonObject)
  const entries = Object.entries(table)
  return [
    [`[${section}]`, ...entries.filter((one) => !isTables(one)).map(pair)],
    ...entries
      .filter(isTables)
      .flatMap(([name, tables]) =>
        tables.map((one: object) => [`[[${section}.${name}]]`, ...Object.entries(one).map(pair)]),
      ),
  ]
}

const serviceBlocks = (
  { service, allow, watchers, guards, disable }: AdminRulesJson,
  teams: ReadonlySet<string>,
): readonly (readonly string[])[] => {
  const head = `services.${quoted(service)}`
  const allowed = new Map<string, string[]>()
  for (const { team, tools } of allow ?? [])
    if (teams.has(team) || team === 'callers') allowed.set(team, [...(allowed.get(team) ?? []), tools])
  return [
    watchers || guards
      ? [
          `[${head}]`,
          ...(guards ? [pair(['guard', guards.length === 1 ? guards[0] : guards])] : []),
          ...(watchers
            ? ['watchers = [', ...watchers.map(({ id, name }) => `  "${id}",${name && ` ${comment(name)}`}`), ']']
            : []),
        ]
      : [],
    allow ? [`[${head}.allow]`, ...Array.from(allowed, pair)] : [],
    disable.length > 0
      ? [
          `[${head}.disable]`,
          ...disable.map(({ tools, reason, by_command }) => pair([tools, reason]) + (by_command ? BY_COMMAND : '')),
        ]
      : [],
  ]
}

export const exportOf = ({ sources, unknown, policy, teams, rules }: PresentCluster): Exported => {
  const settings = commonSettings(sources.map((one) => one.settings))
  const known = sources.flatMap((one) =>
    policyChanges(settings, one.settings).map(
      ({ change, text }) => `${one.name} ${change === 'add' ? 'also has' : 'lacks'} ${text}`,
    ),
  )
  const differences = [...known, ...(policy.applied.length === 0 ? unknown : [])]
  const names = new Set(teams.map(({ name }) => name))
  const blocks = [
    [comment('The policy of a rollcall cluster. `rollcall cluster apply FILE` makes it true at all nodes.')],
    differences.length > 0
      ? [
          'The cluster is not the same everywhere. Decide on each of these lines before you apply this file:',
          ...differences,
        ].map(comment)
      : [],
    ...Object.entries(policyDocument(settings)).flatMap(([section, table]) => sectionBlocks(section, table)),
    rules.approval_required ? ['[approval]', 'required = true'] : [],
    [...names].map((name) => `[teams.${keyOf(name)}]`),
    ...rules.services
      .filter(({ service }) => names.has(service.split('/')[0] ?? ''))
      .flatMap((one) => serviceBlocks(one, names)),
  ]
  return { text: `${blocks.flatMap((lines) => lines.join('\n') || []).join('\n\n')}\n`, differences }
}
