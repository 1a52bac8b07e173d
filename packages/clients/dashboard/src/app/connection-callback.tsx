/** The page to which the provider of a service sends the browser back. */
import type { ConnectionJson } from '@rollcall/answers'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { ApiError } from './api.ts'
import { connectionPath, postStep } from './connections.tsx'
import { take } from './credentials.ts'
import { Copy, useTitle } from './parts.tsx'
import { Link, navigate } from './router.tsx'

export const ConnectionCallback = (): JSX.Element => {
  const [address] = useState(() => new URL(location.href))
  const [isOwn] = useState(() => take('connecting') === address.searchParams.get('state'))
  const [error, setError] = useState<ApiError>()
  useTitle('My connections')
  useEffect(() => {
    if (!isOwn) return
    // The code should not stay in the history of the browser.
    navigate('/connections/callback', { replace: true })
    const answer = ['state', 'code', 'iss', 'error', 'error_description'].map((name) => [
      name,
      address.searchParams.get(name) ?? '',
    ])
    postStep<ConnectionJson>('/v1/connections/callback', Object.fromEntries(answer)).then(
      ({ service }) => navigate(connectionPath(service), { replace: true }),
      setError,
    )
  }, [address, isOwn])
  const isForCommand = !isOwn && address.searchParams.has('state')
  const title = isForCommand
    ? 'Go back to your terminal.'
    : isOwn && error === undefined
      ? 'Connecting…'
      : 'Nothing was connected.'
  return (
    <main class="single tight">
      <h1>{title}</h1>
      <div class="connections">
        {error === undefined ? null : (
          <p class="problem" role="alert">
            {error.message}
          </p>
        )}
        {isForCommand ? (
          <>
            <p>
              If you have run <code>rollcall login</code> yourself, paste this address there.
            </p>
            <Copy label="Address of this page" text={address.href} />
            <p class="problem">
              Give it to nobody else. If somebody has sent you the link to this login, close this page: with this
              address, their calls would run with your account.
            </p>
          </>
        ) : null}
        <p>
          <Link class="inline" href="/connections">
            My connections
          </Link>
        </p>
      </div>
    </main>
  )
}
