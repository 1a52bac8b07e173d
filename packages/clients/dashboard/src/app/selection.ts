/** The text of a selection, as `/mcp?tools=` takes it. The page cannot load the node's parser, so a test compares the two. */

export const SELECTION_LIMITS = { itemsMax: 200, bytesMax: 4_000 } as const

/**
 * Returns true if `TEAM/NAME:TOOL` selects only that tool. Strangers choose the names, so this leaves out the syntax of selections,
 * and all that would end single quotes in a shell.
 */
export const isSelectable = (item: string): boolean => /^[\w-]+\/[\w.-]+:(?! )[\p{L}\p{N}_ .:/&#@-]+(?<! )$/u.test(item)

export const isTooLong = (items: readonly string[]): boolean =>
  items.length > SELECTION_LIMITS.itemsMax || new TextEncoder().encode(items.join()).length > SELECTION_LIMITS.bytesMax
