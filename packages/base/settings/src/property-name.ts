/** `inactive_threshold_seconds` → `inactiveThresholdSeconds`. */
export const propertyName = (name: string): string =>
  name.replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase())
