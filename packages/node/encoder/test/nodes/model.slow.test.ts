/** Real nodes with a real model. The tests share them, and run in order. */
import assert from 'node:assert/strict'
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { treeOf } from '../../../../../test/bench/cpu.ts'
import { metricsOf } from '../../../../../test/e2e/support/metrics.ts'
import { NativeSession } from '../../../../../test/e2e/support/native-agent.ts'
import { Cluster } from '../../../../../test/e2e/support/node-process.ts'
import { until } from '../../../../../test/e2e/support/wait.ts'
import { ZyndAgent } from '../../../../../test/e2e/support/zynd-agent.ts'
import { isRunning } from '../../../../calls/calls/test/nodes/support/servers.ts'
import { atBuiltDesk } from '../../../../command/cli/test/command.ts'
import { fetchReport, tableLines } from '../../../../command/dev/src/view.ts'
import { locateModel } from '../../src/locate.ts'
import { EncoderProcess } from '../../src/process/encoder-process.ts'
import { installModel, MODEL, startHub } from './support.ts'

const model = await installModel()
const skip = model.missing
const [hub, proxy] = [await startHub(model.folder), await startHub(model.folder)]
process.env.HF_ENDPOINT = hub.url
const environment = { NODE_PATH: model.modules }
const cluster = await Cluster.start(
  1,
  ['limits.reads_per_address_per_minute=0', 'heartbeat.inactive_threshold_seconds=3000'],
  environment,
)
after(() => cluster.stop().finally(() => [hub.close(), proxy.close()]))
const plain = cluster.node(0)
const scratch = join(plain.dataDir, '../scratch')
const WEIGHTS = 'onnx/model_quantized.onnx'

const TOOLS = Object.entries({
  reboot_host: 'Restarts a computer.',
  list_turns: 'Lists the turns of a board game.',
  time_off: 'Requests a vacation.',
  send_invoice: 'Sends a bill to a customer.',
}).map(([name, description]) => ({ name, description }))
/** Its words lead to other tools. */
const TASK = 'turn it off and on again'

const eventually = async (what, check) => (await until(120_000, what, async () => check())).value
const read = async ({ url }, path) => (await fetch(url + path)).json()
const find = (node, q = TASK) => read(node, `/v1/tools?${new URLSearchParams({ q })}`)
const findIn = (state, node, q) =>
  eventually(`a search with the model ${state}`, () => find(node, q).then((found) => found.model === state && found))
const warningsAt = async (node) =>
  (await read(node, '/v1/cluster')).warnings.map(({ kind, text }) => `${kind} ${text}`).join('\n')
const warned = (node, pattern) => eventually(`${pattern}`, async () => pattern.test(await warningsAt(node)))
const reaches = (node, pattern) =>
  eventually(`${pattern}`, async () => pattern.test((await read(node, '/v1/cluster')).search_model.progress))
const encodedAt = async ({ url }) => (await metricsOf(url)).get('rollcall_search_model_encoded_tools_total') ?? 0
const encoderOf = (node) =>
  treeOf(node.pid).find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('encoder-main'))

const register = async (name, tools) => {
  const agent = new ZyndAgent(name)
  const client = new RollcallClient({
    registries: [plain.url],
    signer: agent.signer,
    attemptTimeoutMs: 60_000,
    deadlineMs: 60_000,
  })
  await client.register({ name, entity_url: `${hub.url}/${name}`, tools })
  await (await NativeSession.open(plain.url, [agent])).beat(agent)
  return client
}

test('a node without the setting loads and downloads nothing', { skip }, async () => {
  await register('office', TOOLS)
  const found = await eventually('the tools', () => find(plain).then((one) => one.tools.length > 0 && one))
  assert.notEqual(found.tools[0].id, 'office:reboot_host')
  assert.deepEqual(
    [found.model, hub.asked, encoderOf(plain), existsSync(join(plain.dataDir, 'models'))],
    [undefined, [], undefined, false],
  )
})

