/**
 * Trouble at the registry stops no healthy program, and programs repair their records. Each case runs all programs at once.
 * The nodes run in this process: they restart at once, which keeps the pauses of the clients short.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { DeveloperClient, generateSeed, nobleSigner, RollcallClient } from '@rollcall/client'
import { fileSigner } from '@rollcall/client/node'
import type { RunningNode } from '@rollcall/node'
import { LocalCluster } from '../access/local-cluster.ts'
import { newServer, serve } from '../clients/support/mcp-servers.ts'
import { freePort } from './support/free-port.ts'
import { deploy, forAll, PROGRAMS, type Program } from './support/programs.ts'
import { withoutPython } from './support/python-sources.ts'

const ownerKey = nobleSigner(generateSeed())
/** The start of one node delays the answers of all. */
const PATIENT = { attemptTimeoutMs: 60_000, deadlineMs: 60_000 }

const clusterOf = (t: TestContext): LocalCluster => {
  const cluster = new LocalCluster()
  t.after(() => cluster.clear())
  return cluster
}

/** Starts a node that keeps its address. */
const nodeOf = async (cluster: LocalCluster, name: string, settings: readonly string[] = []) => {
  const http = `127.0.0.1:${await freePort()}`
  const url = `http://${http}`
  let running: RunningNode
  const start = async (): Promise<void> => {
    running = await cluster.start(name, ['heartbeat.interval_seconds=1', ...settings], http)
  }
  const stop = (): Promise<void> => cluster.stop(running)
  const command = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster.command(line)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const whileStopped = async (verb: 'backup' | 'restore', file: string): Promise<void> => {
    await stop()
    await command(`${verb} ${join(cluster.folder, file)} --data ${join(cluster.folder, name)} --force`)
    await start()
  }
  await start()
  return {
    url,
    start,
    stop,
    command,
    backUp: (file: string) => whileStopped('backup', file),
    restore: (file: string) => whileStopped('restore', file),
    remove: (id: string) => command(`remove ${id} --set mesh.cluster_key_file=${cluster.folder}/cluster.key`),
    owner: new DeveloperClient({ ...PATIENT, registries: [url], signer: ownerKey }),
  }
}

/** Starts two nodes that never meet. `secretOf` makes a service at both, and rotates its secret only at a. */
const partition = async (t: TestContext) => {
  const [a, b] = await Promise.all([nodeOf(clusterOf(t), 'a'), nodeOf(clusterOf(t), 'b')])
  const secretOf = async ({ name }: Program): Promise<string> => {
    for (const { owner } of [b, a]) await owner.createService(name)
    return (await a.owner.rotateService(name)).secret
  }
  return { a, b, secretOf }
}

const instanceOf = (t: TestContext, program: Program, secret: string, urls: readonly string[], variables = {}) =>
  deploy(t, program, { ...variables, ROLLCALL_SERVICE: secret, ROLLCALL_REGISTRY_URL: urls.join() })

