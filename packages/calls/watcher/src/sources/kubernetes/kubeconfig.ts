/** Finds the API server and the login where kubectl does: in KUBECONFIG, in ~/.kube/config, or in the pod. */

import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { readInputFile } from '@rollcall/identity/node'
import { type Json, type JsonObject, quoteText } from '@rollcall/protocol'
import { type Environment, UsageError } from '../../input.ts'
import { BoundedYaml } from '../bounded-yaml.ts'
import { TextError } from '../file-limits.ts'
import { objectIn, objectsIn } from '../keys.ts'
import { readLargeText } from '../services-file.ts'

/** A cluster or user of a kubeconfig. */
export interface Section {
  readonly members: JsonObject
  /** Paths are relative to the file that has them. */
  readonly folder: string
}

export interface Kubeconfig {
  readonly server: URL
  readonly cluster: Section
  readonly user: Section
  /** The server is a cluster IP, which no proxy reaches, even if it looks public. */
  readonly isInternal?: boolean
}

const POD_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount'
/** Without these, the watcher would take another way or act as another user than its owner has configured. */
const UNSUPPORTED = ['proxy-url', 'auth-provider', 'username', 'as']

/** @throws UsageError */
export const findKubeconfig = (environment: Environment): Kubeconfig => {
  const named = environment.KUBECONFIG?.split(delimiter).filter(Boolean) ?? []
  const paths = named.length > 0 ? named : [join(environment.HOME || homedir(), '.kube', 'config')]
  const files = paths.filter((path) => existsSync(path)).map(readFile)
  if (files.length > 0) return currentContext(files)
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = environment
  if (!host) throw new UsageError(`no cluster found: there is no ${paths.join(' or ')}, and this is no pod`)
  return {
    server: serverOf(`https://${host.includes(':') ? `[${host}]` : host}:${port}`),
    cluster: { members: { 'certificate-authority': 'ca.crt' }, folder: POD_FOLDER },
    user: { members: { tokenFile: 'token' }, folder: POD_FOLDER },
    isInternal: isIP(host) !== 0,
  }
}

/** Returns what a member gives as `NAME-data`, or in the file `NAME`. Reads it anew, because such files rotate. */
export const contentOf = ({ members, folder }: Section, name: string): Buffer | undefined => {
  const [data, path] = [members[`${name}-data`], members[name]]
  if (data) return Buffer.from(String(data), 'base64')
  return path ? readInputFile(resolve(folder, String(path))) : undefined
}

const readFile = (path: string): Section => {
  let text = ''
  try {
    text = readLargeText(path)
    return { members: objectIn(new BoundedYaml(text).top as Json), folder: dirname(resolve(path)) }
  } catch (error) {
    if (error instanceof UsageError || !(error instanceof Error)) throw error
    throw new UsageError(
      error instanceof TextError ? error.locatedIn(text, path) : `cannot read ${path}: ${error.message}`,
    )
  }
}

/** The first file that has a name wins. */
const currentContext = (files: readonly Section[]): Kubeconfig => {
  const find = (kind: string, name: unknown): Section => {
    for (const { members, folder } of files) {
      const found = objectsIn(members[`${kind}s`]).find((item) => item.name === name)
      if (found !== undefined) return { members: objectIn(found[kind]), folder }
    }
    throw new UsageError(`the kubeconfig has no ${kind} ${quoteText(String(name ?? ''))}`)
  }
  const current = files.map(({ members }) => members['current-context']).find(Boolean)
  if (current === undefined)
    throw new UsageError('the kubeconfig has no current context; use `kubectl config use-context`')
  const context = find('context', current).members
  const cluster = find('cluster', context.cluster)
  const user = context.user ? find('user', context.user) : { members: {}, folder: '' }
  const unsupported = UNSUPPORTED.find((name) => cluster.members[name] ?? user.members[name])
  if (unsupported !== undefined)
    throw new UsageError(
      `${unsupported} in the kubeconfig is not supported; use a context that points to \`kubectl proxy\``,
    )
  return { server: serverOf(String(cluster.members.server)), cluster, user }
}

const serverOf = (text: string): URL => {
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) return new URL(text)
  throw new UsageError('the server of the cluster is not an http or https URL')
}
