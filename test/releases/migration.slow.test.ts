/** Tests the migration of the stores in the fixtures, and the handling of damaged stores. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { breakOf, GENESIS, Inherited, readEntryRow, readLinkRow } from '@rollcall/core'
import { checkStore, makeBackup, restoreBackup } from '@rollcall/data'
import { NativeVerifier } from '@rollcall/identity/node'
import {
  base16,
  decodeWith,
  type EntityId,
  formatOf,
  fromUtf8,
  makeRecord,
  type Result,
  utf8,
} from '@rollcall/protocol'
import { type AnyTable, StoreView, writeRows } from '@rollcall/store-level'
import { readOldEntry } from '../../packages/registry/data/src/migration/format1-rows.ts'
import { createStore } from '../../packages/registry/data/src/store.ts'
import { contentOf, unpack } from './fixture.ts'
import { Owner } from './owners.ts'

const value = <T>(result: Result<T>): T => (result.ok ? result.value : assert.fail(result.message))

const migrate = async (location: string): Promise<void> => {
  const store = createStore(location)
  await store.open()
  await store.close()
}

/** Returns the rows of a store by table and key. */
const rowsOf = async (location: string, only?: AnyTable): Promise<Map<string, Uint8Array>> => {
  const view = (await StoreView.open(location)) ?? assert.fail(`no store in ${location}`)
  const rows = new Map<string, Uint8Array>()
  for await (const page of view.pages(only)) {
    for (const [table, key, row] of page) rows.set(`${table} ${table === 'audit' ? base16(key) : fromUtf8(key)}`, row)
  }
  await view.close()
  return rows
}

test('all nodes of 6e4ca93 convert their entries to the same bytes, with valid signatures', async (t) => {
  const { folder } = unpack(t, '6e4ca93')
  const [first = '', ...others] = ['n1', 'n2', 'n3'].map((name) => join(folder, name, 'store'))
  const links = await rowsOf(first, 'audit')
  const predicted = await checkStore(first)
  for (const location of [first, ...others]) await migrate(location)
  const entries = await rowsOf(first, 'entry')
  for (const other of others) assert.deepEqual(await rowsOf(other, 'entry'), entries)
  assert.deepEqual(await rowsOf(first, 'audit'), links)
  const members = [...(await rowsOf(first, 'member')).keys()]
  assert.deepEqual([members.length, members], [2, [...(await rowsOf(`${first}.format-1`, 'member')).keys()]])

  const unsigned = new Set<string>()
  for (const row of entries.values()) {
    const { entry } = value(readEntryRow(row)).delta
    for (const { publicKey, messages, signature } of value(formatOf(entry).checks(entry))) {
      const valid = await Promise.all(messages.map((one) => new NativeVerifier().verify(publicKey, one, signature)))
      if (!valid.includes(true)) unsigned.add(entry.id)
    }
  }
  const idsOf = (labels: readonly string[]): Set<string> => new Set(labels.map((label) => new Owner(label).id))
  assert.ok(unsigned.has(new Owner('dev-bare').id))
  const reported = new Set(predicted?.inherited.map(({ id }) => id))
  assert.deepEqual(new Set((await checkStore(first))?.inherited.map(({ id }) => id)), reported)
  for (const id of [
    ...unsigned,
    ...idsOf(['purged', 'ended-by-developer', 'native-then-zynd', 'dev-first', 'second']),
  ]) {
    assert.ok(reported.has(id), id)
  }
  for (const id of idsOf(['native', 'zynd', 'named', 'unused', 'dev-ada', 'dev-zed', 'native-ended', 'zynd-ended'])) {
    assert.ok(!reported.has(id), id)
  }
})

