/** Reads the tools of local MCP servers, which only starting them reveals. */
import { basename } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { detectedFields, detectStdio, Gate, likelySecrets, withoutSecrets } from '@rollcall/watcher/file'
import { terminalLine } from '../output/terminal.ts'
import type { Context } from '../program/context.ts'
import type { Draft, Program } from './found.ts'

const AT_ONCE = 4
/** `npx` and `uvx` first download the server. */
const START_MS = 120_000

export const readLocalTools = async (context: Context, drafts: readonly Draft[], mayStart: boolean): Promise<void> => {
  const allowed: (readonly [Draft, Program])[] = []
  for (const draft of drafts) {
    const { program } = draft
    if (program === undefined) continue
    if (mayStart || (await isAllowed(context, draft.name, program))) allowed.push([draft, program])
    else draft.notes.push(`left out its tools; --start runs ${basename(program.command[0] ?? '')} once to read them`)
  }
  const gate = new Gate(AT_ONCE)
  await Promise.all(allowed.map(([draft, program]) => gate.pass(() => readTools(context, draft, program))))
}

/** Shows the whole command: nobody can allow what they do not see. */
const isAllowed = async (context: Context, name: string, { command, environment }: Program): Promise<boolean> => {
  if (!context.hasScreen || process.stdin.isTTY !== true) return false
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const line = [...Object.keys(environment).map((variable) => `${variable}=…`), ...command].join(' ')
  try {
    return /^y(?:es)?$/i.test(
      (await terminal.question(terminalLine(`${name}: run \`${line}\` once to read its tools? [y/N] `))).trim(),
    )
  } finally {
    terminal.close()
  }
}

const readTools = async (context: Context, draft: Draft, program: Program): Promise<void> => {
  const { command, environment, folder } = program
  const env = { ...context.environment, ...environment }
  context.note(`starting ${draft.name} …`)
  const detection = await detectStdio(command, { env, cwd: folder, timeoutMs: START_MS })
  const { summary, version, tools } = detectedFields(detection)
  const told = {
    summary: draft.members.summary ?? summary,
    version,
    tools: tools?.filter(({ name }) => draft.offers(name)),
    cause: detection.problem ?? detection.cause,
  }
  const { cause, ...members } = withoutSecrets(told, likelySecrets(command, environment))
  if (tools === undefined) draft.notes.push(`left out its tools: ${cause}`)
  else Object.assign(draft.members, members)
}
