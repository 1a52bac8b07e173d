/** "My connections": the accounts and keys with which the visitor's calls run. A link to it connects only the visitor. */
import type { ConnectingJson, ConnectionJson, ConnectionListJson } from '@rollcall/answers'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { request, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { store } from './credentials.ts'
import { LoginForm, mayCall } from './login.tsx'
import { FactList, Problem, Section, useTitle } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Link, useUrl } from './router.tsx'
import { currentSession } from './session.ts'

/** The watcher may have to ask a provider several things. */
const STEP_MS = 65_000

export const connectionPath = (service: string): string => `/connections?${new URLSearchParams({ service })}`

export const postStep = <T,>(path: string, body: object): Promise<T> =>
  request<T>(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(STEP_MS),
  })

export const ConnectionsPage = (): JSX.Element => {
  const { searchParams } = useUrl()
  const [service, meant] = [searchParams.get('service') ?? '', searchParams.get('for')]
  const [version, setVersion] = useState(0)
  const { caller } = currentSession()
  const { value, error } = useApi<ConnectionListJson>(mayCall() ? `/v1${connectionPath(service)}` : undefined, version)
  useTitle('My connections')
  return (
    <main class="single tight">
      <h1>My connections</h1>
      <div class="connections">
        {mayCall() ? null : (
          <>
            <p>
              Log in to rollcall first, as the caller whose calls are to use your account. That needs the scope call.
            </p>
            <LoginForm label="Token with the scope call" />
          </>
        )}
        {caller === undefined || meant === null || meant === caller.subject ? null : (
          <p class="problem" role="alert">
            This link was made for <Revealed text={meant} />, and you are {caller.subject}. What you connect here counts
            only for your own calls. If your editor has a token of its own, run <code>rollcall login</code> with that
            token and the name of the service.
          </p>
        )}
        {error === undefined ? null : <Problem error={error} />}
        {value?.connections.length === 0 ? (
          <p class="quiet">No service that you may use asks for a login or a key.</p>
        ) : null}
        {value?.connections.map((one) => (
          <Connection key={one.service} connection={one} onChange={() => setVersion((before) => before + 1)} />
        ))}
        {service === '' || !mayCall() ? null : (
          <p>
            <Link class="inline" href="/connections">
              All your connections
            </Link>
          </p>
        )}
      </div>
    </main>
  )
}

const STATES: Readonly<Record<ConnectionJson['state'], string>> = {
  connected: 'connected',
  refused: 'refused by its server; connect again',
  outdated: 'given for another address or command; connect again',
  none: 'not connected',
  unknown: 'no watcher answers',
}

interface Props {
  readonly connection: ConnectionJson
  readonly onChange: () => void
}

const Connection = ({ connection, onChange }: Props): JSX.Element => {
  const { service, login, state, watcher, host, hint, connected_at: at, connected_by: by, unreachable } = connection
  const holders = (connection.held_at ?? [watcher ?? []].flat()).map((name) => `the watcher ${name}`).join(', ')
  return (
    <Section title={service} note={STATES[state]}>
      <FactList
        facts={[
          ['Team', service.split('/')[0]],
          ['Server', host ?? 'a program or an address that its team does not publish'],
          ['Kept by', holders === '' ? undefined : <Revealed text={holders} />],
          ['Used for', login === 'shared' ? 'the calls of all callers' : 'your calls only'],
          [
            'Connected',
            at && <Revealed text={new Date(at).toLocaleString() + (by === undefined ? '' : ` by ${by}`)} />,
          ],
          ['Its team says', hint && <Revealed text={hint} />],
          ['Not answering', unreachable.length === 0 ? undefined : <Revealed text={unreachable.join(', ')} />],
        ]}
      />
      {state === 'unknown' ? null : <Actions connection={connection} onChange={onChange} />}
    </Section>
  )
}

const Actions = ({ connection, onChange }: Props): JSX.Element => {
  const { service, instance, login, state, may_connect: mayConnect, url } = connection
  const [key, setKey] = useState('')
  const { isRunning, run, result } = useAction()
  const connect = async (): Promise<string> => {
    const { authorization_url: next } = await postStep<ConnectingJson>('/v1/connections', { service, instance, key })
    setKey('')
    onChange()
    if (next === undefined) return 'Your key is saved. Repeat your call.'
    store('connecting', new URL(next).searchParams.get('state') ?? '')
    location.assign(next)
    return 'Opening the page of its provider…'
  }
  const disconnect = async (): Promise<string> => {
    await request(`/v1${connectionPath(service)}`, { method: 'DELETE' })
    onChange()
    return 'Disconnected.'
  }
  // The provider returns to one address of the cluster, and a tab keeps its login to rollcall only for the address that it has.
  const isElsewhere = login !== 'key' && !url.startsWith(`${NODE_URL}/`)
  return (
    <>
      {mayConnect ? (
        <p class="quiet">
          Whoever runs that watcher can read your {login === 'key' ? 'key' : 'login'}, and act with it.
        </p>
      ) : (
        <p class="quiet">
          {login === 'shared' ? 'Only a member of its team can change this login.' : 'You may not call this service.'}
        </p>
      )}
      <form
        onSubmit={(event) => {
          event.preventDefault()
          run(connect)
        }}
      >
        {mayConnect && login === 'key' ? (
          <input
            type="password"
            aria-label={`Your key for ${service}`}
            placeholder="Your key"
            autoComplete="off"
            value={key}
            onInput={({ currentTarget }) => setKey(currentTarget.value)}
          />
        ) : null}
        {mayConnect && isElsewhere ? (
          <a class="inline" href={url}>
            Connect at {new URL(url).host}
          </a>
        ) : null}
        {mayConnect && !isElsewhere ? (
          <button type="submit" class="primary" disabled={isRunning || (login === 'key' && key.trim() === '')}>
            {state === 'none' ? 'Connect' : 'Connect again'}
          </button>
        ) : null}
        {state === 'none' || (login === 'shared' && !mayConnect) ? null : (
          <button type="button" disabled={isRunning} onClick={() => run(disconnect)}>
            Disconnect
          </button>
        )}
      </form>
      {result}
    </>
  )
}
