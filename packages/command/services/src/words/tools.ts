/** Formats tools and their changes. Owners write these texts, and a model reads every character of them. */
import type { Received, TextPartSchema, ToolsDiffSchema, ToolsSchema } from '@rollcall/answers'
import { revealed, signatureOf, type Tool } from '@rollcall/protocol'
import type { Style } from '@rollcall/terminal'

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

/** A signature shortens a name and blanks some of its characters, so the name is written separately. */
const signatureLine = (tool: Tool, style: Style): string =>
  style.bold(revealed(tool.name)) + revealed(signatureOf({ ...tool, name: '' }))

const reasonsIn = ({ refused = [] }: ToolsAnswer): ReadonlyMap<string, string> =>
  new Map(refused.map(({ name, reason }) => [name, reason]))

export const toolLines = (answer: ToolsAnswer, style: Style): readonly string[] => {
  const [{ tools, instructions }, reasons] = [answer, reasonsIn(answer)]
  return [
    ...(instructions === undefined
      ? []
      : [style.dim('instructions of the server'), ...indented(revealed(instructions), 2)]),
    ...tools.flatMap((tool) => {
      const reason = reasons.get(tool.name)
      return [
        signatureLine(tool, style) + (reason === undefined ? '' : `  ${style.yellow(`refused: ${revealed(reason)}`)}`),
        ...(tool.description ? indented(revealed(tool.description), 2) : []),
      ]
    }),
  ]
}

const BRIEF_MAX = 10

/** One line for each of the first tools. */
export const briefToolLines = (answer: ToolsAnswer, style: Style): readonly string[] => {
  const [{ tools }, reasons] = [answer, reasonsIn(answer)]
  const lines = tools
    .slice(0, BRIEF_MAX)
    .map((tool) => signatureLine(tool, style) + (reasons.has(tool.name) ? `  ${style.yellow('refused')}` : ''))
  const more = tools.length > BRIEF_MAX ? `and ${tools.length - BRIEF_MAX} more; ` : ''
  const why = reasons.size === 0 ? '' : `, and says why ${reasons.size} ${reasons.size === 1 ? 'is' : 'are'} refused`
  return lines.length === 0 ? [] : [...lines, `${more}rollcall tools describes them${why}`]
}

export const variantLines = ({ disagree, variants }: ToolsAnswer, style: Style): readonly string[] => {
  if (!disagree) return []
  const lines = variants.map(({ hash, count, instances, instances_total: total }) => {
    const ids = `${instances.slice(0, 2).join(', ')}${total > 2 ? ', …' : ''}`
    return `  ${shortHash(hash)}  ${countText(count, 'tool')} on ${countText(total, 'instance')}: ${ids}`
  })
  return [style.yellow('the running instances disagree about their tools:'), ...lines, '']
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
