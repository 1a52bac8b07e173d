import assert from 'node:assert/strict'
import { test } from 'node:test'
import { showProgress } from '../src/output/progress.ts'
import { styleFor } from '../src/output/style.ts'
import { facts, table } from '../src/output/table.ts'
import { ago } from '../src/output/time.ts'
import { Terminal } from '../src/terminal.ts'

test('columns fit their widest cell without color codes, and lines have no trailing spaces', () => {
  const style = styleFor({ isTTY: true }, {})
  assert.deepEqual(
    table(
      ['A', 'B'],
      [
        ['long', style.green('x')],
        [style.red('é'), ''],
      ],
    ),
    ['A     B', `long  ${style.green('x')}`, style.red('é')],
  )
  assert.deepEqual(
    facts([
      ['a', '1'],
      ['bb', undefined],
      ['ccc', ''],
    ]),
    ['a  1'],
  )
})

test('columns are aligned by the width of characters', () => {
  assert.deepEqual(
    table(
      ['abcd', 'x'],
      [
        ['天气', 'y'],
        ['e\u0301', 'z'],
      ],
    ),
    ['abcd  x', '天气  y', 'e\u0301     z'],
  )
})

test('control characters in untrusted text are replaced in all output', () => {
  const hostile = 'a\u001b[32mb\u001b]0;title\u0007\r\nc\u009b2J\u202egnp\u2066'
  const written: string[] = []
  const stream = { isTTY: true, write: (text: string) => written.push(text) }
  const io = { stdout: stream, stderr: stream, environment: {} }
  const terminal = new Terminal({}, io)
  const human = [...table(['NAME'], [[terminal.style.red(hostile)]]), ...facts([['name', hostile]])]
  terminal.result({ json: hostile, quiet: [], human })
  terminal.line(hostile)
  terminal.note(hostile)
  terminal.printError(hostile)
  const clean = 'a�[32mb�]0;title���c�2J�gnp�'
  assert.deepEqual(
    written,
    ['NAME', `\u001b[31m${clean}\u001b[0m`, `name  ${clean}`, clean, clean, clean].map((line) => `${line}\n`),
  )

  written.length = 0
  new Terminal({ json: true }, io).result({ json: { name: hostile }, quiet: [], human: [] })
  assert.match(written.join(''), /^[\n -~]+$/)
  assert.deepEqual(JSON.parse(written.join('')), { name: hostile })
})

test('output is colored only on terminals without NO_COLOR', () => {
  for (const [stream, environment, isColored] of [
    [{ isTTY: true }, {}, true],
    [{ isTTY: true }, { NO_COLOR: '' }, true],
    [{ isTTY: true }, { NO_COLOR: '1' }, false],
    [{ isTTY: true }, { TERM: 'dumb' }, false],
    [{}, {}, false],
  ] as const) {
    assert.equal(styleFor(stream, environment).red('x') !== 'x', isColored)
  }
})

test('times are shown relative to now', () => {
  const now = Date.parse('2026-01-02T00:00:00Z')
  const table: readonly (readonly [string | null, string])[] = [
    [null, 'never'],
    ['2026-01-02T00:00:00Z', 'now'],
    ['2026-01-01T23:59:15Z', '45 s ago'],
    ['2026-01-01T23:30:00Z', '30 min ago'],
    ['2026-01-01T12:00:00Z', '12 h ago'],
    ['2025-12-01T00:00:00Z', '32 d ago'],
    ['2026-01-02T00:00:30Z', 'in 30 s'],
    ['yesterday', 'yesterday'],
  ]
  for (const [iso, text] of table) assert.equal(ago(iso, now), text)
})

test('progress is shown only on terminals and cleared when the work is done', async () => {
  const written: string[] = []
  const terminal = { isTTY: true, write: (text: string) => written.push(text) }
  let finish = (): void => undefined
  let links = 0
  const work = new Promise<string>((resolve) => {
    finish = () => resolve('done')
  })
  const shown = showProgress(terminal, () => `following ${++links} links`, work)
  // The first line appears after a delay. The test then completes the work.
  while (written.length < 2) await new Promise((resolve) => setImmediate(resolve))
  finish()
  assert.equal(await shown, 'done')
  assert.match(written[0] ?? '', /following 1 links …$/)
  assert.equal(written.at(-1), '\u001b[2K\r')

  const file: string[] = []
  assert.equal(await showProgress({ write: (text: string) => file.push(text) }, 'waiting', work), 'done')
  assert.equal(await showProgress({ isTTY: true, write: (text: string) => file.push(text) }, 'quick', work), 'done')
  assert.deepEqual(file, [])
})
