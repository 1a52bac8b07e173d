/** Puts relayed requests into the log of calls. Paths, headers and bodies are content, and stay out. */
import type { Principal } from '@rollcall/core'
import type { RelayInit } from '../../host.ts'
import type { CallRecorder } from '../../log/recorder.ts'
import type { Entered, Locate, Located } from '../routing/locator.ts'

/** Returns the function that ends the line of a request which has found its way. A refusal is logged at once. */
export const logRelayed = (
  recorder: CallRecorder,
  caller: Principal,
  { address, requestId, method }: Entered,
  located: Located,
): ((outcome: string) => void) | undefined => {
  if (located.called === undefined) return undefined
  const asker = { caller, address, requestId, trace: undefined }
  const { end } = recorder.log(asker, { service: located.called, name: `relay/${method}` })
  if (located.ok) return end
  end(located.code, { ...located, details: { rule: located.refusal } })
  return undefined
}

/** The bytes of such a request never pass this node, so its line says only that it was let through. */
export const forEdgeNodes =
  ({ recorder }: RelayInit, locate: Locate): Locate =>
  async (question) => {
    const located = await locate(question)
    const end = question.entered && logRelayed(recorder, question.principal, question.entered, located)
    end?.(located.ok && located.value.node !== undefined ? 'ok' : 'agent_offline')
    return located
  }
