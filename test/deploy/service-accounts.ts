/** Lets pods log in at a node of the Helm chart. No kubelet runs, so this file fills the volumes that the server gives a pod. */
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { load } from 'js-yaml'
import type { Desk } from '../../packages/command/cli/test/command.ts'
import { serve } from '../clients/support/mcp-servers.ts'
import { createCheckout, outputOf, recipe } from '../e2e/support/login-recipes.ts'
import { NodeProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import type { ApiServer } from './api-server.ts'

interface Source {
  readonly serviceAccountToken?: { readonly audience?: string; readonly path: string }
  readonly configMap?: { readonly items: readonly [{ readonly path: string }] }
}

interface Container {
  readonly args?: readonly string[]
  readonly env: readonly { readonly name: string; readonly value?: string }[]
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[]
}

interface Spec {
  readonly containers: readonly [Container]
  readonly volumes?: readonly { readonly name: string; readonly projected?: { readonly sources: readonly Source[] } }[]
}

/** Creates a pod. Returns its container, and the folder that stands for the root of its file system. */
const startPod = async (desk: Desk, server: ApiServer, namespace: string, given: object) => {
  const [base, root] = [`/api/v1/namespaces/${namespace}`, desk.path(namespace)]
  if (namespace !== 'default') await server.send('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  await server.send('POST', `${base}/serviceaccounts`, { metadata: { name: 'default' } })
  const { spec } = await server.send<{ spec: Spec }>('POST', `${base}/pods`, { metadata: { name: 'pod' }, spec: given })
  const mint = async (audience: string | undefined): Promise<string> => {
    const request = {
      spec: { audiences: audience && [audience], boundObjectRef: { kind: 'Pod', apiVersion: 'v1', name: 'pod' } },
    }
    const path = `${base}/serviceaccounts/default/token`
    return (await server.send<{ status: { token: string } }>('POST', path, request)).status.token
  }
  const [container] = spec.containers
  for (const { name, mountPath } of container.volumeMounts) {
    const folder = join(root, mountPath)
    await mkdir(folder, { recursive: true })
    const sources = spec.volumes?.find((volume) => volume.name === name)?.projected?.sources ?? []
    for (const { serviceAccountToken: token, configMap } of sources) {
      if (token) await writeFile(join(folder, token.path), await mint(token.audience))
      if (configMap) await writeFile(join(folder, configMap.items[0].path), await readFile(server.authority))
    }
  }
  return { container, root }
}

/** `template` is the pod of the StatefulSet of the nodes. */
export const checkAccounts = async (desk: Desk, server: ApiServer, template: object): Promise<void> => {
  // The controller of a StatefulSet adds the volume of its claim.
  const volumes = [...((template as Spec).volumes ?? []), { name: 'data', emptyDir: {} }]
  const own = await startPod(desk, server, 'default', { ...template, volumes })
  const settings = (own.container.args ?? [])
    .slice(2)
    .map((arg) =>
      arg
        .replace('--set=', '')
        .replace('https://kubernetes.default.svc/', `${server.url}/`)
        .replaceAll('/var/run/', join(own.root, '/var/run/')),
    )
  const node = await new NodeProcess({ name: 'node', dataDir: join(own.root, 'data'), settings, join: [] }).start()
  const agent = await serve({ '/': (_, response) => response.end() })
  try {
    await node.ready()
    await checkPods(desk, server, node, agent.url)
  } finally {
    agent.close()
    await node.kill()
  }
}

const checkPods = async (desk: Desk, server: ApiServer, node: NodeProcess, url: string): Promise<void> => {
  const secret = await createCheckout(desk, node)
  const { spec } = load(recipe('Kubernetes', 'yaml', 1)) as { spec: object }
  const podIn = async (namespace: string) => {
    const { container, root } = await startPod(desk, server, namespace, spec)
    const files = Object.fromEntries(container.env.map(({ name, value = '' }) => [name, join(root, value)]))
    return { root, environment: { ...files, ROLLCALL_SERVICE: secret, ROLLCALL_REGISTRY_URL: node.url } }
  }
  const rejectionOf = async (file: string): Promise<string> => {
    const headers = { authorization: `Bearer ${await readFile(file, 'utf8')}` }
    const response = await fetch(`${node.url}/v1/login`, { headers })
    assert.equal(response.status, 200, node.log.join('\n'))
    return ((await response.json()) as { rejection: string }).rejection
  }
  const [payments, sales] = [await podIn('payments'), await podIn('sales')]
  const forTheApiServer = join(payments.root, '/var/run/secrets/kubernetes.io/serviceaccount/token')
  assert.match(await rejectionOf(forTheApiServer), /its audience is .*; expected rollcall/)

  const run = ['run', '--url', url, '--no-detect', '--check', 'none']
  const refused = await desk.call(run, sales.environment)
  assert.equal(refused.code, 4, refused.stderr)
  assert.match(refused.stderr, /matches no entry of access.grants.*sub = \["system:serviceaccount:sales:default"\]/)

  const instance = desk.start(run, payments.environment)
  const registered = /#system:serviceaccount:payments:default registered payments\/checkout/
  await until(30_000, 'registration', async () => {
    assert.ok(!instance.hasEnded, instance.stderr)
    return registered.test(await outputOf(desk, node, ['audit', 'log', '--data', node.dataDir]))
  })
}
