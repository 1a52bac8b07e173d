/** The sources of a watcher: its file and the labels of containers. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { patientGate } from '../src/loop/gate.ts'
import { DockerEngine } from '../src/sources/docker/engine.ts'
import { Containers, dockerSource } from '../src/sources/docker/source.ts'
import { FileSource } from '../src/sources/file.ts'
import { parseServices } from '../src/sources/services-file.ts'
import { inFolder } from './folder.ts'

const parse = (text: string) => parseServices(text, 'f.yaml', { TOKEN: 'made-up' })

test('an address that hides a path or a query counts as a login, and another host does not', () => {
  const services = parse(`
services:
  a: { url: "https://a.example/s/", connect: "https://a.example/s/\${TOKEN}" }
  b: { url: "https://a.example/mcp", connect: "https://a.example/mcp?key=\${TOKEN}" }
  c: { url: "https://a.example/mcp", connect: "http://localhost:80/mcp" }
`)
  assert.deepEqual(
    services.map(({ isSecretUrl }) => isSecretUrl),
    [true, true, false],
  )
})

test('a file keeps texts as written, and fills in defaults, anchors and variables', () => {
  const [first, second, third] = parse(`
x-base: &base { interval: 5, version: 1.10 }
defaults: { labels: { env: prod } }
services:
  007:
    <<: *base
    url: localhost:80
    check: tcp
    tags: [2024, true]
    labels: { tools: 01234 }
    headers: { A: "Bearer \${TOKEN}", B: "\${MISSING}", C: "\${MISSING:-c}" }
  b: https://b.example/mcp
  c: { server_json: { name: a.b/c, size: 1 } }
`)
  assert.deepEqual([first?.fields.version, first?.fields.tags, first?.intervalMs], ['1.10', ['2024', 'true'], 5_000])
  assert.deepEqual([first?.name, first?.fields.labels?.tools, first?.fields.labels?.env], ['007', '01234', 'prod'])
  assert.deepEqual(first?.check, { kind: 'tcp', url: 'tcp://localhost:80' })
  assert.deepEqual(
    [first?.headers, first?.warnings],
    [{ A: 'Bearer made-up', C: 'c' }, ['the environment variable MISSING is not set; checks go without it']],
  )
  assert.deepEqual([second?.name, second?.address, second?.check], ['b', 'https://b.example/mcp', undefined])
  assert.deepEqual([third?.fields.server_json, third?.check], [{ name: 'a.b/c', size: 1 }, 'none'])
  const many = Array.from({ length: 200 }, (_, at) => `  - { <<: *a, name: s${at} }\n`).join('')
  assert.equal(parse(`x-a: &a { url: "http://a" }\nservices:\n${many}`).length, 200)
})

test('an invalid file is reported with line and column', () => {
  const start = 'services:\n  - name: a\n    url: http://a\n'
  for (const [text, expected] of [
    ['', /1:1: expected services/],
    ['services:\n', /1:1: expected services/],
    [`${start}  - name: b\n`, /4:5: "b" has no url/],
    [`${start}    sumary: x\n`, /4:5: unknown field "sumary"/],
    [`${start}    check: ping\n`, /4:5: check is invalid/],
    [`${start}    tags: [a\n`, /5:1: /],
    [`${start}    tags: *none\n`, /4:11: no anchor/],
    [`${start}  - { name: A, url: "http://b" }\n`, /4:7: "A" is listed twice/],
    [`defaults:\n  interval: soon\n${start}`, /2:3: interval is "soon"/],
    [`${start}    connect: http://ada:made/up@a\n`, /4:5: connect has a password with \/, \? or #; write them as %2F/],
  ] as const)
    assert.throws(() => parse(text), expected)
})

test('a file is followed through renames and links, and a broken or half-written one changes nothing', () =>
  inFolder(async (at) => {
    const path = at('services.yaml')
    const list = (...names: string[]): string => `services:\n${names.map((one) => `  ${one}: http://a\n`).join('')}`
    const swap = (version: string, text: string): void => {
      mkdirSync(at(version))
      writeFileSync(at(version, 'services.yaml'), text)
      symlinkSync(version, at('new'))
      renameSync(at('new'), at('data'))
    }
    swap('1', list('a'))
    symlinkSync('data/services.yaml', path)
    const end = new AbortController()
    const steps: [number, () => void][] = [
      [0, () => swap('2', list('a', 'b'))],
      [10_000, () => writeFileSync(path, list('a'))],
      [12_500, () => writeFileSync(path, list('a', 'b', 'c'))],
      [20_000, () => writeFileSync(path, 'services: [')],
      [30_000, () => rmSync(path)],
      [40_000, () => writeFileSync(path, list('c'))],
      [50_000, () => end.abort()],
    ]
    const seen: string[] = []
    let nowMs = 0
    await new FileSource(path, {}).follow(
      {
        want: (services) => seen.push(services.map(({ name }) => name).join('')),
        warn: (problem) => seen.push(/:1:12: |ENOENT/.exec(problem)?.[0] ?? problem),
      },
      end.signal,
      async (ms) => {
        nowMs += ms
        if (nowMs >= (steps[0]?.[0] ?? Number.POSITIVE_INFINITY)) steps.shift()?.[1]()
      },
    )
    assert.deepEqual(seen, ['a', 'ab', 'abc', ':1:12: ', 'ENOENT', 'c'])
  }))

/** Writes the versions of a file 2.5 s apart, and returns what the source wants after the first. */
const wantedOf = async (path: string, [first, ...later]: string[], show): Promise<string[]> => {
  writeFileSync(path, first)
  const end = new AbortController()
  const seen: string[] = []
  let [nowMs, written] = [0, 0]
  await new FileSource(path, {}).follow(
    { want: (services) => seen.push(services.map(show).join()), warn: assert.fail },
    end.signal,
    async (ms) => {
      nowMs += ms
      if (written < later.length && nowMs > 2_500 * written) writeFileSync(path, later[written++])
      if (nowMs > 30_000) end.abort()
    },
  )
  return seen.slice(1)
}

