/** For the other packages of rollcall. The published client does not have this entry. */
export * from './http/node-loop.ts'
