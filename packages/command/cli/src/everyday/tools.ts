import { type Connection, type Invocation, mayOnlyCall } from '@rollcall/connection'
import { type JsonObject, revealed } from '@rollcall/protocol'
import {
  changeLines,
  countText,
  findNamed,
  type Named,
  SERVICE_OR_OWN,
  shortHash,
  type ToolsAnswer,
  type ToolsDiff,
  toolLines,
  useSentence,
  variantLines,
} from '@rollcall/services'
import { ago, type Terminal, table, UsageError, type Views } from '@rollcall/terminal'
import type { Command } from 'commander'
import { searchTools } from './search-tools.ts'

interface Options {
  readonly diff?: boolean
  readonly versions?: boolean
  readonly from?: string
  readonly hash?: string
}

const OWN_TOOLS_MAX = 1_000

/** `rollcall tools`: prints the tools of a service or an entity, or what changed in them. */
export const tools = (command: Command) => {
  command
    .description('list the tools of a service, or show how they changed')
    .argument('[service]', SERVICE_OR_OWN)
    .option('--diff', 'show what the latest change added and removed, word by word')
    .option('--versions', 'list the versions that the node kept')
    .option('--hash <hash>', 'use this version in place of the latest')
    .option('--from <hash>', 'compare with this version in place of the previous one; implies --diff')
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    options: Options,
  ): Promise<undefined> => {
    const { hash = '', from = '' } = options
    const isDiff = options.diff === true || from !== ''
    if (isDiff && options.versions === true) throw new UsageError('use either --versions or --diff')
    const [lookUp] = await Promise.allSettled([findNamed(terminal, connection, text)])
    const failure: unknown = lookUp.status === 'rejected' ? lookUp.reason : undefined
    const isPlain = !isDiff && options.versions !== true && hash === ''
    // Without a name, a key file on this machine gives an id, about which such a token cannot ask.
    if (isPlain && (failure !== undefined || text === undefined) && (await mayOnlyCall(connection, failure))) {
      const search = { words: [], limit: OWN_TOOLS_MAX, service: text }
      return void terminal.result(await searchTools(terminal, connection, search, terminal.outputFailure))
    }
    if (lookUp.status === 'rejected') throw failure
    const named = lookUp.value
    const path = `/v1/tools/${subjectOf(named)}`
    const found = await read<ToolsAnswer>(terminal, connection, `${path}?${new URLSearchParams({ hash })}`)
    // Programs read the id of the entity that they named.
    const answer =
      named.service?.implied === true && named.id !== undefined ? Object.assign(found, { id: named.id }) : found
    if (isDiff) {
      const query = new URLSearchParams({ from, to: answer.hash })
      terminal.result(diffViews(terminal, answer, await read<ToolsDiff>(terminal, connection, `${path}/diff?${query}`)))
    } else if (options.versions === true) terminal.result(versionViews(answer))
    else {
      const service = terminal.json || terminal.quiet ? undefined : named.service
      terminal.result(listViews(terminal, answer, service && (await useSentence(connection, service))))
    }
  }
}

/** A service goes before its only instance, whose history ends with each deployment. */
const subjectOf = (named: Named): string => {
  if (named.id === undefined) return named.service.service_id
  const isOwnService = named.service?.implied === true && named.service.instances[0]?.observed_by === undefined
  return isOwnService ? named.id : (named.service?.service_id ?? named.id)
}

const read = async <T>(terminal: Terminal, connection: Connection, path: string): Promise<JsonObject & T> =>
  (await terminal.progress('fetching the tools', connection.client().read(path))) as JsonObject & T

const listViews = (terminal: Terminal, answer: ToolsAnswer & JsonObject, use: string | undefined): Views => {
  const [latest, earlier] = answer.versions
  const lines = toolLines(answer, terminal.style)
  const changed = latest && earlier && `changed ${ago(latest.at, Date.now())}; --diff shows how`
  return {
    json: answer,
    quiet: answer.tools.map(({ name }) => revealed(name)),
    human: [...variantLines(answer, terminal.style), ...(lines.length === 0 ? ['no tools'] : lines)],
    notes: [
      `${countText(answer.tools.length, 'tool')}, version ${shortHash(answer.hash)}`,
      ...(changed ? [changed] : []),
      ...(answer.tools.length > 0 ? ['--json also shows the whole schema of each tool'] : []),
      ...(use === undefined ? [] : [use]),
    ],
  }
}

const versionViews = ({ versions }: ToolsAnswer): Views => ({
  json: { versions },
  quiet: versions.map(({ hash }) => hash),
  human: table(
    ['VERSION', 'TOOLS', 'SINCE'],
    versions.map(({ hash, count, at }) => [shortHash(hash), String(count), `${at} (${ago(at, Date.now())})`]),
  ),
})

const diffViews = (terminal: Terminal, answer: ToolsAnswer, diff: ToolsDiff & JsonObject): Views => {
  const { from, to, changes } = diff
  const when = `${to.at} (${ago(to.at, Date.now())})`
  const lines = changeLines(diff, terminal.style)
  const human =
    from === null
      ? [`this node knows no version before ${shortHash(to.hash)} of ${when}`]
      : [`${shortHash(from.hash)} → ${shortHash(to.hash)} at ${when}`, ...(lines.length === 0 ? ['no changes'] : lines)]
  return {
    json: { ...diff, disagree: answer.disagree, variants: answer.variants },
    quiet: changes.map(({ tool, change }) => `${change} ${revealed(tool ?? '(instructions)')}`),
    human: [...variantLines(answer, terminal.style), ...human],
  }
}
