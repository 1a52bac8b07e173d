/** Returns the API path that describes or resolves a full name. */
export const namePath = (
  of: 'names' | 'resolve',
  { handle, name }: { readonly handle: string; readonly name: string },
): string => `/v1/${of}/${encodeURIComponent(handle)}/${encodeURIComponent(name)}`
