/** Folds long lists. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'

/** Returns the first items, and the button that adds the rest. */
export const useFirst = <T,>(items: readonly T[], count: number): readonly [readonly T[], JSX.Element | null] => {
  const [isAll, setIsAll] = useState(false)
  if (isAll || items.length <= count) return [items, null]
  const more = (
    <p class="more">
      <button type="button" onClick={() => setIsAll(true)}>
        Show all {items.length.toLocaleString('en-US')}
      </button>
    </p>
  )
  return [items.slice(0, count), more]
}

const FIRST = 12

export const Some = <T,>({
  items,
  show,
}: {
  items: readonly T[]
  show: (item: T) => ComponentChildren
}): JSX.Element => {
  const [shown, more] = useFirst(items, FIRST)
  if (items.length === 0) return <p class="quiet">None.</p>
  return (
    <>
      <ul class="tools">
        {shown.map((item, at) => (
          <li key={at}>{show(item)}</li>
        ))}
      </ul>
      {more}
    </>
  )
}
