/** ARCHITECTURE.md draws the packages and their arrows; these tests hold the drawing and the code together. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { readRepo, repoRoot } from '../scripts/repo.ts'
import { checkPackage, checkTable, type Package, readPackage, readTable } from './tidy/architecture.ts'
import { checkCircles } from './tidy/circles.ts'
import { describeFindings } from './tidy/finding.ts'
import { checkLockfile } from './tidy/lockfile.ts'
import { checkModules } from './tidy/modules.ts'

const files = readRepo((path) => /^packages\/[^/]+\/|^[^/]+$/.test(path) && /\.(?:ts|tsx|js|mjs|json|md)$/.test(path))
const textOf = (path: string): string => files.find((file) => file.path === path)?.text ?? ''
// packages/python has no package.json and no part in the build.
const folders = files.flatMap(({ path }) => /^packages\/([^/]+\/[^/]+)\/package\.json$/.exec(path)?.[1] ?? [])
const packages = folders.map((folder) => readPackage(folder, files))

test('the table in ARCHITECTURE.md is what the packages declare, and every arrow points down', () => {
  assert.equal(checkTable(readTable(textOf('ARCHITECTURE.md')), packages).join('\n'), '')
})

test('every package imports what it declares, declares what it imports, and builds after what it depends on', () => {
  const { devDependencies }: { devDependencies: object } = JSON.parse(textOf('package.json'))
  const faults = packages.flatMap((one) => checkPackage(one, Object.keys(devDependencies)))
  assert.equal(faults.join('\n'), '')
})

test('no circle of imports joins two folders of one package', () => {
  assert.equal(checkCircles(files).join('\n'), '')
})

test('no module imports the gateway, or reads the raw status or suspect of an entity', () => {
  assert.equal(describeFindings(checkModules(files)), '')
})

test('the check of modules fires on each way to do so, in every module', () => {
  const faultsOf = (module, text) =>
    checkModules([
      ...files.filter(({ path }) => path.endsWith('/src/index.ts')),
      { path: `packages/${module}/src/a.ts`, text },
    ]).length
  for (const module of ['node/alerts', 'calls/calls', 'node/cards', 'node/discovery', 'node/links', 'node/login'])
    assert.equal(faultsOf(module, "import type { Route } from '@rollcall/gateway'"), 1, module)
  for (const bad of [
    "await import('../../gateway/src/index.ts')",
    "entity.status === 'active'",
    'hits[0]?.entity?.suspect',
    "view['status']",
    'const { id, status } = entity',
    'const { suspect: isDoubted, record: { profile } } = entity',
    'all.filter(({ status }) => status)',
    'all.map(({ entity: { suspect }, score }, at) => suspect)',
    'for (const { status } of entities) count(status)',
    'const isUp = ({ status }: EntityView): boolean => true',
  ])
    assert.equal(faultsOf('node/discovery', bad), 1, bad)
  for (const good of ['response.status', 'const { status } = answer', "search({ status: 'any' })", '// entity.status'])
    assert.equal(faultsOf('node/discovery', good), 0, good)
  assert.equal(faultsOf('node/gateway', 'entity.status'), 0)
})

/** The codec, and the merge of concurrent changes. */
const KNOWS_STORED_RULES = /^packages\/[^/]+\/(?:protocol\/src\/access\/rule(?:-codec)?\.ts|core\/src\/rules\/)/
/** Only through these can a file get hold of a rule as it is stored. The registry's port has only typed ones. */
const GETS_STORED_RULES =
  /\b(?:RuleKey|RuleDraft|StoredRule|SignedRule|RulePlan|decodeRule|setRule|endRule|new Rules)\b|\brules\.(?:merged|changes?|items|add)\b/
