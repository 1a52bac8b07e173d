/**
 * Checks of `rollcall doctor`, from name resolution to an entity that other nodes show as active. A check is skipped if
 * a check that it requires failed.
 */
import { STEP_NAMES } from '@rollcall/protocol'

export const CHECKS = [
  'dns',
  'tcp',
  'tls',
  'http',
  'clock',
  'websocket',
  'hello',
  'beat',
  'record',
  'status',
  'calls',
  'second_node',
  'instances',
  'key',
  'cluster',
  'secrets',
  'editor',
  ...STEP_NAMES,
] as const
export type CheckName = (typeof CHECKS)[number]

export type Finding =
  | { readonly result: 'ok'; readonly detail: string }
  /** Somebody must act, but nothing has failed yet. */
  | { readonly result: 'warning'; readonly cause: string; readonly remedy: string }
  /** `exit`: exit code for this failure. */
  | { readonly result: 'fail'; readonly cause: string; readonly remedy: string; readonly exit: number }
  /** `blocks`: checks that require this one are skipped too. */
  | { readonly result: 'skipped'; readonly cause: string; readonly blocks: boolean }

export type CheckResult = Finding & { readonly name: CheckName }

export const passed = (detail: string): Finding => ({ result: 'ok', detail })
export const failed = (cause: string, remedy: string, exit: number): Finding => ({
  result: 'fail',
  cause,
  remedy,
  exit,
})
/** Skips a check that does not apply. Later checks still run. */
export const notApplicable = (cause: string): Finding => ({ result: 'skipped', cause, blocks: false })
/** Skips a check that cannot run, and all checks that require it. */
export const skipped = (cause: string): Finding => ({ result: 'skipped', cause, blocks: true })

export interface Check {
  readonly name: CheckName
  readonly requires: readonly CheckName[]
  /** Undefined leaves the check out, because it is about something that this instance does not have. */
  readonly run: () => Promise<Finding | undefined>
}

/** Runs the checks in order and reports each result as soon as it is known. */
export const runChecks = async (
  checks: readonly Check[],
  onResult: (result: CheckResult) => void,
): Promise<readonly CheckResult[]> => {
  const results: CheckResult[] = []
  for (const { name, requires, run } of checks) {
    const missing = results.find((result) => requires.includes(result.name) && isBlocking(result))
    const finding = missing === undefined ? await run() : skipped(`${missing.name}: ${outcomeOf(missing)}`)
    if (finding === undefined) continue
    results.push({ name, ...finding })
    onResult({ name, ...finding })
  }
  return results
}

const isBlocking = (result: CheckResult): boolean =>
  result.result === 'fail' || (result.result === 'skipped' && result.blocks)

const outcomeOf = ({ result }: CheckResult): string => (result === 'fail' ? 'failed' : 'skipped')
