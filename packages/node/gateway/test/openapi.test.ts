import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import {
  type JsonObject,
  nativeOperationBytes,
  type OperationKind,
  operationContent,
  parseSignedRequest,
} from '@rollcall/protocol'
import { inlineVerifier } from '@rollcall/testkit'
import { startGateway } from './support/harness.ts'
import { signerOf } from './support/keys.ts'

interface Described {
  readonly operationId?: string
  readonly security?: readonly object[]
  readonly parameters?: readonly { readonly name: string; readonly schema: JsonObject }[]
  readonly responses: Readonly<Record<string, { readonly content?: JsonObject }>>
  readonly requestBody?: {
    readonly content: { readonly 'application/json': { readonly schema: JsonObject; readonly example?: JsonObject } }
  }
}

const SIGNED: Readonly<Record<string, OperationKind>> = {
  registerEntity: 'register',
  updateEntity: 'update',
  deregisterEntity: 'deregister',
  registerDeveloper: 'register_developer',
  updateDeveloper: 'update_developer',
  deregisterDeveloper: 'deregister_developer',
  claimHandle: 'claim_handle',
  releaseHandle: 'release_handle',
  bindName: 'bind_name',
  bindNameVersion: 'bind_name',
  releaseName: 'release_name',
}

const describedOperations = async (t: TestContext): Promise<readonly Described[]> => {
  const { url } = await startGateway(t)
  const { paths }: { paths: Record<string, Record<string, Described>> } = await (
    await fetch(`${url}/openapi.json`)
  ).json()
  return Object.values(paths).flatMap((path) => Object.values(path))
}

test('the OpenAPI document names each operation and its security requirements', async (t) => {
  const operations = await describedOperations(t)
  const ids = operations.map(({ operationId }) => operationId)
  assert.ok(ids.length > 50)
  assert.ok(!ids.includes(undefined))
  assert.equal(new Set(ids).size, ids.length)
  assert.ok(operations.every(({ security }) => security !== undefined))
})

test('the OpenAPI document has an example with a valid signature for each signed request', async (t) => {
  const operations = await describedOperations(t)
  for (const [operationId, kind] of Object.entries(SIGNED)) {
    const media = operations.find((one) => one.operationId === operationId)?.requestBody?.content['application/json']
    const parsed = parseSignedRequest(kind, JSON.stringify(media?.example))
    assert.ok(parsed.ok, operationId)
    const { text, signature, by } = parsed.value
    assert.ok(operationContent(parsed.value).ok, operationId)
    const { publicKey } = signerOf(by === 'entity' ? 1 : 2)
    assert.ok(await inlineVerifier.verify(publicKey, nativeOperationBytes(kind, text), signature), operationId)
  }
})

test('the OpenAPI document describes errors as JSON, also on routes that return another format', async (t) => {
  for (const { operationId, responses } of await describedOperations(t)) {
    const errors = Object.entries(responses).filter(([status]) => /^[45]/.test(status))
    for (const [status, { content = {} }] of errors) {
      assert.deepEqual(Object.keys(content), ['application/json'], `${operationId} ${status}`)
    }
  }
})

test('the OpenAPI document lets generated clients search for several tags', async (t) => {
  const operations = await describedOperations(t)
  const search = operations.find(({ operationId }) => operationId === 'searchByQuery')
  assert.equal(search?.parameters?.find(({ name }) => name === 'tag')?.schema.type, 'array')
})
