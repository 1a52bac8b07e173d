/** The steps of keycloak.faults.test.ts for `rollcall login` and `rollcall logout`. */
import assert from 'node:assert/strict'
import type { Page } from 'playwright-core'
import type { Desk, Running } from '../../packages/command/cli/test/command.ts'
import { age, fails, savedLogins, succeeds } from '../../packages/command/connection/test/login-support.ts'
import { stretched, until, within } from '../e2e/support/wait.ts'

interface Setup {
  /** Its variables name the node. */
  readonly desk: Desk
  /** Opens a page of Keycloak, and signs in as `engineer` of the team `payments`. */
  readonly signInAt: (url: string) => Promise<Page>
  /** Starts an instance of `payments/checkout`, without a token. */
  readonly startInstance: () => Running
}

const urlOf = async (login: Running): Promise<string> => {
  const line = /^ {2}(http\S+)\n/m
  await login.printed(line, stretched(30_000))
  return line.exec(login.stderr)?.[1] ?? ''
}

const finish = async (login: Running): Promise<void> => {
  const { stdout } = await succeeds(within(60_000, 'the login', login.ended))
  assert.match(stdout, /^logged in as +engineer \(\S+\/realms\/acme#\S+\)\n.*\nscopes +.*call.*\nteams +payments\n$/)
}

export const logInAndOut = async ({ desk, signInAt, startInstance }: Setup): Promise<void> => {
  const inBrowser = desk.start(['login'], { BROWSER: 'true' })
  await (await signInAt(await urlOf(inBrowser))).getByText('You can close this tab').waitFor()
  await finish(inBrowser)

  const [first] = savedLogins(desk)
  age(desk)
  const instance = startInstance()
  await until(30_000, 'the instance', async () => {
    const { stdout } = await desk.call(['resolve', 'payments/checkout', '--json'])
    return instance.hasEnded || stdout.includes('/by-login')
  })
  assert.ok(!instance.hasEnded, instance.stderr)
  instance.kill('SIGKILL')
  const [renewed] = savedLogins(desk)
  assert.notEqual(renewed.refreshToken, first.refreshToken)

  const { stdout } = await succeeds(desk.call(['logout', '--json']))
  assert.equal(JSON.parse(stdout).logged_out[0].revoked, true)
  await fails(desk.call(['service', 'list']), 4, /missing token/)

  const overSsh = desk.start(['login'], { SSH_CONNECTION: '127.0.0.1 50000 127.0.0.1 22' })
  const page = await signInAt(await urlOf(overSsh))
  await page.getByRole('button', { name: 'Yes' }).click()
  await finish(overSsh)
  await succeeds(desk.call(['service', 'list']))

  // A copy of the file from before the logout is useless.
  age(desk, { ...renewed, renewAtMs: 0, expiresAtMs: 0 })
  await fails(desk.call(['service', 'list']), 4, /has expired .*invalid_grant.*run `rollcall login`/)
}
