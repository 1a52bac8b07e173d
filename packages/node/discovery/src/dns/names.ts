/** Reads names below the zone, such as `version--2-0-0.checkout.shop` and `_checkout._tcp.shop`. */
import { domainToUnicode } from 'node:url'
import type { EntityView } from '@rollcall/core'
import { foldText, foldVersion } from '@rollcall/protocol'
import { labelOfName } from '../instances/labels.ts'

const SELECTOR = /^(?:version|label|tag|anytag)--./
const ANY_TAG = 'anytag--'

export interface Asked {
  /** Name of the service, without selectors. */
  readonly name: string
  /** An instance must have all of these selectors. */
  readonly all: readonly string[]
  /** An instance must have one of these selectors, unless there is none. */
  readonly oneOf: readonly string[]
}

export const readName = (text: string): Asked => {
  const [first = '', ...rest] = foldText(text).split('.')
  const labels = first.startsWith('_') && rest[0] === '_tcp' ? [first.slice(1), ...rest.slice(1)] : [first, ...rest]
  // The last label is never a selector, because a permanent label can look like one.
  const count = labels.findIndex((label, at) => at === labels.length - 1 || !SELECTOR.test(label))
  const selectors = labels.slice(0, count).map((label) => label.replace(/^version--v(?=\d)/, 'version--'))
  const name = labels.slice(count).join('.')
  return {
    // Browsers and curl send names with other letters in Punycode.
    name: /^xn--[^.]+$/.test(name) && !/^xn--[0-9a-f]{12}$/.test(name) ? labelOfName(domainToUnicode(name)) : name,
    all: selectors.filter((selector) => !selector.startsWith(ANY_TAG)),
    oneOf: selectors.flatMap((selector) =>
      selector.startsWith(ANY_TAG) ? `tag--${selector.slice(ANY_TAG.length)}` : [],
    ),
  }
}

/** Returns the labels that select an entity. Dots, slashes and spaces become hyphens. */
export const selectorsOf = ({ record: { profile } }: EntityView): readonly string[] =>
  [
    ...(profile.version === undefined ? [] : [`version--${foldVersion(profile.version)}`]),
    ...Object.entries(profile.labels ?? {}).flatMap(([key, value]) => [
      `label--${key}`,
      `label--${key}--${value.trim()}`,
    ]),
    ...profile.tags.map((tag) => `tag--${tag.trim()}`),
  ].map((selector) => foldText(selector).replace(/[./\s]/g, '-'))

export const isSelected = (selectors: () => readonly string[], { all, oneOf }: Asked): boolean =>
  all.every((one) => selectors().includes(one)) &&
  (oneOf.length === 0 || oneOf.some((one) => selectors().includes(one)))
