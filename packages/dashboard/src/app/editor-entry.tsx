/** The entry with which an editor reaches a service, or all of them. It is the one that `rollcall connect` prints. */
import {
  type Access,
  EDITOR_NAMES,
  EDITORS,
  type EditorName,
  type EditorServer,
  entryNotes,
  fileLines,
} from '@rollcall/utils/editors'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useApi } from './api.ts'
import { Copy, Section, WithCode } from './parts.tsx'
import { currentSession } from './session.ts'

const CHOICE = 'rollcall.editor'

/** A browser may refuse its storage, and then only forgets the choice. */
const useEditor = (): readonly [EditorName, (name: string) => void] => {
  const [chosen, setChosen] = useState(() => {
    try {
      return localStorage.getItem(CHOICE)
    } catch {
      return null
    }
  })
  const choose = (name: string): void => {
    setChosen(name)
    try {
      localStorage.setItem(CHOICE, name)
    } catch {
      return
    }
  }
  return [EDITOR_NAMES.find((name) => name === chosen) ?? 'claude-code', choose]
}

export const EditorEntry = ({ title, server }: { title: string; server: EditorServer }): JSX.Element | null => {
  const [editor, choose] = useEditor()
  if (useApi<{ readonly mcp?: boolean }>('/v1/info').value?.mcp !== true) return null
  // The token of the visitor never goes into a text that may be pasted into a repository.
  const access: Access = { by: currentSession().provider === undefined ? 'variable' : 'login' }
  return (
    <Section title={title}>
      <div class="editor-entry">
        <select aria-label="Editor" value={editor} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {EDITOR_NAMES.map((name) => (
            <option key={name} value={name}>
              {EDITORS[name].title}
            </option>
          ))}
        </select>
        <Copy label={`entry for ${EDITORS[editor].title}`} text={fileLines(editor, [server], access).join('\n')} />
        <p class="quiet">
          <WithCode text={entryNotes(editor, server.name, access).join(' ')} />
        </p>
      </div>
    </Section>
  )
}
