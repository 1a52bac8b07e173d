import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Certificate {
  /** Private key (PEM). */
  readonly key: string
  /** Certificate (PEM). */
  readonly cert: string
  readonly keyFile: string
  readonly certFile: string
}

/** Creates a self-signed certificate for 127.0.0.1, localhost and a name in a folder. Returns undefined without openssl. */
export const selfSigned = (folder: string, name?: string): Certificate | undefined => {
  const [keyFile, certFile] = [join(folder, 'tls.key'), join(folder, 'tls.pem')]
  const request = ['req', '-x509', '-newkey', 'ed25519', '-nodes', '-days', '2', '-subj', '/CN=127.0.0.1']
  const names = ['-addext', `subjectAltName=IP:127.0.0.1,DNS:localhost${name ? `,DNS:${name}` : ''}`]
  const { status } = spawnSync('openssl', [...request, ...names, '-keyout', keyFile, '-out', certFile])
  if (status !== 0) return undefined
  return { key: readFileSync(keyFile, 'utf8'), cert: readFileSync(certFile, 'utf8'), keyFile, certFile }
}
