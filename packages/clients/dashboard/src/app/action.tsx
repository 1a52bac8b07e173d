import { useState } from 'preact/hooks'
import { ApiError } from './api.ts'

/** Runs one action at a time and keeps its outcome. */
export const useAction = () => {
  const [isRunning, setIsRunning] = useState(false)
  const [outcome, setOutcome] = useState<string>()
  const [error, setError] = useState<ApiError>()
  const run = async (action: () => Promise<string>): Promise<void> => {
    setIsRunning(true)
    setError(undefined)
    try {
      setOutcome(await action())
    } catch (failure) {
      setOutcome(undefined)
      setError(failure instanceof ApiError ? failure : new ApiError('failed', String(failure)))
    }
    setIsRunning(false)
  }
  const result = (
    <>
      <p role="status">{isRunning ? 'Working…' : outcome}</p>
      {error === undefined ? null : (
        <p class="problem" role="alert">
          {error.message}
        </p>
      )}
    </>
  )
  return { isRunning, run: (action: () => Promise<string>) => void run(action), result }
}
