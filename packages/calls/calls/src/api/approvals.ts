/** `/v1/approvals`: what waits for an admin, and its approval. */

import { changerDenial, needsApproval } from '@rollcall/access'
import { ApprovalSchema, ApprovedSchema, RuleOutcomeSchema } from '@rollcall/answers'
import type { RulePlan } from '@rollcall/core'
import { type Field, inBody, invalidField, mapResult, warn } from '@rollcall/http'
import { changeRules, type Route, route } from '@rollcall/module'
import { endRule, ok, type Result, setRule } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { deedsOfApproval } from '../approval/approval-deeds.ts'
import type { Approvals, Waiting } from '../approval/approvals.ts'
import { definitionsIn, earlierOf } from '../approval/earlier.ts'
import { NOTHING_REPORTED, unlistedWarnings } from '../approval/reported.ts'
import { reviewRoute, SERVICE } from './review.ts'
import { CHANGES_RULES, refuseChange, texts } from './rules.ts'

const OF_ADMIN = 'Requires a token or login of an admin of the cluster.'
/** As many as fit into the body of a request. */
const FINGERPRINTS_MAX = 900

/** A request that lacks it must not turn approval off. */
const REQUIRED: Field<boolean> = {
  schema: Type.Boolean(),
  read: (value, name) => (typeof value === 'boolean' ? ok(value) : invalidField(name, 'true or false')),
}

export const approvalRoutes = (approvals: Approvals): readonly Route[] => [
  reviewRoute(approvals),
  route({
    ...CHANGES_RULES,
    id: 'approveDefinitions',
    endpoint: 'POST /v1/approvals',
    access: 'admin',
    body: inBody({
      service: SERVICE,
      fingerprints: texts(FINGERPRINTS_MAX, 'Of the definitions that the admin has seen. No other is approved.'),
    }),
    docs: {
      summary: 'Approve definitions of a service',
      description: OF_ADMIN,
      tag: 'search',
      responses: {
        200: Type.Composite([RuleOutcomeSchema, ApprovalSchema]),
      },
    },
    handler: async (call) => {
      const [{ registry }, seen] = [call.context, new Set(call.body.fingerprints)]
      const found = changerDenial(registry, call.request.principal) ?? registry.catalog.find(call.body.service)
      if (!found.ok) return refuseChange(call, found)
      const service = found.value
      const { principal } = call.request
      const reported = needsApproval(registry) ? await approvals.reported(principal, service, false) : NOTHING_REPORTED
      const earlier = (await earlierOf(registry, service)).flatMap(definitionsIn)
      let approved: readonly Waiting[] = []
      const outcome = await changeRules(call, () => {
        approved = approvals.waitingIn(service, reported).filter(({ fingerprint }) => seen.has(fingerprint))
        const drafts = approvals.approve(service, approved, reported, earlier)
        return ok({ drafts, deeds: deedsOfApproval(service, approved) })
      })
      return mapResult(outcome, (done) => ({
        ...done,
        approved: approved.length,
        waiting: approvals.waitingIn(service, reported).length,
      }))
    },
  }),
  route({
    ...CHANGES_RULES,
    id: 'requireApproval',
    endpoint: 'PUT /v1/approvals/required',
    access: 'admin',
    admitsClusterKey: true,
    body: inBody({ required: REQUIRED }),
    docs: {
      summary: 'Turn approval on or off for the cluster',
      description: `Turning it on approves the definitions that run at that moment. ${OF_ADMIN}`,
      tag: 'search',
      responses: {
        200: Type.Composite([RuleOutcomeSchema, ApprovedSchema]),
      },
    },
    handler: async (call) => {
      const [{ registry }, { required }] = [call.context, call.body]
      const counts = { was_required: needsApproval(registry), services: 0, tools: 0 }
      const deed = { action: required ? 'require_approval' : 'end_approval', subject: 'approval' }
      const { principal } = call.request
      const turnsOn = required && !counts.was_required && changerDenial(registry, principal) === undefined
      const reported = turnsOn ? await approvals.reported(principal, undefined, true) : NOTHING_REPORTED
      const plan = (): Result<RulePlan> => {
        // A second `on` must not approve what waits.
        if (needsApproval(registry) || !required)
          return ok({
            drafts: needsApproval(registry) ? [(required ? setRule : endRule)({ kind: 'approval' })] : [],
            deeds: [deed],
          })
        return mapResult(approvals.require(reported), ({ drafts, deeds, skills, ...approved }) => {
          Object.assign(counts, approved, skills > 0 && { skills })
          return {
            drafts,
            deeds: [{ ...deed, detail: `${counts.tools} tools of ${counts.services} services` }, ...deeds],
          }
        })
      }
      const outcome = await changeRules(call, () => changerDenial(registry, principal) ?? plan())
      if (outcome.ok) warn(call.reply, unlistedWarnings(registry, reported))
      return mapResult(outcome, (done) => ({ ...done, ...counts }))
    },
  }),
]