const hostOf = ({ fields }) => fields.entity_url.replace('http://', '')
const jsonOf = (hosts: string): string =>
  JSON.stringify({ services: hosts.split(',').map((host) => ({ name: `web-${host[0]}`, url: `http://${host}` })) })

test('JSON that changes all the time is followed, also without a final line break', () =>
  inFolder(async (at) => {
    const versions = ['a1,b1', 'a2,b1', 'a2,b2', 'a3,b2']
    assert.deepEqual(await wantedOf(at('services.json'), versions.map(jsonOf), hostOf), versions.slice(1))
  }))

test('while a removal waits for the file to rest, changes apply that the next version repeats', () =>
  inFolder(async (at) => {
    const versions = ['a1,b1,c1', 'a2,b1', 'a2,b2', 'a3,b2'].map(jsonOf)
    assert.deepEqual(await wantedOf(at('services.json'), versions, hostOf), ['a2,b1,c1', 'b2,a2,c1', 'a3,b2'])
  }))

test('neither a write that is cut twice within a service nor an undone mistake applies', () =>
  inFolder(async (at) => {
    const start = 'services:\n  - name: ledger\n    url: http://a1\n    callable: true\n'
    const whole = `${start}    allow: [ops]\n  - name: tides\n    url: http://b1\n`
    const versions = [whole, `# one\n${start}`, `# two\n${start}`, whole, start.replace('a1', 'a2'), whole]
    const show = (service) => `${hostOf(service)}${JSON.stringify(service).includes('"ops"') ? ' for ops' : ''}`
    assert.deepEqual(await wantedOf(at('services.yaml'), versions, show), ['a1 for ops,b1', 'a1 for ops,b1'])
  }))

test('tasks that hang delay no others', async () => {
  const gate = patientGate(1, 1)
  void gate(() => new Promise(() => undefined))
  assert.equal(await gate(async () => 'ran'), 'ran')
})

const container = (number: number, labels: JsonObject = {}, rest: JsonObject = {}): JsonObject => ({
  Names: [`/any-${number}`],
  State: 'running',
  Status: 'Up 1 minute (healthy)',
  Ports: [{ PrivatePort: 80, Type: 'tcp' }],
  NetworkSettings: { Networks: { net: { IPAddress: `192.0.2.${number}` } } },
  Labels: {
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': 'web',
    'com.docker.compose.container-number': String(number),
    'rollcall.path': 'mcp',
    ...labels,
  },
  ...rest,
})

