/** For the other packages of rollcall. The published client does not have this entry. */
export { aging } from './http/aging-agent.ts'
export * from './http/node-loop.ts'
