/** Derives the addresses of a node that the operator has not set from the one that they have, `node.address`. */
import { networkInterfaces } from 'node:os'
import { formatHostPort } from '@rollcall/protocol'
import { multiaddrOf, type SettingValue } from '@rollcall/settings'
import type { SettingKey } from './settings.ts'

const LISTENERS = ['http.listen', 'mesh.listen', 'metrics.listen', 'relay.listen'] as const

const hasIpv6 = (): boolean =>
  Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ family }) => family === 'IPv6'))

export const deriveAddresses = (values: Map<SettingKey, SettingValue>, sources: Map<SettingKey, string>): void => {
  const textOf = (key: SettingKey): string => String(values.get(key))
  const derive = (key: SettingKey, value: SettingValue): void => {
    if (sources.get(key) !== 'default') return
    values.set(key, value)
    sources.set(key, 'follows from node.address')
  }
  const host = textOf('node.address')
  if (host !== '') {
    derive('http.listen', textOf('http.listen').replace('127.0.0.1', '[::]'))
    derive('mesh.listen', textOf('mesh.listen').replace('/ip4/127.0.0.1', '/ip6/::'))
    const httpPort = Number(textOf('http.listen').split(':').at(-1))
    const meshPort = Number(textOf('mesh.listen').split('/')[4])
    const scheme = textOf('http.tls_key_file') === '' ? 'http' : 'https'
    // Port 0 lets the system choose, which it has not done yet.
    if (httpPort > 0)
      derive('http.public_url', new URL(`${scheme}://${formatHostPort({ host, port: httpPort })}`).origin)
    if (meshPort > 0) derive('mesh.announce', [multiaddrOf({ host, port: meshPort })])
  }
  // `::` takes IPv4 too, and so means all interfaces. A kernel without IPv6 refuses it.
  for (const key of LISTENERS) {
    const forIpv4 = textOf(key)
      .replace(/^\[::\]:/, '0.0.0.0:')
      .replace('/ip6/::/', '/ip4/0.0.0.0/')
    if (forIpv4 !== textOf(key) && !hasIpv6()) values.set(key, forIpv4)
  }
}
