import type { ConfirmationJson } from '@rollcall/answers'
import {
  developerInUse,
  type Invocation,
  requireDone,
  riskOfLoss,
  type StrictOptions,
  withStrictOption,
} from '@rollcall/connection'
import { ago, durationMs } from '@rollcall/terminal'
import type { Command } from 'commander'
import { fullNameOf, SERVICE_ARGUMENT, secretViews } from '../words/service.ts'

/** `rollcall service rotate`: replaces the secret of a service. Its name and history stay. */
export const serviceRotate = (command: Command) => {
  command
    .description('replace the secret of a service; earlier secrets and their instances expire after an overlap')
    .argument('<service>', SERVICE_ARGUMENT)
    .option('--overlap <time>', 'time for which earlier secrets stay valid, 0 after a leak (default: 10m)', durationMs)
  withStrictOption(command)
  return async (
    { terminal, connection }: Invocation,
    name: string,
    { overlap, ...strictness }: StrictOptions & { readonly overlap?: number },
  ): Promise<undefined> => {
    const developer = await developerInUse(connection)
    const options = overlap === undefined ? {} : { overlapMs: overlap }
    terminal.ifUnfinished('Nobody has the new secret. Repeat the command for another one.')
    const rotated = await terminal.change(`replaced the secret of ${name}`, developer.rotateService(name, options))
    const until = rotated.service.keys
      .flatMap((key) => key.until ?? [])
      .sort()
      .at(-1)
    const end = until === undefined ? 'now' : `${ago(until, Date.now())}, at ${until}`
    const spread = rotated.service as ConfirmationJson
    const views = secretViews(connection, rotated, `Rotated the service ${fullNameOf(rotated.service)}.`)
    await terminal.secret({ ...views, human: [...riskOfLoss(spread), ...views.human] })
    requireDone(
      terminal,
      strictness,
      { spread },
      'Until then they refuse the new secret. If you rotate there too, rotate once more afterwards.',
    )
    terminal.note(`earlier secrets and their instances expire ${end}`)
  }
}
