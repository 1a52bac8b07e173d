import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallError } from '@rollcall/client'
import { ERRORS, type ErrorCode } from '@rollcall/protocol'
import { agreement, type NodeAnswer } from '../../connection/src/requests/ask-all.ts'
import { UsageError } from '../../terminal/src/failure.ts'
import { showProgress } from '../../terminal/src/output/progress.ts'
import { styleFor } from '../../terminal/src/output/style.ts'
import { facts, table } from '../../terminal/src/output/table.ts'
import { ago } from '../../terminal/src/output/time.ts'
import { Terminal } from '../../terminal/src/terminal.ts'
import { reportOf, reportText } from '../src/program/report.ts'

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

test('every error code has its exit code, and is reported with remedy and request id', () => {
  for (const code of Object.keys(ERRORS) as ErrorCode[]) {
    const report = reportOf(new RollcallError(code, 'It did not work', { requestId: 'r-1', registry: 'http://a' }))
    assert.ok(!('isPrinted' in report))
    assert.equal(report.exit, ERRORS[code].exit)
    assert.equal(
      reportText(report),
      `rollcall: ${code}: It did not work. ${ERRORS[code].remedy} (request r-1 at http://a)`,
    )
  }
})

test('a usage error exits with 2, any other error with 1', () => {
  assert.equal(reportOf(new UsageError('no')).exit, 2)
  assert.equal(reportOf(new Error('no')).exit, 1)
  assert.equal(reportOf('no').exit, 1)
})

test('nodes agree if all of them return the same answer', () => {
  const says = (node: string, answer: string): NodeAnswer<string> => ({ node, url: '', answer, error: undefined })
  const silent = new RollcallError('unreachable', 'no')
  const view = ({ answer, error }: NodeAnswer<string>): string => answer ?? error?.code ?? ''
  const sentenceOf = (...answers: NodeAnswer<string>[]): unknown => Object.values(agreement(answers, view))
  const c = { node: 'c', url: '', answer: undefined, error: silent }
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '1')), [true, '2 nodes agree'])
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '2')), [false, 'the nodes disagree: a versus b'])
  assert.deepEqual(sentenceOf(says('a', '1'), says('b', '1'), c), [false, '2 nodes agree; no answer from c'])
  assert.deepEqual(sentenceOf(c), [false, 'no node answered; no answer from c'])
  const absent = new RollcallError('entity_not_found', 'no', { http: 404 })
  assert.deepEqual(sentenceOf(says('a', '1'), { ...c, error: absent }), [false, 'the nodes disagree: a versus c'])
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