test('F1i: during a download and after it breaks, search works as before and says so; then the model finds more', {
  skip,
}, async () => {
  hub.fault = 'stall'
  const node = await cluster.add({ settings: [`search.model=${MODEL}`] })
  await reaches(node, /^downloading onnx.*, \d of 23 MB$/)
  assert.equal(await node.kill('SIGTERM'), 0, 'a stop does not wait for the download')
  await reaches(await node.start(), /^downloading/)
  await eventually('the tools', async () => (await find(node)).tools?.length > 0)
  const loading = await findIn('loading', node)
  assert.deepEqual(loading.tools, (await find(plain)).tools)
  assert.match(loading.note, /model is still loading/)
  hub.cut()
  await warned(node, /model_unused .*node-1: the download of onnx.* has failed \(the connection broke\)/)
  assert.deepEqual((await findIn('failed', node)).tools, loading.tools)
  hub.fault = undefined
  hub.cut()
  assert.equal((await findIn('used', node)).tools[0].id, 'office:reboot_host')
  assert.equal((await findIn('used', node, 'charge a client for our work')).weak, undefined)
  assert.equal((await findIn('used', node, 'send a rocket to the rings of Saturn')).weak, true)
  assert.match(readFileSync(`/proc/${encoderOf(node)}/environ`, 'utf8'), /ORT_DISABLE_TELEMETRY=1/)
})

test('status names the model, and both nodes warn that they differ', { skip }, async () => {
  await warned(plain, new RegExp(`models_differ .*no model on node-0, and the model ${model.fingerprint} on node-1`))
  await atBuiltDesk(async (desk) => {
    const { stdout } = await desk.call(['node', 'status'], { ROLLCALL_REGISTRY_URL: cluster.node(1).url })
    assert.ok(stdout.includes(`${MODEL} (${model.fingerprint}): 4 of 4 tools encoded`), stdout)
    assert.match(stdout, /warning: nodes find different tools, .*no model on node-0/)
  })
})

test('a node with the model in a folder agrees, and an edge node needs none', { skip }, async () => {
  const other = await cluster.add({ settings: [`search.model=${model.folder}`] })
  const edge = await cluster.add({ settings: [`search.model=${MODEL}`, 'node.mode=edge'] })
  await reaches(other, /^4 of 4/)
  assert.deepEqual(await findIn('used', other), await findIn('used', cluster.node(1)))
  await cluster.connected()
  await eventually('a search through the edge node', async () => (await find(edge)).tools?.length > 0)
  await eventually('their reports', async () => !/node-[23] searches/.test(await warningsAt(cluster.node(1))))
  assert.equal(encoderOf(edge), undefined)
  for (const node of [other, edge]) assert.equal(await node.kill('SIGTERM'), 0)
})

test('only new tools are encoded, and a restart computes and downloads nothing', { skip }, async () => {
  const node = cluster.node(1)
  const copy = await register('annex', [{ name: 'brew', description: 'Makes an espresso.' }, ...TOOLS.toReversed()])
  await reaches(node, /^9 of 9/)
  assert.equal(await encodedAt(node), 5)
  await eventually(
    'the new tool',
    async () => (await findIn('used', node, 'I need caffeine')).tools[0]?.id === 'annex:brew',
  )
  await copy.deregister(new ZyndAgent('annex').id)
  await reaches(node, /^4 of 4/)
  const [encoder, asked] = [encoderOf(node), hub.asked.length]
  await node.kill()
  await eventually('the end of its encoder', () => !isRunning(encoder))
  await reaches(await node.start(), /^4 of 4/)
  assert.deepEqual([await encodedAt(node), hub.asked.length], [0, asked])
})

test('an answer says so while some tools have no vector yet', { skip }, async () => {
  const description = 'Counts the sheep on one of many green hills. '.repeat(10)
  const farm = await register(
    'farm',
    Array.from({ length: 300 }, (_, at) => ({ name: `count_${at}`, description })),
  )
  assert.equal((await findIn('partial', cluster.node(1))).tools[0].id, 'office:reboot_host')
  await farm.deregister(new ZyndAgent('farm').id)
  await reaches(cluster.node(1), /^4 of 4/)
})

