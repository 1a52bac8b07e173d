import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { readDocuments } from '../src/documents.ts'

test("the file with an issuer's keys is read as PowerShell saves it, and an error names its cause", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-keys-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const keysFile = join(folder, 'keys.json')
  const read = (content: string | Buffer) => {
    writeFileSync(keysFile, content)
    return readDocuments({ keysFile }, t.signal)
  }
  assert.deepEqual(await read(Buffer.from('\uFEFF{"keys":[]}\r\n', 'utf16le')), { keySet: { keys: [] } })
  await assert.rejects(read('```json\n{"keys":[]}\n```\n'), /Markdown/)
})
