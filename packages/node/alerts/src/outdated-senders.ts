import type { Registry } from '@rollcall/core'

/** A node of 0.6.0 repeats any message that has failed, and would word `cluster.problem` and `alert.ended` wrongly. */
export const hasOutdatedSender = ({ vitals }: Registry): boolean =>
  vitals.members().some((id) => {
    const member = vitals.member(id)
    return member?.isOutdated === true && member.isServing && !member.isEdge
  })
