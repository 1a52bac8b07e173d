/** Parts that several schemas have. */
import type { Json } from '@rollcall/protocol'
import { type Static, type TSchema, Type } from '@sinclair/typebox'

export const Time = Type.String({ format: 'date-time' })

export const Nullable = <T extends TSchema>(schema: T, options: { readonly description?: string } = {}) =>
  Type.Union([schema, Type.Null()], options)

/** A text with one of these values. */
export const OneOf = <const T extends string>(values: readonly T[], options: { readonly description?: string } = {}) =>
  Type.Unsafe<T>(Type.String({ enum: [...values], ...options }))

/** An object whose members are not described. */
export const AnyObject = Type.Object({}, { additionalProperties: true })

export const RelayUrl = Type.Optional(
  Type.String({
    description:
      'Address at the relay of the answering node, if it has one and the agent is exposed. It takes its tokens.',
  }),
)

/** An answer as a program reads it: plain JSON that it does not change. */
export type Received<Schema extends TSchema> = AsRead<Static<Schema>>

/** The members of an answer. Only those in `Always` are certain, because a node of the previous release may lack others. */
export type Members<T, Always extends keyof T = never> = Partial<T> & Pick<T, Always>

type AsRead<T> = unknown extends T
  ? Json
  : T extends object
    ? { readonly [Key in keyof T]: AsRead<T[Key]> | (string extends Key ? UndefinedIfFree<T[Key]> : never) }
    : T

/** Makes an object of free JSON equal to `JsonObject`. */
type UndefinedIfFree<T> = unknown extends T ? undefined : never
