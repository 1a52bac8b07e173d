/**
 * Returns the host name for identifiers in foreign formats, which need a domain. Their readers reject names without a
 * dot, such as the default `rollcall`.
 */

export const domainOf = (registryHost: string): string =>
  registryHost.includes('.') ? registryHost : `${registryHost}.internal`

export const reversed = (domain: string): string => domain.split('.').reverse().join('.')
