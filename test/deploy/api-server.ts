/** Runs the API server of Kubernetes and its etcd on loopback. No controller runs, so objects are only validated and stored. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Running } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'

export interface ApiServer {
  /** File with which Helm finds the server. */
  readonly kubeconfig: string
  readonly url: string
  /** File with the certificate of the server. */
  readonly authority: string
  /** Returns a stored object. */
  readonly read: <T>(path: string) => Promise<T>
  /** Sends a request as an administrator. A PATCH is a JSON merge patch. */
  readonly send: <T>(method: string, path: string, body?: object) => Promise<T>
  /** Makes etcd forget all older versions, as it does every five minutes. */
  readonly compact: () => Promise<void>
  /** Kills the server, runs `meanwhile`, and starts the server again. */
  readonly restart: (meanwhile: () => Promise<void>) => Promise<void>
}

const START_MS = 60_000
const VERSION_FLAGS = { helm: 'version', etcd: '--version', 'kube-apiserver': '--version' }

/** Returns the reason to skip a test, if a program is missing. */
export const withoutKubernetes = (): string | false => {
  const [missing] = Object.entries(VERSION_FLAGS).find(([name, flag]) => spawnSync(name, [flag]).status !== 0) ?? []
  return missing !== undefined && `${missing} is not installed`
}

/** Runs `work` with a new server that keeps its files in `folder`. */
export const withApiServer = async (folder: string, work: (server: ApiServer) => Promise<void>): Promise<void> => {
  const [store, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`]
  const port = await freePort()
  const server = `https://127.0.0.1:${port}`
  const token = randomUUID()
  const [keyFile, tokenFile] = [join(folder, 'accounts.key'), join(folder, 'tokens.csv')]
  const [authority, kubeconfig] = [join(folder, 'apiserver.crt'), join(folder, 'kubeconfig')]
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  await writeFile(keyFile, privateKey.export({ format: 'pem', type: 'sec1' }))
  await writeFile(tokenFile, `${token},test,test,system:masters\n`)
  const access = {
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server, 'certificate-authority': authority } }],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  }
  await writeFile(kubeconfig, JSON.stringify(access), { mode: 0o600 })

  const send = async <T>(method: string, path: string, object?: object): Promise<T> => {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { authorization: `Bearer ${token}`, 'content-type': type }
    const request = httpsRequest(server + path, { method, ca: await readFile(authority), headers })
    const [response] = (await once(request.end(JSON.stringify(object)), 'response')) as [IncomingMessage]
    const body = await text(response)
    assert.ok(Number(response.statusCode) < 300, body)
    return JSON.parse(body)
  }
  const read = <T>(path: string): Promise<T> => send('GET', path)
  const etcd = start('etcd', {
    'data-dir': join(folder, 'etcd'),
    'listen-client-urls': store,
    'advertise-client-urls': store,
    'listen-peer-urls': peer,
    'unsafe-no-fsync': true,
  })
  const flags = {
    'etcd-servers': store,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    // The reconciler rejects loopback addresses.
    'endpoint-reconciler-type': 'none',
    'secure-port': port,
    'cert-dir': folder,
    'token-auth-file': tokenFile,
    'authorization-mode': 'RBAC',
    'service-account-key-file': keyFile,
    'service-account-signing-key-file': keyFile,
    // The default of kubeadm. It is only a name in tokens.
    'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
    // A test can listen at the address of a Service.
    'service-cluster-ip-range': '127.88.0.0/20',
    'watch-cache': false,
  }
  let api = start('kube-apiserver', flags)
  const ready = async (): Promise<void> => {
    // Services get their addresses only when the server has created its own.
    const { value: state } = await until(START_MS, 'the API server is ready', async () => {
      const failed = [etcd, api].find(({ hasEnded }) => hasEnded)
      if (failed !== undefined) return failed.stderr
      await read('/api/v1/namespaces/default/services/kubernetes')
      return 'ready'
    })
    assert.equal(state, 'ready')
  }
  const compact = async (): Promise<void> => {
    const { metadata } = await read<{ metadata: { resourceVersion: string } }>('/api/v1/services?limit=1')
    const body = JSON.stringify({ revision: metadata.resourceVersion })
    assert.equal((await fetch(`${store}/v3/kv/compaction`, { method: 'POST', body })).status, 200)
  }
  const restart = async (meanwhile: () => Promise<void>): Promise<void> => {
    api.kill('SIGKILL')
    await api.ended
    await meanwhile()
    api = start('kube-apiserver', flags)
    await ready()
  }
  try {
    await ready()
    await work({ kubeconfig, url: server, authority, read, send, compact, restart })
  } finally {
    for (const program of [etcd, api]) program.kill('SIGKILL')
    await Promise.all([etcd.ended, api.ended])
  }
}

const start = (program: string, flags: Readonly<Record<string, string | number | boolean>>): Running => {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  // Fewer garbage collections save processor time.
  const child = spawn(program, args, { env: { PATH: process.env.PATH, GOGC: '400' } })
  killWithThisProcess(child)
  return new Running(child)
}
