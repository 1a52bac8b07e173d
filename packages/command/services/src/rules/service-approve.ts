import { createHash } from 'node:crypto'
import type { ApprovalsJson, ConfirmationJson, DefinitionJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import {
  adminClient,
  adminToken,
  type Invocation,
  requireDone,
  type StrictOptions,
  withStrictOption,
  withTokenOption,
} from '@rollcall/connection'
import { matchesPattern, revealed } from '@rollcall/protocol'
import { CommandError, type ConfirmOptions, canAsk, confirm, counted, EXIT, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { changeLines } from '../words/tools.ts'

interface Options extends ConfirmOptions, StrictOptions {
  readonly dryRun?: true
  readonly expect?: string
}

/** The body of a request holds some 900. */
const AT_ONCE = 500

/** `rollcall service approve`: shows what has changed in a service, and approves exactly that. */
export const serviceApprove = (command: Command) => {
  withTokenOption(command.description('show the new and changed definitions of a service, and approve them'))
    .argument('<service>', 'TEAM/NAME, or TEAM/NAME:TOOL for only some tools')
    .option('--dry-run', 'only show them, with the hash for --expect')
    .option('--expect <hash>', 'approve only if the waiting definitions are the same as in that dry run')
    .option('--yes', 'approve whatever waits, without asking; a script needs this or --expect')
  withStrictOption(command)
  return async ({ terminal, connection }: Invocation, target: string, options: Options): Promise<undefined> => {
    const token = await adminToken(connection, 'Approving')
    const client = adminClient(connection, token)
    const { required, id, definitions, others } = await waitingIn(client, target)
    const fingerprints = definitions.map(({ fingerprint }) => fingerprint)
    const hash = createHash('sha256').update(fingerprints.toSorted().join()).digest('hex').slice(0, 32)
    const finish = (approved: number, line: string): undefined =>
      void terminal.result({ json: { approved, hash, definitions }, quiet: [hash], human: [line] })
    if (definitions.length === 0 && others > 0)
      throw new CommandError({
        code: 'tool_not_found',
        exit: EXIT.notFound,
        message: `no tool that waits matches ${target}; without :TOOL, the command shows what waits`,
      })
    if (definitions.length === 0)
      return finish(0, required ? `nothing of ${target} waits for approval` : 'approval is off, so nothing waits')
    const changes = definitions.map(({ kind, name, change, fields }) => ({
      tool: name ?? null,
      of: kind,
      change,
      fields,
    }))
    // They come last, so that a long difference does not push them off the screen.
    const warnings = definitions.flatMap(({ name, warnings = [] }) =>
      warnings.map((text) => terminal.style.bold(revealed(`warning: ${name}: ${text}`))),
    )
    if (!terminal.json && !terminal.quiet)
      for (const line of [...changeLines({ changes }, terminal.style), ...warnings, '']) terminal.line(line)
    if (options.dryRun) return finish(0, `to approve exactly this, repeat the command with --expect ${hash}`)
    if ((options.expect ?? hash) !== hash) throw new CommandError(OTHERS_WAIT)
    if (options.expect === undefined && !options.yes && !canAsk(terminal))
      throw new UsageError(
        `nothing was approved, because nobody has agreed to these definitions; pass --expect ${hash} for exactly these, or --yes for whatever waits`,
      )
    await confirm(terminal, options, `approving ${counted(definitions.length, 'definition')}`)
    let approved = 0
    let spread: ConfirmationJson = {}
    for (let at = 0; at < fingerprints.length; at += AT_ONCE) {
      const request = client.approve(id, fingerprints.slice(at, at + AT_ONCE), token)
      const answer = await terminal.change(`approved definitions of ${target}`, request, (one) => one.approved > 0)
      approved += answer.approved
      spread = answer
    }
    finish(approved, `approved ${counted(approved, 'definition')} of ${target}`)
    if (approved < definitions.length)
      throw new CommandError({
        ...OTHERS_WAIT,
        message: `${definitions.length - approved} of the definitions no longer wait`,
        remedy: 'Repeat the command to see whether new ones do.',
      })
    requireDone(terminal, options, { spread })
  }
}

const OTHERS_WAIT = {
  code: 'tool_changed',
  exit: EXIT.rejected,
  message: 'the waiting definitions have changed since that dry run, so nothing was approved',
}

interface Waiting {
  readonly required: boolean
  readonly id: string
  readonly definitions: readonly DefinitionJson[]
  /** Number of those that wait and are not meant. */
  readonly others: number
}

/** The name of a service can have a colon, so the whole text is tried first. */
const waitingIn = async (client: RollcallClient, service: string, tools?: string): Promise<Waiting> => {
  try {
    const answer = await client.read(`/v1/approvals?${new URLSearchParams({ service })}`)
    const { required, services } = answer as unknown as ApprovalsJson
    const { service_id: id = '', definitions: all = [] } = services[0] ?? {}
    const isMeant = ({ name }: DefinitionJson): boolean =>
      tools === undefined || (name !== undefined && matchesPattern(tools, name))
    const definitions = all.filter(isMeant)
    return { required, id, definitions, others: all.length - definitions.length }
  } catch (error) {
    const colon = service.indexOf(':', service.startsWith('zns:') ? service.length : 0)
    if (!(error instanceof RollcallError && error.code === 'service_not_found') || colon < 0) throw error
    return waitingIn(client, service.slice(0, colon), service.slice(colon + 1))
  }
}
