/** Runs Keycloak on loopback, with its data in memory. */
import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Running } from '../../packages/command/cli/test/command.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'

const HOME = process.env.KEYCLOAK_HOME ?? ''
const JAR = join(HOME, 'lib/quarkus-run.jar')
const START_MS = 180_000

/** Returns the reason to skip a test, if a program is missing. */
export const keycloakMissing = (): string | undefined => {
  if (HOME === '' || !existsSync(JAR)) return 'Keycloak not found; set KEYCLOAK_HOME to its unpacked distribution'
  return spawnSync('java', ['-version']).status === 0 ? undefined : 'java is not installed'
}

export interface Keycloak {
  readonly url: string
  /** Creates objects as an administrator, each at its path below `/admin/realms`. */
  create(objects: readonly (readonly [path: string, body: object])[]): Promise<void>
  stop(): Promise<void>
}

/** Writes only to `folder`. */
export const startKeycloak = async (folder: string): Promise<Keycloak> => {
  const [port, password] = [await freePort(), randomUUID()]
  const url = `http://127.0.0.1:${port}`
  const java = [
    // These options shorten the start, which is most of the life of the process.
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    '-Xms512m',
    '-Xmx1g',
    // `kc.sh` would first rebuild the server in its folder, which takes as long as the start.
    '-Dkc.config.built=true',
    `-Dkc.home.dir=${folder}`,
    `-Djava.io.tmpdir=${folder}`,
    '-Djava.util.logging.manager=org.jboss.logmanager.LogManager',
    '-Djava.util.concurrent.ForkJoinPool.common.threadFactory=io.quarkus.bootstrap.forkjoin.QuarkusForkJoinWorkerThreadFactory',
    '--add-opens=java.base/java.lang=ALL-UNNAMED',
  ]
  const env = {
    PATH: process.env.PATH,
    KC_HTTP_ENABLED: 'true',
    KC_HTTP_HOST: '127.0.0.1',
    KC_HTTP_PORT: String(port),
    KC_HOSTNAME: url,
    KC_CACHE: 'local',
    KC_DB_URL: 'jdbc:h2:mem:keycloak;DB_CLOSE_DELAY=-1;NON_KEYWORDS=VALUE',
    KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
    KC_BOOTSTRAP_ADMIN_PASSWORD: password,
    // Keycloak would look for SSSD on the bus of the machine.
    DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${join(folder, 'no-bus')}`,
  }
  const running = new Running(spawn('java', [...java, '-jar', JAR, 'start'], { cwd: folder, env }))
  killWithThisProcess(running.child)
  const stop = async (): Promise<void> => {
    running.kill('SIGKILL')
    await running.ended
  }
  const create: Keycloak['create'] = async (objects) => {
    for (const [path, object] of objects) {
      const headers = { authorization: `Bearer ${await adminToken()}`, 'content-type': 'application/json' }
      const response = await fetch(`${url}/admin/realms${path}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(object),
      })
      assert.equal(response.status, 201, await response.text())
    }
  }
  let refreshToken: string | undefined
  /** A token lasts a minute, which a busy machine can exceed. A renewal saves the hash of the password. */
  const adminToken = async (): Promise<string> => {
    const grant: Record<string, string> =
      refreshToken === undefined
        ? { grant_type: 'password', username: 'admin', password }
        : { grant_type: 'refresh_token', refresh_token: refreshToken }
    const body = new URLSearchParams({ client_id: 'admin-cli', ...grant })
    const response = await fetch(`${url}/realms/master/protocol/openid-connect/token`, { method: 'POST', body })
    const text = await response.text()
    assert.equal(response.status, 200, text)
    const tokens = JSON.parse(text) as { access_token: string; refresh_token: string }
    refreshToken = tokens.refresh_token
    return tokens.access_token
  }
  try {
    await until(START_MS, 'start of Keycloak', async () => running.hasEnded || running.stdout.includes('Listening on'))
    assert.ok(!running.hasEnded, running.stdout + running.stderr)
  } catch (error) {
    await stop()
    throw error
  }
  return { url, create, stop }
}
