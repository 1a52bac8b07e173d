/** Describes writes for the audit log, and names the team that each concerns. */
import {
  ANONYMOUS,
  type Change,
  CLUSTER_KEY_HOLDER,
  type Deed,
  type Random,
  type RequestContext,
  SALT_BYTES,
} from '@rollcall/core'
import type { EntityRecord, Operation } from '@rollcall/protocol'

/** Returns undefined for a write that no request caused. */
export const changeOf = (deed: Deed, { caller, address }: RequestContext, random: Random): Change | undefined =>
  caller && {
    actor: { subject: caller.subject, note: caller.note ?? '', address },
    salt: random.bytes(SALT_BYTES),
    ...deed,
  }

/** The signature of a decision proves the cluster key, so its sender is not anonymous. */
export const asDecider = (context: RequestContext): RequestContext =>
  context.caller?.id === ANONYMOUS.id ? { ...context, caller: CLUSTER_KEY_HOLDER } : context

export const deedOnEntity = ({ kind }: Operation, { id, developerId, name }: EntityRecord): Deed => ({
  action: kind,
  subject: id,
  team: developerId,
  name,
})
