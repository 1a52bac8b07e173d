import type { CanJson } from '@rollcall/answers'
import type { Invocation } from '@rollcall/connection'
import { EXIT, facts } from '@rollcall/terminal'
import type { Command } from 'commander'
import { ruleInWords } from '../words/rules.ts'

/** `rollcall can`: says whether a call would be allowed, and which rule decides. It calls nothing. */
export const can = (
  command: Command,
): ((invocation: Invocation, first: string, second?: string) => Promise<number>) => {
  command
    .description('say whether a team may call a tool, and which rule decides; exits with 1 if it may not')
    .usage('[options] [team] <tool>')
    .argument('<team>', 'name of a team, or callers for a token without one; leave it out to ask about your own token')
    .argument('[tool]', 'TEAM/NAME:TOOL, or TEAM/NAME for any use of the service')
  return async ({ terminal, connection }, first, second) => {
    const query = new URLSearchParams(second === undefined ? { target: first } : { caller: first, target: second })
    const answer = (await terminal.progress(
      'asking',
      connection.client().read(`/v1/can?${query}`),
    )) as unknown as CanJson
    const { allowed, target, reason, rule, guards, obstacle = '', remedy = '' } = answer
    const who = second === undefined ? 'you' : answer.caller
    terminal.result({
      json: answer,
      quiet: [allowed ? 'yes' : 'no'],
      human: [
        allowed ? `yes, ${who} can call ${target}: ${reason}` : `no, ${who} cannot call ${target}: ${reason}`,
        ...facts([
          ['rule', rule ? ruleInWords(rule) : ''],
          ['guard', guards.map((guard) => `${guard} still decides each call`).join('; ')],
          ['but now', obstacle],
          ['remedy', remedy],
        ]),
      ],
    })
    if (allowed) return EXIT.ok
    return answer.refusal === 'not_found' ? EXIT.notFound : EXIT.failed
  }
}
