/** Asks watchers for the definitions that no record has: tools that only some callers see (Q5a), and skills (Q5b). */
import { fingerprintsOf, isOfOtherWatcher, policyAt } from '@rollcall/access'
import { type EntityView, isOperator, isRouted, type Principal, type Registry, titleOf } from '@rollcall/core'
import {
  type EntityId,
  fingerprintOfSkill,
  isJsonObject,
  isTool,
  type Json,
  type JsonObject,
  meaningOfTool,
  objectAt,
  REFUSED_PATH,
  type ServiceId,
  type Skill,
  skillIn,
  skillOfFingerprint,
} from '@rollcall/protocol'
import { asksForLogin } from '../logins/links.ts'
import type { Dispatcher } from '../sending/dispatch.ts'
import type { Waiting } from './approvals.ts'

const ASK_MS = 5_000
const WARNINGS_MAX = 5

export interface ReportedSkill {
  readonly entry: Skill
  /** Other versions that watchers remember, the latest of each watcher first. */
  readonly others: readonly Skill[]
  /** Of files, by digest. */
  readonly texts: JsonObject
}

export interface Reported {
  /** Skills are there whether they are approved or not. */
  readonly definitions: readonly Waiting[]
  /** The instances that may have more skills, because their watcher or their server has not listed them. */
  readonly unlisted: ReadonlySet<EntityId>
}

export const NOTHING_REPORTED: Reported = { definitions: [], unlisted: new Set() }

interface Asking {
  readonly registry: Registry
  readonly dispatcher: Dispatcher
  readonly caller: Principal
  readonly withTexts: boolean
}

const mayHaveSkills = ({ record: { profile } }: EntityView): boolean =>
  profile.callable?.resources === true && profile.callable.agent !== true

/** What watchers report can name people, and listing skills costs a session at each server, so only admins get it. */
export const askWatchers = async (asking: Asking, entities: readonly EntityView[]): Promise<Reported> => {
  const { registry, caller } = asking
  if (!isOperator(caller)) return NOTHING_REPORTED
  const asked = entities
    .filter((entity) => isRouted(entity) && (asksForLogin(entity) || mayHaveSkills(entity)))
    .filter((entity) => !isOfOtherWatcher(registry, policyAt(registry, entity), entity))
  const reports = await Promise.all(asked.map(async (entity) => ({ entity, told: await ask(asking, entity) })))
  const byService = Map.groupBy(reports, ({ entity }) => registry.catalog.of(entity.id)?.id)
  const unlisted = reports.filter(({ entity, told }) => mayHaveSkills(entity) && told.is_listed !== true)
  return {
    definitions: [
      ...reports.flatMap(({ entity, told }) => refusedTools(registry, entity, told)),
      ...byService.values().flatMap(skillsOfService),
    ],
    unlisted: new Set(unlisted.map(({ entity }) => entity.id)),
  }
}

/** Returns an empty object if the watcher does not answer. */
const ask = async ({ registry, dispatcher, caller, withTexts }: Asking, entity: EntityView): Promise<JsonObject> => {
  const approved = [...(policyAt(registry, entity).approved ?? [])].filter((one) => skillOfFingerprint(one))
  const fields = { caller: caller.subject, skills: mayHaveSkills(entity), ...(withTexts && { approved }) }
  const told = await dispatcher.askWatcher(entity, REFUSED_PATH, fields, ASK_MS)
  return told.ok ? told.value : {}
}

const refusedTools = ({ catalog }: Registry, entity: EntityView, told: JsonObject): readonly Waiting[] => {
  const tools = [told.tools].flat().filter(isJsonObject).filter(isTool)
  const instances = catalog.entities(catalog.of(entity.id)?.id as ServiceId)
  // Under approval, a node passes on no call of a name that the registry lacks.
  return tools
    .filter(({ name }) => instances.some((one) => fingerprintsOf(one).has(name)))
    .map((own) => ({ kind: 'tool', name: own.name, fingerprint: meaningOfTool(own), entity, own }))
}

const skillsIn = (entries: Json | undefined): readonly Skill[] => [entries].flat().flatMap((one) => skillIn(one) ?? [])

/** During a rollout, another replica has the approved version. */
const skillsOfService = (reports: readonly { entity: EntityView; told: JsonObject }[]): readonly Waiting[] => {
  const versions = reports.flatMap(({ told }) => [...skillsIn(told.skills), ...skillsIn(told.earlier_skills)])
  const byUri = Map.groupBy(versions, ({ uri }) => uri)
  const all: JsonObject = Object.assign({}, ...reports.map(({ told }) => objectAt(told, 'texts')))
  return reports.flatMap(({ entity, told }) => {
    const texts = { ...all, ...objectAt(told, 'texts') }
    return skillsIn(told.skills).map((entry) => ({
      kind: 'skill' as const,
      name: entry.uri,
      fingerprint: fingerprintOfSkill(entry),
      entity,
      skill: { entry, others: byUri.get(entry.uri) ?? [], texts },
    }))
  })
}

export const unlistedWarnings = ({ catalog }: Registry, { unlisted }: Reported): readonly string[] => {
  const titles = new Set([...unlisted].flatMap((id) => catalog.of(id) ?? []).map((service) => titleOf(service)))
  return [...titles]
    .slice(0, WARNINGS_MAX)
    .map(
      (title) =>
        `the watcher of ${title} has not listed its skills, so some may wait unseen: its server is slow, fails or needs a login, or the watcher is older than this node`,
    )
}
