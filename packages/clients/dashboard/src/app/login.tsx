/** The page that logs in and shows who is logged in, and its menu in the header. */

import type { ComponentChildren, JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { useApi } from './api.ts'
import { PREFIX } from './base.ts'
import { beginLogin } from './code-flow.ts'
import { stored } from './credentials.ts'
import { FactList } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Link, useUrl } from './router.tsx'
import { type Caller, currentSession, logInWith, logOut } from './session.ts'

/** The subject of an issuer's token begins with that issuer. */
const nameOf = ({ name, subject }: Caller): string =>
  name ?? stored('credentials')?.name ?? subject.replace(/^[^#]*#/, '')

export const isAdmin = (): boolean => currentSession().caller?.scopes.includes('admin') === true

export const mayCall = (): boolean => isAdmin() || currentSession().caller?.scopes.includes('call') === true

export const actsFor = (team: string): boolean => {
  const { caller } = currentSession()
  return caller?.scopes.includes('register') === true && caller.teams.includes(team)
}

/** Returns the view to open after a login: the current one, or the one whose link has led to the login. */
const nextView = (): string => {
  const path = location.pathname.slice(PREFIX.length)
  if (!/^\/login\/?$/.test(path)) return path + location.search + location.hash
  const next = new URLSearchParams(location.search).get('next') ?? ''
  return /^\/[a-z]/.test(next) ? next : '/'
}

export const LoginLink = ({ look, children }: { look: string; children: ComponentChildren }): JSX.Element => {
  // The link must follow the view.
  useUrl()
  return (
    <Link class={look} href={`/login?${new URLSearchParams({ next: nextView() })}`}>
      {children}
    </Link>
  )
}

export const Account = () => {
  const { caller, may_read } = currentSession()
  const menu = useRef<HTMLDivElement>(null)
  if (caller === undefined) return may_read ? <LoginLink look="account">Log in</LoginLink> : null
  return (
    <>
      <button type="button" class="account" popovertarget="account-menu">
        <bdi>
          <Revealed text={nameOf(caller)} />
        </bdi>
      </button>
      {/* A link changes the view without loading the page, so the menu would stay open. */}
      <div id="account-menu" popover="auto" ref={menu} onClickCapture={() => menu.current?.hidePopover()}>
        {mayCall() ? <Link href="/connections">My connections</Link> : null}
        <Link href="/login">My scopes and teams</Link>
        <button type="button" onClick={logOut}>
          Log out
        </button>
      </div>
    </>
  )
}

export const LoginForm = ({ label }: { label: string }) => {
  const { caller, provider } = currentSession()
  const [token, setToken] = useState('')
  const [problem, setProblem] = useState<string>()
  const attempt = (action: Promise<void>): void => {
    setProblem(undefined)
    action.catch((error: Error) => setProblem(error.message))
  }
  return (
    <div class="login">
      {provider === undefined || caller !== undefined ? null : (
        <button type="button" class="primary" onClick={() => attempt(beginLogin(provider, nextView()))}>
          Log in at {new URL(provider.issuer).host}
        </button>
      )}
      <form
        onSubmit={(event) => {
          event.preventDefault()
          attempt(logInWith(token, nextView()))
        }}
      >
        <input
          type="password"
          aria-label={label}
          placeholder={label}
          autoComplete="off"
          value={token}
          onInput={({ currentTarget }) => setToken(currentTarget.value)}
        />
        <button type="submit" disabled={token.trim() === ''}>
          Use token
        </button>
      </form>
      {problem === undefined ? null : (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
    </div>
  )
}

export const LoginPage = () => {
  const { caller, may_read } = currentSession()
  if (caller !== undefined) return <LoggedIn caller={caller} mayRead={may_read} />
  return (
    <main class="single">
      <h1>{may_read ? 'Log in.' : 'This registry is private.'}</h1>
      <div>
        <LoginForm label="Token" />
        <p class="quiet">
          On the machine of this node, <code>rollcall dashboard</code> prints a link that logs you in. For others, an
          operator creates tokens with <code>rollcall team token</code>. A login lasts until you close this tab.
        </p>
      </div>
    </main>
  )
}

const LoggedIn = ({ caller, mayRead }: { caller: Caller; mayRead: boolean }) => (
  <main class="single">
    <h1>
      You are logged in as <Revealed text={nameOf(caller)} />.
    </h1>
    <div class="logged-in">
      {mayRead ? null : <p class="problem">To read this registry you need the scope search. Ask its operator.</p>}
      <FactList
        facts={[
          ['Subject', caller.subject],
          ['Scopes', caller.scopes.join(', ') || 'none'],
          ['Teams', caller.teams.length === 0 ? 'none' : caller.teams.map((id) => <Team key={id} id={id} />)],
          ['Expires', expiryOf(caller)],
          [
            'Accounts and keys',
            mayCall() ? (
              <Link class="inline" href="/connections">
                My connections
              </Link>
            ) : undefined,
          ],
        ]}
      />
      <button type="button" onClick={logOut}>
        Log out
      </button>
    </div>
  </main>
)

const Team = ({ id }: { id: string }) => {
  const path = currentSession().may_read ? `/v1/developers/${id}` : undefined
  return <span class="team">{useApi<{ readonly dev_handle?: string }>(path).value?.dev_handle || id}</span>
}

const expiryOf = ({ expires_at }: Caller): string => {
  if (stored('credentials')?.refreshToken !== undefined) return 'with your session at the issuer'
  return expires_at === undefined ? 'never' : new Date(expires_at).toLocaleString()
}
