/** The made-up services that can be called. A real watcher offers them, so that the node gives each answer to "Can I use it?". */
import assert from 'node:assert/strict'
import { accountAt, startGuarded } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { runCommand } from '../../packages/command/cli/src/main.ts'
import { until } from '../e2e/support/wait.ts'
import { offer } from './ledgers.ts'

const READS = { readOnlyHint: true }

/** @param takes the arguments with their types. An optional one ends with a question mark. */
const tool = (name: string, description: string, takes: Record<string, string>, annotations?: object) => {
  const properties = Object.entries(takes).map(([key, type]) => [key.replace('?', ''), { type }])
  const required = Object.keys(takes).filter((key) => !key.endsWith('?'))
  const inputSchema = { type: 'object', properties: Object.fromEntries(properties), required }
  return toolOf(name, description, { inputSchema, annotations })
}

const BILLING = [
  tool(
    'list_invoices',
    'Lists the invoices of a customer, the newest first.',
    { customer: 'string', 'limit?': 'integer' },
    READS,
  ),
  tool('get_invoice', 'Returns an invoice with its items and payments.', { number: 'string' }, READS),
  tool('send_reminder', 'Reminds the customer of an overdue invoice.', { number: 'string', 'note?': 'string' }),
  tool(
    'refund',
    'Pays an amount back to the customer.',
    { number: 'string', cents: 'integer' },
    { destructiveHint: true },
  ),
]
const CALENDAR = [
  tool('find_slot', 'Finds a time at which all are free.', { people: 'string', 'minutes?': 'integer' }, READS),
  tool('list_events', 'Lists your events of a day.', { day: 'string' }, READS),
  tool('book_room', 'Books a room for an event.', { event: 'string', 'room?': 'string' }),
]
const some = (count: number) =>
  Array.from({ length: count }, (_, at) => tool(`tool_${at + 1}`, 'Is made up.', {}, READS))
const WITH_KEY = { headers: { 'X-Key': `\${caller.secret}` } }

const OFFERS = {
  finance: [
    { name: 'billing', summary: 'Finds invoices and sends reminders.', tools: BILLING },
    { name: 'budgets', summary: 'Compares spending with the plan.', tools: some(5), allow: ['finance'] },
    { name: 'expenses', summary: 'Files receipts and travel costs.', tools: [], login: 'each' },
  ],
  devtools: [
    { name: 'analytics', summary: 'Runs SQL on the warehouse.', tools: some(3) },
    { name: 'calendar', summary: 'Finds free slots and books rooms.', tools: CALENDAR, ...WITH_KEY },
    { name: 'code-search', summary: 'Searches all repositories.', tools: some(4) },
    { name: 'deployments', summary: 'Rolls releases out and back.', tools: some(9), allow: ['devtools'] },
    { name: 'handbook', summary: 'Answers questions about the company.', tools: some(2) },
  ],
  sales: [
    { name: 'crm', summary: 'Looks up customers and deals.', tools: some(14), ...WITH_KEY },
    { name: 'helpdesk', summary: 'Reads and answers tickets.', tools: some(11) },
  ],
}

interface Setup {
  readonly registry: string
  readonly keyFile: string
  readonly folder: string
  /** Gets the functions that end the servers and the watchers. */
  readonly ends: (() => unknown)[]
}

/** Returns the token of Ada, a member of the team sales. */
export const startOffers = async ({ registry, keyFile, folder, ends }: Setup): Promise<string> => {
  const command = async (line: string, token?: string): Promise<string> => {
    const printed = { stdout: '', stderr: '' }
    const stream = (name: keyof typeof printed) => ({ write: (text: string) => (printed[name] += text) })
    const words = [...line.split(' '), ...(token ? [] : ['--set', `mesh.cluster_key_file=${keyFile}`])]
    const environment = { HOME: folder, ROLLCALL_REGISTRY_URL: registry, ROLLCALL_TOKEN: token }
    assert.equal(
      await runCommand(words, { stdout: stream('stdout'), stderr: stream('stderr'), environment }),
      0,
      printed.stderr,
    )
    return printed.stdout.trim()
  }
  const connect = (token: string, service: string) =>
    until(
      60_000,
      service,
      async () => (await accountAt(registry, token).begin(service, { key: 'made-up' })).state === 'connected',
    )
  const provider = await startGuarded()
  for (const [team, services] of Object.entries(OFFERS)) {
    await command(`team create ${team}`)
    const token = await command(`team token ${team} -q`)
    const targets = []
    for (const [at, { tools, ...service }] of services.entries()) {
      const server =
        'login' in service ? provider : Object.assign(await startLedger(), { tools, instructions: undefined })
      ends.push(server.close)
      targets.push({
        ...service,
        url: server.url,
        version: `${1 + (at % 2)}.${service.name.length}.0`,
        interval: '10s',
        refresh: '1h',
      })
    }
    ends.push((await offer({ registry, token, folder: `${folder}/${team}` }, targets)).stop)
    for (const { name } of services.filter((one) => 'headers' in one)) await connect(token, `${team}/${name}`)
    for (const { name } of services.filter((one) => 'login' in one))
      await until(
        60_000,
        name,
        async () => (await accountAt(registry, token).logIn(name, provider, team)).state === 'connected',
      )
  }
  const ada = await command('team token sales --note ada -q')
  const admin = await command('token mint --cluster --scope admin -q')
  await connect(ada, 'sales/crm')
  for (const rule of ['billing finance', 'billing:list_* sales', 'billing:get_* sales', 'billing:send_* sales'])
    await command(`service allow finance/${rule}`, admin)
  return ada
}
