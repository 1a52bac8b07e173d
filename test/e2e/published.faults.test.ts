/** Packs the published packages, installs them in an empty folder and runs the examples of their READMEs. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { access, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { Running } from '../../packages/command/cli/test/command.ts'
import { stageReadme } from '../../scripts/pack/readme.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from './support/free-port.ts'
import { assertFirstRun, assertLinksWork } from './support/installed.ts'
import { ManyServers } from './support/many-servers.ts'
import { NodeProcess } from './support/node-process.ts'
import { stretched, until } from './support/wait.ts'

const execute = promisify(execFile)

let folder: string
let node: NodeProcess | undefined
let dns: string
let installed: { readonly stdout: string; readonly stderr: string }

/** Runs a program in the folder, with the installed commands first on the PATH. */
const run = (file: string, ...args: string[]): Promise<{ readonly stdout: string; readonly stderr: string }> =>
  execute(file, args, {
    cwd: folder,
    timeout: Math.ceil(stretched(60_000)),
    env: {
      ...process.env,
      PATH: [join(folder, 'node_modules/.bin'), process.env.PATH].join(delimiter),
      ROLLCALL_KEY: join(folder, 'key.json'),
      ROLLCALL_REGISTRY_URL: node?.url,
    },
  })

/** Returns the last example in this language from the README of an installed package. */
const example = async (name: string, language: string): Promise<string> => {
  const page = await readFile(join(folder, 'node_modules', name, 'README.md'), 'utf8')
  const programs = [...page.matchAll(new RegExp(`^\`\`\`${language}\n([\\s\\S]*?)^\`\`\``, 'gm'))]
  return programs.at(-1)?.[1] ?? assert.fail(`${name} has no example in ${language}`)
}

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'rollcall-published-'))
  const tarballs = join(folder, 'tarballs')
  const pack = ['--conditions=@rollcall/source', 'scripts/pack.ts', tarballs]
  const env = { ...process.env, GITHUB_SERVER_URL: 'https://github.com', GITHUB_REPOSITORY: 'example/rollcall' }
  const { stdout } = await execute(process.execPath, pack, { cwd: repoRoot, env })
  await writeFile(join(folder, 'package.json'), '{}')
  installed = await run('npm', 'install', '--no-audit', '--no-fund', ...stdout.trim().split('\n'))
  dns = `127.0.0.1:${await freePort()}`
  node = await new NodeProcess({
    name: 'published',
    dataDir: join(folder, 'data'),
    settings: [`dns.listen=${dns}`],
    join: [],
    program: join(folder, 'node_modules/rollcall/bin/rollcall.js'),
  }).start()
  await node.ready()
})

after(async () => {
  await node?.kill()
  await rm(folder, { recursive: true, force: true })
})

test('the packages install without engine warnings', () => {
  assert.doesNotMatch(installed.stderr, /EBADENGINE/)
})

// Later, the node could close the idle connection of `ready` while another test blocks this process, and the request would fail.
test('the node serves its dashboard and the description of its API', async () => {
  for (const path of ['/', '/dashboard/main.js', '/dashboard/preact.js', '/openapi.json']) {
    assert.equal((await fetch(`${node?.url}${path}`)).status, 200, path)
  }
})

test('rollcall dev starts a cluster whose third node finds a new agent', () => assertFirstRun(folder))

