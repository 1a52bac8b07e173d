/** Creates entries with chosen times, as peers could send them. */
import {
  type EntityRecord,
  type JsonObject,
  makeRecord,
  makeTombstone,
  type Operation,
  recordWith,
  type Tombstone,
} from '@rollcall/protocol'
import type { Owner } from './keys.ts'
import { deregistration, registration, update, zyndDeregister, zyndRegister, zyndUpdate } from './operations.ts'
import { unwrap } from './unwrap.ts'

const once = <T>(made: Map<string, T>, key: string, make: () => T): T => {
  const known = made.get(key)
  if (known !== undefined) return known
  const value = make()
  made.set(key, value)
  return value
}

const operations = new Map<string, Operation>()

export interface RecordSaid {
  readonly registeredAtMs: number
  readonly name?: string
  readonly form?: Operation['form']
  readonly updates?: readonly { readonly atMs: number; readonly fields: JsonObject }[]
}

/** Returns one text per time, so that two entries can share a registration. */
export const recordOf = (owner: Owner, said: RecordSaid): EntityRecord => {
  const { registeredAtMs, name = 'an agent', form = 'native', updates = [] } = said
  const operation = (kind: string, atMs: number, make: () => Operation): Operation => {
    const made = once(operations, `${owner.id} ${form} ${atMs} ${kind}`, make)
    return form === 'native' ? made : { ...made, acceptedAtMs: atMs }
  }
  const first = operation(name, registeredAtMs, () =>
    form === 'native' ? registration(owner, registeredAtMs, { name }) : zyndRegister(owner, { name }),
  )
  const record = unwrap(makeRecord({ id: owner.id, publicKey: owner.signer.publicKey, operations: [first] }))
  const others = updates.map(({ atMs, fields }) =>
    operation(JSON.stringify(fields), atMs, () =>
      form === 'native' ? update(owner, atMs, { fields }) : zyndUpdate(owner, fields),
    ),
  )
  return others.length === 0 ? record : unwrap(recordWith(record, others))
}

export const tombstoneOf = (owner: Owner, atMs: number, form: Operation['form'] = 'native'): Tombstone => {
  const { id, signer } = owner
  const operation = once(operations, `${id} ${form} ${atMs} end`, () =>
    form === 'native' ? deregistration(owner, atMs) : { ...zyndDeregister(owner), acceptedAtMs: atMs },
  )
  return unwrap(makeTombstone({ id, publicKey: signer.publicKey, operation, registration: undefined }))
}
