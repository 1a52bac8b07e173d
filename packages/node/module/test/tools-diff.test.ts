import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Tool } from '@rollcall/protocol'
import { diffTools } from '../src/tools-diff.ts'

const MARKS: Readonly<Record<string, string>> = { added: '+', removed: '-' }

const diff = async (before: readonly Tool[], after: readonly Tool[]): Promise<string[]> =>
  (await diffTools({ tools: before }, { tools: after })).map(({ tool, change, fields }) => {
    const texts = fields.map(({ field, parts }) => {
      const marked = parts.map((part) => (part.change ? `[${MARKS[part.change]}${part.text}]` : part.text))
      return `; ${field}: ${marked.join('')}`
    })
    return `${change} ${tool}${texts.join('')}`
  })

test('a diff names the tool, the member and the words', async () => {
  const tool = (description: string, city: Tool['name'] | number): Tool => ({
    name: 'a',
    description,
    inputSchema: { city },
  })
  const cases: readonly (readonly [Tool[], Tool[], string[]])[] = [
    [[tool('Reads a file', 1)], [tool('Sends a file', 1)], ['changed a; description: [-Reads][+Sends] a file']],
    [[tool('x', 1)], [tool('x', '1')], ['changed a; inputSchema.city: [+"]1[+"]']],
    [[tool('x', 1), { name: 'b' }], [{ name: 'b' }, tool('x', 1)], []],
    [[{ name: 'b' }], [{ name: 'c', title: 'C' }], ['added c; title: [+C]', 'removed b']],
    [[{ name: 'b' }], [{ name: 'b', description: '' }, { name: 'b' }], ['added b; description: [+""]']],
  ]
  for (const [before, after, expected] of cases) assert.deepEqual(await diff(before, after), expected)
})

test('long texts and those with little in common are compared as a whole, and lose no character', async () => {
  const words = (count: number, word: string): string => Array.from({ length: count }, (_, at) => word + at).join(' ')
  for (const count of [1_000, 100_000]) {
    const [from, to] = [`Same ${words(count, 'a')} end`, `Same ${words(count, 'b')} end`]
    const [change] = await diffTools({ tools: [], instructions: from }, { tools: [], instructions: to })
    const parts = change?.fields[0]?.parts ?? []
    const without = (mark: string): string => parts.flatMap((part) => (part.change === mark ? [] : part.text)).join('')
    assert.ok(parts.length === 4 && without('added') === from && without('removed') === to)
  }
})