// The cases mostly wait.
describe('trouble at the registry', { concurrency: true, skip: withoutPython }, () => {
  test('O9: programs outlive a node that missed a rotation, and end with the next rotation', async (t) => {
    const { a, b, secretOf } = await partition(t)
    const all = await forAll(PROGRAMS, async (program) =>
      instanceOf(t, program, await secretOf(program), [a.url, b.url]),
    )
    await forAll(all, ({ listed }) => listed(a.url))

    // The record at b is now later than the rotation, but its keys are not.
    await forAll(all, ({ name }) => b.owner.setServiceExpiry(name, 3_600_000))
    await a.stop()
    await forAll(all, ({ warned }) => warned(/secret_revoked/))
    await a.start()
    await forAll(all, ({ listed }) => listed(a.url))

    await forAll(all, async ({ name, running, ended }) => {
      assert.equal(running.stderr.match(/secret_revoked/g)?.length, 1, running.stderr)
      await a.owner.rotateService(name, { overlapMs: 0 })
      await ended(/revoked/)
    })
  })

  test('O9: programs whose first node is cut off use the next one, and end with their service', async (t) => {
    const { a, b, secretOf } = await partition(t)
    await forAll(PROGRAMS, async (program) => {
      const secret = await secretOf(program)
      const neverAdmitted = await instanceOf(t, program, secret, [b.url]).running.ended
      assert.equal(neverAdmitted.code, program.isLibrary ? 1 : 4)
      assert.match(neverAdmitted.stderr, /secret_revoked/)

      const { listed, warned, ended } = instanceOf(t, program, secret, [b.url, a.url], { ROLLCALL_TOKEN: 'useless' })
      await listed(a.url)
      await warned(/token rejected/)
      await a.owner.removeService(program.name)
      await ended(/revoked|service_not_found/)
    })
  })

  test('O9: programs outlive backups that lack their secret or service, and end by a decision', async (t) => {
    const node = await nodeOf(clusterOf(t), 'a')
    await forAll(PROGRAMS, ({ name }) => node.owner.createService(name))
    await node.backUp('old')
    const wanted = await forAll(PROGRAMS, async (program) => {
      const later = { ...program, name: `${program.name}-later` }
      return [
        { program, ...(await node.owner.rotateService(program.name)), refusal: /secret_revoked/ },
        { program: later, ...(await node.owner.createService(later.name)), refusal: /service_not_found/ },
      ]
    })
    await node.backUp('no-instance')
    const all = wanted
      .flat()
      .map(({ program, secret, refusal }) => ({ ...instanceOf(t, program, secret, [node.url]), refusal }))
    await forAll(all, async ({ isLibrary, running, listed }) => {
      await listed(node.url)
      if (!isLibrary) return
      running.child.stdin?.write('\n')
      await listed(node.url, { version: '2' })
    })

    // A suspended program makes no attempts, each of which would double its next pause.
    for (const { running } of all) running.kill('SIGSTOP')
    await node.restore('old')
    await forAll(all, async ({ running, warned, refusal }) => {
      running.kill('SIGCONT')
      await warned(refusal)
      running.kill('SIGSTOP')
    })
    await node.restore('no-instance')
    await forAll(all, async ({ isLibrary, running, listed, ended }) => {
      running.kill('SIGCONT')
      await node.remove((await listed(node.url, isLibrary ? { version: '2' } : {})).entity_id)
      await ended(/removed|forbidden/)
    })
  })

  test('M9: programs repair a restored record, but not what the owner changed, and end by deregistration', async (t) => {
    const cluster = clusterOf(t)
    const node = await nodeOf(cluster, 'a')
    const tides = newServer('tides')
    const server = await serve({ '/mcp': tides.route })
    t.after(() => Promise.all([tides.close(), server.close()]))
    const current = { entity_url: `${server.url}/mcp`, tools: [{ name: 'high_water' }] }
    const registered = await forAll(PROGRAMS, async (program) => {
      const key = join(cluster.folder, `${program.name}.json`)
      const owner = new RollcallClient({ ...PATIENT, registries: [node.url], signer: await fileSigner(key) })
      const old = { name: program.name, entity_url: 'http://old.test', summary: 'old', tools: [{ name: 'old' }] }
      return { program, key, owner, id: (await owner.register(old)).entity_id }
    })
    await node.backUp('old')
    const all = registered.map(({ program, key, ...rest }) => {
      const variables = { NAME: program.name, URL: current.entity_url, ROLLCALL_REGISTRY_URL: node.url }
      return { ...rest, ...deploy(t, program, { ...variables, ROLLCALL_KEY: key }) }
    })
    await forAll(all, ({ listed }) => listed(node.url, { ...current, summary: 'ours' }))

    // The owner changes a field before the programs see the old record.
    for (const { running } of all) running.kill('SIGSTOP')
    await node.restore('old')
    await forAll(all, async ({ owner, id, running, listed, ended }) => {
      await owner.update(id, { summary: 'of the owner' })
      running.kill('SIGCONT')
      await listed(node.url, { ...current, summary: 'of the owner' })
      await owner.deregister(id)
      await ended(/deregistered/, 3)
    })
  })

  test('O9: programs with a revoked token outlive the loss of their records', async (t) => {
    const cluster = clusterOf(t)
    const node = await nodeOf(cluster, 'a', ['registration.policy=token'])
    const ROLLCALL_TOKEN_FILE = join(cluster.folder, 'token')
    const mint = async (): Promise<{ readonly id: string; readonly token: string }> => {
      const minted = JSON.parse(await node.command('token mint --cluster --scope register --json'))
      await writeFile(ROLLCALL_TOKEN_FILE, minted.token)
      return minted
    }
    const { id, token } = await mint()
    const services = await forAll(PROGRAMS, ({ name }) => node.owner.createService(name, { adminToken: token }))
    await node.backUp('no-instance')
    const all = PROGRAMS.map((program, at) =>
      instanceOf(t, program, services[at]?.secret ?? '', [node.url], { ROLLCALL_TOKEN_FILE }),
    )
    await forAll(all, ({ listed }) => listed(node.url))

    // A backup loses the records like their expiry, but at once.
    for (const { running } of all) running.kill('SIGSTOP')
    await node.restore('no-instance')
    await node.command(`token revoke ${id} --cluster --keep-instances`)
    for (const { running } of all) running.kill('SIGCONT')
    await forAll(all, ({ warned }) => warned(/the token \w+ was revoked.*(keeps running|tried again)/))
    // Only the Python program looks at its token every second.
    await all.find(({ name }) => name === 'python')?.warned(/token rejected/)
    await mint()
    await forAll(all, ({ listed }) => listed(node.url))
  })
})
