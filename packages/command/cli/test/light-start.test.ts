import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const onlyStaticImports = {
  name: 'only-static-imports',
  setup: ({ onResolve }) =>
    onResolve({ filter: /./ }, ({ kind }) => (kind === 'dynamic-import' ? { external: true } : undefined)),
}

const filesLoadedBy = async (...entryPoints) => {
  const { metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../..', import.meta.url)),
    entryPoints,
    conditions: ['@rollcall/source'],
    plugins: [onlyStaticImports],
    platform: 'node',
    format: 'esm',
    bundle: true,
    metafile: true,
    outdir: 'unused',
    write: false,
  })
  return (part) => Object.keys(metafile.inputs).some((path) => path.includes(part))
}

test('commands and watchers start without the libraries that only a node needs', async () => {
  const isLoaded = await filesLoadedBy('cli/src/main.ts', 'run/src/fleet/run.ts', 'run/src/entity/run.ts')
  assert.ok(isLoaded('node_modules/commander/'))
  assert.deepEqual(
    ['fastify', 'libp2p', 'level'].filter((name) => isLoaded(`node_modules/${name}/`)),
    [],
    'load these with import(), and declare modules with @rollcall/module/declaration',
  )
})

test('everyday commands start without the core of a node and the loop of a watcher', async () => {
  const commands = ['everyday/search', 'everyday/info', 'everyday/tools', 'call/command', 'doctor/command']
  const isLoaded = await filesLoadedBy('cli/src/main.ts', ...commands.map((name) => `cli/src/${name}.ts`))
  assert.ok(isLoaded('services/src/index.ts'))
  assert.deepEqual(
    ['core/src/index.ts', 'serving/src/'].filter(isLoaded),
    [],
    'an index.ts loads all that it exports, so give what is heavy an entry of its own',
  )
})