test('the links of a released README lead to files of the repository at its tag', async () => {
  for (const name of ['rollcall', '@rollcall/client']) {
    const page = await readFile(join(folder, 'node_modules', name, 'README.md'), 'utf8')
    for (const link of page.match(/(?<=\]\()[^)#]+/g) ?? assert.fail(name)) {
      const [, path] = /^https:\/\/github\.com\/example\/rollcall\/blob\/v[\d.]+\/(.+)/.exec(link) ?? assert.fail(link)
      await access(join(repoRoot, String(path)))
    }
  }
})

test('without a public repository, a package contains the pages that its README links to', () => {
  delete process.env.GITHUB_REPOSITORY
  for (const workspace of ['packages/command/cli', 'packages/clients/client']) {
    const target = join(folder, workspace)
    stageReadme(workspace, target)
    assertLinksWork(join(target, 'README.md'))
    assertLinksWork(join(target, 'manual/README.md'))
  }
})

test('the node answers DNS queries', async () => {
  const resolver = new Resolver()
  resolver.setServers([dns])
  await assert.rejects(resolver.resolve4('nobody.rollcall.internal'), { code: 'ENOTFOUND' })
})

test('each package has keywords and its repository address', async () => {
  for (const [name, directory] of [
    ['rollcall', 'packages/command/cli'],
    ['@rollcall/client', 'packages/clients/client'],
  ] as const) {
    const manifest = JSON.parse(await readFile(join(folder, 'node_modules', name, 'package.json'), 'utf8'))
    const url = 'git+https://github.com/example/rollcall.git'
    assert.deepEqual(manifest.repository, { type: 'git', url, directory })
    assert.ok(manifest.keywords.includes('ai-agents'), name)
  }
})

test('npx runs the command in the version of the repository', async () => {
  const { version } = JSON.parse(await readFile(join(repoRoot, 'packages/command/cli/package.json'), 'utf8'))
  assert.equal((await run('npx', '--no-install', 'rollcall', '--version')).stdout.trim(), version)
})

test('the example in the README of rollcall lists a server', async (t) => {
  const servers = await new ManyServers().start()
  const [start, list] = (await example('rollcall', 'sh'))
    .replace('http://127.0.0.1:5000', `${servers.url}/web/1`)
    .split('\n')
  const running = run('sh', '-c', `exec ${start}`)
  t.after(async () => {
    running.child.kill()
    await running.finally(() => servers.stop())
  })
  await until(60_000, 'the service', async () => /^weather +healthy/m.test((await run('sh', '-c', list)).stdout))
})

test('the example in the README of the client keeps an agent active', async () => {
  const program = await example('@rollcall/client', 'js')
  await writeFile(join(folder, 'agent.mjs'), program.replaceAll('http://127.0.0.1:8081', node?.url ?? ''))
  assert.equal((await run(process.execPath, 'agent.mjs')).stdout, 'active and found\n')
})

test('the source of docs/client.md lists its inventory through rollcall/watcher, and its types compile', async (t) => {
  const servers = await new ManyServers().start()
  t.after(() => servers.stop())
  const [, example] = /^```js\n(.*?)^```/ms.exec(await readFile(join(repoRoot, 'docs/client.md'), 'utf8'))
  const program = example
    .replace('http://127.0.0.1:8081', node.url)
    .replace('http://127.0.0.1:5001', `${servers.url}/mcp`)
  await writeFile(join(folder, 'watch.mjs'), program)
  await writeFile(join(folder, 'inventory.txt'), `berths ${servers.url}/mcp/berths\n`)
  const env = { ROLLCALL_KEY: join(folder, 'watcher.json') }
  const watcher = new Running(spawn(process.execPath, ['watch.mjs'], { cwd: folder, env }))
  t.after(() => watcher.kill('SIGKILL'))
  for (const name of ['tides', 'berths'])
    await until(30_000, `${name} with its tools`, async () => {
      const { results } = await (await fetch(`${node.url}/v1/search?name=${name}`)).json()
      return results[0]?.tools_count === 10
    })
  watcher.kill('SIGTERM')
  assert.deepEqual(await watcher.ended, { code: 0, stdout: '', stderr: '' })

  const types = ['--types', 'node', '--typeRoots', join(repoRoot, 'node_modules/@types'), '--lib', 'es2023']
  const options = [
    '--noEmit',
    '--strict',
    '--allowJs',
    '--checkJs',
    '--module',
    'nodenext',
    '--target',
    'es2022',
    ...types,
  ]
  const compiler = join(repoRoot, 'node_modules/typescript/bin/tsc')
  assert.equal((await run(process.execPath, compiler, ...options, 'watch.mjs').catch((error) => error)).stdout, '')
})

test('the package contains the web pages of the node', async () => {
  assert.match(await (await fetch(`${node?.url}/docs`)).text(), /<html/)
})

for (const resolution of ['nodenext', 'bundler']) {
  for (const [platform, options] of [
    ['Node', { lib: ['es2023'], types: ['node'], typeRoots: [join(repoRoot, 'node_modules/@types')] }],
    ['browsers', { lib: ['es2023', 'dom'], types: [] }],
  ] as const) {
    test(`the types of the client compile for ${platform} with moduleResolution ${resolution}`, async () => {
      const project = join(folder, `${platform}-${resolution}`)
      await mkdir(project)
      await writeFile(join(project, 'program.mts'), await example('@rollcall/client', 'js'))
      const compilerOptions = {
        ...options,
        module: resolution === 'bundler' ? 'esnext' : resolution,
        moduleResolution: resolution,
        target: 'es2022',
        strict: true,
        noEmit: true,
        skipLibCheck: false,
      }
      await writeFile(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
      // The compiler reports errors on standard output, and `execFile` rejects without showing it.
      const { stdout } = await run(
        process.execPath,
        join(repoRoot, 'node_modules/typescript/bin/tsc'),
        '-p',
        project,
      ).catch((error: { stdout: string }) => error)
      assert.equal(stdout, '')
    })
  }
}
