/** Lists every name that programs can depend on, and reads the record of those that releases have offered. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CommandFacts, describeProgram } from '@rollcall/cli'
import { loadConfig, NODE_METRICS, PromMetrics, SETTINGS, startNode } from '@rollcall/node'
import { BEAT_OUTCOMES, CLOSE_CODES, ERRORS } from '@rollcall/protocol'
import { repoRoot } from '../repo.ts'
import { apiSurface } from './api.ts'
import { javascriptSurface, pythonSurface } from './clients.ts'

export const RECORD_FILE = join(repoRoot, 'test/surface.txt')

export const recordedSurface = (): string[] => readFileSync(RECORD_FILE, 'utf8').split('\n').filter(Boolean)

export const currentSurface = async (): Promise<ReadonlySet<string>> =>
  new Set([
    ...SETTINGS.map(({ key }) => `setting ${key}`),
    ...commandNames(describeProgram()),
    ...(await routeNames()),
    ...Object.entries(ERRORS).map(([code, { http, exit }]) => `error ${code} status ${http} exit ${exit}`),
    ...Object.entries(CLOSE_CODES).map(([name, { code }]) => `close ${name} ${code}`),
    ...BEAT_OUTCOMES.map((outcome) => `outcome ${outcome}`),
    ...(await metricNames()),
    ...(await javascriptSurface(join(repoRoot, 'packages/client'))),
    ...(await javascriptSurface(join(repoRoot, 'packages/watcher'), ['.'])).map((name) =>
      name.replace(/^client/, 'watcher'),
    ),
    ...pythonSurface(join(repoRoot, 'packages/python/src/rollcall')),
  ])

export const commandNames = ({ path, aliases, options, verbs }: CommandFacts): string[] => {
  const command = ['command rollcall', ...path].join(' ')
  return [
    command,
    ...aliases.map((alias) => ['command rollcall', ...path.slice(0, -1), alias].join(' ')),
    ...options.flatMap(({ names, choices }) => [
      ...names.map((name) => `${command} ${name}`),
      ...choices.map((choice) => `${command} ${names.at(-1)} ${choice}`),
    ]),
    ...verbs.flatMap(commandNames),
  ]
}

const routeNames = async (): Promise<string[]> => {
  const data = mkdtempSync(join(tmpdir(), 'rollcall-surface-'))
  const set = ['log.level=error', 'http.listen=127.0.0.1:0', 'mesh.listen=/ip4/127.0.0.1/tcp/0/ws']
  const loaded = loadConfig({ data, set }, {})
  if (!loaded.ok) throw new Error(loaded.problems.join('\n'))
  const node = await startNode(loaded.config)
  try {
    return await apiSurface(node.url)
  } finally {
    await node.stop()
    rmSync(data, { recursive: true, force: true })
  }
}

/** Takes types from the exported text. Series with labels appear only with their first event, so labels come from the table too. */
const metricNames = async (): Promise<string[]> => {
  const text = await new PromMetrics().text()
  return [
    ...[...text.matchAll(/^# TYPE (.+)/gm)].map(([, nameAndType]) => `metric ${nameAndType}`),
    ...[...text.matchAll(/^(\w+)\{(?!le=)(\w+)=/gm)].map(([, name, label]) => `metric ${name} {${label}}`),
    ...Object.entries(NODE_METRICS).flatMap(([name, { labels }]) =>
      labels.map((label) => `metric rollcall_${name} {${label}}`),
    ),
  ]
}
