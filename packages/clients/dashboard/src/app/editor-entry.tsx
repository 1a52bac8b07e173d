/** The entry with which an editor reaches a service, a selection or all tools. It is the one that `rollcall connect` prints, after the commands that write one. */
import {
  type Access,
  EDITOR_NAMES,
  EDITORS,
  type EditorClient,
  type EditorName,
  type EditorServer,
  entryNotes,
  fileLines,
  TOKEN_PLACEHOLDER,
} from '@rollcall/known-editors'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { Copy, Section, WithCode } from './parts.tsx'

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

interface Props {
  readonly title: string
  readonly server: EditorServer
  /** The one in the address of the server. It must have no quote. */
  readonly selection?: string
  /** They come before the entry. */
  readonly children?: ComponentChildren
}

export const EditorEntry = ({ title, server, selection, children }: Props): JSX.Element | null => {
  const [editor, choose] = useEditor()
  const login = useApi<{ readonly editor?: EditorClient }>('/v1/login').value
  if (useApi<{ readonly mcp?: boolean }>('/v1/info').value?.mcp !== true) return null
  // The token of the visitor never goes into a text that may be pasted into a repository.
  const access: Access = login?.editor === undefined ? { by: 'variable' } : { by: 'login', client: login.editor }
  const target = selection === undefined ? server.url.slice(`${NODE_URL}/mcp/`.length) : `--tools '${selection}'`
  const connect = ['npx rollcall connect', editor, target, '--write'].filter(Boolean).join(' ')
  const commands =
    access.by === 'login'
      ? `npx rollcall login --registry ${NODE_URL}\n${connect} --registry ${NODE_URL}`
      : `${connect} --registry ${NODE_URL} --token ${TOKEN_PLACEHOLDER}`
  return (
    <Section title={title}>
      <div class="editor-entry">
        {children}
        <select aria-label="Editor" value={editor} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          {EDITOR_NAMES.map((name) => (
            <option key={name} value={name}>
              {EDITORS[name].title}
            </option>
          ))}
        </select>
        <p class="quiet">If you have installed rollcall, run this in its folder:</p>
        <Copy label={`commands for ${EDITORS[editor].title}`} text={commands} />
        <p class="quiet">Or use this entry, which needs no installation:</p>
        <Copy label={`entry for ${EDITORS[editor].title}`} text={fileLines(editor, [server], access).join('\n')} />
        <p class="quiet">
          <WithCode text={entryNotes(editor, server.name, access).join(' ')} />
        </p>
      </div>
    </Section>
  )
}
