/** The checks that the watchers of a callable service make for `rollcall doctor`, because only they reach its server. */
import type { DiagnosisJson } from '@rollcall/answers'
import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { STEP_NAMES, type StepName } from '@rollcall/protocol'
import { EXIT } from '@rollcall/terminal'
import { type Check, type Finding, failed, notApplicable, passed } from './checks.ts'

const TIMEOUT_MS = 20_000
const REMEDIES: Readonly<Record<StepName, string>> = {
  address:
    "Check that the watcher and the server run. Otherwise correct the url, connect or headers of the service, or the address in an agent's card.",
  provider: 'Correct the issuer of the service if it has one, and check that its watcher reaches the provider.',
  client: 'Correct client_id and client_secret of the service.',
  redirect: "Make the client at the provider allow this redirect URI and the service's scopes.",
}

export const wayOfCalls = (
  connection: Connection,
  registry: string,
  serviceId: () => string | undefined,
): readonly Check[] => {
  let asked: Promise<DiagnosisJson> | undefined
  const run = async (name: StepName): Promise<Finding | undefined> => {
    const id = serviceId()
    if (id === undefined) return undefined
    try {
      asked ??= connection.clientOf([registry], undefined, { timeoutMs: TIMEOUT_MS }).diagnoseService(id)
      const { steps } = await asked
      const tried = steps.filter(({ step }) => step === name)
      const bad = tried.find(({ ok }) => !ok)
      if (bad) return failed(`at the watcher ${bad.watcher}: ${bad.text}`, REMEDIES[name], EXIT.failed)
      return tried[0] && passed(tried[0].text)
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      return name === 'address' ? notApplicable(error.message) : undefined
    }
  }
  return STEP_NAMES.map((name) => ({ name, requires: [], run: () => run(name) }))
}
