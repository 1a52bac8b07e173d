/** Moves each child behind its parent, and otherwise keeps the order. A child whose parent is missing stays where it is. */
export const underParents = <T extends { readonly id: string; readonly parent?: string | undefined }>(
  items: readonly T[],
): readonly T[] => {
  const ids = new Set(items.map(({ id }) => id))
  const byParent = Map.groupBy(items, ({ parent }) => (parent !== undefined && ids.has(parent) ? parent : undefined))
  return (byParent.get(undefined) ?? []).flatMap((item) => [item, ...(byParent.get(item.id) ?? [])])
}
