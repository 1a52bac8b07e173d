/** Checks that the generated documents are up to date. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { describeProgram } from '@rollcall/cli'
import { CLIENT_ERRORS } from '@rollcall/client'
import { PROBLEM_KINDS } from '@rollcall/core'
import { NODE_METRICS, PROCESS_METRICS } from '@rollcall/node'
import { CLOSE_CODES, ERRORS } from '@rollcall/protocol'
import type { Entity } from '../packages/clients/dashboard/src/app/api.ts'
import {
  decisionsOn,
  doctorCommand,
  removeNode,
  toolsOf,
  usesOf,
} from '../packages/clients/dashboard/src/app/commands.ts'
import { madePages } from '../scripts/docs/pages.ts'
import { table } from '../scripts/docs/table.ts'
import { listRepo, repoRoot } from '../scripts/repo.ts'
import { misuse } from './tidy/commands.ts'

const read = (path: string): string => readFileSync(join(repoRoot, path), 'utf8')
const pagesIn = (text: string): string[] => [...text.matchAll(/\(([\w-]+\.md)\)/g)].map(([, name]) => `docs/${name}`)

describe('a page made from the code is what the code makes', () => {
  for (const [path, render] of Object.entries(madePages)) {
    test(path, async () => {
      assert.ok(read(path) === (await render()), `${path} is out of date; run \`npm run docs\``)
    })
  }
})

test('every error, close code and metric has its own row', () => {
  const errors = read('docs/errors.md')
  for (const [code, { http, exit }] of Object.entries({ ...ERRORS, ...CLIENT_ERRORS })) {
    assert.match(errors, new RegExp(`^\\| \`${code}\` +\\| ${http === 0 ? '–' : http} +\\| [–\\d]+ +\\| ${exit} `, 'm'))
  }
  for (const [reason, { code }] of Object.entries(CLOSE_CODES)) {
    assert.match(errors, new RegExp(`^\\| ${code} +\\| \`${reason}\` `, 'm'))
  }
  const metrics = read('docs/metrics.md')
  for (const name of Object.keys(NODE_METRICS)) assert.ok(metrics.includes(`| \`rollcall_${name}\` `), name)
})

test('the alerts and the Grafana dashboard name only existing metrics, and the alerts only existing runbooks', () => {
  const known = new Set(Object.keys(PROCESS_METRICS))
  for (const [name, { kind }] of Object.entries(NODE_METRICS))
    for (const suffix of kind === 'histogram' ? ['_bucket', '_sum', '_count'] : [''])
      known.add(`rollcall_${name}${suffix}`)
  const alerts = read('deploy/prometheus/alerts.yml')
  for (const text of [alerts, read('deploy/prometheus/alerts.test.yml'), read('deploy/grafana/rollcall.json')]) {
    const named = text.match(/\b(?:rollcall|process|nodejs)_\w+(?=\W)/g) ?? []
    assert.ok(named.length > 5)
    assert.deepEqual(
      named.filter((name) => !known.has(name) && name !== 'nodejs_version'),
      [],
    )
  }
  const headings = read('docs/runbooks.md')
    .match(/^## .+/gm)
    ?.map((line) => line.slice(3).toLowerCase().replaceAll(' ', '-'))
  const runbooks = [...alerts.matchAll(/runbook: docs\/runbooks\.md#(.+)/g)].map(([, anchor = '']) => anchor)
  assert.equal(runbooks.length, alerts.match(/- alert:/g)?.length)
  for (const anchor of runbooks) assert.ok(headings?.includes(anchor), anchor)
})

test('a table pads its columns to equal width', () => {
  assert.equal(table(['a', 'b'], [['long', '']]), '| a    | b   |\n| ---- | --- |\n| long |     |')
})

test('the runbooks explain every kind of problem', () => {
  const page = read('docs/runbooks.md')
  for (const kind of Object.keys(PROBLEM_KINDS)) assert.ok(page.includes(`| \`${kind}\` `), kind)
})

test('the manual names every program of docs/examples', () => {
  const pages = read('docs/agents.md') + read('docs/client.md') + read('docs/operating.md') + read('docs/rules.md')
  const programs = listRepo((path) => /^docs\/examples\/.*\.(?:ts|py|go)$/.test(path))
  assert.ok(programs.length > 0)
  for (const path of programs) assert.ok(pages.includes(path.replace('docs/', '')), path)
})

describe('the dashboard', () => {
  const origin = 'http://127.0.0.1:8081'
  const agent = { entity_id: 'ID', name: 'a', entity_url: '' } as unknown as Entity

  test('connects tools with the lines of the documents', () => {
    const [a2a] = usesOf(agent, origin, ['a2a'])
    const [claude, prometheus] = toolsOf(origin, true)
    for (const [path, snippet] of [
      ['docs/a2a.md', a2a],
      ['docs/mcp.md', claude],
      ['docs/proxies.md', prometheus],
    ] as const) {
      assert.ok(read(path).includes(`\n${snippet?.text}\n\`\`\``), `${path} differs from ${snippet?.text}`)
    }
  })

  test('shows only commands that exist', () => {
    const decisions = [...decisionsOn('ID', origin), removeNode({ node_id: 'ID', name: '' }, origin)]
    const calls = [...decisions.map(({ text }) => text), doctorCommand('ID', origin)]
    for (const call of calls) assert.equal(misuse(describeProgram(), call.replace('rollcall ', '')), undefined, call)
  })
})

test('the pages give errors with their status', () => {
  const pages = listRepo((path) => /^docs\/(?!zynd-wire)[^/]+\.md$/.test(path)).map(read)
  const named = [...pages.join().matchAll(/\b([45]\d\d)\s`([a-z_]+)`/g)]
  assert.ok(named.length > 0)
  for (const [text, status, code] of named) assert.equal(ERRORS[code]?.http, Number(status), text)
})

test('the reference of settings starts with the fifteen usual ones', () => {
  const [, first] = read('docs/settings.md').split(/^## /m)
  assert.equal(first.match(/^\| `/gm).length, 15)
})

test('the pages before the chapter on operating use no term of the API', () => {
  const pages = pagesIn(read('docs/README.md').match(/^## Start.*?(?=^## Operate)/ms)[0])
  assert.ok(pages.length > 10)
  for (const path of pages) {
    const prose = read(path).replaceAll(/```.*?```|`[^`]*`|^The API calls .*?$/gms, '')
    assert.equal(/\b(?:entity|entities|developers?|handles?|tombstones?)\b/i.exec(prose)?.[0], undefined, path)
  }
})

test('the table of contents names each page once', () => {
  const pages = listRepo((path) => /^docs\/(?!README)[^/]+\.md$/.test(path))
  assert.deepEqual(pagesIn(read('docs/README.md')).sort(), pages.toSorted())
})

test('the pages separate thousands by commas', () => {
  for (const path of listRepo((one) => one.endsWith('.md'))) {
    const prose = read(path).replaceAll(/```.*?```|`[^`]*`/gs, '')
    assert.equal(/\b\d{1,3}(?: |\n *)\d{3}\b/.exec(prose)?.[0], undefined, path)
  }
})

test('the page on agents prints the orchestrators that the tests run', () => {
  for (const file of ['orchestrator.py', 'orchestrator.ts'])
    assert.ok(read('docs/agents.md').includes(read(`docs/examples/${file}`)), file)
})
