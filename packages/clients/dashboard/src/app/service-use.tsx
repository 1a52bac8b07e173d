/** Says whether the visitor can use a service, and leads to the step that is missing. */
import type { ConnectionListJson } from '@rollcall/answers'
import { needsOwnAccount, type Use, useOf, wayOf } from '@rollcall/utils/service-use'
import type { JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { type Service, useApi } from './api.ts'
import { connectionPath } from './connections.tsx'
import { LoginLink, mayCall } from './login.tsx'
import { WithCode } from './parts.tsx'
import { Link } from './router.tsx'

/**
 * Returns the answer for each of these services. The node asks watchers for the connections, which can take seconds, so a view
 * loads them once, and only after it shows a service that needs them.
 */
export const useAnswers = (services: readonly Service[], path = '/v1/connections'): ((service: Service) => Use) => {
  const isNeeded = useRef(false)
  isNeeded.current ||= services.some(({ calls }) => needsOwnAccount(calls))
  const { value } = useApi<ConnectionListJson>(isNeeded.current ? path : undefined)
  return (service) =>
    useOf(wayOf(service), {
      isCaller: mayCall(),
      connection: value?.connections.find((one) => one.service === service.title)?.state,
    })
}

export const UseAnswer = ({ service, use: { kind, answer } }: { service: Service; use: Use }): JSX.Element => {
  if (kind === 'log_in') return <LoginLink look="inline">{answer}</LoginLink>
  return kind === 'connect' ? (
    <Link class="inline" href={connectionPath(service.title)}>
      {answer}
    </Link>
  ) : (
    <span class={`answer ${kind}`}>{answer}</span>
  )
}

/** Shows nothing where no call passes, because the page then says why. */
export const UseSentence = ({ service }: { service: Service }): JSX.Element | null => {
  const path = connectionPath(service.title)
  const { kind, sentence } = useAnswers([service], `/v1${path}`)(service)
  if (wayOf(service)?.callable !== true) return null
  return (
    <p class={`verdict ${kind}`}>
      <WithCode text={sentence} />{' '}
      {kind === 'connect' ? (
        <Link class="button" href={path}>
          Connect
        </Link>
      ) : null}
    </p>
  )
}