/** The items of a sync have an `item` too, so that name counts only on something that looks like a rule. */
const RAW_FIELD =
  /\bisOn\b|\.values\b(?!\()|[{,]\s*values\s*[:,}]|(?:rule|change|draft|key|stored|merged)\w*\)?\??\.item\b|\{[^{}]*\b(?:kind|isOfAdmin)\b[^{}]*\bitem\b|\(\{ item \}\)/i

const readsRawFields = ({ path, text }) => {
  const code = text.replace(/\/\*.*?\*\/|\/\/[^\n]*/gs, '')
  const isOnNode = /^packages\/[^/]+\/(?!dashboard)[^/]+\/src\//.test(path)
  return isOnNode && !KNOWS_STORED_RULES.test(path) && GETS_STORED_RULES.test(code) && RAW_FIELD.test(code)
}

test('only the codec and the merge use the fields in which a rule is stored', () => {
  assert.deepEqual(
    files.filter(readsRawFields).map(({ path }) => path),
    [],
  )
  for (const use of [
    'rule.isOn',
    'change.item',
    'rule.values.length',
    '({ kind, item }) => item',
    '{ ...key, values: [] }',
  ])
    assert.ok(readsRawFields({ path: 'packages/calls/calls/src/a.ts', text: `let rule: StoredRule; ${use}` }), use)
})

test('the build at the root knows every package', () => {
  const { references }: { references: { path: string }[] } = JSON.parse(textOf('tsconfig.json'))
  const expected = [...folders.map((folder) => `./packages/${folder}`), './scripts']
  assert.deepEqual(references.map(({ path }) => path).sort(), expected.sort())
})

test('the Python package has the version of the other packages', () => {
  const { version }: { version: string } = JSON.parse(textOf('package.json'))
  assert.ok(
    readFileSync(join(repoRoot, 'packages/python/pyproject.toml'), 'utf8').includes(`\nversion = "${version}"\n`),
  )
})

test('the lockfile names every dependency, those of other machines included', () => {
  const manifests = files.filter(({ path }) => /(?:^|\/)package\.json$/.test(path))
  assert.equal(checkLockfile(textOf('package-lock.json'), manifests).join('\n'), '')
})

test('the check of the lockfile fires on a dependency that differs and on one it lacks', () => {
  const manifests = [{ path: 'packages/registry/store/package.json', text: '{"dependencies":{"level":"1.0.0"}}' }]
  const faultsOf = (packages: object): string => checkLockfile(JSON.stringify({ packages }), manifests).join('; ')
  assert.equal(
    faultsOf({ 'packages/registry/store': { dependencies: { level: '1.0.0' } }, 'node_modules/level': {} }),
    '',
  )
  assert.match(
    faultsOf({ 'packages/registry/store': { dependencies: { level: '2.0.0' } } }),
    /differs from packages\/registry\/store\/package\.json/,
  )
  const level = { optionalDependencies: { 'level-darwin': '1.0.0' } }
  const lock = { 'packages/registry/store': { dependencies: { level: '1.0.0' } }, 'node_modules/level': level }
  assert.match(faultsOf(lock), /lacks level-darwin, which node_modules\/level needs/)
})

const sound: Package = {
  name: 'store',
  dependencies: ['@rollcall/core', 'level'],
  devDependencies: ['@rollcall/testkit'],
  references: ['core'],
  imports: ['@rollcall/core', 'level'],
  testImports: ['@rollcall/store', '@rollcall/testkit', 'fast-check'],
  strays: [],
  used: new Set(['@rollcall/core', 'level']),
}
const core: Package = {
  name: 'core',
  dependencies: [],
  devDependencies: [],
  references: [],
  imports: [],
  testImports: [],
  strays: [],
  used: new Set(),
}
const table = '| level | package | depends on |\n|--:|---|---|\n| 1 | `core` | – |\n| 2 | `store` | `core` |\n'

test('the comparison of table and packages fires on each kind of difference', () => {
  const faultsOf = (document: string, some: Package[]): string => checkTable(readTable(document), some).join('; ')
  assert.equal(faultsOf(table, [core, sound]), '')
  assert.match(faultsOf(table, [sound]), /lists core, which does not exist/)
  assert.match(faultsOf(table, [core, sound, { ...core, name: 'extra' }]), /does not list extra/)
  assert.match(
    faultsOf(table.replace('| `core` |\n', '| – |\n'), [core, sound]),
    /store depends on core; the table says/,
  )
  assert.match(faultsOf(table.replace('| 1 |', '| 2 |'), [core, sound]), /store depends on core, which is not below it/)
})

test('the check of a package fires on each kind of difference', () => {
  const faultsOf = (change: Partial<Package>): string =>
    checkPackage({ ...sound, ...change }, ['fast-check']).join('; ')
  assert.equal(faultsOf({}), '')
  assert.match(faultsOf({ references: [] }), /tsconfig references/)
  assert.match(faultsOf({ imports: ['ws'] }), /imports ws without declaring it/)
  assert.match(faultsOf({ used: new Set(['@rollcall/core']) }), /declares level and never uses it/)
  assert.match(faultsOf({ testImports: ['ws'] }), /tests of store import ws without declaring it/)
  assert.match(
    faultsOf({ devDependencies: ['@rollcall/gateway'] }),
    /may use only testkit, identity, search, not gateway/,
  )
  assert.match(faultsOf({ strays: ['packages/registry/store/src/a.ts'] }), /by its path/)
})

test('imports are read in every form, and not from comments', () => {
  const source = [
    "import {\n  a,\n} from '@rollcall/core'",
    "import 'level'",
    "export type { B } from '@rollcall/core/deep'",
    "const ws = await import('ws')",
    "import { c } from '../../other/src/c.ts'",
    "/** import { d } from 'commander' */",
    "const e = 'pino-pretty'",
    "import { f } from '#filters'",
  ]
  const text = '{"imports":{"#filters":{"types":"./src/f.d.ts","default":"bloom-filters"}}}'
  const manifest = { path: 'packages/registry/store/package.json', text }
  const config = { path: 'packages/registry/store/tsconfig.json', text: '{"references":[{"path":"../core"}]}' }
  const read = readPackage('registry/store', [
    manifest,
    config,
    { path: 'packages/registry/store/src/a.ts', text: source.join('\n') },
  ])
  assert.deepEqual(read.imports, ['@rollcall/core', 'bloom-filters', 'level', 'ws'])
  assert.deepEqual(read.strays, ['packages/registry/store/src/a.ts'])
  assert.deepEqual(read.references, ['core'])
  assert.ok(read.used.has('pino-pretty'))
})

const circlesIn = (sources) =>
  checkCircles(Object.entries(sources).map(([path, text]) => ({ path: `packages/node/http/${path}`, text })))

test('a circle of folders is reported once, with one import for each arrow', () => {
  const found = circlesIn({
    'src/a/one.ts': "import { x } from '../b/deep/two.ts'\nimport { y } from '../b/other.ts'",
    'src/b/deep/two.ts': "import { x } from '../../c/three.ts'",
    'src/c/three.ts': "import { x } from '../loose.ts'",
    'src/loose.ts': "import { x } from './a/one.ts'",
  })
  const expected = [
    'circle of imports: packages/node/http/src/a/ → b/ → c/ → loose.ts → a/',
    '  a/one.ts imports b/deep/two.ts',
    '  b/deep/two.ts imports c/three.ts',
    '  c/three.ts imports loose.ts',
    '  loose.ts imports a/one.ts',
  ]
  assert.deepEqual(found, [expected.join('\n')])
})

test('every form of import closes a circle, also between files that are in none themselves', () => {
  for (const back of [
    "import type { X } from '../a/other.ts'",
    "await import('../a/other.ts')",
    "export * from '../a/other.ts'",
    "import '../a/other.ts'",
  ])
    assert.equal(circlesIn({ 'src/a/one.ts': "import '../b/two.ts'", 'src/b/view.tsx': back }).length, 1, back)
})

test('circles that share no folder are each reported', () => {
  const found = circlesIn({
    'src/a/x.ts': "import '../b/x.ts'",
    'src/b/x.ts': "import '../a/x.ts'\nimport '../c/x.ts'",
    'src/c/x.ts': "import '../d/x.ts'",
    'src/d/x.ts': "import '../c/x.ts'",
  })
  assert.equal(found.length, 2)
})

test('a circle needs two folders of the sources', () => {
  for (const sources of [
    { 'src/a/x.ts': "import '../b/x.ts'", 'src/b/x.ts': "// import { x } from '../a/x.ts'" },
    { 'src/a/one/x.ts': "import '../two/x.ts'", 'src/a/two/x.ts': "import '../one/x.ts'" },
    { 'src/a/x.ts': "import '../loose.ts'", 'src/loose.ts': "import './a/x.ts'" },
    { 'test/a/x.ts': "import '../b/x.ts'", 'test/b/x.ts': "import '../a/x.ts'" },
  ])
    assert.deepEqual(circlesIn(sources), [])
})
