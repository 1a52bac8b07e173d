/** `rollcall login` at imitations of the large providers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePort } from '../../../../test/e2e/support/free-port.ts'
import { LARGE } from '../../../../test/providers/large.ts'
import { Provider } from '../../../../test/providers/provider.ts'
import { age, begin, fails, startNode, succeeds } from './login-support.ts'

const at = async (t, habits, settings) => {
  const port = await freePort()
  const provider = await Provider.start(habits, `http://127.0.0.1:${port}/login`)
  const node = await startNode(provider.issuer, settings)
  t.after(() => Promise.all([provider.close(), node.stop()]))
  return { provider, withPort: habits.comparesPort ? ['--port', `${port}`] : [], ...begin(t, node.url) }
}

for (const [title, habits] of Object.entries(LARGE).filter(([, { registry }]) => registry))
  test(`${title}: a person logs in, works across two expiries, loses the grant, and logs in again`, async (t) => {
    const { settings, options = [] } = habits.registry
    const { provider, desk, logIn, withPort } = await at(t, habits, settings)
    await logIn([...options, ...withPort])
    for (const expiry of [1, 2]) {
      age(desk)
      await succeeds(desk.call(['bans']))
      assert.equal(provider.renewals, expiry)
    }
    provider.endGrants()
    age(desk)
    await fails(desk.call(['bans']), 4, new RegExp(`${habits.ended?.[1].error ?? 'invalid_grant'}.*rollcall login`))
    await logIn([...options, ...withPort])
    await succeeds(desk.call(['bans']))
  })

test('a failed login names the option or the setting that helps', async (t) => {
  const google = await at(t, LARGE.Google, {})
  await fails(google.tryLogin(['--client-id', 'known']), 4, /client_secret is missing.*--client-secret/)
  await fails(google.tryLogin(LARGE.Google.registry.options), 4, /access.dashboard_token = "id"/)
  await fails(google.tryLogin(['--port', new URL(google.provider.origin).port]), 4, /EADDRINUSE.*another --port/)
  const okta = await at(t, LARGE["Okta's organization server"], {})
  await fails(okta.tryLogin(okta.withPort), 4, /access.dashboard_token = "id"/)
})

test("a proxy's page with the status 401 does not end a login", async (t) => {
  const { provider, desk, logIn } = await at(t, {}, {})
  await logIn([])
  provider.habits.onToken = () => [401, '<h1>Log in to the network</h1>']
  age(desk)
  await fails(desk.call(['bans']), 4, /cannot renew your login/)
  provider.habits.onToken = () => undefined
  await succeeds(desk.call(['bans']))
})
