/** Test agent that serves its card over HTTP and records the requested paths. */
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { TestContext } from 'node:test'
import {
  canonicalJson,
  entityIdOf,
  formatKey,
  formatSignature,
  type JsonObject,
  type Signer,
  utf8,
} from '@rollcall/protocol'

export interface Agent {
  readonly url: string
  readonly port: number
  /** Requested paths, in order. */
  readonly asked: string[]
  /** Sets the response. A string is served as the card at every path. */
  serve(what: string | RequestListener): void
  stop(): Promise<void>
}

export const startAgent = async (t: TestContext): Promise<Agent> => {
  let listener: RequestListener = (_request, response) => response.writeHead(404).end()
  const asked: string[] = []
  const server = createServer((request, response) => {
    asked.push(request.url ?? '')
    listener(request, response)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const stop = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve())
      server.closeAllConnections()
    })
  t.after(stop)
  return {
    url: `http://127.0.0.1:${port}`,
    port,
    asked,
    serve: (what) => {
      listener = typeof what === 'string' ? (_request, response) => response.end(what) : what
    },
    stop,
  }
}

/** Returns a card signed as by Zynd's TypeScript SDK (S13). */
export const signedCard = (signer: Signer, fields: JsonObject = {}): string => {
  const key = formatKey(signer.publicKey)
  const card: JsonObject = {
    protocolVersion: '0.3.0',
    name: 'Stocks',
    capabilities: { streaming: false },
    'x-zynd': { version: '1', entityId: entityIdOf('agent', signer.publicKey), publicKey: key },
    ...fields,
  }
  return JSON.stringify({ ...card, signatures: [signatureOf(signer, canonicalJson(card))] })
}

/** Returns a card as Zynd's SDKs before 0.5 signed it: over the canonical text without `signature`. */
export const olderCard = (signer: Signer, fields: JsonObject = {}, encode = utf8): string => {
  const card = {
    entity_id: entityIdOf('agent', signer.publicKey),
    name: 'Stöcks 🤖',
    public_key: formatKey(signer.publicKey),
    status: 'online',
    ...fields,
  }
  return JSON.stringify({ ...card, signature: formatSignature(signer.sign(encode(canonicalJson(card)))) })
}

/** Encodes JSON as Python's `json.dumps` does by default. */
export const pythonBytes = (text: string): Uint8Array =>
  utf8(text.replaceAll('ö', '\\u00f6').replaceAll('🤖', '\\ud83e\\udd16'))

/** Signs canonical text with a protected header as written by Python. */
export const signatureOf = (signer: Signer, canonical: string): JsonObject => {
  const head = Buffer.from('{"alg": "EdDSA", "typ": "agent-card+jcs+jws"}').toString('base64url')
  return {
    protected: head,
    signature: Buffer.from(signer.sign(utf8(`${head}.${canonical}`))).toString('base64url'),
    header: { kid: formatKey(signer.publicKey) },
  }
}
