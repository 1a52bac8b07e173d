/** Checks managed teams and the log of changes during an upgrade from 0.2.0. The first node has the cluster key. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import type { JsonObject } from '@rollcall/protocol'
import { type Ended, Running } from '../../packages/cli/test/command.ts'
import { killWithThisProcess, type NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { get } from './fixture.ts'

const TEAM = 'payments'

const run = (program: string, words: readonly string[], { url }: NodeProcess): Promise<Ended> => {
  const child = spawn(process.execPath, [program, ...words, '--registry', url])
  killWithThisProcess(child)
  return new Running(child).ended
}

const createTeam = ([founder]: readonly NodeProcess[], at: NodeProcess): Promise<Ended> =>
  run(ROLLCALL, ['team', 'create', TEAM, '--data', founder?.dataDir ?? ''], at)

const linksOf = async ({ url }: NodeProcess): Promise<readonly JsonObject[]> => {
  const links: JsonObject[] = []
  for (;;) {
    const { body } = await get(url, `/v1/audit?limit=1000&after=${links.length}`)
    links.push(...(body.links as readonly JsonObject[]))
    if (body.next_after === undefined) return links
  }
}

/** Expects that only the first of three nodes is upgraded. */
export const assertTeamIsRefused = async (nodes: readonly NodeProcess[]): Promise<void> => {
  for (const asked of nodes.slice(0, 2)) {
    const { code, stderr } = await createTeam(nodes, asked)
    assert.notEqual(code, 0)
    assert.match(stderr, /not all nodes support managed teams; upgrade /)
    assert.deepEqual(stderr.match(/node-[abc]/g)?.sort(), ['node-b', 'node-c'], `asked ${asked.name}: ${stderr}`)
  }
  assert.deepEqual((await get(nodes[0]?.url ?? '', '/v1/teams')).body.teams, [])
  for (const node of nodes) {
    assert.equal((await get(node.url, `/v1/handles/${TEAM}`)).status, 404)
    const written = (await linksOf(node)).filter(({ kind, to }) => /decision|manage|developer/.test(`${kind} ${to}`))
    assert.deepEqual(written, [], `audit chain of ${node.name}`)
  }
}

/** Expects that all nodes are upgraded. @param oldProgram the command of 0.2.0. */
export const assertTeamIsCreated = async (nodes: readonly NodeProcess[], oldProgram: string): Promise<void> => {
  const last = nodes.at(-1) ?? assert.fail('no nodes')
  const created = await createTeam(nodes, last)
  assert.equal(created.code, 0, created.stderr)
  for (const { name, url } of nodes) {
    await until(30_000, `the team at ${name}`, async () => {
      const teams = (await get(url, '/v1/teams')).body.teams as readonly JsonObject[]
      return teams.some((team) => team.name === TEAM && team.holds_name)
    })
  }
  const change = (await linksOf(last)).findLast(({ kind }) => kind === 'change') ?? assert.fail('no link of a change')
  const verified = await run(oldProgram, ['audit', 'verify', '--json'], last)
  assert.equal(verified.code, 0, verified.stdout + verified.stderr)
  assert.ok(JSON.parse(verified.stdout).nodes[0].length >= Number(change.number))
}
