const OPENING = ['access.read=everyone', 'registration.policy=open']

/** Among the settings of a test, these keep a node as closed as it is by default. */
export const DEFAULT_ACCESS: readonly string[] = ['access.read=', 'registration.policy=']

/**
 * Opens a node by name, unless `settings` say who may read or register. Most tests are about something other than access, and
 * would only be longer with tokens.
 */
export const withOpenAccess = (settings: readonly string[] = []): readonly string[] => {
  const isNamed = (opening: string): boolean => settings.some((one) => one.split('=')[0] === opening.split('=')[0])
  return [...OPENING.filter((opening) => !isNamed(opening)), ...settings.filter((one) => !DEFAULT_ACCESS.includes(one))]
}
