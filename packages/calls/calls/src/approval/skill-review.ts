/** Shows a skill in the review. It gets the form of a tool, with one field for each file, so that the same comparison serves both. */
import type { ToolSet } from '@rollcall/core'
import {
  fingerprintOfSkill,
  folderOfSkill,
  type JsonObject,
  type Skill,
  type SkillFile,
  type Tool,
} from '@rollcall/protocol'
import type { ReportedSkill } from './reported.ts'

const NAMES_MAX = 5

const nameOf = (skill: Skill, { uri }: SkillFile): string => uri.slice(folderOfSkill(skill.uri)?.length)

const asTool = (skill: Skill, texts: JsonObject): Tool => {
  const files = skill.resources.map((file) => [
    `file ${nameOf(skill, file)}`,
    texts[file.digest] ?? `(not shown: ${file.size} bytes, ${file.digest})`,
  ])
  return { name: skill.uri, frontmatter: skill.frontmatter, ...Object.fromEntries(files) }
}

export const comparedSkill = (
  { entry, others, texts }: ReportedSkill,
  approved: ReadonlySet<string>,
): readonly [before: ToolSet, after: ToolSet] => {
  const before = others.find((one) => approved.has(fingerprintOfSkill(one)))
  return [{ tools: before ? [asTool(before, texts)] : [] }, { tools: [asTool(entry, texts)] }]
}

export const unshownWarning = ({ entry, texts }: ReportedSkill): string | undefined => {
  const names = entry.resources.filter(({ digest }) => texts[digest] === undefined).map((file) => nameOf(entry, file))
  if (names.length === 0) return undefined
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return `the approval includes files that are not shown, because they are binary, too large or unreadable, or contain a secret: ${names.slice(0, NAMES_MAX).join(', ')}${more}`
}
