/** `GET /v1/callable`: tells a program when services become callable for it, and when they stop. */
import {
  decide,
  decisionAmong,
  isOffered,
  lookUpService,
  mayKnow,
  scopeRefusal,
  USE,
  type Viewer,
} from '@rollcall/access'
import { commaSeparated, field, inQuery, invalidField } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import { ok, SELECTION_LIMITS } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Callability } from '../callability/callability.ts'
import type { Watches } from '../callability/watches.ts'
import { LINES, lineAnswer } from './line-answer.ts'
import { readerOf } from './tools.ts'

const SERVICES = field.convert(
  field.text(SELECTION_LIMITS.bytesMax, {
    description: 'Such as payments/ledger,support/desk. They need not exist yet.',
  }),
  (text) => {
    const names = [...new Set(commaSeparated(text))]
    const { itemsMax } = SELECTION_LIMITS
    return names.length > 0 && names.length <= itemsMax ? ok(names) : invalidField('services', `1 to ${itemsMax} names`)
  },
)

/** Returns undefined if a call of this caller could pass now. */
const whyNot = (callability: Callability, viewer: Viewer, name: string): string | undefined => {
  const { registry } = callability
  const { found, leadsTo } = lookUpService(registry, name)
  const isConcealed = leadsTo === undefined ? viewer.sees === 'usable' : !mayKnow(registry, viewer, leadsTo)
  if (isConcealed) return 'no service that you may use now has this name'
  if (!found.ok) return found.message
  const offered = registry.catalog.entities(found.value.id).filter((entity) => isOffered(registry, entity))
  const decisions = offered.map((entity) => decide(registry, viewer.caller, entity, USE))
  const decision = decisionAmong(decisions)
  if (decision?.ok !== true) return decision?.message ?? 'no instance of it is callable'
  return callability.faultAmong(offered.filter((_, at) => decisions[at]?.ok))?.obstacle.cause
}

export const callableRoute = (callability: Callability, watches: Watches): Route =>
  route({
    id: 'watchCallable',
    endpoint: 'GET /v1/callable',
    access: 'everyone',
    admitsCallers: true,
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    endless: true,
    hasHead: false,
    query: inQuery({ services: SERVICES }),
    docs: {
      summary: 'Follow whether services are callable for this caller',
      description:
        'Answers with lines of JSON and empty lines: first the state of each service, and then one line for each change. An interruption of less than a second is no change.',
      tag: 'events',
      produces: LINES,
      responses: {
        200: Type.Object({ service: Type.String(), callable: Type.Boolean(), reason: Type.Optional(Type.String()) }),
      },
    },
    handler: (call) => {
      const viewer = readerOf(call)
      const refusal = scopeRefusal(viewer.caller) ?? watches.refusalOf(viewer.caller)
      if (refusal !== undefined) return refusal
      /** A tunnel that moves to another node is away for a moment, and calls wait for it. */
      const states = new Map<string, 'callable' | 'doubtful' | 'not'>()
      return lineAnswer(call, async ({ left, write }) => {
        let reading: Promise<void> | undefined
        await watches.watch(viewer.caller, left, () => {
          for (const service of reading ? [] : call.query.services) {
            const [before, reason] = [states.get(service), whyNot(callability, viewer, service)]
            const state = reason === undefined ? 'callable' : before === 'callable' ? 'doubtful' : 'not'
            states.set(service, state)
            if (before !== undefined && (before === 'not') === (state === 'not')) continue
            reading = write(`${JSON.stringify({ service, callable: state !== 'not', reason })}\n`)?.then(() => {
              reading = undefined
            })
          }
        })
        return ''
      })
    },
  })
