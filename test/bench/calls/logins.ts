/** Twenty people call with tokens that last 5 s and refresh tokens that work once, while nodes are killed and the watcher restarts. */
import { setTimeout as pause } from 'node:timers/promises'
import { accountAt, startGuarded } from '../../../packages/calls/calls/test/nodes/support/guarded.ts'
import { until } from '../../e2e/support/wait.ts'
import { onStage } from './stage.ts'

const NONE = { is: 'at most', value: 0 }
const CALLERS = 20
const RUN_MS = 900_000

export const logins = ({ quick }) =>
  onStage(3, [], async ({ cluster, urls, env, mint, watch }) => {
    const server = await startGuarded({ tokenSeconds: 5 })
    // A provider takes its time, so that calls and restarts meet renewals.
    server.onToken = () => pause(200)
    try {
      const watcher = watch('east', [{ name: 'boards', url: server.url, login: 'each' }])
      const tokens = [env.ROLLCALL_TOKEN]
      while (tokens.length < CALLERS) tokens.push(await mint())
      for (const [at, token] of tokens.entries())
        await until(
          60_000,
          'a login',
          async () => !(await accountAt(urls[0], token).logIn('boards', server, `user-${at}`)).error,
        )
      const [counts, total, endMs] = [new Map(), quick ? 400 : 2_000, performance.now() + RUN_MS]
      const isOver = () => (counts.get('answered as its caller') ?? 0) >= total || performance.now() > endMs
      const outcomeOf = (said, at) => {
        if (said === `user-${at}`) return 'answered as its caller'
        return said.startsWith('user-') ? 'answered as another person' : said.split(':')[0]
      }
      // Each person has three calls open, at three nodes.
      const calling = tokens.flatMap((token, at) =>
        urls.map(async (url) => {
          while (!isOver()) {
            const outcome = outcomeOf(
              await accountAt(url, token)
                .call('boards:whoami')
                .catch(() => 'entry node away'),
              at,
            )
            counts.set(outcome, (counts.get(outcome) ?? 0) + 1)
            await pause(3_000 * Math.random())
          }
        }),
      )
      let rounds = 0
      while (!isOver()) {
        const node = cluster.node(rounds++ % urls.length)
        await node.kill()
        await (await node.start()).ready()
        await watcher.kill('SIGTERM')
        await watcher.start()
        await pause(8_000)
      }
      await Promise.all(calling)
      server.expireTokens()
      let lost = 0
      for (const [at, token] of tokens.entries()) {
        const { value } = await until(
          60_000,
          'a last call',
          async () => /^(?:user-\d+|login_required)/.exec(await accountAt(urls[0], token).call('boards:whoami'))?.[0],
        )
        lost += Number(value !== `user-${at}`)
      }
      const count = (what, goal) => ({ what, value: counts.get(what) ?? 0, unit: 'calls', goal })
      const bad = ['answered as another person', 'login_required']
      return [
        { what: 'nodes killed, and as many restarts of the watcher', value: rounds, unit: '' },
        { what: 'renewals', value: server.refreshes, unit: '' },
        ...[...counts.keys()].filter((what) => !bad.includes(what)).map((what) => count(what)),
        ...bad.map((what) => count(what, NONE)),
        { what: 'refresh tokens that were used twice', value: server.reuses, unit: '', goal: NONE },
        { what: 'logins lost', value: lost, unit: '', goal: NONE },
      ]
    } finally {
      server.close()
    }
  })
