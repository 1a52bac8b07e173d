/** What answers say about links: which were asked, and where a foreign entity comes from. */
import type { ForeignSchema } from '@rollcall/answers'
import type { EntityView } from '@rollcall/core'
import type { Origin } from '@rollcall/module'
import { formatSignature, OPTIONAL_FIELDS, operationsOf } from '@rollcall/protocol'
import type { Static } from '@sinclair/typebox'

const ALWAYS_UNVERIFIED = ['status', 'suspect', 'last_heartbeat', 'developer_handle', 'fqan']
/** Only the record of a service tells whether the key of a proof is its own. */
const OF_INSTANCES = ['service_id', 'developer_id', 'owner']
/** The signature of a registration in Zynd's form covers neither its time nor these fields (zynd-wire S1). */
const OF_ZYND = ['registered_at', 'updated_at', ...OPTIONAL_FIELDS]

export const unverifiedOf = ({ record }: EntityView): string[] => [
  ...ALWAYS_UNVERIFIED,
  ...(record.service === undefined ? [] : OF_INSTANCES),
  ...(record.form === 'zynd' ? OF_ZYND : []),
]

/** Returns the long fields of the record that its registry did not send. */
export const omittedOf = ({ record }: EntityView): string[] =>
  (record.contents ?? []).flatMap(({ field, content }) => (content === undefined ? field : []))

export const foreignJson = (entity: EntityView, { name, url }: Origin): Static<typeof ForeignSchema> => {
  const omitted = omittedOf(entity)
  return {
    registry: { name, url, unverified: unverifiedOf(entity), ...(omitted.length === 0 ? {} : { omitted }) },
    operations: operationsOf(entity.record).map(({ kind, form, by, text, signature }) => ({
      kind,
      form,
      by,
      payload: text,
      signature: formatSignature(signature),
    })),
  }
}
