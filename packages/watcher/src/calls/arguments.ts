/** Compares arguments with the schema of their tool. Many servers do not, or do not say what they expected. */
import { createContext, Script } from 'node:vm'
import { CfWorkerJsonSchemaValidator } from '@modelcontextprotocol/client/validators/cf-worker'
import type { Json, JsonObject } from '@rollcall/protocol'

/** These keywords can take hours for some arguments, and would stop all heartbeats. Only a script can be interrupted. */
const MAY_BE_SLOW = /"(?:pattern|patternProperties|format|uniqueItems|\$\w*[rR]ef)":/
const LIMIT_MS = 100
const script = new Script('validate()')
const context = createContext({})
const validators = new CfWorkerJsonSchemaValidator()

/** The validator names each enclosing property before the cause, and calls a value an instance. */
const inPlainWords = (problems: string): string =>
  problems
    .split(/(?<=\.); (?=#)/)
    .filter((problem) => !/^[^ ]* Property ".*" does not match (?:additional properties )?schema\.$/.test(problem))
    .map((problem) =>
      problem
        .replace(/^#: /, '')
        .replace(/^#\//, '')
        .replace('False boolean schema', 'not allowed')
        .replace('Instance does not have required property', 'missing')
        .replace(/(^|: )Instance /, '$1the value ')
        .replace(/\.$/, ''),
    )
    .join('; ')

/** Returns undefined also for a schema that cannot be applied, or not in time. The server then decides. */
export const argumentsProblem = (schema: Json, values: JsonObject): string | undefined => {
  context.validate = () => validators.getValidator(schema as never)(values).errorMessage
  try {
    const mayBeSlow = MAY_BE_SLOW.test(JSON.stringify(schema))
    const problem: string | undefined = script.runInContext(context, mayBeSlow ? { timeout: LIMIT_MS } : {})
    return problem && inPlainWords(problem)
  } catch {
    return undefined
  } finally {
    context.validate = undefined
  }
}
