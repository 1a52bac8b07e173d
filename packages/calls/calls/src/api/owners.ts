/** What the team of a callable service asks its watchers (R16). */
import { isOffered } from '@rollcall/access'
import { type DiagnosisJson, DiagnosisSchema, type RestartJson, RestartSchema } from '@rollcall/answers'
import { ANONYMOUS, adminOrTeamDenial, type EntityView, healthIn, isRouted, scopeDenial, titleOf } from '@rollcall/core'
import { field, inBody, loggedCaller } from '@rollcall/http'
import { type Call, type Route, route } from '@rollcall/module'
import {
  cutText,
  fail,
  isJsonObject,
  type JsonObject,
  OWNER_PATHS,
  ok,
  type Result,
  STEP_NAMES,
} from '@rollcall/protocol'
import { watcherNameOf } from '../logins/links.ts'
import type { Dispatcher } from '../sending/dispatch.ts'
import { ID_CHARS_MAX } from '../services/tool-id.ts'

const RULES = { access: 'everyone', served: 'forwarded', needsReady: true } as const
const SERVICE = field.text(ID_CHARS_MAX, { description: 'Id, NAME or TEAM/NAME of a callable service.' })
const OF_OWNER = 'Requires a token or login of its team, or of an admin.'
/** A watcher answers a restart after at most 10 s, and an edge node waits for 15 s. */
const LIMIT_MS = { restart: 13_000, diagnosis: 13_000 }
const TEXT_CHARS_MAX = 1_000

const MAY_HAVE = 'its watcher has not answered, but may have begun the restart'
const SILENCES: Readonly<Record<string, string>> = {
  agent_offline: 'its watcher is not connected',
  call_interrupted: MAY_HAVE,
  timeout: MAY_HAVE,
}

interface Told {
  readonly entity: EntityView
  readonly answer: Result<JsonObject>
}

const askWatchers = async (
  dispatcher: Dispatcher,
  { context: { registry }, request: { principal } }: Pick<Call, 'context' | 'request'>,
  name: string,
  what: keyof typeof OWNER_PATHS,
  fields: JsonObject = {},
): Promise<Result<{ readonly service: string; readonly told: readonly Told[] }>> => {
  if (principal.id === ANONYMOUS.id) return scopeDenial(principal, 'register', 'only the team of a service may do this')
  const found = registry.catalog.find(name.trim())
  if (!found.ok) return found
  const service = titleOf(found.value)
  const team = { id: found.value.developerId, title: `the team of ${service}`, hasTokens: true }
  if (adminOrTeamDenial(principal, team) !== undefined)
    return fail('forbidden', `this needs a token of ${team.title} with the scope register, or that of an admin`)
  const offered = registry.catalog.entities(found.value.id).filter((entity) => isOffered(registry, entity))
  if (offered.length === 0)
    return fail(
      'validation_failed',
      `${service} is not callable, so no watcher holds sessions of it or takes requests for it`,
    )
  // An instance whose server fails can be restarted too, but not one that has gone with its watcher.
  const present = offered.filter(
    (one) => isRouted(one) || (healthIn(one).is !== 'stopped' && dispatcher.isConnected(one)),
  )
  if (present.length === 0) return fail('agent_offline', `no watcher of ${service} is connected`)
  const ask = async (entity: EntityView): Promise<Told> => ({
    entity,
    answer: await dispatcher.askWatcher(
      entity,
      OWNER_PATHS[what],
      { ...fields, caller: principal.subject },
      LIMIT_MS[what],
    ),
  })
  return ok({ service, told: await Promise.all(present.map(ask)) })
}

const restartJson = ({ entity, answer }: Told): RestartJson['instances'][number] => {
  const told: JsonObject = answer.ok ? answer.value : { cause: SILENCES[answer.code] ?? answer.message }
  return {
    entity_id: entity.id,
    watcher: watcherNameOf(entity),
    state: told.state === 'restarted' || told.state === 'restarting' ? told.state : 'failed',
    ...(typeof told.cause === 'string' && { cause: cutText(told.cause, TEXT_CHARS_MAX) }),
    sessions: Number(told.sessions) || 0,
    running_calls: Number(told.running_calls) || 0,
  }
}

const stepsJson = ({ entity, answer }: Told): DiagnosisJson['steps'] => {
  const told = answer.ok
    ? [answer.value.steps].flat().filter(isJsonObject)
    : [{ step: 'address', ok: false, text: answer.code in SILENCES ? 'the watcher does not answer' : answer.message }]
  return STEP_NAMES.flatMap((step) => {
    const one = told.find((other) => other.step === step)
    return one
      ? { step, watcher: watcherNameOf(entity), ok: one.ok === true, text: cutText(String(one.text), TEXT_CHARS_MAX) }
      : []
  })
}

export const ownerRoutes = (dispatcher: Dispatcher, redirectUri: string): readonly Route[] => [
  route({
    ...RULES,
    id: 'diagnoseService',
    endpoint: 'POST /v1/calls/diagnosis',
    cost: 'write',
    body: inBody({ service: SERVICE }),
    docs: {
      summary: 'Let the watchers of a service try its address and its login, without running a tool',
      description: `The steps of a watcher end with the first that fails. ${OF_OWNER}`,
      tag: 'search',
      responses: { 200: DiagnosisSchema },
    },
    handler: async (call) => {
      const asked = await askWatchers(dispatcher, call, call.body.service, 'diagnosis', { redirectUri })
      if (!asked.ok) return asked
      return ok({ steps: asked.value.told.flatMap(stepsJson), outdated: [] })
    },
  }),
  route({
    ...RULES,
    id: 'restartService',
    endpoint: 'POST /v1/calls/restart',
    cost: 'write',
    body: inBody({ service: SERVICE }),
    docs: {
      summary: 'End the sessions and processes of a service, after their running calls',
      description: OF_OWNER,
      tag: 'search',
      responses: { 200: RestartSchema },
    },
    handler: async (call) => {
      const asked = await askWatchers(dispatcher, call, call.body.service, 'restart')
      if (!asked.ok) return asked
      const { service, told } = asked.value
      call.context.log.info('service restart requested', { ...loggedCaller(call.request), service })
      return ok({ service, instances: told.map(restartJson) })
    },
  }),
]
