/** JSON members that remain for programs of earlier releases (compatibility.md). */
import { type TSchema, Type } from '@sinclair/typebox'

/** Marks a member in the OpenAPI document. */
export const deprecated = <T extends TSchema>(schema: T, replacement: string): T => ({
  ...schema,
  deprecated: true,
  description: `Deprecated: use ${replacement}.`,
})

export const stampSchema = (replacement: string) => deprecated(Type.String(), replacement)

/**
 * Formats a time as a stamp: milliseconds, counter and author. Owners sign the times of their changes, so a stamp has no
 * counter, names no node, and is the same on all nodes.
 */
export const stampOf = (ms: number): string => `${ms}.0.owner`
