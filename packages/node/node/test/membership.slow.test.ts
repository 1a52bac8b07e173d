import assert from 'node:assert/strict'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { CLUSTER_KEY_FILE } from '@rollcall/data'
import {
  type Config,
  createClusterKey,
  invite,
  parseInvitation,
  type RunningNode,
  StartError,
  startNode,
} from '@rollcall/node'
import { configIn, newFolder, removeFolders, until } from './node-kit.ts'

after(removeFolders)

/** Configuration of a node without cluster settings. */
const freshConfig = (folder: string, ...set: string[]): Config => configIn(folder, 'mesh.cluster_key_file=', ...set)

const withNodes = async (
  use: (start: (...node: Parameters<typeof startNode>) => Promise<RunningNode>) => Promise<void>,
): Promise<void> => {
  const nodes: RunningNode[] = []
  try {
    await use(async (...node) => {
      const running = await startNode(...node)
      nodes.push(running)
      return running
    })
  } finally {
    for (const node of nodes) await node.stop()
  }
}

const invitationOf = async (config: Config, options: Partial<Parameters<typeof invite>[1]> = {}) => {
  const { invitation } = await invite(config, { nowMs: Date.now(), ...options })
  const parsed = parseInvitation(invitation)
  return parsed.ok ? parsed.value : assert.fail(parsed.message)
}

const connectedPeers = (node: RunningNode): string[] =>
  node.registry.cluster.view().nodes.flatMap(({ id, connected, self }) => (connected && !self ? [id] : []))

describe('C4: a node without a cluster key creates one', () => {
  test('other nodes are rejected by default', () =>
    withNodes(async (start) => {
      const folder = newFolder()
      const node = await start(freshConfig(folder))
      assert.ok(existsSync(join(folder, CLUSTER_KEY_FILE)))
      const joins = `mesh.join=${node.meshAddresses[0]}`
      const stranger = await start(freshConfig(newFolder(), joins))
      const sameKey = `mesh.cluster_key_file=${join(folder, CLUSTER_KEY_FILE)}`
      const member = await start(freshConfig(newFolder(), joins, sameKey))
      await until('the member is connected', () => (connectedPeers(node).length > 0 ? true : undefined))
      assert.deepEqual(connectedPeers(node), [member.registry.cluster.nodeId])
      assert.deepEqual(connectedPeers(stranger), [])
    }))

  test('nodes that start at the same time with the same file get the same key', async () => {
    const path = join(newFolder(), 'shared', CLUSTER_KEY_FILE)
    const signers = await Promise.all(Array.from({ length: 20 }, () => createClusterKey(path)))
    assert.equal(new Set(signers.map(({ publicKey }) => Buffer.from(publicKey).toString('hex'))).size, 1)
  })
})

describe('C1: a new node joins with an invitation', () => {
  test('it needs no other setting, and no invitation at later starts', () =>
    withNodes(async (start) => {
      const folder = newFolder()
      const node = await start(freshConfig(folder))
      const invitation = await invitationOf(freshConfig(folder), { addresses: node.meshAddresses })
      const guestFolder = newFolder()
      const guest = await start(freshConfig(guestFolder), { invitation })
      await until('the guest is connected', () => (connectedPeers(guest).length > 0 ? true : undefined))
      assert.equal(existsSync(join(guestFolder, CLUSTER_KEY_FILE)), false, 'it can admit nobody')
      await guest.stop()
      const again = await start(freshConfig(guestFolder))
      assert.equal(again.registry.cluster.nodeId, guest.registry.cluster.nodeId)
      await until('it is connected again', () => (connectedPeers(again).length > 0 ? true : undefined))
    }))

  test('an existing node joins only with an invitation for its own id', () =>
    withNodes(async (start) => {
      const [folder, loneFolder] = [newFolder(), newFolder()]
      const node = await start(freshConfig(folder))
      const lone = await start(freshConfig(loneFolder))
      await lone.stop()
      const options = { addresses: node.meshAddresses }
      const forAnother = await invitationOf(freshConfig(folder), options)
      await assert.rejects(startNode(freshConfig(loneFolder), { invitation: forAnother }), (error) => {
        assert.ok(error instanceof StartError)
        assert.match(error.message, new RegExp(`rollcall cluster invite ${lone.registry.cluster.nodeId}`))
        return true
      })
      const forIt = await invitationOf(freshConfig(folder), { ...options, nodeId: lone.registry.cluster.nodeId })
      const joined = await start(freshConfig(loneFolder), { invitation: forIt })
      await until('it is connected', () => (connectedPeers(joined).length > 0 ? true : undefined))
      await joined.stop()
      const again = await start(freshConfig(loneFolder))
      await until('its old cluster key changes nothing', () => (connectedPeers(again).length > 0 ? true : undefined))
    }))

  test('an incomplete invitation is malformed', async () => {
    const folder = newFolder()
    await createClusterKey(join(folder, CLUSTER_KEY_FILE))
    const { invitation } = await invite(freshConfig(folder), { nowMs: Date.now() })
    for (const text of ['', 'x', invitation.slice(0, -5), invitation.slice(5), `${invitation}AAAA`]) {
      const parsed = parseInvitation(text)
      assert.equal(parsed.ok ? 'ok' : parsed.code, 'malformed', text)
    }
    assert.ok(parseInvitation(` ${invitation}\n`).ok)
  })

  test('invitations require the cluster key', async () => {
    await assert.rejects(invite(freshConfig(newFolder()), { nowMs: 0 }), /no cluster key at/)
    const folder = newFolder()
    const path = join(folder, CLUSTER_KEY_FILE)
    await createClusterKey(path)
    writeFileSync(path, 'short')
    await assert.rejects(invite(freshConfig(folder), { nowMs: 0 }), /expected 32 bytes, got 5/)
  })
})