test('T2: a deregistration without a valid tombstone ends earlier registrations, and no later ones', async (t) => {
  const location = join(unpack(t, '6e4ca93').folder, 'n1', 'store')
  const old = await rowsOf(location, 'entry')
  await migrate(location)
  const inherited = new Inherited()
  for (const [key, row] of await rowsOf(location, 'inherited'))
    value(inherited.restore(key.split(' ')[1] as EntityId, row))
  assert.equal(inherited.graves, 2)
  for (const label of ['purged', 'ended-by-developer', 'ended-in-other-form']) {
    const agent = new Owner(label)
    const ended = value(readOldEntry(old.get(`entry ${agent.id}`) ?? assert.fail(label)))
    const endsAt = (issuedAtMs: number): boolean => {
      const text = JSON.stringify({ body: agent.profile(), issued_at: issuedAtMs, nonce: 'n' })
      const operation = { kind: 'register', form: 'native', by: 'entity', text, signature: new Uint8Array(64) } as const
      return inherited.ends(
        value(makeRecord({ id: ended.id, publicKey: agent.signer.publicKey, operations: [operation] })),
      )
    }
    const endedMs = ended.kind === 'grave' ? ended.stamp.wallMs : ended.issuedAtMs
    assert.deepEqual([endsAt(endedMs), endsAt(endedMs + 60_001)], [true, false], label)
  }
})

test('A1: a store of 6e4ca93 to which b0feae96 has written keeps the entries of both, and one valid chain', async (t) => {
  const { folder } = unpack(t, '6e4ca93')
  const [plain = '', reopened = ''] = ['n1', 'reopened'].map((name) => join(folder, name, 'store'))
  assert.equal((await checkStore(reopened))?.format, 1)
  for (const location of [plain, reopened]) await migrate(location)
  const entries = await rowsOf(reopened, 'entry')
  assert.ok(entries.delete(`entry ${new Owner('dev-stranger').id}`))
  assert.deepEqual(entries, await rowsOf(plain, 'entry'))
  const anchor = (await rowsOf(reopened, 'meta')).get('meta audit_anchor') ?? assert.fail('no anchor')
  let head = value(decodeWith('anchor', anchor, 64, (one) => ({ number: one.uint(''), hash: one.bytes('', 32) })))
  assert.notDeepEqual(head, GENESIS)
  for (const row of (await rowsOf(reopened, 'audit')).values()) {
    assert.equal(breakOf(head, value(readLinkRow(row))), undefined)
    head = value(readLinkRow(row))
  }
  assert.equal(head.number, (await rowsOf(plain, 'audit')).size)
})

for (const [release, format] of [
  ['6e4ca93', 1],
  ['b0feae96', 2],
  ['0.2.0', 3],
  ['0.3.0', 4],
  ['0.4.0', 5],
  ['0.5.0', 6],
  ['0.6.0', 7],
] as const) {
  test(`the store and the backups of ${release} have format ${format}, and only a start migrates them`, async (t) => {
    const { folder } = unpack(t, release)
    const [dataDir, location] = [join(folder, 'n1'), join(folder, 'n1', 'store')]
    const [files, rows] = [contentOf(dataDir), await rowsOf(location)]
    assert.equal((await checkStore(location))?.format, format)
    await makeBackup(dataDir, join(folder, 'new.backup'), { overwrite: false })
    assert.deepEqual(contentOf(dataDir), files)
    const mark = format < 3 ? 1 : format
    assert.ok(readFileSync(join(folder, 'new.backup'), 'latin1').startsWith(`rollcall backup ${mark}\n`))
    await migrate(location)
    assert.deepEqual(await rowsOf(`${location}.format-${format}`), rows)
    const meta = await rowsOf(location, 'meta')
    assert.deepEqual(meta.get('meta schema_version'), utf8('8'))
    assert.deepEqual(meta.get('meta migrated_from'), utf8(String(format)))
    for (const name of ['with-key', 'without-key', 'new']) {
      const { hasKey } = await restoreBackup(join(folder, `${name}.backup`), join(folder, name), { replace: false })
      assert.equal(hasKey, name !== 'without-key')
      await migrate(join(folder, name, 'store'))
      assert.deepEqual(await rowsOf(join(folder, name, 'store'), 'entry'), await rowsOf(location, 'entry'))
    }
  })
}

