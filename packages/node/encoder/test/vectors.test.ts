import assert from 'node:assert/strict'
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { chooseLists, TOOLS_MAX } from '../src/choice.ts'
import { ToolVectors } from '../src/process/tool-vectors.ts'
import { cosine, quantized, vectorOf } from '../src/process/vector.ts'
import { VectorFile } from '../src/process/vector-file.ts'
import { VectorTable } from '../src/process/vector-table.ts'

/** Its vector of a text counts the letters a, b, c and d. */
const model = {
  dimensions: 4,
  encode: async (text) =>
    text.includes('!')
      ? assert.fail('unknown token')
      : vectorOf(Int8Array.from('abcd', (letter) => text.split(letter).length - 1)),
  similarityOf: (value) => value,
}
const listOf = (names) => ({
  hash: names,
  count: names.length,
  text: JSON.stringify([...names].map((name) => ({ name }))),
})

const setUp = (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-vectors-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const [vectorFile, warnings] = [join(folder, 'vectors'), []]
  const open = (more) =>
    new ToolVectors(
      model,
      new VectorFile({ vectorFile, vectorsMax: 100, fingerprint: 'one', ...more }, 4, (text) => warnings.push(text)),
      (text) => warnings.push(text),
    )
  return { vectorFile, warnings, open }
}

test('similarities are in the order of names, and their layout is sent after each change', async (t) => {
  const tools = setUp(t).open()
  const compare = () =>
    tools.compare('a').then(({ similarities, layout }) => [[...similarities], layout && Object.fromEntries(layout)])
  for (const names of ['cb', 'da']) await tools.add(listOf(names))
  assert.deepEqual(await compare(), [[0, 0, 1, 0], { cb: 0, da: 2 }])
  assert.deepEqual(await compare(), [[0, 0, 1, 0], undefined])
  tools.remove(['cb'])
  assert.deepEqual(await compare(), [[1, 0], { da: 0 }])
})

test('a damaged or unfinished row costs only its own vector, and another model gets none', async (t) => {
  const { vectorFile, open } = setUp(t)
  assert.equal(await open().add(listOf('abc')), 3)
  writeFileSync(vectorFile, readFileSync(vectorFile).fill(9, 17, 18))
  appendFileSync(vectorFile, 'cut off')
  assert.equal(await open().add(listOf('abc')), 1)
  assert.equal(await open().add(listOf('abc')), 0)
  assert.equal(await open({ fingerprint: 'two' }).add(listOf('abc')), 3)
})

test('a full file drops the vectors of tools that are gone', async (t) => {
  const { open } = setUp(t)
  const tools = open({ vectorsMax: 4 })
  await tools.add(listOf('ab'))
  tools.remove(['ab'])
  await tools.add(listOf('cd'))
  assert.deepEqual([await open().add(listOf('cd')), await open().add(listOf('ab'))], [0, 2])
})

test('vectors that cannot be saved are still used, with one warning', async (t) => {
  const { vectorFile, warnings, open } = setUp(t)
  const tools = open()
  mkdirSync(vectorFile)
  await tools.add(listOf('ab'))
  assert.deepEqual([[...(await tools.compare('b')).similarities], warnings.length], [[0, 1], 1])
})

test('a text that the model cannot read harms no other', async (t) => {
  const tools = setUp(t).open()
  await tools.add(listOf('!a'))
  assert.deepEqual(await tools.compare('!'), {})
  assert.deepEqual([...(await tools.compare('a')).similarities], [0, 1])
})

test('at the limit, running tools of managed teams come first, then the oldest of the others', async () => {
  const entity = (hash, registeredAtMs, developerId, isActive = true) => ({
    ...{ hash, isActive },
    document: { registeredAtMs, developerId, tools: { hash, count: TOOLS_MAX / 2 } },
  })
  const all = [
    entity('stopped', 0, 'team', false),
    entity('newer', 2, 'stranger'),
    entity('older', 1),
    entity('ours', 8),
    entity('ours', 9, 'team'),
  ]
  const { lists, count, omitted } = await chooseLists(all, new Set(['team']))
  assert.deepEqual([[...lists.keys()], count, omitted], [['ours', 'older'], TOOLS_MAX, TOOLS_MAX / 2])
})

test('the table gives the cosine of each vector, for any number of dimensions and after it has grown or shrunk', () => {
  for (const dimensions of [3, 16, 300, 384, 1_024]) {
    const table = new VectorTable(dimensions)
    const vector = (seed) => quantized(Float32Array.from({ length: dimensions }, (_, at) => Math.sin(seed * (at + 1))))
    for (const count of [0, 5, 400, 2]) {
      const [query, vectors] = [vector(count + 0.5), Array.from({ length: count }, (_, at) => vector(at + 1))]
      table.replace(vectors)
      assert.deepEqual(
        table.cosines(query),
        Float32Array.from(vectors, (one) => cosine(query, one)),
      )
    }
  }
})
