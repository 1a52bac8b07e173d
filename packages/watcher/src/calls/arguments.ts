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

/** Returns undefined also for a schema that cannot be applied, or not in time. The server then decides. */
export const argumentsProblem = (schema: Json, values: JsonObject): string | undefined => {
  context.validate = () => validators.getValidator(schema as never)(values).errorMessage
  try {
    const mayBeSlow = MAY_BE_SLOW.test(JSON.stringify(schema))
    const problem: string | undefined = script.runInContext(context, mayBeSlow ? { timeout: LIMIT_MS } : {})
    return problem?.replace(/#: /g, '')
  } catch {
    return undefined
  } finally {
    context.validate = undefined
  }
}
