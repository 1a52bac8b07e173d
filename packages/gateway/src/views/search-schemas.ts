/** Response schema of a search whose results may stand for services. */
import { type Static, Type } from '@sinclair/typebox'
import { ForeignSchema, LinksReportSchema } from './foreign-view.ts'
import { routesSchema } from './instance-view.ts'
import { HitSchema, SearchAnswerSchema } from './schemas.ts'
import { ServiceSchema } from './service-view.ts'

/** Instances that the result of a service lists. */
export const HIT_INSTANCES_MAX = 20

const GroupSchema = Type.Object({
  service: Type.Optional(
    Type.Object(
      { ...ServiceSchema.properties, ...routesSchema(HIT_INSTANCES_MAX) },
      {
        description: 'With group=service: the service for which this instance stands. Its counts cover all instances.',
      },
    ),
  ),
})

const CopiesSchema = Type.Object({
  also_in: Type.Optional(Type.Array(Type.String(), { description: 'Other linked registries that returned it.' })),
})

export const GroupedAnswerSchema = Type.Object({
  ...SearchAnswerSchema.properties,
  results: Type.Array(Type.Intersect([...HitSchema.allOf, GroupSchema, ForeignSchema, CopiesSchema])),
  links: Type.Optional(LinksReportSchema),
})
export type SearchAnswerJson = Static<typeof GroupedAnswerSchema>
