/** Keeps apart targets that only happen to share a name, such as the `web` of two compose projects. */
import { cutText, foldText, LIMITS } from '@rollcall/protocol'
import { keyOf, type Scope, type Target } from '../target.ts'

type Scoped = Target & { readonly scope: Scope }

export const isScoped = (target: Target): target is Scoped => target.scope !== undefined

const longName = ({ scope, name }: Scoped): string => cutText(`${scope.name}-${name}`, LIMITS.nameCharsMax)

export class LocalNames {
  /** For each name and scope in use, whether the name has the scope in front. */
  #isLong = new Map<string, boolean>()

  /**
   * Returns the targets with the names under which they are listed. One scope has the plain name, and the others get theirs
   * in front. No name changes while its scope has a target.
   * @param listed keys of the entries that an earlier run has left.
   */
  resolve(targets: readonly Target[], listed: ReadonlySet<string>): readonly Target[] {
    const scoped = targets.filter(isScoped).sort((a, b) => a.scope.createdAtMs - b.scope.createdAtMs)
    const isLong = new Map<string, boolean>()
    const taken = new Set<string>()
    const decide = (target: Scoped, wantsPlain: boolean): void => {
      if (isLong.has(placeOf(target))) return
      const getsPlain = wantsPlain && !taken.has(nameInTeam(target))
      isLong.set(placeOf(target), !getsPlain)
      if (getsPlain) taken.add(nameInTeam(target))
    }
    for (const target of scoped) {
      const wasLong = this.#isLong.get(placeOf(target))
      if (wasLong !== undefined) decide(target, !wasLong)
    }
    for (const target of scoped) if (listed.has(keyOf({ ...target, name: longName(target) }))) decide(target, false)
    for (const target of scoped) if (listed.has(keyOf(target))) decide(target, true)
    for (const target of scoped) decide(target, true)
    this.#isLong = isLong
    return targets.map((target) => (isScoped(target) && isLong.get(placeOf(target)) ? renamed(target) : target))
  }
}

const nameInTeam = ({ name, team }: Scoped): string => JSON.stringify([foldText(name), team])

const placeOf = ({ name, scope }: Scoped): string => JSON.stringify([foldText(name), scope.name])

const renamed = (target: Scoped): Target => {
  const name = longName(target)
  const warning = `it has this name because ${target.name} was taken outside ${target.scope.name}; ${target.optionNames.name} sets another`
  return { ...target, name, fields: { ...target.fields, name }, warnings: [...target.warnings, warning] }
}
