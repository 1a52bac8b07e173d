/** Reports each call of an instance, so that its team has a log which no node can lose (R11). */
import { calledTool, cutText, traceIn } from '@rollcall/protocol'
import type { WatcherCall } from '../event.ts'
import type { Callee } from './tunnels.ts'

const NAME_CHARS_MAX = 200

export const logged = (callee: Callee, onCall: (call: WatcherCall) => void): Callee => {
  const begin = (call: Omit<WatcherCall, 'at' | 'outcome' | 'duration_ms'>): ((outcome: string) => void) => {
    const [at, startedMs, tool] = [new Date().toISOString(), performance.now(), cutText(call.tool, NAME_CHARS_MAX)]
    return (outcome) => onCall({ ...call, at, tool, outcome, duration_ms: Math.round(performance.now() - startedMs) })
  }
  return {
    logIn: (request) => callee.logIn(request),
    call: async (incoming) => {
      const { callId: id, caller, tool, uri, trace } = incoming.request
      const end = begin({
        id,
        caller,
        tool: uri === undefined ? tool : 'resources/read',
        traceparent: trace?.traceparent,
      })
      const result = await callee.call(incoming)
      if (result.ok) end(result.value.value.isError === true ? 'tool_error' : 'ok')
      else end(incoming.signal.aborted ? 'canceled' : result.code)
      return result
    },
    carry: async (incoming) => {
      const { callId: id, caller, message, headers } = incoming.request
      if (id === undefined) return callee.carry(incoming)
      const { traceparent } = traceIn(message?.params._meta) ?? traceIn(headers) ?? {}
      const end = begin({ id, caller, tool: calledTool(message) ?? message?.method ?? '', traceparent })
      let outcome: string | undefined
      const failure = await callee.carry({
        ...incoming,
        write: (piece) => {
          outcome ??= piece.outcome
          return incoming.write(piece)
        },
      })
      end(outcome ?? (incoming.signal.aborted ? 'canceled' : (failure?.code ?? 'call_interrupted')))
      return failure
    },
  }
}
