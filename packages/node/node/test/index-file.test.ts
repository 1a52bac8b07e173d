import assert from 'node:assert/strict'
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { after, test } from 'node:test'
import type { SavedIndexPart } from '@rollcall/runtime'
import { SearchIndex } from '@rollcall/search'
import { IndexFile } from '../src/index-file.ts'
import { newFolder, removeFolders } from './node-kit.ts'

after(removeFolders)

const read = async (file: IndexFile, of = sample): Promise<SavedIndexPart[]> => {
  const found: SavedIndexPart[] = []
  for await (const part of file.read(of)) found.push(part)
  return found
}

const sample = new SearchIndex().sample()
const lengths = Uint32Array.of(1)
const parts: readonly SavedIndexPart[] = ['one', 'two'].map((term) => {
  return { kind: 'terms', shard: 0, terms: [term], lengths, postings: Uint32Array.of(7) }
})

test('an index file returns what was written, and nothing for another way of indexing', async () => {
  const file = new IndexFile(`${newFolder()}-index`)
  assert.deepEqual(await read(file), [])
  await file.write(sample, parts)
  assert.deepEqual(await read(file), parts)
  assert.deepEqual(await read(file, []), [])
})

test('an incomplete or damaged index file is an error', async () => {
  const path = `${newFolder()}-index`
  const file = new IndexFile(path)
  await file.write(sample, parts)
  const whole = readFileSync(path)
  truncateSync(path, whole.length - 1)
  await assert.rejects(read(file), /incomplete/)
  // A posting: every structure stays valid. The last 7 is the length of the last block.
  const changed = Buffer.from(whole)
  changed.writeUInt8(8, whole.lastIndexOf(7, whole.lastIndexOf(7) - 1))
  writeFileSync(path, changed)
  await assert.rejects(read(file), /checksum/)
  // Zeros from the end of the first block on.
  writeFileSync(path, Buffer.from(whole).fill(0, 8 + whole.readUInt32LE()))
  await assert.rejects(read(file))
  writeFileSync(path, whole.fill(255))
  await assert.rejects(read(file), /too large/)
})
