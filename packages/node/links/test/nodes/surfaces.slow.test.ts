/** Links through the command, the client, MCP and the dashboard, on complete nodes with settings as operators write them. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { loadConfig, type RunningNode, startNode } from '@rollcall/node'
import { browserMissing, launchBrowser } from '../../../../../test/browser/page.ts'
import { NativeSession } from '../../../../../test/e2e/support/native-agent.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { call, ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { atDesk } from '../../../../command/cli/test/command.ts'
import { configIn, newFolder, optionsIn, removeFolders } from '../../../node/test/node-kit.ts'
import { clientOf, type Registry, startRegistry } from './support.ts'

let partner: Registry
let home: RunningNode
let edge: RunningNode
let session: NativeSession
let token = ''
const harbor = new ZyndAgent('Harbor')
const SUMMARY = 'Knows the tides of <img src=x onerror=alert(1)> every harbor.'
const TOOL = { name: 'get_tide_table', description: 'Returns the times of high water.' }

const command = async (...args: string[]) => {
  let ended = { stdout: '', stderr: '' }
  await atDesk(async (desk) => {
    ended = await desk.call(args)
  })
  return ended
}

before(async () => {
  partner = await startRegistry('partner', { 'access.read': 'token' })
  await partner.register({ name: 'Harbor', summary: SUMMARY, tags: ['marine'], tools: [TOOL] })
  session = await NativeSession.open(partner.url, [harbor])
  await session.beat(harbor)
  const links = [
    { name: 'partner', url: `${partner.url}/`, token: 'searcher', allow: 'anyone' },
    { name: 'closed', url: partner.url, token: 'searcher' },
    { name: 'tokenless', url: partner.url },
  ]
  const folder = newFolder()
  const key = `mesh.cluster_key_file=${join(folder, 'cluster.key')}`
  home = await startNode(configIn(folder, key, `links.registries=${JSON.stringify(links)}`, 'links.timeout_ms=10000'))
  edge = await startNode(configIn(newFolder(), key, 'node.mode=edge', `mesh.join=${home.meshAddresses[0]}`))
  await until(30_000, 'the node', async () => (await call(`${home.url}/v1/search`)).status === 200)
  await until(30_000, 'a ready edge node', async () => edge.registry.cluster.readiness().ready)
  // Until then, the node takes the new member for a full node that does not answer, and cannot say that an id is unknown.
  await until(30_000, 'the edge node', async () =>
    /"mode":"edge"/.test(await (await fetch(`${home.url}/v1/cluster`)).text()),
  )
  const mint = ['token', 'mint', '--cluster', '--scope', 'search', '-q']
  const minted = await command(...mint, '--data', folder, '--registry', home.url)
  token = minted.stdout.trim() || assert.fail(minted.stderr)
  await clientOf(home.url, 'Pier').register({
    name: 'Pier',
    summary: 'Stands in a harbor.',
    entity_url: 'http://127.0.0.1:1',
  })
})

after(async () => {
  session.socket.ws.terminate()
  for (const part of [edge, home, partner]) await part.stop()
  removeFolders()
})

test('the command searches the links, says what is missing, and shows a foreign entity', async () => {
  const at = ['--registry', home.url]
  const shown = await command('info', harbor.id, ...at)
  assert.match(shown.stdout, /registry +partner .*not verified/, shown.stderr)
  const { stdout, stderr } = await command('search', 'harbor', '--links', '--status', 'any', ...at)
  assert.match(stdout, /Harbor +partner /)
  assert.match(stdout, /Pier +\(this\)/)
  assert.match(stderr, /incomplete: tokenless failed: it answered 401/)
  assert.match((await command('search', 'harbor', '--links', '-q', ...at)).stderr, /results are incomplete/)
  assert.match(
    (await command('info', `zns:${'1'.repeat(32)}`, ...at)).stderr,
    /unreachable: .*no valid answer: tokenless/,
  )
  assert.equal((await command('search', '--tool', TOOL.name, '--links', '-q', ...at)).stdout.trim(), harbor.id)
  assert.equal((await command('search', '--tool', TOOL.name, '-q', ...at)).stdout, '')
  assert.match((await command('tools', harbor.id, ...at)).stdout, /get_tide_table/)
  assert.equal((await command('links', '-q', ...at)).stdout, 'partner\ntokenless\n')
})

test('X8: an edge node searches the links of a full node with the rights of its caller', async () => {
  const asked = async (headers = {}) => {
    const { body } = await call(`${edge.url}/v1/search?q=tides&federated=true`, { headers })
    return (body.links as { asked: string[] } | undefined)?.asked.sort()
  }
  assert.deepEqual((await until(30_000, 'the edge node', asked)).value, ['partner', 'tokenless'])
  assert.deepEqual(await asked({ authorization: `Bearer ${token}` }), ['closed', 'partner', 'tokenless'])
})

test('the MCP tools search the links that the caller may use, and get a foreign agent', async () => {
  const mcp = async (name: string, args: object, headers = {}) => {
    const response = await fetch(`${home.url}/mcp`, {
      method: 'POST',
      headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json', ...headers },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name, arguments: args } }),
    })
    return JSON.parse(/^data: (.+)$/m.exec(await response.text())?.[1] ?? '').result.structuredContent
  }
  const local = await mcp('search_agents', { query: 'tides' })
  assert.deepEqual([local.agents, /federated/.test(local.hint)], [[], true])
  const search = { query: 'high water', federated: true }
  const { agents, complete, links } = await mcp('search_agents', search, { 'x-rollcall-links': 'closed' })
  assert.deepEqual([agents[0].registry, agents[0].matched_tools, complete], ['partner', [TOOL], false])
  assert.deepEqual(links.asked.sort(), ['partner', 'tokenless'])
  assert.equal((await mcp('search_agents', search, { authorization: `Bearer ${token}` })).links.asked.length, 3)
  assert.equal((await mcp('get_agent', { id: harbor.id })).registry, 'partner')
})

test('in Chromium, the dashboard searches the links and shows a foreign agent as text', {
  skip: browserMissing ?? false,
}, async (t) => {
  const browser = await launchBrowser()
  t.after(() => browser.close())
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(`${home.url}/agents?q=harbor&status=any`)
  await page.getByRole('link', { name: 'Also linked' }).click()
  await page.getByText('Results may be missing. tokenless failed').waitFor()
  await page.getByRole('link', { name: /Harbor.*in partner/ }).click()
  await page.getByRole('heading', { name: 'Harbor is healthy, says partner.' }).waitFor()
  await page.getByText(TOOL.description).waitFor()
  await page.getByText(SUMMARY).waitFor()
  assert.equal(await page.locator('main img').count(), 0)
})

test('invalid links stop the start with their cause, and without their token', () => {
  const url = 'https://a.example'
  for (const [links, cause] of [
    [[{ url }, { url: `${url}/b` }], /table 2: another link is already named a.example/],
    [[{ url, token: 'very secret' }], /token has a space/],
    [[{ url: 'https://user:secret@a.example' }], /table 1: url/],
    [[{ url, allow: 'anyone', teams: [`zns:dev:${'a'.repeat(32)}`] }], /contradicts teams/],
    [[{ token: 'secret' }], /url is missing/],
  ] as const) {
    const loaded = loadConfig(optionsIn(newFolder(), `links.registries=${JSON.stringify(links)}`), {})
    const problems = loaded.ok ? '' : loaded.problems.join()
    assert.match(problems, cause)
    assert.doesNotMatch(problems, /secret/)
  }
})
