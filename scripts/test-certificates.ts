/**
 * With `NODE_EXTRA_CA_CERTS`, as behind a company's proxy, every Node process parses all certificates when it starts, which takes
 * a fifth of a second. Tests start thousands of processes, and of those only npm and the download of a model reach another machine.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'

/** Takes the variable out of the environment, and gives npm the same certificates in a file in `folder`. */
export function leaveCertificatesToNpm(folder: string): void {
  const { env } = process
  if (env.NODE_EXTRA_CA_CERTS === undefined || !existsSync(env.NODE_EXTRA_CA_CERTS)) return
  const file = join(folder, 'certificates.pem')
  writeFileSync(file, [...rootCertificates, readFileSync(env.NODE_EXTRA_CA_CERTS, 'utf8')].join('\n'))
  env.npm_config_cafile ??= file
  delete env.NODE_EXTRA_CA_CERTS
}
