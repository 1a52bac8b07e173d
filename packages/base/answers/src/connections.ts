/** The accounts and keys that a caller has connected at services. */
import { type Static, Type } from '@sinclair/typebox'

const oneOf = <const Kinds extends readonly string[]>(all: Kinds, description: string) =>
  Type.Unsafe<Kinds[number]>({ type: 'string', enum: all, description })

export const ConnectionSchema = Type.Object({
  service: Type.String({ description: 'TEAM/NAME' }),
  login: oneOf(
    ['each', 'shared', 'key'],
    "Each caller's own login by OAuth, one of the team for all, or each caller's key.",
  ),
  state: oneOf(
    ['connected', 'refused', 'outdated', 'none', 'unknown'],
    'refused: its server no longer takes it. outdated: it was given for another address or command. unknown: no watcher answers.',
  ),
  may_connect: Type.Boolean(),
  instance: Type.String({ description: 'The one that holds the credential, or that would get it.' }),
  watcher: Type.Optional(Type.String({ description: 'That of this instance.' })),
  host: Type.Optional(Type.String({ description: 'Of its server, if the registry has its URL.' })),
  hint: Type.Optional(Type.String({ description: 'What its team says about the login.' })),
  connected_at: Type.Optional(Type.String({ format: 'date-time' })),
  connected_by: Type.Optional(Type.String({ description: 'Of a shared login.' })),
  held_at: Type.Optional(Type.Array(Type.String(), { description: 'The watchers that hold a credential.' })),
  spare: Type.Optional(
    Type.Object(
      { instance: Type.String(), watcher: Type.String(), host: Type.Optional(Type.String()) },
      { description: 'Another instance, at which the caller can also connect.' },
    ),
  ),
  unreachable: Type.Array(Type.String(), { description: 'Watchers that do not answer, and may hold a credential.' }),
  url: Type.String({ description: 'The page at which a person connects.' }),
})
export type ConnectionJson = Static<typeof ConnectionSchema>

export const ConnectionListSchema = Type.Object({
  caller: Type.String({ description: 'The subject whose connections these are.' }),
  connections: Type.Array(ConnectionSchema),
})
export type ConnectionListJson = Static<typeof ConnectionListSchema>

export const ConnectingSchema = Type.Composite([
  ConnectionSchema,
  Type.Object({
    authorization_url: Type.Optional(
      Type.String({ description: 'The page of the provider, to which the person goes next.' }),
    ),
  }),
])
export type ConnectingJson = Static<typeof ConnectingSchema>

export const DiagnosisSchema = Type.Object({
  steps: Type.Array(
    Type.Object({
      step: oneOf(['address', 'provider', 'client', 'redirect'], 'The last three are those of a login by OAuth.'),
      watcher: Type.String(),
      ok: Type.Boolean(),
      text: Type.String(),
    }),
  ),
  outdated: Type.Optional(
    Type.Array(Type.String(), { description: 'Always empty. Clients that were generated for 0.6.0 require it.' }),
  ),
})
export type DiagnosisJson = Static<typeof DiagnosisSchema>
