import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateSeed, NativeVerifier, nativeSigner } from '@rollcall/identity/node'
import { entityIdOf, formatKey, formatSignature, sameAgentText } from '@rollcall/protocol'
import { SameAgents } from '../src/services/same-agents.ts'

test('R14: the proof in a record is of no use to another instance, and to none that has stopped', async () => {
  const { publicKey, sign } = nativeSigner(generateSeed())
  const proof = { public_key: formatKey(publicKey), signature: formatSignature(await sign(sameAgentText('zns:own'))) }
  const standInAmong = async (id, status = 'active') => {
    const entities = [{ id, status, record: { profile: { callable: { same_as: proof } } } }]
    const standIns = await new SameAgents({ all: () => [{ entities }] }, new NativeVerifier()).standIns()
    return standIns.get(entityIdOf('agent', publicKey))?.id
  }
  assert.equal(await standInAmong('zns:own'), 'zns:own')
  assert.equal(await standInAmong('zns:copy'), undefined)
  assert.equal(await standInAmong('zns:own', 'inactive'), undefined)
})
