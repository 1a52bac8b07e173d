/** The tools that the visitor has ticked, and the address that lists only those. Only this tab of the browser knows them. */
import { mcpUrlOf } from '@rollcall/known-editors'
import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { NODE_URL } from './base.ts'
import { EditorEntry } from './editor-entry.tsx'
import { Copy } from './parts.tsx'
import { isSelectable, isTooLong } from './selection.ts'
import { useFirst } from './some.tsx'
import { plural } from './words.ts'

const KEY = 'rollcall.tools'
const SHOWN = 8

/** A browser may refuse its storage, and then forgets the ticks with the next reload. */
const load = (): readonly string[] => {
  try {
    return (sessionStorage.getItem(KEY) ?? '').split(',').filter(isSelectable)
  } catch {
    return []
  }
}

let chosen = load()
const listeners = new Set<(items: readonly string[]) => void>()

const choose = (items: readonly string[]): void => {
  chosen = items.toSorted()
  for (const listener of listeners) listener(chosen)
  try {
    sessionStorage.setItem(KEY, chosen.join())
  } catch {
    return
  }
}

const useChosen = (): readonly string[] => {
  const [items, setItems] = useState(chosen)
  useLayoutEffect(() => {
    listeners.add(setItems)
    return () => void listeners.delete(setItems)
  }, [])
  return items
}

const remove = (item: string): void => choose(chosen.filter((one) => one !== item))

/** `item` is `TEAM/NAME:TOOL`. */
export const Tick = ({ item }: { item: string }): JSX.Element | null => {
  const isChosen = useChosen().includes(item)
  if (!isSelectable(item)) return null
  const toggle = (): void => (isChosen ? remove(item) : choose([...chosen, item]))
  return (
    <label class="tick" title="Choose it for an editor or an agent">
      <input type="checkbox" aria-label={`Choose ${item}`} checked={isChosen} onChange={toggle} />
    </label>
  )
}

/** Shows its children while no tool is ticked. */
export const ChosenTools = ({ children }: { children: ComponentChildren }): JSX.Element => {
  const items = useChosen()
  const [shown, more] = useFirst(items, SHOWN)
  if (items.length === 0) return <>{children}</>
  const selection = items.join()
  const url = mcpUrlOf(NODE_URL, selection)
  return (
    <EditorEntry title="Your chosen tools" server={{ name: 'rollcall', url }} selection={selection}>
      <p class="quiet" role="status">
        {plural(items.length, 'tool')}{' '}
        <button type="button" class="unfold" onClick={() => choose([])}>
          Clear
        </button>
      </p>
      <ul class="tools chosen">
        {shown.map((item) => (
          <li key={item}>
            <button type="button" class="unfold" aria-label={`Remove ${item}`} onClick={() => remove(item)}>
              Remove
            </button>
            <bdi class="mono">{item}</bdi>
          </li>
        ))}
      </ul>
      {more}
      {isTooLong(items) ? (
        <p class="problem" role="alert">
          A node refuses so long a selection. Remove some tools, or shorten it after copying: TEAM/NAME stands for all
          tools of a service.
        </p>
      ) : null}
      <p class="quiet">An agent gets only these at this address:</p>
      <Copy label="address of the chosen tools" text={url} />
    </EditorEntry>
  )
}