test('search goes on while the model hangs, and a model that has died with a damaged file comes back', {
  skip,
}, async () => {
  const node = cluster.node(1)
  const encoder = encoderOf(node)
  process.kill(encoder, 'SIGSTOP')
  try {
    assert.deepEqual((await findIn('overloaded', node)).tools, (await find(plain)).tools)
    await warned(node, /model_unused .*overloaded/)
    const path = join(node.dataDir, 'models', MODEL.replace('/', '--'), WEIGHTS)
    writeFileSync(path, readFileSync(path).fill(7, 1e6, 1e6 + 9))
  } finally {
    process.kill(encoder, 'SIGKILL')
  }
  await eventually('both errors', () => /has ended \(SIGKILL\).*a downloaded file is damaged/.test(node.faults.join()))
  assert.equal((await findIn('used', node)).tools[0].id, 'office:reboot_host')
})

test('without the runtime, the node serves and names what to install', { skip }, async () => {
  const node = cluster.node(1)
  await node.kill('SIGTERM')
  environment.NODE_PATH = ''
  await warned(await node.start(), /npm install --ignore-scripts onnxruntime-node/)
  assert.match((await findIn('failed', node)).note, /ran without it/)
  const report = await eventually('the report', () => fetchReport(node.url))
  assert.match(tableLines([node.name], [report]).at(-2), /runtime for models is not installed/, 'rollcall dev shows it')
})

test('a download with a wrong name or wrong bytes says so, and leaves nothing behind', { skip }, async () => {
  const locate = (name) =>
    locateModel(name, scratch, { signal: AbortSignal.timeout(120_000), onProgress: () => undefined })
  await assert.rejects(locate('Xenova/all-MiniLM'), /no folder Xenova.all-MiniLM, and its download is refused/)
  await assert.rejects(locate('all-MiniLM-L6-v2'), /neither a folder nor a name/)
  for (const [fault, cause] of Object.entries({ alter: /checksum is wrong/, page: /a web page came/ })) {
    hub.fault = fault
    await assert.rejects(locate(MODEL), cause)
    assert.deepEqual(readdirSync(scratch), [])
  }
})

test('a download goes through the proxy', { skip }, async (t) => {
  // Requests to the loopback address take no proxy, so only the proxy knows this hub.
  const before = { ...process.env }
  t.after(() => {
    process.env = before
  })
  process.env = { HF_ENDPOINT: 'http://hub.invalid', HTTP_PROXY: proxy.url }
  const { fingerprint } = await locateModel(MODEL, scratch, { signal: t.signal, onProgress: () => undefined })
  assert.equal(fingerprint, model.fingerprint)
})

test('a folder with a damaged file or a model of another kind gives an error that says so', { skip }, async (t) => {
  const cases = [
    [WEIGHTS, (text) => text.slice(0, 1e6), /model_quantized.onnx is damaged/],
    [
      WEIGHTS,
      (text) => text.replaceAll('last_hidden_state', 'logits_of_a_class'),
      /another kind: .* returns logits_of_a_class/,
    ],
    [WEIGHTS, () => undefined, /the folder has no onnx/],
    ['tokenizer.json', (text) => text.slice(0, 1e3), /tokenizer.json is damaged/],
    [
      'tokenizer.json',
      (text) => text.replace(/("[a-z]+": ?)\d{4,}/g, '$1100'),
      /does not tell related sentences from others/,
    ],
  ]
  for (const [file, change, cause] of cases) {
    const folder = join(scratch, 'broken')
    cpSync(model.folder, folder, { recursive: true })
    const text = change(readFileSync(join(folder, file), 'latin1'))
    if (text === undefined) rmSync(join(folder, file))
    else writeFileSync(join(folder, file), text, 'latin1')
    const encoder = new EncoderProcess(t.signal, console)
    await assert.rejects(
      encoder.load({ ...model, folder, vectorFile: join(folder, 'vectors') }).finally(() => encoder.stop()),
      cause,
    )
  }
})

test('a model that does not answer takes 32 queries, and is given up after a minute', { skip }, async (t) => {
  const encoder = new EncoderProcess(t.signal, console)
  t.after(() => encoder.stop())
  await encoder.load({ ...model, vectorFile: join(scratch, 'vectors') })
  t.mock.timers.enable({ apis: ['setTimeout'] })
  // No answer can arrive before this function gives way to the event loop.
  for (let count = 0; count < 32; count++) void encoder.compare(TASK)
  assert.equal(await encoder.compare(TASK), 'overloaded')
  t.mock.timers.tick(60_000)
  t.mock.timers.reset()
  await assert.rejects(encoder.idle(0), /does not answer/)
})
