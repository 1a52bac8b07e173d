import { RollcallError, type ServiceDetail } from '@rollcall/client'
import type { Connection, Invocation } from '@rollcall/connection'
import type { Installation } from '@rollcall/editors'
import { installationOf, parseEditor } from '@rollcall/editors/editor-argument'
import type { KeyPair } from '@rollcall/identity/node'
import type { EditorName } from '@rollcall/known-editors'
import { type EntityId, entityIdOf, fail, parseEntityId } from '@rollcall/protocol'
import { findNamed, healthIn, SERVICE_OR_OWN } from '@rollcall/services'
import { EXIT, LocalError, type Terminal, UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import { CHECKS, type CheckResult, runChecks } from './checks.ts'
import type { Target } from './doctor.ts'
import { watchersWithKey } from './watcher-key.ts'

/** `rollcall doctor`: diagnoses why an entity is not shown as active. Exits with the code of the first failed check. */
export const doctor = (command: Command) => {
  command
    .description('find out why a service is not healthy, or why an editor does not use rollcall')
    .argument('[service]', SERVICE_OR_OWN)
    .option(
      '--take-over',
      'send a heartbeat even if the instance is healthy; this ends the session of its running process',
    )
    .option('--editor <editor>', 'check only that this editor uses the entries of `connect --write`', parseEditor)
    .option('--file <path>', 'with --editor: the file that you have named for `connect --write`')
  return async (
    { terminal, connection }: Invocation,
    text: string | undefined,
    options: { readonly takeOver?: boolean; readonly editor?: EditorName; readonly file?: string },
  ): Promise<number> => {
    const { editor, file } = options
    if (editor !== undefined && text !== undefined) throw new UsageError('name a service or use --editor, not both.')
    if (editor !== undefined) return diagnoseEditor(terminal, installationOf(terminal, editor, file))
    if (file !== undefined) throw new UsageError('--file needs --editor.')
    const key = await keyIfAny(connection)
    const registry = connection.registries.urls[0] ?? ''
    const { id, noEntity } =
      text === undefined
        ? await instanceOfKey(connection, registry, key)
        : {
            id: await findIfAnswered(terminal, connection, text),
            noEntity: `the node could not look up ${text}; its complete id needs no lookup`,
          }
    const target = {
      registry,
      id,
      noEntity,
      key,
      keyPath: connection.keyFile.path,
      takeOver: options.takeOver === true,
    }
    // Imported on demand: other commands start faster without sockets.
    const { Doctor } = await import('./doctor.ts')
    const diagnosis = new Doctor(connection, target)
    const isHuman = !terminal.json && !terminal.quiet
    if (isHuman) terminal.line(`${registry}${id === undefined ? '' : `, ${id}`}`)
    const results = await runChecks(diagnosis.checks(), (result) => {
      if (isHuman) for (const line of linesOf(terminal, result)) terminal.line(line)
    })
    const saidGoodbye = await diagnosis.leave()
    const failures = results.filter(({ result }) => result === 'fail')
    // A service that waits for its first login is not callable, and a later step can say why nobody gets in.
    const cause = failures.find(({ name }) => name === 'provider' || name === 'client' || name === 'redirect')
    const first = (failures[0]?.name === 'calls' && cause) || failures[0]
    const skipped = results.filter(({ result }) => result === 'skipped').length
    const warned = results.find(({ result }) => result === 'warning')
    terminal.result({
      json: { ok: first === undefined, registry, entity_id: id ?? null, rungs: results.map(resultJson) },
      quiet: [first?.name ?? 'ok'],
      human: [summary(terminal, { first, skipped, isHealthy: diagnosis.isHealthy, warned })],
    })
    if (saidGoodbye)
      terminal.note(
        'the instance has stopped again after the test heartbeat: start your agent or rollcall run to keep it healthy',
      )
    return first?.result === 'fail' ? first.exit : EXIT.ok
  }
}

const diagnoseEditor = async (terminal: Terminal, installation: Installation): Promise<number> => {
  // Imported on demand: other commands start faster without the parsers.
  const { checkEditor } = await import('./editor.ts')
  const results = checkEditor(installation).map((finding): CheckResult => ({ name: 'editor', ...finding }))
  const first = results.find(({ result }) => result === 'fail')
  terminal.result({
    json: { ok: first === undefined, rungs: results.map(resultJson) },
    quiet: [first?.name ?? 'ok'],
    human: [
      ...results.flatMap((result) => linesOf(terminal, result)),
      summary(terminal, { first, skipped: 0, isHealthy: false }),
    ],
  })
  return first === undefined ? EXIT.ok : EXIT.failed
}

const instanceOfKey = async (
  connection: Connection,
  registry: string,
  key: KeyPair | undefined,
): Promise<Pick<Target, 'id' | 'noEntity'>> => {
  const { path } = connection.keyFile
  const none = (advice: string): Pick<Target, 'id' | 'noEntity'> => ({
    id: undefined,
    noEntity: `no instance to check: ${advice}`,
  })
  if (key === undefined) return none(`pass its name or create a key (no key file at ${path})`)
  const watchers = await watchersWithKey(connection, registry, key)
  if (watchers.length === 0) return { id: entityIdOf('agent', key.publicKey), noEntity: '' }
  const noun = watchers.length === 1 ? 'watcher' : 'watchers'
  return none(`${path} is the key of the ${noun} ${watchers.join(', ')}; pass the name of a service`)
}

/** Returns undefined if the node cannot answer now. The checks then report why. */
const findIfAnswered = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
): Promise<EntityId | undefined> => {
  try {
    const named = await findNamed(terminal, connection, text)
    return named.id !== undefined ? named.id : worstInstance(terminal, named.service)
  } catch (error) {
    if (error instanceof RollcallError && error.retryable) return undefined
    throw error
  }
}

