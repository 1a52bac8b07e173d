/** Puts relayed requests into the log of calls. Paths, headers and bodies are content, and stay out. */
import type { CallRecorder } from '../../log/recorder.ts'
import type { Locate } from '../routing/locator.ts'

/** A refusal is logged at once. The line of a request that has found its way stays open until the caller of `locate` ends it. */
export const logging =
  (recorder: CallRecorder, locate: Locate): Locate =>
  async (question) => {
    const located = await locate(question)
    if (located.called === undefined || question.entered === undefined) return { ...located, endLine: undefined }
    const { address, requestId, method } = question.entered
    const asker = { caller: question.principal, address, requestId, trace: undefined }
    const { end } = recorder.log(asker, { service: located.called, name: `relay/${method}` })
    const endLine = (outcome: string): void => {
      located.endLine?.(outcome)
      end(outcome)
    }
    if (located.ok) return { ...located, endLine }
    end(located.code, { ...located, details: { rule: located.refusal } })
    return located
  }
