/** Shows how a cluster differs from its policy file, asks, and changes it. */
import { isDeepStrictEqual } from 'node:util'
import type { PolicyDifferenceJson } from '@rollcall/answers'
import { type Connection, clusterKey, reportRestriction, type StrictOptions } from '@rollcall/connection'
import { revealed } from '@rollcall/protocol'
import { CommandError, type ConfirmOptions, canAsk, confirm, counted, EXIT, type Terminal } from '@rollcall/terminal'
import { type Application, prepare, spreadSoFar } from './carry-out.ts'
import { planFor } from './compare.ts'
import { readCluster, silentFullNodes } from './present.ts'
import { readPolicyFile } from './read-file.ts'

export type ApplyOptions = Application['options'] & ConfirmOptions & StrictOptions & { readonly check?: true }

const SIGNS = { add: '+', remove: '-', extra: '?', keep: '=' } as const
const WARNINGS_MAX = 20

/** Returns the exit code. */
export const applyPolicy = async (
  terminal: Terminal,
  connection: Connection,
  path: string,
  options: ApplyOptions,
): Promise<number> => {
  const file = await readPolicyFile(terminal, path)
  const cluster = await terminal.progress(
    'reading the cluster',
    readCluster(connection, options, options.check !== true),
  )
  const plan = await terminal.progress('comparing', planFor(file, cluster, options.prune === true))
  const { differences, warnings } = plan
  show(terminal, differences, warnings)
  const drift = differences.filter(({ change }) => change !== 'keep')
  const changes = drift.filter(({ change }) => change !== 'extra')
  const json = {
    differences,
    warnings,
    differs: drift.length > 0,
    widens: changes.some(({ widens }) => widens),
    applied: false,
  }
  const verdict =
    drift.length === 0
      ? 'the cluster matches the file'
      : `the cluster differs from the file in ${counted(drift.length, 'place')}`
  if (options.check) {
    const notes =
      cluster.policy.applied.length === 0 ? ['no policy is applied yet, so each node follows its own settings'] : []
    const silent = drift.length === 0 ? await silentFullNodes(cluster) : []
    const doubt = `this node matches the file, but ${silent.join(', ')} did not confirm that, and may have another policy`
    terminal.result({
      json: { ...json, unconfirmed: silent },
      quiet: [],
      human: [silent.length > 0 ? doubt : verdict],
      notes,
    })
    if (silent.length > 0 && options.strict !== false)
      throw new CommandError({
        code: 'unconfirmed',
        exit: EXIT.unreachable,
        message: doubt,
        remedy: 'Repeat the check when `rollcall status` succeeds.',
      })
    return drift.length === 0 ? EXIT.ok : EXIT.failed
  }
  if (plan.steps.length === 0)
    return reportRestriction(terminal, options, {
      json,
      quiet: [],
      human: [`nothing was changed: ${verdict}`],
      spread: await spreadSoFar(cluster),
    })
  await clusterKey(connection, options)
  const carryOut = await terminal.progress('checking', prepare(terminal, connection, { file, cluster, plan, options }))
  await agree(terminal, options, changes, async () => {
    const now = await planFor(file, await readCluster(connection, options, true), options.prune === true)
    return isDeepStrictEqual(now.differences, differences)
  })
  terminal.ifUnfinished(
    'The file may be applied only in part. Repeat the command, which makes the changes that are missing.',
  )
  const spread = await carryOut()
  const [made, left] = [counted(changes.length, 'change'), drift.length - changes.length]
  const human = [
    left === 0
      ? `applied the policy, with ${made}`
      : `made ${made}, but the cluster still differs from the file in ${counted(left, 'place')}: each line with ? counts until you pass --prune`,
  ]
  return reportRestriction(terminal, options, { json: { ...json, applied: true }, quiet: [], human, spread })
}

const riskOf = ({ text, widens, irreversible }: PolicyDifferenceJson): string | undefined => {
  if (irreversible) return 'cannot be undone'
  if (!widens) return undefined
  return text.startsWith('log.') ? 'logs less' : 'widens access'
}

const whyItStays = ({ change, text }: PolicyDifferenceJson): string | undefined => {
  if (change === 'extra') return 'not in the file; --prune removes it'
  if (change !== 'keep') return undefined
  return text.startsWith('approval.') ? 'stays until the file says required = false' : 'set by a command, so it stays'
}

const show = (terminal: Terminal, differences: readonly PolicyDifferenceJson[], warnings: readonly string[]): void => {
  for (const one of terminal.json || terminal.quiet ? [] : differences) {
    const risk = riskOf(one)
    const remark = risk ? terminal.style.red(risk) : whyItStays(one)
    terminal.line(`${SIGNS[one.change]} ${revealed(one.text)}${remark ? `  [${remark}]` : ''}`)
  }
  for (const warning of warnings.slice(0, WARNINGS_MAX)) terminal.warn(warning)
  if (warnings.length > WARNINGS_MAX) terminal.warn(`and ${warnings.length - WARNINGS_MAX} more, which --json shows`)
}

/**
 * A script agrees by itself to the restrictions that it can take back.
 * @param isCurrent tells whether the difference is still the one that was shown.
 * @throws CommandError unless the user agrees.
 */
const agree = async (
  terminal: Terminal,
  options: ConfirmOptions,
  changes: readonly PolicyDifferenceJson[],
  isCurrent: () => Promise<boolean>,
): Promise<void> => {
  const risky = changes.find(({ irreversible }) => irreversible) ?? changes.find(riskOf)
  const risk = risky && `"${SIGNS[risky.change]} ${revealed(risky.text)}" ${riskOf(risky)}`
  if (options.yes) return
  if (!canAsk(terminal)) {
    if (risk !== undefined) throw cancelled(`${risk}; pass --yes to agree`)
    return
  }
  await confirm(terminal, options, `this applies to all nodes${risk ? `, and ${risk}` : ''}`)
  if (!(await isCurrent())) throw cancelled('the cluster has changed meanwhile; repeat the command to see how')
}

const cancelled = (reason: string): CommandError =>
  new CommandError({ code: 'cancelled', exit: EXIT.failed, message: `nothing was changed, because ${reason}` })