test('C4: a store that 0.2.0 converted from format 1 is still known as one of the first release', async (t) => {
  const location = join(unpack(t, '0.2.0').folder, 'n1', 'store')
  await writeRows(location, [[['meta', utf8('migrated_from'), utf8('1')]]])
  await migrate(location)
  const meta = await rowsOf(location, 'meta')
  assert.deepEqual([meta.get('meta migrated_from'), meta.get('meta schema_version')], [utf8('1'), utf8('8')])
})

for (const release of ['6e4ca93', 'b0feae96']) {
  test(`the migration of ${release} survives kill -9 before each change of a folder`, async (t) => {
    const { folder } = unpack(t, release)
    const original = join(folder, 'n1', 'store')
    cpSync(original, join(folder, 'whole'), { recursive: true })
    await migrate(join(folder, 'whole'))
    const [before, after] = [await rowsOf(original), await rowsOf(join(folder, 'whole'))]
    const program = fileURLToPath(new URL('killed-migration.ts', import.meta.url))
    const killedAt = async (point: number): Promise<boolean> => {
      const location = join(folder, `killed-${point}`, 'store')
      cpSync(original, location, { recursive: true })
      const flags = ['--conditions=@rollcall/source']
      const [code, signal] = await once(spawn(process.execPath, [...flags, program, location, String(point)]), 'exit')
      assert.ok(code === 0 || signal === 'SIGKILL')
      assert.ok(await checkStore(location))
      await migrate(location)
      assert.deepEqual(await rowsOf(location), after, `point ${point}`)
      assert.deepEqual(await rowsOf(`${location}.format-${release === '6e4ca93' ? 1 : 2}`), before)
      return code !== 0
    }
    let point = 1
    while (await killedAt(point)) point++
    assert.ok(point > 4)
  })
}

const overwriteEnd = (path: string): void => writeFileSync(path, readFileSync(path).fill(0, statSync(path).size - 20))

const DAMAGES: Readonly<Record<string, readonly [file: RegExp, damage: (path: string) => void]>> = {
  'truncated table': [/\.ldb$/, (path) => truncateSync(path, statSync(path).size >> 1)],
  'empty table': [/\.ldb$/, (path) => truncateSync(path)],
  'missing table': [/\.ldb$/, rmSync],
  'table whose end is zeros': [/\.ldb$/, overwriteEnd],
  'table whose start is overwritten': [/\.ldb$/, (path) => writeFileSync(path, readFileSync(path).fill(255, 0, 200))],
  'missing manifest': [/^MANIFEST/, rmSync],
  'empty manifest': [/^MANIFEST/, (path) => truncateSync(path)],
  'truncated manifest': [/^MANIFEST/, (path) => truncateSync(path, statSync(path).size - 5)],
  'overwritten manifest': [/^MANIFEST/, overwriteEnd],
  'empty CURRENT': [/^CURRENT$/, (path) => truncateSync(path)],
}

for (const [name, [pattern, damage]] of Object.entries(DAMAGES)) {
  test(`${name}: the store is reported as damaged, stays unchanged, and can be restored`, async (t) => {
    for (const release of ['6e4ca93', '0.2.0']) {
      const { folder } = unpack(t, release)
      const [dataDir, location] = [join(folder, 'n1'), join(folder, 'n1', 'store')]
      for (const file of readdirSync(location).filter((one) => pattern.test(one))) damage(join(location, file))
      const before = contentOf(dataDir)
      await assert.rejects(migrate(location), { code: 'corrupt' })
      await assert.rejects(checkStore(location), { code: 'corrupt' })
      await assert.rejects(
        makeBackup(dataDir, join(folder, 'new.backup'), { overwrite: false }),
        /damaged .* Move it away/,
      )
      assert.deepEqual(contentOf(dataDir), before)
      await restoreBackup(join(folder, 'with-key.backup'), dataDir, { replace: true })
      await migrate(location)
    }
  })
}

test('damage in the write-ahead log is reported, and the rest opens', async (t) => {
  const location = join(unpack(t, '6e4ca93').folder, 'reopened', 'store')
  const log = join(location, readdirSync(location).find((file) => file.endsWith('.log')) ?? '')
  writeFileSync(log, readFileSync(log).fill(1, 10, 14))
  assert.ok(((await checkStore(location))?.droppedBytes ?? 0) > 0)
})
