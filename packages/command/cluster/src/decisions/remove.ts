import type { ConfirmationJson } from '@rollcall/answers'
import type { RollcallClient } from '@rollcall/client'
import {
  allEntities,
  allTombstones,
  askAll,
  type Connection,
  clusterKey,
  type DataOptions,
  type Invocation,
  reportRestriction,
  type StrictOptions,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import {
  foldText,
  type JsonObject,
  parseDeveloperId,
  parseDuration,
  parseEntityId,
  type Subject,
  UNUSED,
} from '@rollcall/protocol'
import { ENTITY, findSubjects } from '@rollcall/services'
import { type ConfirmOptions, confirm, type Terminal, UsageError, withYesOption } from '@rollcall/terminal'
import type { Command } from 'commander'
import { decideAll } from './decide.ts'
import { nothingHas, type Strangers, unknownSubjects, unmatchedOf } from './unknown-subjects.ts'
import { whatEnds } from './what-ends.ts'

interface RemoveOptions extends DataOptions, ConfirmOptions, StrictOptions {
  readonly unused?: true
  readonly inactive?: true
  readonly deregistered?: true
  readonly watcher?: string
  readonly olderThan?: string
  readonly newerThan?: string
  readonly search?: string
}

const KINDS = ['unused', 'inactive', 'deregistered', 'watcher'] as const
type Kind = (typeof KINDS)[number]
const OLDER_THAN = '10m'
const NO_MATCH = {
  message: 'no instance matches',
  remedy: 'Check the options, or pass --no-strict if that is expected.',
}

/** `rollcall remove`: removes entities, or developers with their entities. All of them may register again. */
export const remove = (command: Command) => {
  withYesOption(
    withDataOptions(command.description('remove instances, or all of a team or key; they can register again')),
  )
    .argument('[instance...]', `instances: ${ENTITY}; or ids of teams and keys`)
    .option('--unused', 'remove every instance that never sent a heartbeat')
    .option('--inactive', 'remove every instance whose last heartbeat is older than --older-than')
    .option('--deregistered', 'free the capacity of instances that were deregistered')
    .option(
      '--watcher <name>',
      'remove the instances of a watcher that is gone, except those that still have heartbeats',
    )
    .option(
      '--older-than <time>',
      'minimum time since the registration, last heartbeat or deregistration; --inactive needs it (default: 10m; none with --watcher)',
    )
    .option('--newer-than <time>', 'maximum time since then, such as 2h')
    .option('--search <text>', 'text in the name, summary, category, tags or URL; not with --deregistered')
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    texts: readonly string[],
    options: RemoveOptions,
  ): Promise<number> => {
    const kind = kindOf(texts, options)
    const { olderThan, newerThan, search } = options
    // Fail before the search if the decision cannot be signed.
    await clusterKey(connection, options)
    if (kind === 'unused' && newerThan === undefined && search === undefined)
      return removeUnused(terminal, connection, options, Date.now() - durationMs(olderThan ?? OLDER_THAN))
    const { subjects, strangers, spread } = await removeSubjects(terminal, connection, kind, texts, options)
    const noun = subjects.length === 1 ? 'instance' : 'instances'
    const human =
      kind === undefined
        ? subjects.map((id) => (strangers.unknown.includes(id) ? nothingHas([id]) : `removed ${id}`))
        : [
            kind === 'watcher'
              ? `removed ${subjects.length} ${noun} of the watcher ${options.watcher}`
              : `removed ${subjects.length} ${kind === 'inactive' ? 'stopped or failed' : kind} ${noun}`,
          ]
    // A name or a text can be mistyped. Tidying up by age alone is done if nothing is that old.
    const mustMatch = options.strict === true || (options.watcher ?? search) !== undefined
    const unmatched = subjects.length === 0 && mustMatch ? NO_MATCH : unmatchedOf(strangers)
    return reportRestriction(terminal, options, {
      json: { removed: subjects.length },
      quiet: subjects,
      human,
      spread,
      unmatched,
    })
  }
}

/** Returns the kind of instances that the options select, or undefined for ids. @throws UsageError if they do not fit together. */
const kindOf = (texts: readonly string[], options: RemoveOptions): Kind | undefined => {
  const [kind, ...others] = KINDS.filter((one) => options[one] !== undefined)
  if (others.length > 0 || (kind !== undefined) === texts.length > 0)
    throw new UsageError('pass either ids, --unused, --inactive, --deregistered or --watcher')
  const { olderThan, newerThan, search } = options
  if (kind === undefined && (olderThan ?? newerThan ?? search) !== undefined)
    throw new UsageError('--older-than, --newer-than and --search have no effect on ids')
  if (kind === 'inactive' && olderThan === undefined)
    throw new UsageError('--inactive needs --older-than, for example 30d')
  // A tombstone has no texts.
  if (kind === 'deregistered' && search !== undefined)
    throw new UsageError('--search cannot be used with --deregistered')
  // As in `--search "$TEXT"` with an unset variable.
  if (search?.trim() === '') throw new UsageError('--search needs a text: without one, it would match every instance')
  if (options.watcher?.trim() === '')
    throw new UsageError('--watcher needs the name that its instances show in observed_by')
  return kind
}

interface Removed {
  readonly subjects: readonly Subject[]
  readonly strangers: Strangers
  readonly spread: ConfirmationJson
}

