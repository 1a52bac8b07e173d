/**
 * Stages `rollcall`: the command and the node in one bundle with the tested version of each dependency.
 * The package also contains the client as `rollcall/client`, and the watcher as `rollcall/watcher`.
 */

import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadDashboard } from '@rollcall/dashboard'
import { build, type Metafile } from 'esbuild'
import { folderOfPackage, repoRoot } from '../repo.ts'
import { withLazyBuiltins } from './builtins.ts'
import { copyLibrary } from './library.ts'
import { publishedManifest, rangesOf, readManifest } from './manifest.ts'
import { replaceModule } from './replace-module.ts'

/** Contain binaries that they load from their own folders, so npm must install them. The client needs undici anyway. */
const EXTERNAL = ['@cdktn/hcl2json', 'level', 'sodium-native', 'undici']
/** With it, `ws` masks bytes in native code. Without it, in JavaScript. */
const OPTIONAL = 'bufferutil'

/**
 * Fastify loads its compilers only if it is given none, and each start would parse their 400 kB. A stub throws, so that a use of
 * them also fails in a checkout, where they are installed.
 */
const withoutCompilers = ['ajv', 'fast-json-stringify'].map((name) =>
  replaceModule(
    `@fastify/${name}-compiler/index.js`,
    () => "throw new Error('the bundle has no compilers of schemas; give Fastify NO_COMPILERS')",
  ),
)

/**
 * Compiled code is cached inside the package, because only who can change its files may change what runs: the default folder is
 * shared by all users of the machine. Only the owner of the package uses it, so that root leaves no files that the owner cannot remove.
 * On a full disk, Node would leave an empty draft of each file behind at every start.
 */
const BIN = `#!/usr/bin/env node
import { enableCompileCache } from 'node:module'

const { statSync, statfsSync } = process.getBuiltinModule('node:fs')
const { uid } = statSync(import.meta.dirname)
const hasRoom = ({ bavail, bsize }) => bavail * bsize > 2 ** 25
if (uid === (process.getuid?.() ?? uid) && hasRoom(statfsSync(import.meta.dirname)))
  enableCompileCache(\`\${import.meta.dirname}/../.cache\`)
// Without a listener, SIGUSR1 opens Node's debugger in a process that holds keys.
process.on('SIGUSR1', () => undefined)
const { main } = await import('../dist/rollcall.js')

process.exitCode = await main(process.argv.slice(2))
`

/** CommonJS dependencies in the bundle call `require`, which ES modules lack. */
const REQUIRE =
  "import { createRequire as createBundleRequire } from 'node:module'; const require = createBundleRequire(import.meta.url);"

/** Embeds the dashboard files in the bundle. In a checkout they are read from their packages. */
const dashboard = replaceModule(
  'dashboard/dist/index.js',
  () => `export const loadDashboard = () => (${JSON.stringify(loadDashboard())})`,
)

/** One character outside of ASCII doubles the memory of a file's text. esbuild escapes those in strings, but not those in patterns. */
const asAscii = (code: string): string =>
  code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** Writes the package into the empty folder `target`. */
export const stageProgram = async (target: string): Promise<void> => {
  const { metafile, outputFiles } = await build({
    absWorkingDir: repoRoot,
    // A thread or process is started by the URL of its file, so it needs an entry point.
    entryPoints: {
      rollcall: 'packages/command/cli/dist/main.js',
      watcher: 'packages/calls/watcher/dist/index.js',
      'encoder-main': 'packages/node/encoder/dist/process/encoder-main.js',
      'signature-thread': 'packages/node/node/dist/signatures/signature-thread.js',
    },
    outdir: join(target, 'dist'),
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: [...EXTERNAL, OPTIONAL],
    // Its build for Node loads its own files in a way that a bundler cannot follow.
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    banner: { js: REQUIRE },
    define: { __dirname: 'import.meta.dirname' },
    plugins: [dashboard, ...withoutCompilers],
    // V8 keeps the text of all files in memory. Names and short lines keep stack traces readable.
    minifyWhitespace: true,
    lineLimit: 200,
    write: false,
    metafile: true,
    logLevel: 'warning',
  })
  mkdirSync(join(target, 'dist'))
  for (const { path, text } of outputFiles) writeFileSync(path, asAscii(withLazyBuiltins(text)))
  const client = copyLibrary(target, ['watcher/index.d.ts'])
  const manifest = publishedManifest('packages/command/cli', {
    name: 'rollcall',
    bin: { rollcall: 'bin/rollcall.js' },
    files: ['assets', 'bin', 'dist', 'manual', 'THIRD-PARTY-LICENSES.txt'],
    exports: {
      ...Object.fromEntries(Object.entries(client.exports).map(([name, entry]) => [`./client${name.slice(1)}`, entry])),
      './watcher': { types: './dist/watcher/index.d.ts', default: './dist/watcher.js' },
    },
    dependencies: {
      ...client.dependencies,
      ...rangesOf(
        EXTERNAL,
        ['store-level', 'node', 'cli', 'editors'].map((name) => folderOfPackage(name)),
      ),
    },
    optionalDependencies: readManifest('.').optionalDependencies,
  })
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
  writeFileSync(join(target, 'THIRD-PARTY-LICENSES.txt'), licensesOf(metafile))
  for (const workspace of ['gateway', 'node']) {
    cpSync(join(repoRoot, folderOfPackage(workspace), 'assets'), join(target, 'assets'), { recursive: true })
  }
  mkdirSync(join(target, 'bin'))
  writeFileSync(join(target, 'bin/rollcall.js'), BIN)
  chmodSync(join(target, 'bin/rollcall.js'), 0o755)
}

const LICENSES_HEAD = `The packages in this bundle, with their licenses. For a package without a text of its own, the text of the license that it
names appears with another package below.
`

/** Collects the license texts of all bundled packages, which must be distributed with them. */
const licensesOf = ({ inputs }: Metafile): string => {
  const { dependencies } = JSON.parse(readFileSync(join(repoRoot, 'packages/clients/dashboard/package.json'), 'utf8'))
  const foreign = Object.keys(dependencies).filter((name) => !name.startsWith('@rollcall/'))
  const folders = new Set(foreign.map((name) => join(repoRoot, 'node_modules', name)))
  for (const path of Object.keys(inputs)) {
    const [folder] = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []
    if (folder !== undefined) folders.add(join(repoRoot, folder))
  }
  return [LICENSES_HEAD, ...[...folders].sort().map(licenseOf)].join(`\n${'-'.repeat(80)}\n\n`)
}

const licenseOf = (folder: string): string => {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const texts = readdirSync(folder).filter((file) => /^(?:licen[cs]e|copying|notice)/i.test(file))
  return [`${name} ${version}, ${license}\n`, ...texts.map((file) => readFileSync(join(folder, file), 'utf8'))].join(
    '\n',
  )
}
