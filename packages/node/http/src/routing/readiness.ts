import type { NodeUse } from '@rollcall/core'
import { fail, ok, type Result } from '@rollcall/protocol'
import type { HttpContext } from '../context.ts'

/** Fails unless the node is ready for reads. Required before synchronous registry calls, which cannot report it themselves. */
export const readyOr503 = (context: Pick<HttpContext, 'registry'>, use: NodeUse = 'reads'): Result<undefined> => {
  const readiness = context.registry.cluster.readiness(use)
  return readiness.ready ? ok(undefined) : fail('node_not_ready', readiness.reason)
}