/** Removes the instances of `kind` that match the options, or without a kind what `texts` name. */
const removeSubjects = async (
  terminal: Terminal,
  connection: Connection,
  kind: Kind | undefined,
  texts: readonly string[],
  options: RemoveOptions,
): Promise<Removed> => {
  const found = kind === undefined ? undefined : await findOld(terminal, connection, kind, options)
  const subjects = found?.subjects ?? (await findSubjects(terminal, connection, texts))
  for (const id of subjects.flatMap((subject) => parseDeveloperId(subject) ?? []))
    await confirm(terminal, options, `removing ${id} ends ${await whatEnds(connection, id)}`)
  const strangers = await unknownSubjects(connection, kind === undefined ? subjects : [])
  const issuedAtMs = Math.max(Date.now(), found?.newestMs ?? 0)
  const spread = await decideAll(
    terminal,
    connection,
    options,
    { kind: 'remove', subjects, issuedAtMs },
    (ids) => `stored the removal of ${ids}`,
  )
  return { subjects, strangers, spread }
}

/** Removes all unused entities with one decision, however many they are. Each node finds them itself (C3b). */
const removeUnused = async (
  terminal: Terminal,
  connection: Connection,
  options: RemoveOptions,
  issuedAtMs: number,
): Promise<number> => {
  const spread = await decideAll(
    terminal,
    connection,
    options,
    { kind: 'remove', subjects: [UNUSED], issuedAtMs },
    () => 'stored the removal of unused instances',
  )
  const before = new Date(issuedAtMs).toISOString()
  return reportRestriction(terminal, options, {
    spread,
    json: { unused_before: before },
    quiet: [],
    human: [`all nodes now remove the instances that were registered before ${before} and never sent a heartbeat`],
    notes: ['newer ones remain: choose the time with --older-than, for example 1m'],
  })
}

/** A decision is not dated further ahead than this, whatever times a node reports. */
const AHEAD_MAX_MS = 30_000

/**
 * Collects matching entities from all nodes, and the time of the newest change, whose clock may be ahead. Full nodes
 * hold different entries, and only some nodes may know of a heartbeat: an entity must match on all nodes that hold it.
 * One malicious node can therefore not cause the removal of an entity that others show as alive. Ids of nodes and
 * developers are skipped: removing a developer would remove its entities too, even if the developer is deregistered.
 */
const findOld = async (
  terminal: Terminal,
  connection: Connection,
  kind: Kind,
  { olderThan, newerThan, search, watcher }: RemoveOptions,
): Promise<{ readonly subjects: readonly Subject[]; readonly newestMs: number }> => {
  const nowMs = Date.now()
  const latestMs =
    kind === 'watcher' && olderThan === undefined
      ? Number.POSITIVE_INFINITY
      : nowMs - durationMs(olderThan ?? OLDER_THAN)
  const earliestMs = newerThan === undefined ? 0 : nowMs - durationMs(newerThan)
  const text = search === undefined ? undefined : foldText(search)
  const matching = new Set<string>()
  const others = new Set<string>()
  let newestMs = 0
  const compare = (entity: JsonObject): void => {
    const sinceMs = timeOf(entity, kind)
    const isOld = sinceMs !== undefined && sinceMs <= latestMs && sinceMs >= earliestMs
    const isOfWatcher = watcher === undefined || foldText(String(entity.observed_by ?? '')) === foldText(watcher.trim())
    const isWanted = isOld && isOfWatcher && (text === undefined || wordsOf(entity).includes(text))
    ;(isWanted ? matching : others).add(String(entity.entity_id))
    if (isWanted) newestMs = Math.max(newestMs, ...CHANGES.map((field) => Date.parse(String(entity[field])) || 0))
  }
  const answers = await askAll(terminal, connection, async (client) => {
    for await (const page of kind === 'deregistered' ? allEntries(client) : allEntities(client)) page.forEach(compare)
  })
  for (const { node, error } of answers)
    if (error !== undefined) terminal.note(`ignored the rest of the instances of ${node}: ${error.message}`)
  return {
    subjects: [...matching].flatMap((id) => (others.has(id) ? [] : (parseEntityId(id) ?? []))),
    newestMs: Math.min(newestMs, nowMs + AHEAD_MAX_MS),
  }
}

const CHANGES = ['registered_at', 'updated_at', 'deregistered_at']

/** Returns the time that the options compare, or undefined if the entity is not of this kind. */
const timeOf = (entity: JsonObject, kind: Kind): number | undefined => {
  if (kind === 'deregistered') return Date.parse(String(entity.deregistered_at))
  const lastBeat = entity.last_heartbeat
  // The entries of a watcher that was killed are suspect at once, but stay active for minutes.
  if (kind === 'watcher')
    return entity.status === 'active' && entity.suspect !== true
      ? undefined
      : Date.parse(String(lastBeat ?? entity.registered_at))
  if (kind === 'unused') return lastBeat === null ? Date.parse(String(entity.registered_at)) : undefined
  return typeof lastBeat === 'string' && entity.status === 'inactive' ? Date.parse(lastBeat) : undefined
}

async function* allEntries(client: RollcallClient): AsyncGenerator<readonly JsonObject[]> {
  yield* allTombstones(client)
  yield* allEntities(client)
}

const wordsOf = ({ name, summary, category, tags, entity_url }: JsonObject): string =>
  foldText([name, summary, category, tags, entity_url].flat().join('\n'))

const durationMs = (text: string): number => {
  const duration = parseDuration(text)
  if (!duration.ok) throw new UsageError(`invalid duration: ${duration.message}`)
  return duration.value
}
