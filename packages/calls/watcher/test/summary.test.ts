import assert from 'node:assert/strict'
import { test } from 'node:test'
import { OwnRecord } from '../src/loop/own-record.ts'
import { detectedFields } from '../src/probes/fields.ts'

const instructions = '# Ledger\n\nLists **invoices**. Always call `login` first.'

test('a summary from instructions is one plain sentence, and a description stays whole', () => {
  const fields = detectedFields({ kind: 'mcp', instructions, tools: [] })
  assert.deepEqual([fields.summary, fields.instructions], ['Lists invoices.', instructions])
  assert.equal(detectedFields({ kind: 'mcp', instructions, description: 'One. Two.' }).summary, 'One. Two.')
})

test('a summary that any release took from instructions follows them, and that of the owner stays', async () => {
  const after = async (summary: string) => {
    const registry = { clientOf: () => ({ get: async () => ({ summary, instructions }) }) }
    const record = new OwnRecord(
      { signer: { publicKey: new Uint8Array(32) }, register: {}, sharesRecord: true },
      registry,
    )
    return (await record.fieldsOf({ fields: {} }, { fields: { summary: 'New.' } })).summary
  }
  assert.deepEqual(await Promise.all([instructions, 'Lists invoices.', 'Mine.'].map(after)), [
    'New.',
    'New.',
    undefined,
  ])
})
