/**
 * Separates the members of A2A 0.3 from a card of A2A 1.0. The SDK for Python adds them after it has signed the card, and
 * derives each from a signed member.
 */
import { canonicalJson, isJsonObject, type Json, type JsonObject } from '@rollcall/protocol'

export interface SplitCard {
  /** The card as it was signed. */
  readonly signed: JsonObject
  /** True if the other members say nothing that `signed` does not. */
  readonly isRepeated: boolean
}

const SCHEME_TYPES: ReadonlyMap<string, string> = new Map([
  ['apiKeySecurityScheme', 'apiKey'],
  ['httpAuthSecurityScheme', 'http'],
  ['oauth2SecurityScheme', 'oauth2'],
  ['openIdConnectSecurityScheme', 'openIdConnect'],
  ['mtlsSecurityScheme', 'mutualTLS'],
])

export const withoutOlderMembers = (card: JsonObject): SplitCard => {
  const { url, preferredTransport, protocolVersion, additionalInterfaces, supportsAuthenticatedExtendedCard, ...rest } =
    card
  const capabilities = objectIn(card.capabilities)
  const interfaces = listIn(card.supportedInterfaces).map(objectIn)
  const whole = withoutSecurity(rest)
  const skills = listIn(card.skills).map(objectIn).map(withoutSecurity)
  const schemes = Object.entries(objectIn(card.securitySchemes)).map(([name, scheme]) => ({
    name,
    ...withoutOlderScheme(objectIn(scheme)),
  }))
  const isSignedInterface = (older: JsonObject): boolean =>
    interfaces.some((one) =>
      repeats(older, { url: one.url, transport: one.protocolBinding, protocolVersion: one.protocolVersion || '0.3' }),
    )
  return {
    signed: {
      ...whole.signed,
      skills: skills.map(({ signed }) => signed),
      securitySchemes: Object.fromEntries(schemes.map(({ name, signed }) => [name, signed])),
      capabilities: { ...capabilities, extensions: listIn(capabilities.extensions).map(objectIn).map(withoutDefault) },
    },
    isRepeated:
      hasUsualForm(card) &&
      [whole, ...skills, ...schemes].every(({ isRepeated }) => isRepeated) &&
      isSignedInterface({ url, transport: preferredTransport, protocolVersion }) &&
      listIn(additionalInterfaces).map(objectIn).every(isSignedInterface) &&
      repeats(supportsAuthenticatedExtendedCard, capabilities.extendedAgentCard),
  }
}

/** Values of another type than the expected one are in neither part. */
const hasUsualForm = ({ skills, additionalInterfaces, capabilities = {}, securitySchemes = {} }: JsonObject): boolean =>
  isJsonObject(capabilities) &&
  isJsonObject(securitySchemes) &&
  [skills, additionalInterfaces, capabilities.extensions, Object.values(securitySchemes)].every(
    (list = []) => Array.isArray(list) && list.every(isJsonObject),
  )

const withoutSecurity = ({ security, ...signed }: JsonObject): SplitCard => {
  const expected = listIn(signed.securityRequirements).map((requirement) =>
    Object.fromEntries(
      Object.entries(objectIn(objectIn(requirement).schemes)).map(([name, scopes]) => [
        name,
        listIn(objectIn(scopes).list),
      ]),
    ),
  )
  return { signed, isRepeated: security === undefined || canonicalJson(security) === canonicalJson(expected) }
}

const withoutOlderScheme = (scheme: JsonObject): SplitCard => {
  const kind = Object.keys(scheme).find((name) => SCHEME_TYPES.has(name))
  if (kind === undefined) return { signed: scheme, isRepeated: true }
  const { [kind]: inner, ...older } = scheme
  const expected = { ...objectIn(inner), in: objectIn(inner).location, type: SCHEME_TYPES.get(kind) }
  return { signed: { [kind]: inner }, isRepeated: repeats(older, expected) }
}

const withoutDefault = ({ required, ...extension }: JsonObject): JsonObject =>
  required === undefined || required === false ? extension : { ...extension, required }

/** Returns true if every value in `older` is empty or at the same place in `signed`. */
const repeats = (older: Json | undefined, signed: Json | undefined): boolean =>
  isJsonObject(older)
    ? Object.entries(older).every(([name, value]) => repeats(value, objectIn(signed)[name]))
    : older === undefined || older === (signed ?? '')

const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})
const listIn = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])
