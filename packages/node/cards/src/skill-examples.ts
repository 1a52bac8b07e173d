import { isJsonObject, isWellFormedJson, type JsonObject } from '@rollcall/protocol'

const EXAMPLES_MAX = 5
const CHARS_MAX = 200

/** Returns the first examples of requests that the skills in an A2A card name. Long ones are left out. */
export const skillExamples = ({ skills }: JsonObject): readonly string[] => {
  if (!Array.isArray(skills)) return []
  const examples = skills.flatMap((skill) =>
    isJsonObject(skill) && Array.isArray(skill.examples) ? skill.examples : [],
  )
  const isShort = (example: unknown): example is string =>
    typeof example === 'string' && example !== '' && example.length <= CHARS_MAX && isWellFormedJson(example)
  return [...new Set(examples.filter(isShort))].slice(0, EXAMPLES_MAX)
}
