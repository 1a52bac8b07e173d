/** The part of the client that finds and calls tools, and holds tasks. It needs no cryptography. */
export * from './calls/call-client.ts'
export {
  ENDS_OF_TASKS,
  type StatusOptions,
  Task,
  type TaskEvent,
  type TaskInput,
  type TaskOptions,
} from './calls/task.ts'
export { type Arguments, ToolError, ToolResult } from './calls/tool-result.ts'
export type { Callability } from './calls/watch-callable.ts'
export { RollcallError } from './errors.ts'
