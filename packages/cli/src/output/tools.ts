/** Formats tools and their changes. Owners write these texts, and a model reads every character of them. */
import type { Received, TextPartSchema, ToolsDiffSchema, ToolsSchema } from '@rollcall/answers'
import { revealed, type Tool } from '@rollcall/protocol'
import type { Style } from './style.ts'

/** The answer of `/v1/tools/{id}`. */
export type ToolsAnswer = Omit<Received<typeof ToolsSchema>, 'tools'> & { readonly tools: readonly Tool[] }
/** The answer of `/v1/tools/{id}/diff`. */
export type ToolsDiff = Received<typeof ToolsDiffSchema>
/** `of` names the text that has changed, if that is no tool. */
type Change = ToolsDiff['changes'][number] & { readonly of?: string }
type Part = Received<typeof TextPartSchema>

export const shortHash = (hash: string): string => hash.slice(0, 12)

const indented = (text: string, spaces: number): string[] => text.split('\n').map((line) => ' '.repeat(spaces) + line)

export const countText = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

export const toolLines = ({ tools, instructions }: ToolsAnswer, style: Style): readonly string[] => [
  ...(instructions === undefined
    ? []
    : [style.dim('instructions of the server'), ...indented(revealed(instructions), 2)]),
  ...tools.flatMap(({ name, description }) => [
    style.bold(revealed(name)),
    ...(description ? indented(revealed(description), 2) : []),
  ]),
]

export const variantLines = ({ disagree, variants }: ToolsAnswer, style: Style): readonly string[] => {
  if (!disagree) return []
  const lines = variants.map(({ hash, count, instances, instances_total: total }) => {
    const ids = `${instances.slice(0, 2).join(', ')}${total > 2 ? ', …' : ''}`
    return `  ${shortHash(hash)}  ${countText(count, 'tool')} on ${countText(total, 'instance')}: ${ids}`
  })
  return [style.yellow('the active instances disagree about their tools:'), ...lines, '']
}

/** Marks words as `git diff --word-diff` does, so that the changes show without colors too. */
export const changeLines = ({ changes }: { readonly changes: readonly Change[] }, style: Style): readonly string[] => {
  const partText = ({ text, change }: Part): string => {
    if (change === undefined) return revealed(text)
    const shown = revealed(text).replaceAll('\n', '⟨newline⟩')
    return change === 'added' ? style.green(`{+${shown}+}`) : style.red(`[-${shown}-]`)
  }
  return changes.flatMap(({ tool, of = 'instructions', change, fields }) => [
    `${change} ${style.bold(tool === null ? `${of} of the server` : revealed(tool))}`,
    ...fields.flatMap(({ field, parts }) =>
      indented(`${style.dim(`${revealed(field)}:`)} ${parts.map(partText).join('')}`, 2),
    ),
  ])
}
