/** Checks that a registry answers over HTTP, is ready, and has the same clock as this machine. */
import { proxiedFetch, type RollcallClient } from '@rollcall/client'
import { isJsonObject, parseJsonObject } from '@rollcall/protocol'
import { EXIT } from '@rollcall/terminal'
import { type Finding, failed, passed, skipped } from './checks.ts'

const TIMEOUT_MS = 5_000
/** Default of `heartbeat.max_clock_skew_seconds`. */
const SKEW_SECONDS = 60

/** Date header of a response and when it was received. */
export interface DateHeader {
  /** Local time in the middle of the round trip. */
  readonly askedMs: number
  /** Date header as text, in whole seconds. */
  readonly text: string | null
  readonly roundTripMs: number
}

export interface HttpCheck {
  readonly finding: Finding
  readonly date: DateHeader | undefined
}

export const checkHealth = async (registry: string, nowMs: () => number): Promise<HttpCheck> => {
  const health = await ask(`${registry}/health`, nowMs)
  if ('problem' in health) {
    const remedy =
      'The port accepts connections but does not answer HTTP: check that it is the API port and that the node responds.'
    return { finding: failed(`${registry}/health: ${health.problem}`, remedy, EXIT.unreachable), date: undefined }
  }
  const { date } = health
  if (health.status !== 200 || parseJsonObject(health.text)?.status !== 'ok') {
    const remedy = 'Another service answers there: check the URL, its path and the routes of any proxy in between.'
    return {
      finding: failed(`${registry}/health is not a rollcall node (HTTP ${health.status})`, remedy, EXIT.unreachable),
      date,
    }
  }
  const ready = await ask(`${registry}/ready`, nowMs)
  if (!('problem' in ready) && ready.status === 200) return { finding: passed('the node is up and ready'), date }
  const cause = 'problem' in ready ? ready.problem : (messageOf(ready.text) ?? `/ready returned HTTP ${ready.status}`)
  const remedy = 'Use another node, or wait until this one is ready. `rollcall node drain --undo` ends a drain.'
  return { finding: failed(`the node is up but not ready: ${cause}`, remedy, EXIT.unreachable), date }
}

export const checkClock = async (client: RollcallClient, date: DateHeader | undefined): Promise<Finding> => {
  if (date === undefined || date.text === null) return skipped('no Date header in the responses')
  const theirsMs = Date.parse(date.text)
  if (Number.isNaN(theirsMs)) return skipped(`invalid Date header: ${date.text}`)
  const { seconds, source } = await allowedSkew(client)
  // The header has whole seconds, so the actual time is on average half a second later.
  const offsetMs = date.askedMs - (theirsMs + 500)
  const uncertaintyMs = 500 + date.roundTripMs / 2
  const difference = `this clock is ${(Math.abs(offsetMs) / 1000).toFixed(1)} s ${offsetMs < 0 ? 'behind' : 'ahead of'} the node's clock`
  if (Math.abs(offsetMs) - uncertaintyMs <= seconds * 1000) return passed(`${difference} (limit ${seconds} s${source})`)
  const remedy =
    'Synchronize this machine with NTP, or the node if other machines differ from it too. The node rejects heartbeats and writes until then.'
  return failed(`${difference} (limit ${seconds} s${source})`, remedy, EXIT.rejected)
}

const allowedSkew = async (client: RollcallClient): Promise<{ readonly seconds: number; readonly source: string }> => {
  const [info] = await Promise.allSettled([client.read('/v1/info')])
  const heartbeat = 'value' in info ? info.value.heartbeat : undefined
  const seconds = isJsonObject(heartbeat) ? heartbeat.max_clock_skew_seconds : undefined
  return typeof seconds === 'number' ? { seconds, source: '' } : { seconds: SKEW_SECONDS, source: ' by default' }
}

type Answered =
  { readonly status: number; readonly text: string; readonly date: DateHeader } | { readonly problem: string }

const ask = async (url: string, nowMs: () => number): Promise<Answered> => {
  const sentMs = nowMs()
  try {
    const response = await proxiedFetch(url, { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) })
    const roundTripMs = nowMs() - sentMs
    const date = { askedMs: sentMs + roundTripMs / 2, text: response.headers.get('date'), roundTripMs }
    return { status: response.status, text: await response.text(), date }
  } catch (error) {
    return { problem: reasonOf(error) }
  }
}

/** The message of `fetch` is always `fetch failed`; its cause has the reason. */
const reasonOf = (error: unknown): string => {
  if (!(error instanceof Error)) return String(error)
  if (error.name === 'TimeoutError') return `no response within ${TIMEOUT_MS / 1000} s`
  return error.cause instanceof Error ? error.cause.message : error.message
}

const messageOf = (text: string): string | undefined => {
  const message = parseJsonObject(text)?.message
  return typeof message === 'string' ? message : undefined
}
