/** What answers say about links: which were asked, and where a foreign entity comes from. */
import type { EntityView } from '@rollcall/core'
import type { Origin } from '@rollcall/module'
import { formatSignature, OPTIONAL_FIELDS, operationsOf } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'

const names = (description: string) => Type.Array(Type.String(), { description })

export const LinksReportSchema = Type.Object(
  {
    asked: names('The most promising first.'),
    skipped: names('Their bloom filters exclude a match.'),
    late: names('Asked, but without an answer before the deadline.'),
    failed: Type.Array(Type.Object({ name: Type.String(), reason: Type.String() }), {
      description: 'Asked, but some or all of their results are missing.',
    }),
  },
  { description: 'Present with federated=true if the caller may use any link.' },
)

export const ForeignSchema = Type.Object({
  registry: Type.Optional(
    Type.Object(
      {
        name: Type.String(),
        url: Type.String(),
        unverified: names('Members that are the word of that registry, because no signature covers them.'),
        omitted: Type.Optional(names('Long members of the record that the registry did not send.')),
      },
      { description: 'The linked registry that holds the entity. Absent for an entity of this registry.' },
    ),
  ),
  operations: Type.Optional(
    Type.Array(
      Type.Object({
        kind: Type.String(),
        form: Type.String({ description: 'native or zynd.' }),
        by: Type.String({ description: 'entity or developer.' }),
        payload: Type.String(),
        signature: Type.String(),
      }),
      { description: 'The signed operations of an entity of a linked registry. This node has verified them.' },
    ),
  ),
})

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
