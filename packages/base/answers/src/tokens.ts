import { SCOPES } from '@rollcall/protocol'
import { type Static, Type } from '@sinclair/typebox'

export const TokenSchema = Type.Object({
  id: Type.String(),
  scopes: Type.Array(Type.String({ enum: SCOPES })),
  teams: Type.Array(Type.Object({ developer_id: Type.String(), handle: Type.Optional(Type.String()) })),
  created_at: Type.String({ format: 'date-time' }),
  expires_at: Type.Optional(Type.String({ format: 'date-time' })),
  expires_soon: Type.Optional(
    Type.Boolean({ description: 'True in its last 14 days, or the last fifth of its life if that is shorter.' }),
  ),
  note: Type.String(),
  replaces: Type.Optional(Type.String({ description: 'Id of the token whose successor this is.' })),
  replaced_by: Type.Optional(Type.String({ description: 'Id of its successor.' })),
  first_id: Type.Optional(Type.String({ description: 'Of a successor: the id by which watchers know its caller.' })),
  tools: Type.Optional(Type.String({ description: 'The selection to which it is limited.' })),
  public_key: Type.Optional(Type.String({ description: 'Of a parent: the key that signs its children, in base64.' })),
  parent: Type.Optional(Type.String({ description: 'Of a child: id of the token with which it ends.' })),
  hash: Type.Optional(
    Type.String({ description: 'Of a child: the name by which a successor of its parent keeps it.' }),
  ),
})
export type TokenJson = Static<typeof TokenSchema>
