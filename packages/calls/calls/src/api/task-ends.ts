/** The route at which a watcher reports the ends of its instances' tasks (R11a). */
import { field, inBody, invalidField } from '@rollcall/http'
import { type Route, route } from '@rollcall/module'
import {
  fail,
  LIMITS,
  OUTCOME_OF_TASK,
  ok,
  parseEntityId,
  parseJsonObject,
  parseSignature,
  TASK_ENDS_MAX,
  TASK_ENDS_PATH,
  TASK_KEY,
  taskEndsBytes,
  type Verifier,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { Value } from '@sinclair/typebox/value'
import { AGE_MS_MAX, NAME_CHARS_MAX } from '../log/line.ts'
import { instanceNameOf } from '../log/recorder.ts'
import type { LoggedEnds } from '../log/task-ends.ts'

const Span = Type.Integer({ minimum: 0, maximum: AGE_MS_MAX })
const Name = Type.String({ maxLength: 2 * NAME_CHARS_MAX })
const End = Type.Object({
  key: Type.String({ pattern: TASK_KEY.source }),
  state: Type.KeyOf(Type.Const(OUTCOME_OF_TASK)),
  ago_ms: Span,
  call: Type.Optional(
    Type.Object({ id: Name, caller: Type.String({ maxLength: 2_000 }), note: Name, tool: Name, duration_ms: Span }),
  ),
})

export const taskEndsRoute = (ends: LoggedEnds, verifier: Verifier): Route =>
  route({
    id: 'reportTaskEnds',
    endpoint: `POST ${TASK_ENDS_PATH}`,
    access: 'signed_body',
    cost: 'read',
    served: 'forwarded',
    needsReady: true,
    body: inBody({
      instance: field.text(100, { description: 'The id of the instance.' }),
      ends: field.text(LIMITS.bodyBytesMax, { description: `A list of at most ${TASK_ENDS_MAX} ends, as JSON text.` }),
      signature: field.text(200, { description: 'Of both, by the key of the instance.' }),
    }),
    docs: {
      summary: 'Report the ends of tasks for the call log',
      description: "For watchers. Requires a token of the instance's team.",
      tag: 'heartbeat',
      responses: { 200: Type.Object({ skipped: Type.Integer({ description: 'The number of invalid ends.' }) }) },
    },
    handler: async ({ context: { registry }, request, body }) => {
      const id = parseEntityId(body.instance)
      if (id === undefined) return invalidField('instance', 'the id of an instance')
      // One answer for both, so that a stranger does not learn which instances exist.
      const found = await registry.entities.get(id, 'local')
      const signature = parseSignature(body.signature)
      const signed = taskEndsBytes(id, body.ends)
      if (!found.ok || !signature || !(await verifier.verify(found.value.record.publicKey, signed, signature)))
        return fail('signature_invalid', 'the ends are not signed by the key of a registered instance')
      const { developerId: team, profile } = found.value.record
      const denial = team && registry.cluster.teams.denial(team, request.principal)
      if (denial) return denial
      const service = registry.catalog.of(id)
      if (!service || !team || !registry.cluster.teams.get(team) || profile.callable === undefined)
        return fail('forbidden', 'only a callable instance of a team has tasks')
      const { list } = parseJsonObject(`{"list":${body.ends}}`) ?? {}
      if (!Array.isArray(list) || list.length > TASK_ENDS_MAX)
        return invalidField('ends', `a list of at most ${TASK_ENDS_MAX} ends`)
      // One end that this release cannot read must not hold up all others of its watcher.
      const valid = (list as unknown[]).filter((end) => Value.Check(End, end))
      await ends.take({ team, service: service.name, instance: { id, name: instanceNameOf(found.value) } }, valid)
      return ok({ skipped: list.length - valid.length })
    },
  })
