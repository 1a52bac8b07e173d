/** Lists the routes, parameters, JSON members and fixed values of a running node. */

interface Schema {
  readonly $ref?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly allOf?: readonly Schema[]
  readonly enum?: readonly unknown[]
  readonly const?: unknown
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema?: Schema }[]
  readonly requestBody?: Body
  readonly responses?: Readonly<Record<string, Body>>
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> }
}

/** Routes whose description leaves the members open. Their members are taken from an answer. */
const UNDESCRIBED = ['/v1/info', '/v1/network/status', '/v1/network/stats', '/v1/network/peers']

export const apiSurface = async (url: string): Promise<string[]> => {
  const document: Document = await (await fetch(`${url}/openapi.json`)).json()
  const described = Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([method, operation]) =>
      operationNames(document, `route ${method.toUpperCase()} ${path.replaceAll(/\{[^}]*\}/g, '{}')}`, operation),
    ),
  )
  const answered = UNDESCRIBED.map(async (path) =>
    membersOf(await (await fetch(url + path)).json(), `route GET ${path} 200 `),
  )
  const shared = Object.entries(document.components.schemas).flatMap(([name, schema]) =>
    schemaNames(document, schema, `schema ${titleOf(document, name)}`),
  )
  return [...described, ...shared, ...(await Promise.all(answered)).flat()]
}

const operationNames = (document: Document, route: string, operation: Operation): string[] => {
  const bodyNames = (body: Body | undefined, at: string): string[] =>
    Object.values(body?.content ?? {}).flatMap(({ schema }) => schemaNames(document, schema, at))
  return [
    route,
    ...(operation.parameters ?? [])
      .filter((parameter) => parameter.in !== 'path')
      .flatMap(({ name, schema }) => [`${route} ?${name}`, ...schemaNames(document, schema, `${route} ?${name}`)]),
    ...bodyNames(operation.requestBody, `${route} body `),
    ...Object.entries(operation.responses ?? {})
      .filter(([status]) => status.startsWith('2'))
      .flatMap(([status, body]) => bodyNames(body, `${route} ${status} `)),
  ]
}

const schemaNames = (document: Document, schema: Schema | undefined, at: string): string[] => {
  if (schema === undefined) return []
  if (schema.$ref !== undefined) return [`${at}:${titleOf(document, schema.$ref.split('/').at(-1) ?? '')}`]
  const { properties = {}, items, anyOf = [], oneOf = [], allOf = [] } = schema
  return [
    ...Object.entries(properties).flatMap(([name, member]) => [
      `${at}.${name}`,
      ...schemaNames(document, member, `${at}.${name}`),
    ]),
    ...schemaNames(document, items, `${at}[]`),
    ...[...anyOf, ...oneOf, ...allOf].flatMap((part) => schemaNames(document, part, at)),
    ...(schema.enum ?? (schema.const === undefined ? [] : [schema.const])).map((value) => `${at}=${value}`),
  ]
}

/** The keys of shared schemas can be generated; their titles are stable. */
const titleOf = (document: Document, key: string): string => Object(document.components.schemas[key]).title ?? key

const membersOf = (value: unknown, at: string): string[] =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? []
    : Object.entries(value).flatMap(([name, member]) => [`${at}.${name}`, ...membersOf(member, `${at}.${name}`)])
