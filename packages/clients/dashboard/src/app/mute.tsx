/** Shows whether the alerts of a service are muted, and lets its team or an admin change that. */
import { useState } from 'preact/hooks'
import { useAction } from './action.tsx'
import { type Overview, untilText } from './alerts.tsx'
import { request, useApi } from './api.ts'
import { actsFor, isAdmin, LoginForm } from './login.tsx'
import { duration } from './words.ts'

const HOURS = [1, 8, 24, 7 * 24] as const
const REASON_CHARS_MAX = 200

/** Shows nothing at a node without receivers, which has nothing to mute. */
export const Mute = ({ id, team, version }: { id: string; team: string; version: unknown }) => {
  const { isRunning, run, result } = useAction()
  const { value } = useApi<Overview>('/v1/alerts?limit=1', `${version} ${isRunning}`)
  const [hours, setHours] = useState<number>(HOURS[0])
  const [reason, setReason] = useState('')
  if (value === undefined || value.receivers.length === 0) return null
  const mute = value.mutes.find(({ service_id }) => service_id === id)
  const send = (init: RequestInit) =>
    run(async () => {
      await request(`/v1/alerts/mutes/${encodeURIComponent(id)}`, init)
      return ''
    })
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    const body = JSON.stringify({ seconds: 3_600 * hours, reason })
    send(mute ? { method: 'DELETE' } : { method: 'PUT', headers: { 'content-type': 'application/json' }, body })
  }
  return (
    <section class="mute" aria-label="Alerts">
      {mute === undefined ? null : (
        <p>
          <b>Muted</b> until {untilText(mute.until)}
          {mute.reason === '' ? '.' : ': '}
          <bdi>{mute.reason}</bdi>
        </p>
      )}
      {isAdmin() || (actsFor(team) && !mute?.by_admin) ? (
        <form onSubmit={onSubmit}>
          <button type="submit" disabled={isRunning}>
            {mute === undefined ? 'Mute alerts' : 'Unmute'}
          </button>
          {mute === undefined ? (
            <>
              <select aria-label="Duration" value={hours} onChange={(e) => setHours(Number(e.currentTarget.value))}>
                {HOURS.map((one) => (
                  <option key={one} value={one}>
                    for {duration(3_600_000 * one)}
                  </option>
                ))}
              </select>
              <input
                aria-label="Reason"
                placeholder="Reason"
                maxLength={REASON_CHARS_MAX}
                value={reason}
                onInput={(e) => setReason(e.currentTarget.value)}
              />
            </>
          ) : null}
        </form>
      ) : (
        <details>
          <summary>
            Log in as {mute?.by_admin ? 'an admin' : 'one of its team or as an admin'} to{' '}
            {mute === undefined ? 'mute' : 'unmute'} its alerts
          </summary>
          <LoginForm label="Token" />
        </details>
      )}
      {result}
    </section>
  )
}
