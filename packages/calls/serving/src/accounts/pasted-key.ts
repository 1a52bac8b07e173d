/** People copy a key together with what surrounds it in the manual of its server. */

import { hasCallerSecret } from '../logins/caller-values.ts'
import type { ForCallers } from '../types.ts'

const unquoted = (text: string): string => /^["'`“‘]([^"'`]+)["'`”’],?$/.exec(text.trim())?.[1]?.trim() ?? text.trim()

/** Removes quotes, the name of the header or variable, and a scheme that the server would get twice or does not want. */
export const keyIn = (pasted: string, { headers, env }: Partial<ForCallers> = {}): string => {
  const places = Object.entries({ ...headers, ...env }).filter(([, template]) => hasCallerSecret(template))
  const whole = unquoted(pasted)
  const [, name = '', value = ''] = /^(?:export +)?"?([\w-]+)"? *[:=] *(.+)$/.exec(whole) ?? []
  const isNamed = ['authorization', ...places.map(([one]) => one.toLowerCase())].includes(name.toLowerCase())
  const key = isNamed ? unquoted(value) : whole
  const [, scheme, rest = ''] = /^(\w+) +(\S.*)$/.exec(key) ?? []
  // With `Authorization: ${caller.secret}`, the scheme is the person's to give.
  const isNeedless = ([place, template]: readonly [string, string]): boolean =>
    template.toLowerCase().startsWith(`${scheme?.toLowerCase()} `) ||
    (/^bearer$/i.test(scheme ?? '') && /key|token/i.test(place) && !/auth|header/i.test(place))
  return scheme !== undefined && places.every(isNeedless) ? unquoted(rest) : key
}
