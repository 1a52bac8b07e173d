import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

const onlyStaticImports = {
  name: 'only-static-imports',
  setup: ({ onResolve }) =>
    onResolve({ filter: /./ }, ({ kind }) => (kind === 'dynamic-import' ? { external: true } : undefined)),
}

test('commands and watchers start without the libraries that only a node needs', async () => {
  const { metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../..', import.meta.url)),
    entryPoints: ['cli/src/main.ts', 'cli/src/everyday/search.ts', 'run/src/fleet/run.ts', 'run/src/entity/run.ts'],
    conditions: ['@rollcall/source'],
    plugins: [onlyStaticImports],
    platform: 'node',
    format: 'esm',
    bundle: true,
    metafile: true,
    outdir: 'unused',
    write: false,
  })
  const isLoaded = (name) => Object.keys(metafile.inputs).some((path) => path.includes(`node_modules/${name}/`))
  assert.ok(isLoaded('commander'))
  assert.deepEqual(
    ['fastify', 'libp2p', 'level'].filter(isLoaded),
    [],
    'load these with import(), and declare modules with @rollcall/module/declaration',
  )
})
