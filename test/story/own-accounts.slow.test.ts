/** Steps 12 and 16 of the story, with Keycloak, Chromium, and servers of FastMCP and the official SDK. Keycloak is too slow for the other steps' run. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { createMcpHandler, McpServer } from '@modelcontextprotocol/server'
import { startEntry } from '../../packages/calls/calls/test/nodes/support/bridged.ts'
import { accountAt } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { BY_HAND, editor } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk, Running } from '../../packages/command/cli/test/command.ts'
import { age } from '../../packages/command/connection/test/login-support.ts'
import { keycloakMissing, startKeycloak } from '../browser/keycloak.ts'
import { browserMissing, faultsOf, headline, launchBrowser } from '../browser/page.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { outputOf, recipe } from '../e2e/support/login-recipes.ts'
import { Cluster, killWithThisProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { stretched, until } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'

const skip = browserMissing ?? keycloakMissing() ?? false
const PASSWORD = 'only for this test'
const GROUPS = { ann: ['staff', 'payments'], bob: ['staff'], cyd: [], dan: ['staff'] }
const beside = (name) => fileURLToPath(new URL(name, import.meta.url))

/** The official SDK without sessions. It asks Keycloak whose token it has got. */
const startBoards = async (issuer) => {
  const http = createServer(async (request, response) => {
    const { method, headers } = request
    if (request.url === '/metadata')
      return response.end(
        JSON.stringify({ resource: url, authorization_servers: [issuer], scopes_supported: ['openid'] }),
      )
    const body = (await text(request)) || null
    const asked =
      headers.authorization &&
      (await fetch(`${issuer}/protocol/openid-connect/userinfo`, { headers: { authorization: headers.authorization } }))
    if (!asked?.ok)
      return response
        .writeHead(401, { 'www-authenticate': `Bearer resource_metadata="${new URL('/metadata', url)}"` })
        .end()
    const { preferred_username: user } = await asked.json()
    const answer = await createMcpHandler(() => {
      const server = new McpServer({ name: 'boards', version: '1' })
      server.registerTool('whoami', { description: 'Names the account.' }, () => ({
        content: [{ type: 'text', text: user }],
      }))
      return server
    }).fetch(new Request(url, { method, headers, body }))
    response.writeHead(answer.status, Object.fromEntries(answer.headers)).end(await answer.text())
  })
  await once(http.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${http.address().port}/mcp`
  return { url, close: () => http.close().closeAllConnections() }
}

const realmFor = (keycloak, dashboard) => {
  const adapted = (language) =>
    recipe('Keycloak', language)
      .replaceAll('https://rollcall.example.com', dashboard)
      .replaceAll('https://login.example.com', keycloak.url)
  const audience = { 'included.custom.audience': 'notes', 'access.token.claim': 'true' }
  const client = {
    ...{ clientId: 'notes', secret: 'secret-of-notes', redirectUris: [`${dashboard}/connections/callback`] },
    attributes: { 'access.token.lifespan': '5' },
    protocolMappers: [
      { name: 'audience', protocol: 'openid-connect', protocolMapper: 'oidc-audience-mapper', config: audience },
    ],
  }
  const users = Object.entries(GROUPS).map(([username, groups]) => ({
    ...{ username, groups, enabled: true, credentials: [{ type: 'password', value: PASSWORD }] },
    ...{ email: `${username}@example.com`, firstName: 'The', lastName: username },
  }))
  const objects = [
    ['', { realm: 'acme', enabled: true, revokeRefreshToken: true, accessTokenLifespan: 3_600 }],
    ...[JSON.parse(adapted('json')), client].map((one) => ['/acme/clients', one]),
    ...['staff', 'payments'].map((name) => ['/acme/groups', { name }]),
    ...users.map((user) => ['/acme/users', user]),
  ]
  return { objects, config: adapted('toml') }
}

test(
  '12. three people connect their own accounts and keys, each gets only their own data, and those who leave are gone',
  { skip },
  (t) =>
    atBuiltDesk(async (desk) => {
      const python = await pypiProgram('fastmcp')
      if ('missing' in python) return t.skip(python.missing)
      const keycloak = await startKeycloak(desk.home)
      t.after(keycloak.stop)
      const [issuer, dashboard, notesPort] = [
        `${keycloak.url}/realms/acme`,
        `http://127.0.0.1:${await freePort()}`,
        await freePort(),
      ]
      const { objects, config } = realmFor(keycloak, dashboard)
      await keycloak.create(objects)
      writeFileSync(desk.path('node.toml'), config)
      const settings = [`http.dashboard_url=${dashboard}`, 'limits.reads_per_address_per_minute=0']
      const cluster = await Cluster.start(0, settings, { ROLLCALL_CONFIG: desk.path('node.toml') })
      t.after(() => cluster.stop())
      const [a, b] = [await cluster.add({ http: new URL(dashboard).host }), await cluster.add()]
      await Promise.all([a.ready(), b.ready()])
      const withKey = ['--set', `mesh.cluster_key_file=${cluster.keyFile}`, '-q']
      await until(
        30_000,
        'the team',
        async () =>
          (await desk.call(['team', 'create', 'payments', ...withKey], { ROLLCALL_REGISTRY_URL: a.url })).code === 0,
      )
      const mint = (...words) => outputOf(desk, a, ['token', 'mint', '--cluster', ...words, ...withKey])
      const [admin, minted] = [
        await mint('--scope', 'admin'),
        await mint('--scope', 'search,call', '--note', 'cyd-laptop'),
      ]

      const notes = spawn(python.program, [beside('notes_server.py'), String(notesPort), issuer], {
        env: { FASTMCP_CHECK_FOR_UPDATES: 'off', HOME: desk.home },
        stdio: 'ignore',
      })
      killWithThisProcess(notes)
      const [boards, browser] = [await startBoards(issuer), await launchBrowser()]
      t.after(() => Promise.all([notes.kill('SIGKILL'), boards.close(), browser.close()]))
      const login = { login: 'each', client_id: 'notes', client_secret: `\${NOTES_SECRET}` }
      const services = [
        { name: 'notes', url: `http://127.0.0.1:${notesPort}/mcp`, ...login },
        { name: 'boards', url: boards.url, ...login },
        {
          name: 'keyed',
          command: process.execPath,
          args: [beside('keyed-notes.mjs')],
          env: { NOTES_KEY: `\${caller.secret}` },
          login_hint: 'Create a key in your profile.',
        },
      ]
      writeFileSync(desk.path('services.json'), JSON.stringify({ defaults: { callable: true }, services }))
      const variables = {
        ROLLCALL_REGISTRY_URL: b.url,
        ROLLCALL_TOKEN: await outputOf(desk, a, ['team', 'token', 'payments', ...withKey]),
        NOTES_SECRET: 'secret-of-notes',
      }
      const startWatcher = () => desk.start(['run', '--file', desk.path('services.json'), '--start'], variables)
      let watcher = startWatcher()
      const allAre = (reason) =>
        until(120_000, `all services: ${reason}`, async () => {
          const lists = await Promise.all([a, b].map(({ url }) => accountAt(url, admin).ask('GET', '/v1/services')))
          return lists.every(
            ({ services: all }) =>
              all?.filter(({ state, calls }) => state === 'healthy' && calls?.reason === reason).length === 3,
          )
        })
      await allAre('login_awaited')

      const newPage = async (url) => {
        const page = await browser.newPage({ bypassCSP: true })
        page.setDefaultTimeout(stretched(60_000))
        await page.goto(url)
        return page
      }
      const signIn = async (page, user) => {
        await page.locator('#username').fill(user)
        await page.locator('#password').fill(PASSWORD)
        await page.getByRole('button', { name: 'Sign In' }).click()
      }
      const visit = async (url, user) => {
        const page = await newPage(url)
        await page.getByRole('button', { name: /^Log in at/ }).click()
        const issued = page.waitForRequest((one) => one.url().includes('/v1/connections'))
        await signIn(page, user)
        return { user, page, token: (await issued).headers().authorization.replace('Bearer ', '') }
      }
      const connectInBrowser = async ({ page, user }) => {
        for (const name of ['notes', 'boards', 'keyed']) {
          await page.goto(`${dashboard}/connections?service=payments/${name}`)
          if (name === 'keyed') await page.getByPlaceholder('Your key').fill(`key-of-${user}`)
          await page.getByRole('button', { name: 'Connect', exact: true }).click()
          await page
            .getByRole('button', { name: 'Disconnect' })
            .waitFor()
            .catch(async () => assert.fail(`${name} was not connected: ${await page.textContent('body')}`))
        }
      }
      const callsOf = async ({ token }) => {
        const [model, own] = [
          await editor(`${b.url}/mcp`, token),
          await editor(`${a.url}/mcp/payments/notes`, token, 'auto'),
        ]
        t.after(() => Promise.all([model.client.close(), own.client.close()]))
        return async (note) => [
          (await own.use('add_note', { text: note })).content[0].text,
          await model.text('boards:whoami'),
          await model.text('keyed:whoami'),
        ]
      }

      const ann = await visit(`${dashboard}/connections`, 'ann')
      await connectInBrowser(ann)
      await allAre(undefined)
      const ofCyd = await callsOf({ token: minted })
      const refusals = await ofCyd('lost')
      for (const said of refusals) assert.match(said, /^login_required: .*"cyd-laptop"/)

      // Cyd forwards her link. It connects Bob, and only to his own calls.
      const bob = await visit(/open (\S+)/.exec(refusals[0])[1], 'bob')
      await bob.page
        .getByRole('alert')
        .filter({ hasText: /made for token:/ })
        .waitFor()
      assert.deepEqual(await faultsOf(bob.page), [])
      const [ofAnn, ofBob] = [await callsOf(ann), await callsOf(bob)]
      assert.match((await ofBob('lost'))[0], /^login_required/)
      await connectInBrowser(bob)
      assert.deepEqual(await ofCyd('lost'), refusals)

      const asCyd = { ROLLCALL_REGISTRY_URL: b.url, ROLLCALL_TOKEN: minted }
      for (const name of ['notes', 'boards']) {
        const command = new Running(
          spawn(process.execPath, [ROLLCALL, 'login', name], { env: { ...desk.environment, ...asCyd } }),
        )
        killWithThisProcess(command.child)
        await command.printed(/Log in at \S+\n/)
        const page = await newPage(/Log in at (\S+)/.exec(command.stderr)[1])
        await signIn(page, 'cyd')
        await headline(page, 'Go back to your terminal.')
        assert.deepEqual(await faultsOf(page), [])
        command.child.stdin.end(`${await page.locator('.copy code').textContent()}\n`)
        assert.equal((await command.ended).code, 0, command.stderr)
      }
      assert.equal((await desk.start(['login', 'keyed'], asCyd, Buffer.from('key-of-cyd\n')).ended).code, 0)
      assert.deepEqual(await ofAnn('a1'), ['ann: a1', 'ann', 'ann'])
      assert.deepEqual(await ofBob('b1'), ['bob: b1', 'bob', 'bob'])
      assert.deepEqual(await ofCyd('c1'), ['cyd: c1', 'cyd', 'cyd'])

      watcher.kill('SIGTERM')
      const { stdout, stderr } = await watcher.ended
      assert.doesNotMatch(stdout + stderr, /eyJ|key-of-|secret-of-notes/)
      watcher = startWatcher()
      await watcher.printed(/watches 3/)
      await until(60_000, 'the logins', async () =>
        (await accountAt(b.url, minted).list()).every(({ state }) => state === 'connected'),
      )
      await allAre(undefined)
      assert.deepEqual(await (await callsOf(ann))('a2'), ['ann: a1 a2', 'ann', 'ann'])
      // Their editors have stayed connected, and learn once that their processes are gone.
      assert.match((await ofBob('b2')).join(), /^bob: b1 b2,bob,session_ended/)
      assert.match((await ofCyd('c2')).join(), /^cyd: c1 c2,cyd,session_ended/)
      assert.deepEqual(await ofBob('b3'), ['bob: b1 b2 b3', 'bob', 'bob'])

      const folder = desk.path('.rollcall', 'key.json.logins')
      const files = () => readdirSync(folder, { recursive: true }).filter((file) => file.endsWith('.json'))
      const holders = () =>
        files()
          .map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')).callerName)
          .sort()
      await ann.page.goto(`${dashboard}/connections`)
      await ann.page
        .getByRole('region', { name: 'payments/boards' })
        .getByRole('button', { name: 'Disconnect' })
        .click()
      await ann.page.getByText('not connected').waitFor()
      assert.deepEqual(await faultsOf(ann.page), [])
      const subjectOf = async (token) => (await accountAt(a.url, token).ask('GET', '/v1/login')).caller.subject
      await outputOf(desk, a, ['token', 'revoke', await subjectOf(bob.token)], admin)
      await until(60_000, 'the end of his logins', async () => files().length === 5)
      assert.deepEqual(holders(), ['ann', 'ann', 'cyd-laptop', 'cyd-laptop', 'cyd-laptop'])
      assert.deepEqual(await ofCyd('c3'), ['cyd: c1 c2 c3', 'cyd', 'cyd'])
      await allAre(undefined)

      await t.test(
        '16. a new developer logs in once and connects an editor alone, and goes on when their node dies',
        async (step) => {
          const registration = await fetch(`${issuer}/clients-registrations/openid-connect`, {
            method: 'POST',
            headers: { 'content-type': 'application/json' },
            body: JSON.stringify({ redirect_uris: ['http://127.0.0.1/callback'] }),
          })
          assert.equal(registration.status, 403)
          desk.start(
            ['run', '--name', 'drafts', '--stdio', '--callable', '--', BY_HAND.command, ...BY_HAND.args],
            variables,
          )
          await until(60_000, 'the service', async () =>
            /^\d+$/.test(await accountAt(a.url, minted).call('drafts:about')),
          )

          const laptop = { HOME: desk.path('dan') }
          const login = desk.start(['login', '--registry', a.url, '--registry', b.url], { ...laptop, BROWSER: 'true' })
          await login.printed(/^ {2}http\S+\n/m, stretched(30_000))
          await signIn(await newPage(/^ {2}(http\S+)\n/m.exec(login.stderr)[1]), 'dan')
          assert.equal((await login.ended).code, 0, login.stderr)
          assert.match((await desk.run(['connect', 'claude-code', '--write'], laptop)).stdout, / as dan;/)

          const { rollcall } = JSON.parse(readFileSync(join(laptop.HOME, '.claude.json'), 'utf8')).mcpServers
          const { call } = await startEntry(step, { ...rollcall, env: laptop })
          assert.equal(await call('payments/drafts:select', { name: 'staging' }), 'staging')
          await a.kill()
          age({ path: (...parts) => join(laptop.HOME, ...parts) })
          assert.equal(await call('payments/drafts:empty'), 'emptied staging')
          // The command also warns that the dead node's part of the log is missing.
          const words = ['audit', 'log', '--calls', '--service', 'payments/drafts', '--registry', b.url]
          const { stdout: log } = await desk.run(words, { ROLLCALL_TOKEN: admin })
          assert.match(log, new RegExp(` dan .*drafts:empty.* at ${b.name}: ok`))
        },
      )
    }),
)
