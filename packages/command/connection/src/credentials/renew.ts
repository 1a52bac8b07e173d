import { Issuer, RenewalRefused } from './issuer.ts'
import { withLock } from './lock.ts'
import { readLogins, type SavedLogin, writeLogins } from './login-file.ts'

/** Saves new tokens for a login, unless another command has just renewed, replaced or deleted it. @throws Error that names the cause. */
export const renew = async (path: string, seen: SavedLogin): Promise<void> => {
  const issuer = await Issuer.discover(seen)
  await withLock(path, async () => {
    const logins = readLogins(path)
    if (!logins.ok) throw new Error(logins.message)
    const login = logins.value.find(({ token, renewAtMs }) => token === seen.token && renewAtMs === seen.renewAtMs)
    if (login?.refreshToken === undefined) return
    const save = (change: Partial<SavedLogin>): void =>
      writeLogins(
        path,
        logins.value.map((one) => (one === login ? { ...login, ...change } : one)),
      )
    // A full disk must show before the refresh token is spent.
    save({})
    try {
      save(await issuer.refresh(login.refreshToken))
    } catch (error) {
      if (error instanceof RenewalRefused) save({ refreshToken: undefined })
      throw error
    }
  })
}
