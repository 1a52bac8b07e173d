/** The name under which a selection lists a tool. It depends only on the tool and its service, so adding a server renames nothing. */
import { createHash } from 'node:crypto'
import type { RuleScope } from '@rollcall/protocol'

/** What the strictest providers of models accept. */
export const CHARS_MAX = 64
const HASH_CHARS = 8
/** Room for the team and the service, if the tool needs the rest. */
const PREFIX_CHARS_MIN = 20
/** Team and service have no underscore, so no two tools give the same plain name. */
const PLAIN = /^[a-z][a-z0-9-]*_[a-z0-9-]+_$/
const HASHED = /-[0-9a-f]{8}$/

const plain = (text: string): string => text.replace(/[^\w-]+/g, '_')

/** Such as `payments_ledger_list_invoices`. A name that had to be changed or cut ends with a hash, which keeps it apart from all others. */
export const listedName = ({ team, service }: RuleScope, tool: string): string => {
  const prefix = `${team}_${service}_`
  const whole = prefix + tool
  if (PLAIN.test(prefix) && whole.length <= CHARS_MAX && plain(tool) === tool && !HASHED.test(tool)) return whole
  const hash = createHash('sha256')
    .update(JSON.stringify([team, service, tool]))
    .digest('hex')
  const [room, own] = [CHARS_MAX - HASH_CHARS - 1, plain(tool)]
  const start = plain(prefix)
    .slice(0, -1)
    .slice(0, Math.max(PREFIX_CHARS_MIN, room - own.length - 1))
  return `${`${start}_${own}`.slice(0, room)}-${hash.slice(0, HASH_CHARS)}`
}
