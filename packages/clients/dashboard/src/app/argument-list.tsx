import type { JSX } from 'preact'
import { Revealed } from './revealed.tsx'
import type { Argument } from './tool-arguments.ts'

/** Shows each argument, and below it the fields within it. */
export const ArgumentList = ({ all }: { all: readonly Argument[] }): JSX.Element => (
  <>
    {all
      .flatMap((one) => [one, ...one.inner])
      .map(({ name, type, isRequired, limits, description }, at) => (
        <p key={at} class="argument">
          <bdi class="mono">
            <Revealed text={name} />
          </bdi>{' '}
          <code>
            <Revealed text={[type, isRequired ? 'required' : '', ...limits].filter(Boolean).join(', ')} />
          </code>{' '}
          <bdi>
            <Revealed text={description} />
          </bdi>
        </p>
      ))}
  </>
)
