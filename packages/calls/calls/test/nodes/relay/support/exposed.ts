/** Exposes servers of this process with the client library. */
import assert from 'node:assert/strict'
import { type EntityFields, HeartbeatSession, RollcallClient } from '@rollcall/client'
import { nodeWebSocket, Tunnel } from '@rollcall/client/node'
import { developerProof } from '@rollcall/identity'
import { generateSeed, nativeSigner } from '@rollcall/identity/node'
import { formatKey, formatSignature } from '@rollcall/protocol'
import { until } from '../../../../../../../test/e2e/support/wait.ts'

export const RELAY = 'relay.listen=127.0.0.1:0'

export const newSigner = () => nativeSigner(generateSeed())

export const relayOf = async ({ url }: { readonly url: string }): Promise<string> =>
  (await (await fetch(`${url}/v1/relay`)).json()).url

export const bearer = (token: string) => ({ 'rollcall-authorization': `Bearer ${token}` })

let agents = 0

export const expose = async (
  registries: readonly string[],
  port: number | string,
  options: {
    readonly allow?: readonly string[]
    readonly token?: string
    readonly fields?: EntityFields
    readonly signer?: ReturnType<typeof newSigner>
  } = {},
) => {
  const { allow, fields, signer = newSigner(), ...credentials } = options
  const client = new RollcallClient({ registries, signer, ...credentials })
  const tunnel = await Tunnel.prepare({ registries, signer, expose: port, allow, ...credentials })
  const { entity_id: id } = await client.register({ name: `exposed-${agents++}`, ...tunnel.fields, ...fields })
  const session = new HeartbeatSession({ registries, entities: [{ signer }], WebSocket: nodeWebSocket })
  session.start()
  tunnel.start()
  const stop = async (): Promise<void> => void (await Promise.all([session.stop(), tunnel.stop()]))
  return { id, signer, client, tunnel, session, stop }
}

/** Waits until the agent itself answers at this address. */
export const reachable = (root: string, headers: Record<string, string> = {}) =>
  until(20_000, `an answer from ${root}`, async () => {
    const response = await fetch(`${root}/hello`, { headers })
    assert.equal(response.headers.get('rollcall-error'), null, await response.text())
    return true
  })

/** Returns status, code and the other members of an error of the relay. */
export const errorOf = async (answer: Response | Promise<Response>) => {
  const response = await answer
  const body = await response.json()
  assert.equal(response.headers.get('rollcall-error'), body.error)
  return { ...body, summary: `${response.status} ${body.error}` }
}

export const developerProofJson = (owner, key) => ({
  developer_public_key: formatKey(owner.publicKey),
  entity_index: 0,
  developer_signature: formatSignature(developerProof(owner, key, 0).signature),
})
