/** Tells whether the process of a local server still works. */
import { pause, systemClock } from '@rollcall/client'
import { CALL_LIMITS, mcpRequest } from '@rollcall/protocol'
import { following, type McpClient } from '@rollcall/upstream'
import { ANSWERS } from './requests.ts'
import type { CheckResult } from './types.ts'

/** After this time without an answer to a ping, the check asks for the tools too. */
const PING_MS = 1_000

/** Many servers answer nothing else while a tool runs. One that says nothing for longer than a call may take is not excused. */
export const isBusy = ({ working, heardMs }: McpClient): boolean =>
  working > 0 && performance.now() - heardMs < CALL_LIMITS.durationMsMax

/** Any answer counts, also an error. A hand-written server may ignore all that an editor does not need. */
export const provesLife = (session: McpClient, stop: AbortSignal): Promise<CheckResult> =>
  following([stop], async (ending) => {
    const ask = (method: string): Promise<unknown> => session.ask(mcpRequest(method, {}), { signal: ending.signal })
    const pinged = ask(session.greeting.isStateless ? 'server/discover' : 'ping')
    try {
      if (await Promise.race([pinged, pause(systemClock, PING_MS, ending.signal)])) return ANSWERS
      await Promise.race([pinged, ask('tools/list')])
      return ANSWERS
    } finally {
      ending.abort()
    }
  })
