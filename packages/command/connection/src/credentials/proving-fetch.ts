/** Sends requests that the cluster key has signed. */
import { type ClientOptions, pause, proxiedFetch, systemClock } from '@rollcall/client'
import { OPERATOR_PROOF_HEADER, parseJsonObject, type Signer, signOperatorProof } from '@rollcall/protocol'

/** Together they stay below the timeout of a request, whose error would say that it may have run. */
const REPEATS_MAX = 4
const PAUSE_MS = 500

const isOverloaded = async (response: Response): Promise<boolean> =>
  response.status === 503 && parseJsonObject(await response.clone().text())?.error === 'overloaded'

/**
 * An overloaded node lets an admin's token pass, but refuses these requests before it has checked their proof. They are repeated, so that
 * one refusal among the hundreds of requests of `cluster apply` does not end it.
 */
export const provingFetch =
  (key: Signer): NonNullable<ClientOptions['fetch']> =>
  async (url, init) => {
    const request = { method: init.method ?? 'GET', url: new URL(url).href, body: String(init.body ?? '') }
    for (let repeats = 0; ; repeats++) {
      const headers = new Headers(init.headers)
      headers.set(OPERATOR_PROOF_HEADER, signOperatorProof(key, request, Date.now()))
      const response = await proxiedFetch(url, { ...init, headers })
      if (repeats === REPEATS_MAX || !(await isOverloaded(response))) return response
      await pause(systemClock, PAUSE_MS, init.signal ?? undefined)
    }
  }
