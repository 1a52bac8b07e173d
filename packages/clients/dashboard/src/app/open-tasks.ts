/** Remembers the tasks of this tab that have not ended, so that a reload finds them again. Their agents keep the rest. */
import { store, stored } from './credentials.ts'
import { currentSession } from './session.ts'

/** A task belongs to its caller, and another one can log in here. */
const keyOf = (target: string): string => `${currentSession().caller?.subject} ${target}`

export const openTaskAt = (target: string): string | undefined => stored('tasks')?.[keyOf(target)]

/** @param id undefined forgets the task. */
export const setOpenTask = (target: string, id: string | undefined): void =>
  store('tasks', { ...stored('tasks'), [keyOf(target)]: id })
