import type * as Undici from 'undici'

let library: Promise<typeof Undici> | undefined

/** Most nodes send no request, and save its memory. In a bundle, a CommonJS library has only its default export. */
export const loadUndici = (): Promise<typeof Undici> => {
  library ??= import('undici').then((module) => module.default as unknown as typeof Undici)
  return library
}