test('replicas have entries of their own, which wait for a replacement', () => {
  const problems: string[] = []
  const known = new Containers({ CHECK_A: 'a', OTHER: 'b' }, (problem) => problems.push(problem))
  const shown = (nowMs: number, ...containers: JsonObject[]): string[] =>
    known.update(containers, nowMs).map(({ name, id, fields, down }) => `${name} ${id} ${down ?? fields.entity_url}`)
  const both = ['web shop-web-1 http://192.0.2.1:80/mcp', 'web shop-web-2 http://192.0.2.2:80/mcp']
  const unlisted = [container(3, { 'rollcall.enable': 'false' }), container(4, {}, { Labels: {} })]
  assert.deepEqual(shown(0, container(1), container(2), ...unlisted), both)
  assert.deepEqual(
    shown(1, container(1, {}, { State: 'created' }), container(1), container(2, {}, { Ports: [] })),
    both,
  )
  assert.deepEqual(problems, ['container shop-web-2: it exposes 0 ports; add the label rollcall.port'])
  assert.deepEqual(shown(2, container(1, {}, { Status: 'Up 1 minute (unhealthy)' })), [
    'web shop-web-1 the container is unhealthy',
    'web shop-web-2 the container was removed',
  ])
  const [stopped, ...others] = known.update([container(1, {}, { State: 'exited' })], 60_000)
  assert.deepEqual([stopped?.down, stopped?.fields.entity_url, others], ['the container is exited', undefined, []])
  const headers = { 'rollcall.headers.A': `\${CHECK_A}`, 'rollcall.headers.B': `\${OTHER}` }
  assert.deepEqual(known.update([container(1, headers)], 60_000)[0]?.headers, { A: 'a' })
})

test('the watch subscribes before it lists, in a version that the engine has, and a failed list changes nothing', () =>
  inFolder(async (at) => {
    const asked: string[] = []
    const versions = [{ ApiVersion: '1.41' }, { ApiVersion: '1.52' }, { ApiVersion: '1.60', MinAPIVersion: '1.50' }]
    let stream: ServerResponse | undefined
    const server = createServer(({ url = '' }, response) => {
      asked.push(url.replace(/\?.*/, ''))
      if (url === '/version') response.end(JSON.stringify(versions.shift()))
      else if (url.includes('/events')) {
        stream = response
        response.flushHeaders()
      } else if (url.startsWith('/v1.44')) response.writeHead(500).end('[]')
      else response.end(JSON.stringify([container(1)]))
    }).listen(at('engine.sock'))
    await once(server, 'listening')
    const end = new AbortController()
    const downs: unknown[] = []
    await dockerSource(new DockerEngine({ DOCKER_HOST: `unix://${at('engine.sock')}` }), {}).follow(
      {
        want: (services) => {
          downs.push(services.map(({ down }) => down))
          if (downs.length === 1) stream?.destroy()
          else end.abort()
        },
        warn: () => undefined,
      },
      end.signal,
    )
    server.close()
    assert.deepEqual(downs, [[undefined], [undefined]])
    assert.deepEqual(
      [...new Set(asked)],
      ['/version', ...['41', '44', '50'].flatMap((minor) => [`/v1.${minor}/events`, `/v1.${minor}/containers/json`])],
    )
  }))

test('a container with a label that cannot be read keeps no other from being listed', () =>
  inFolder(async (at) => {
    const invalid = container(2, { 'rollcall.enable': 'disabled' }, { Status: 'Up 1 minute' })
    const answers = { version: { ApiVersion: '1.44' }, 'containers/json': [container(1), invalid], json: {} }
    const server = createServer(({ url }, response) => {
      const [, answer] = Object.entries(answers).find(([end]) => url.split('?')[0].endsWith(end)) ?? []
      if (answer === undefined) response.flushHeaders()
      else response.end(JSON.stringify(answer))
    }).listen(at('engine.sock'))
    await once(server, 'listening')
    const [end, seen] = [new AbortController(), []]
    const listener = {
      want: (services) => end.abort(seen.push(...services.map(({ id }) => id))),
      warn: (problem) => seen.push(problem) > 1 && end.abort(),
    }
    await dockerSource(new DockerEngine({ DOCKER_HOST: `unix://${at('engine.sock')}` }), {}).follow(
      listener,
      end.signal,
    )
    server.close().closeAllConnections()
    assert.deepEqual(seen, [
      'container shop-web-2: rollcall.enable is "disabled"; expected true or false',
      'shop-web-1',
    ])
  }))

test('a service may have a URL on which a server only listens', () => {
  const [service] = parse('services:\n  a: { url: "http://0.0.0.0:5000" }')
  assert.equal(service?.fields.entity_url, 'http://0.0.0.0:5000')
})
