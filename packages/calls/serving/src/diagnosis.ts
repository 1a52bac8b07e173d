/** Tries the way of a call for `rollcall doctor`, from where the watcher runs. No tool runs, and no agent gets a task (R16). */
import { reasonOf } from '@rollcall/client'
import type { DiagnosisStep, StepName } from '@rollcall/protocol'
import { hideSecrets, LoginRefused, Refused, untilAborted } from '@rollcall/upstream'
import type { Connecting } from './accounts/connecting.ts'
import { dependsOnCaller, WatcherAccess } from './logins/access.ts'
import { WATCHER } from './logins/caller-values.ts'
import type { ServerLogins } from './logins/server-logins.ts'
import type { CalledServer } from './sessions/called-server.ts'
import { tryServer } from './sessions/try-server.ts'

export interface Diagnosed {
  readonly server: CalledServer
  readonly logins: ServerLogins
  readonly connecting: Connecting | undefined
  readonly redirectUri: string
  /** Removes the owner's secrets. */
  clean(text: string): string
}

/** An edge node waits 15 s for the whole answer. */
const LIMIT_MS = 11_000

/** Ends with the first step that fails. Never rejects. */
export const diagnose = async (diagnosed: Diagnosed): Promise<readonly DiagnosisStep[]> => {
  const { server, logins, connecting, redirectUri, clean } = diagnosed
  const [steps, signal] = [[] as DiagnosisStep[], AbortSignal.timeout(LIMIT_MS)]
  const access = dependsOnCaller(logins) ? new WatcherAccess(logins, logins.kind && logins.reader()) : undefined
  let step: StepName = 'address'
  const note = (ok: boolean, text: string): void => {
    const secrets = [...(access?.secrets ?? []), logins.target.oauth?.client?.client_secret ?? []].flat()
    steps.push({ step, ok, text: clean(hideSecrets(text, secrets)) })
  }
  const run = async (): Promise<void> => {
    // A local server has no address, and may be able to run only once.
    if (server.local === undefined) note(true, await tryAddress(diagnosed, access, signal))
    if (connecting === undefined || logins.target.oauth === undefined) return
    step = 'provider'
    const { findProvider, tryClient, tryRedirect } = await import('./logins/oauth.ts')
    const provider = await findProvider(logins.server)
    note(
      true,
      provider.metadata
        ? `its provider is ${provider.metadata.issuer}`
        : 'it has no metadata, so the paths /authorize and /token are assumed',
    )
    step = 'client'
    const begun = await connecting.prepare(provider, WATCHER.caller, redirectUri, 'rollcall-doctor')
    note(true, await tryClient(logins.server, begun))
    step = 'redirect'
    note(true, await tryRedirect(logins.server, begun))
  }
  await untilAborted(signal, run()).catch((error: unknown) =>
    note(false, signal.aborted ? `no answer within ${LIMIT_MS / 1_000} s` : reasonOf(error)),
  )
  return [...steps]
}

const tryAddress = async (
  { server, logins }: Diagnosed,
  identity: WatcherAccess | undefined,
  signal: AbortSignal,
): Promise<string> => {
  try {
    return await tryServer(server, { caller: WATCHER.caller, identity }, signal)
  } catch (error) {
    const wantsLogin =
      error instanceof LoginRefused || (error instanceof Refused && error.failure.code === 'login_required')
    if (wantsLogin && logins.kind !== undefined && identity?.credential === undefined)
      return 'its server needs a login, and no member of its team has one at this watcher'
    throw error
  }
}
