/** `GET /v1/categories` and `GET /v1/tags`, in the format that Zynd's dashboard reads. */

import { ok } from '@rollcall/protocol'
import { type TObject, Type } from '@sinclair/typebox'
import type { GatewayContext } from '../context.ts'
import { type Route, route } from '../route.ts'
import { type Taxonomy, TaxonomyReader } from './taxonomy.ts'

export const taxonomyRoutes = ({ registry, clock }: GatewayContext): readonly Route[] => {
  const reader = new TaxonomyReader(registry, clock)
  const listRoute = (id: string, kind: keyof Taxonomy): Route =>
    route({
      id,
      endpoint: `GET /v1/${kind}`,
      isOfZynd: true,
      access: 'everyone',
      cost: 'read',
      served: 'forwarded',
      needsReady: true,
      docs: { summary: `List the ${kind} in use`, tag: 'search', responses: { 200: schemaOf(kind) } },
      handler: async () => {
        const counts = (await reader.read())[kind]
        return ok({ [kind]: Object.keys(counts), counts })
      },
    })
  return [listRoute('listCategories', 'categories'), listRoute('listTags', 'tags')]
}

const schemaOf = (kind: string): TObject =>
  Type.Object({ [kind]: Type.Array(Type.String()), counts: Type.Record(Type.String(), Type.Integer()) })
