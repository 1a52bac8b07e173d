/** Every reader of the registry can see the message, so it names no path and no proxy. The log also has the detail. */
export class ModelError extends Error {
  readonly detail: string

  constructor(message: string, detail: unknown = '') {
    super(message)
    this.detail = detail instanceof Error ? detail.message : String(detail)
  }
}

export const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'see the log'

export const asModelError = (error: unknown): ModelError =>
  error instanceof ModelError ? error : new ModelError(`the model cannot be used (${codeOf(error)})`, error)
