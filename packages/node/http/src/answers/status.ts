import type { EntityView } from '@rollcall/core'
import type { Status } from '@rollcall/protocol'

/** Returns the two members that released formats show of an entity. They are for display: the catalog decides on routes. */
export const statusJson = ({ status, suspect }: EntityView): { readonly status: Status; readonly suspect?: true } =>
  suspect === true ? { status, suspect } : { status }
