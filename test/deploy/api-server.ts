/** Runs the API server of Kubernetes and its etcd on loopback. No controller runs, so objects are only validated and stored. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Running } from '../../packages/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'

export interface ApiServer {
  /** File with which Helm finds the server. */
  readonly kubeconfig: string
  /** Returns a stored object. */
  readonly read: <T>(path: string) => Promise<T>
}

const START_MS = 60_000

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

  const read = async <T>(path: string): Promise<T> => {
    const request = get(server + path, { ca: await readFile(authority), headers: { authorization: `Bearer ${token}` } })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const body = await text(response)
    assert.equal(response.statusCode, 200, body)
    return JSON.parse(body)
  }
  const programs = [
    start('etcd', {
      'data-dir': join(folder, 'etcd'),
      'listen-client-urls': store,
      'advertise-client-urls': store,
      'listen-peer-urls': peer,
      'unsafe-no-fsync': true,
    }),
    start('kube-apiserver', {
      'etcd-servers': store,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      // The reconciler rejects loopback addresses.
      'endpoint-reconciler-type': 'none',
      'secure-port': port,
      'cert-dir': folder,
      'token-auth-file': tokenFile,
      'service-account-key-file': keyFile,
      'service-account-signing-key-file': keyFile,
      'service-account-issuer': server,
      'service-cluster-ip-range': '10.0.0.0/24',
      'watch-cache': false,
    }),
  ]
  try {
    // Services get their addresses only when the server has created its own.
    const { value: state } = await until(START_MS, 'the API server is ready', async () => {
      const failed = programs.find(({ hasEnded }) => hasEnded)
      if (failed !== undefined) return failed.stderr
      await read('/api/v1/namespaces/default/services/kubernetes')
      return 'ready'
    })
    assert.equal(state, 'ready')
    await work({ kubeconfig, read })
  } finally {
    for (const program of programs) program.kill('SIGKILL')
    await Promise.all(programs.map(({ ended }) => ended))
  }
}

const start = (program: string, flags: Readonly<Record<string, string | number | boolean>>): Running => {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  // Fewer garbage collections save processor time.
  return new Running(spawn(program, args, { env: { PATH: process.env.PATH, GOGC: '400' } }))
}
