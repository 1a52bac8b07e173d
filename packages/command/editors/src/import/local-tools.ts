/** Reads the tools of MCP servers. Those of a local one only show when it is started. */
import { basename } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { cutText } from '@rollcall/protocol'
import { type Terminal, terminalLine } from '@rollcall/terminal'
import {
  adviceOnStart,
  type Detection,
  detectedFields,
  detectRemote,
  detectStdio,
  likelySecrets,
  withoutSecrets,
} from '@rollcall/watcher/file'
import pLimit from 'p-limit'
import type { Draft, Program } from './found.ts'

const AT_ONCE = 4
/** `npx` and `uvx` first download the server. */
const START_MS = 120_000
const NAMES_CHARS_MAX = 100

/** @param mayStart undefined asks the user, if there is a terminal. */
export const readLocalTools = async (
  terminal: Terminal,
  drafts: readonly Draft[],
  mayStart: boolean | undefined,
): Promise<void> => {
  const allowed: (readonly [Draft, Program])[] = []
  for (const draft of drafts) {
    const { program } = draft
    if (program === undefined) continue
    if (mayStart ?? (await isAllowed(terminal, draft.name, program))) allowed.push([draft, program])
    else draft.notes.push(`left out its tools; --start runs ${basename(program.command[0] ?? '')} once to read them`)
  }
  const limit = pLimit(AT_ONCE)
  await Promise.all(allowed.map(([draft, program]) => limit(() => readTools(terminal, draft, program))))
}

/** Shows the whole command: nobody can allow what they do not see. */
const isAllowed = async (terminal: Terminal, name: string, { command, environment }: Program): Promise<boolean> => {
  if (!terminal.hasScreen || process.stdin.isTTY !== true) return false
  using lines = createInterface({ input: process.stdin, output: process.stderr })
  const line = [...Object.keys(environment).map((variable) => `${variable}=…`), ...command].join(' ')
  return /^y(?:es)?$/i.test(
    (await lines.question(terminalLine(`${name}: run \`${line}\` once to read its tools? [y/N] `))).trim(),
  )
}

/** Readings that have found tools, by what was read. A further import then starts no server again. */
export type KnownTools = Map<string, Detection>

/** Reads the servers of which an editor hides some tools, because only the whole list tells which ones are left. */
export const readRestricted = async (
  terminal: Terminal,
  drafts: readonly Draft[],
  known: KnownTools,
): Promise<void> => {
  const limit = pLimit(AT_ONCE)
  const read = async (draft: Draft): Promise<void> => {
    const { program, members, secrets, name } = draft
    const key = JSON.stringify([program, members.url, Object.values(secrets)])
    const entry = JSON.parse(JSON.stringify({ ...members, name }))
    const detection =
      known.get(key) ??
      (await (program === undefined
        ? detectRemote(entry, { ...terminal.environment, ...secrets })
        : start(terminal, draft, program, true)))
    if (detection.tools !== undefined) known.set(key, detection)
    if (detection.outcome === 'needs_login' && members.headers === undefined)
      draft.skipped = 'it wants a login, such as OAuth, that only the editor has; leave it in the editor'
    // The watcher runs a server whose tools are unknown, and reports why it fails.
    if (detection.tools === undefined) return
    take(draft, detection)
    const hidden = detection.tools.map((tool) => tool.name).filter((tool) => !draft.offers(tool))
    if (hidden.length === detection.tools.length && hidden.length > 0)
      draft.skipped = 'the editor forbids all its tools'
    else if (hidden.length > 0)
      draft.notes.push(`does not offer ${cutText(hidden.join(', '), NAMES_CHARS_MAX)}, which the editor restricts`)
  }
  const reachable = drafts.filter(({ program, members }) => (program ?? members.url ?? members.connect) !== undefined)
  await Promise.all(reachable.map((draft) => limit(() => read(draft))))
}

const start = (
  { environment: own }: Terminal,
  { name }: Draft,
  { command, environment, folder }: Program,
  isSilent = false,
): Promise<Detection> =>
  detectStdio(command, { env: own, ownEnv: environment, cwd: folder, timeoutMs: START_MS, name, isSilent })

const readTools = async (terminal: Terminal, draft: Draft, program: Program): Promise<void> => {
  terminal.note(`starting ${draft.name} …`)
  const detection = await start(terminal, draft, program)
  take(draft, detection)
  const advice = adviceOnStart(detection, { env: terminal.environment, ownEnv: program.environment }, 'its env')
  if (advice !== undefined) draft.notes.push(advice)
}

const take = (draft: Draft, detection: Detection): void => {
  const { command = [], environment = {} } = draft.program ?? {}
  // A server may repeat its login, with or without the scheme.
  const logins = Object.values(draft.secrets).flatMap((text) => [text, text.replace(/^\w+ /, '')])
  const { summary, version, tools } = detectedFields(detection)
  const told = {
    summary: draft.members.summary ?? summary,
    version,
    tools: tools?.filter(({ name }) => draft.offers(name)),
    cause: detection.problem ?? detection.cause,
  }
  const { cause, ...members } = withoutSecrets(told, [...likelySecrets(command, environment), ...logins])
  if (tools === undefined) draft.notes.push(`left out its tools: ${cause}`)
  else Object.assign(draft.members, members)
}
