/** Makes tools of the operations of an OpenAPI document. Nothing here reads a file or sends a request. It is loaded on demand. */
export { DocumentError } from './references.ts'
export { readApi } from './tools.ts'
