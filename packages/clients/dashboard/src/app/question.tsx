/** Asks before an action that is hard to take back. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'

interface Question {
  readonly title: ComponentChildren
  readonly text: string
  /** Label of the button that agrees. */
  readonly yes: string
  readonly onYes: () => void
}

/** The question keeps its words and its action from the moment of `ask`, whatever the page loads meanwhile. */
export const useQuestion = (): { readonly ask: (question: Question) => void; readonly dialog: JSX.Element | null } => {
  const [question, ask] = useState<Question>()
  return { ask, dialog: question === undefined ? null : <Dialog {...question} onEnd={() => ask(undefined)} /> }
}

const Dialog = ({ title, text, yes, onYes, onEnd }: Question & { readonly onEnd: () => void }): JSX.Element => {
  const dialog = useRef<HTMLDialogElement>(null)
  useEffect(() => dialog.current?.showModal(), [])
  const end = (): void => {
    // Closing returns the focus to the button that asked.
    dialog.current?.close()
    onEnd()
  }
  const agree = ({ detail: clicks }: MouseEvent): void => {
    // The dialog can open under the second half of a double click.
    if (clicks > 1) return
    end()
    onYes()
  }
  return (
    <dialog ref={dialog} aria-labelledby="question" onCancel={end}>
      <b id="question">{title}</b>
      <p>{text}</p>
      <div>
        <button type="button" onClick={end}>
          Cancel
        </button>
        <button type="button" class="primary" onClick={agree}>
          {yes}
        </button>
      </div>
    </dialog>
  )
}