/** Returns the instance that most needs a diagnosis. */
const worstInstance = (terminal: Terminal, { name, instances }: ServiceDetail): EntityId => {
  const [worst] = ['suspect', 'failed', 'failing', 'unknown', 'starting', 'healthy', 'not_checked', 'stopped'].flatMap(
    (state) => instances.filter((instance) => healthIn(instance).is === state),
  )
  const id = parseEntityId(worst?.entity_id ?? '')
  if (id === undefined) throw new LocalError(fail('entity_not_found', `the service ${name} has no instance`))
  terminal.note(`${name} is a service; checking its least healthy instance`)
  return id
}

const keyIfAny = async (connection: Connection): Promise<KeyPair | undefined> => {
  try {
    return await connection.keyFile.read()
  } catch (error) {
    if (error instanceof LocalError && error.code === 'not_found') return undefined
    throw error
  }
}

const shown = ({ name }: CheckResult): string => name.replace('_', ' ')
const WIDTH = Math.max(...CHECKS.map(({ length }) => length))

const linesOf = ({ style }: Terminal, check: CheckResult): readonly string[] => {
  const name = shown(check).padEnd(WIDTH)
  const text = check.result === 'ok' ? check.detail : check.cause
  if (check.result === 'ok') return [`  ${style.green('ok     ')}  ${name}  ${text}`]
  if (check.result === 'skipped') return [`  ${style.yellow('skipped')}  ${name}  ${style.dim(text)}`]
  return [
    `  ${check.result === 'fail' ? style.red('fail   ') : style.yellow('warning')}  ${name}  ${text}`,
    `  ${' '.repeat(7)}  ${' '.repeat(WIDTH)}  ${style.bold('→')} ${check.remedy}`,
  ]
}

interface Outcome {
  /** The check whose failure counts. */
  readonly first: CheckResult | undefined
  readonly warned?: CheckResult | undefined
  readonly skipped: number
  readonly isHealthy: boolean
}

const summary = ({ style }: Terminal, { first, warned, skipped, isHealthy }: Outcome): string => {
  const rest = skipped === 0 ? '' : ` (${skipped} skipped)`
  if (first !== undefined) return style.red(`failed at ${shown(first)}${rest}`)
  if (warned !== undefined)
    return style.yellow(
      `${isHealthy ? 'the instance is healthy' : 'nothing failed'}, but see the warning at ${shown(warned)}${rest}`,
    )
  return style.green(`${isHealthy ? 'the instance is healthy' : 'no problems found'}${rest}`)
}

const resultJson = (check: CheckResult) => {
  const { name: rung, result } = check
  if (check.result === 'ok') return { rung, result, detail: check.detail }
  if (check.result === 'skipped') return { rung, result, cause: check.cause }
  return { rung, result, cause: check.cause, remedy: check.remedy }
}
