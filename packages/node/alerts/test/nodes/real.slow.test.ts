/** Alerts of real nodes, as `standardwebhooks`, Alertmanager, the command and a browser see them. The tests build on each other. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { browserMissing, launchBrowser } from '../../../../../test/browser/page.ts'
import { NativeSession, registerNatively } from '../../../../../test/e2e/support/native-agent.ts'
import { Cluster } from '../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { call, ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { Desk } from '../../../../command/cli/test/command.ts'
import { alertmanagerMissing, newSecret, startAlertmanager, startWebhook } from './receivers.ts'

const NAME = '<b>bold</b> & <!channel>'

test('alerts of real nodes', { skip: alertmanagerMissing }, async (t) => {
  const desk = new Desk(await mkdtemp(join(tmpdir(), 'rollcall-alerts-')), [])
  const [hook, manager] = [await startWebhook(), await startAlertmanager()]
  let cluster: Cluster | undefined
  t.after(async () => {
    hook.stop()
    await Promise.all([cluster?.stop(), manager.stop(), rm(desk.home, { recursive: true })])
  })
  const token = (await desk.call(['token', 'mint', '--quiet', '--file', desk.path('tokens')])).stdout.trim()
  const receivers = [
    { name: 'stuck', url: `${hook.url}/hangs/hidden-path`, format: 'slack' },
    { name: 'broken', url: `${hook.url}/fails?key=hidden-query`, types: ['entity.down', 'entity.up', 'node.down'] },
    { name: 'pager', url: manager.url, format: 'alertmanager', types: ['entity.down'] },
  ]
  const settings = ['alerts.down_after_seconds=0', 'alerts.up_after_seconds=0']
  const nodes = await Cluster.start(2, [...settings, `security.admin_token_file=${desk.path('tokens')}`], {
    ROLLCALL_ALERTS_WEBHOOK_URL: `${hook.url.replace('//', '//user:hidden-password@')}/hook`,
    ROLLCALL_ALERTS_WEBHOOK_SECRET: `${newSecret()} ${hook.secret}`,
    ROLLCALL_ALERTS_RECEIVERS: JSON.stringify(receivers),
    ROLLCALL_HTTP_DASHBOARD_URL: 'https://rollcall.example.org/',
  })
  cluster = nodes
  const [sender, other] = [...nodes.nodes].sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1))
  assert.ok(sender && other)
  Object.assign(desk.environment, { ROLLCALL_REGISTRY_URL: other.url, ROLLCALL_ADMIN_TOKEN: token })
  const [first, second] = [new ZyndAgent(NAME), new ZyndAgent('second')]
  const connect = async (agent: ZyndAgent): Promise<NativeSession> => {
    const session = await NativeSession.open(other.url, [agent])
    await session.beat(agent)
    return session
  }
  const arrived = (type: string, { id }: ZyndAgent) =>
    until(20_000, type, async () => hook.seen.events.some((event) => event.type === type && event.subject === id))
  const firing = (...names: string[]) =>
    until(20_000, `alerts about ${names}`, async () => {
      const alerts = (await manager.firing()).filter(({ labels }) => labels.alertname === 'RollcallEntityDown')
      return alerts.map(({ labels }) => labels.name).join() === names.join() && alerts
    })

  await t.test('a death arrives signed and fires, while other receivers hang and fail', async () => {
    for (const agent of [first, second]) assert.equal((await registerNatively(other.url, agent)).status, 201)
    ;(await connect(first)).socket.close()
    await arrived('entity.down', first)
    const [alert] = (await firing(NAME)).value
    assert.equal(alert?.annotations.event_id, hook.seen.events[0]?.id)
    assert.match(hook.seen.events[0].url, /^https:\/\/rollcall\.example\.org\/services\//)
    assert.equal(hook.seen.authorization, `Basic ${btoa('user:hidden-password')}`)
    assert.ok(hook.seen.hanging > 0)
  })

  await t.test('after kill -9 of the sender the other node reports, and a recovery resolves the alert', async () => {
    await until(10_000, 'the delivery known to the other node', async () =>
      /"receiver":"default","state":"delivered"/.test(JSON.stringify((await call(`${other.url}/v1/alerts`)).body)),
    )
    await sender.kill()
    const session = await connect(first)
    t.after(() => session.socket.close())
    ;(await connect(second)).socket.close()
    await Promise.all([arrived('entity.up', first), arrived('entity.down', second), firing('second')])
    assert.deepEqual([hook.seen.events.filter(({ type }) => type !== 'node.down').length, hook.seen.invalid], [3, 0])
  })

  await t.test('alerts test reports each receiver, and fails if one does', async () => {
    const [all, one, unknown] = await Promise.all(
      [[], ['pager'], ['pagr']].map((name) => desk.call(['alerts', 'test', ...name])),
    )
    assert.deepEqual([all?.code, one?.code, unknown?.code], [1, 0, 3])
    assert.match(
      all?.stdout ?? '',
      /default .* delivered\nstuck .* no answer within 4 s\nbroken .* answered 500\npager .* delivered/,
    )
    assert.match(unknown?.stderr ?? '', /no receiver is named "pagr"; this node has default, stuck, broken, pager/)
    assert.ok((await manager.firing()).some(({ labels }) => labels.alertname === 'RollcallTest'))
  })

  await t.test('an admin mutes a service, and the list and the dashboard show it with the deliveries', async (t) => {
    const id = JSON.parse((await desk.call(['service', 'create', 'pay', '--json'])).stdout).service_id
    const mute = (seconds: number, headers = {}) =>
      fetch(`${other.url}/v1/alerts/mutes/${id}`, { method: 'PUT', body: JSON.stringify({ seconds }), headers })
    assert.equal((await mute(60)).status, 401)
    assert.match(await (await mute(31 * 86_400, { authorization: `Bearer ${token}` })).text(), /30 days/)
    const muted = await desk.call(['alerts', 'mute', 'pay', '--for', '2h', '--reason', 'migration'])
    assert.match(muted.stdout, /^pay is muted for 2 h/, muted.stderr)
    const { stdout } = await desk.call(['alerts', 'list'])
    assert.match(stdout, /pay +in \d+ (min|h) +migration/)
    assert.match(stdout, /broken .* retrying: the receiver answered 500 .* is down: its connection was lost/)
    await t.test('in a browser', { skip: browserMissing }, async (t) => {
      const browser = await launchBrowser()
      t.after(() => browser.close())
      const page = await browser.newPage()
      await page.goto(`${other.url}/alerts`)
      await page.getByRole('heading', { name: 'Alerts do not reach stuck, broken.' }).waitFor()
      await page.getByRole('region', { name: 'Muted' }).getByText('migration').waitFor()
      await page
        .getByRole('link', { name: `${NAME} is up again` })
        .first()
        .waitFor()
    })
    assert.match((await desk.call(['alerts', 'unmute', 'pay'])).stdout, /pay is no longer muted/)
    assert.deepEqual((await call(`${other.url}/v1/alerts`)).body.mutes, [])
  })

  await t.test(
    'no log, answer or metric has a part of a URL or a secret, and a hanging receiver holds up no stop',
    async () => {
      const headers = { authorization: `Bearer ${token}` }
      const texts = ['/v1/alerts', '/metrics'].map(async (path) => (await fetch(other.url + path, { headers })).text())
      const all = [...(await Promise.all(texts)), ...other.log, ...sender.log].join('\n')
      assert.match(all, /rollcall_alerts_waiting\{receiver="broken"\} [3-9]/)
      assert.doesNotMatch(all, /hidden-|whsec_/)
      assert.deepEqual([await other.kill('SIGTERM'), other.faults], [0, []])
    },
  )
})
