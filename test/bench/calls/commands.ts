/** The CPU time of short commands of the installed package, beside that of an empty program. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { withBundle } from '../bundles.ts'
import { answers, onStage, quantile } from './stage.ts'

const ROUNDS = 3
/** Linux counts in hundredths of a second, so one run is too short to measure. */
const RUNS = 15

const childrenMs = () => {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ')
  return 10 * (Number(fields[13]) + Number(fields[14]))
}

const cpuMsOf = (args, env, runs) => {
  const before = childrenMs()
  for (let run = 0; run < runs; run++) execFileSync(process.execPath, args, { env, stdio: 'pipe' })
  return (childrenMs() - before) / runs
}

export const commands = ({ quick }) =>
  withBundle('.', (program) =>
    onStage(1, [], async ({ cluster, desk, env, urls: [url], mint, server, watch, caller }) => {
      watch('watcher', [{ name: 'shop', url: (await server()).url }])
      await answers(await caller(url, await mint()), 'shop')
      const [empty, runs] = [desk.path('empty.mjs'), quick ? RUNS / 5 : RUNS]
      writeFileSync(empty, '')
      const withKey = { ...env, ROLLCALL_TOKEN: '', ROLLCALL_MESH_CLUSTER_KEY_FILE: cluster.keyFile }
      const lines = [
        ['--version', 2.5],
        ['ls', 5],
        ['call shop:echo --data {"text":"hi"}', 5],
        ['team list', undefined, withKey],
      ]
      return lines.map(([line, goal, variables = env]) => {
        const args = [program, ...line.split(' ')]
        // The first run fills the cache of compiled code.
        cpuMsOf(args, variables, 1)
        const ratios = Array.from(
          { length: ROUNDS },
          () => cpuMsOf(args, variables, runs) / cpuMsOf([empty], env, runs),
        )
        return {
          what: line,
          value: quantile(ratios, 0.5),
          unit: '×',
          ...(goal && { goal: { is: 'at most', value: goal } }),
        }
      })
    }),
  )
